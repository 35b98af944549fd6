// Nightly only.
// `resolveConflict` never merges a state with its own ancestor, however often the process moves while its writes fail.
import process from "node:process"
import { afterEach, assert, describe, it, vi } from "@effect/vitest"
import { mix32 } from "../../../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { type Snapshot, SnapshotTable } from "../../../../src/protocol/rules/snapshots.ts"
import { Dice } from "../../../support/faultScripts.ts"
import { add, clusterOf, get, isSafe, keepCalling, Often, Once, register, Twice, type Type } from "../../ledgers.ts"
import { TIMEOUT_MS } from "../../support.ts"
import type { EngineClusterOptions } from "../../engineCluster.ts"

const IDS = ["a", "b", "c", "d", "e"]
/** This time suffices for the replicas to report each snapshot that they consider unmerged. */
const SETTLE_MS = 5000

type WriteOutcome = "stored" | "failed" | "response lost"

afterEach(() => void vi.restoreAllMocks())

/** Starts the process "one" with one operation. The writes to its replicas end as `writes.next` says. */
const openLedger = async (type: Type, options: EngineClusterOptions = {}, ids = IDS) => {
  const writes = { next: (_snapshot: Snapshot): WriteOutcome => "stored" }
  const { put } = SnapshotTable.prototype
  vi.spyOn(SnapshotTable.prototype, "put").mockImplementation(function (this: SnapshotTable, ...args) {
    const [, snapshot, maxBytes] = args
    // The source of a move retains its state without a limit.
    const outcome = maxBytes === Infinity ? "stored" : writes.next(snapshot)
    if (outcome === "stored") return put.apply(this, args)
    if (outcome === "response lost") put.apply(this, args)
    return "full"
  })
  const merges: Array<string> = []
  const cluster = await clusterOf(ids, options, {
    resolved: (mine, theirs) => merges.push(`[${mine}] with [${theirs}]`)
  })
  const { node: first } = await cluster.get("a", register(type, "one"))
  await cluster.get("a", add(type, "one", "before"))
  await cluster.pass(1000)
  const moveAlong = async (from: string, targets: ReadonlyArray<string>): Promise<void> => {
    for (const [at, target] of targets.entries()) {
      assert.strictEqual((await cluster.ended(cluster.moving("one", target, targets[at - 1] ?? from)))._tag, "Success")
    }
  }
  return { cluster, first, merges, moveAlong, others: ids.filter((id) => id !== first), writes }
}

describe("[H23] a state is not merged with an earlier version of itself", { timeout: TIMEOUT_MS }, () => {
  const cases = [Once, Often].flatMap((type) => [2, 4].map((moves) => [moves, type.name, type] as const))

  it.each(cases)("after %i moves without a write (%s)", async (moves, _, type) => {
    const { cluster, first, merges, moveAlong, others, writes } = await openLedger(type)
    writes.next = () => "failed"
    await moveAlong(first, others.slice(0, moves))
    writes.next = () => "stored"
    await cluster.get("a", add(type, "one", "after"))
    await cluster.pass(SETTLE_MS)
    assert.deepStrictEqual([merges, await cluster.get("a", get(type, "one"))], [[], ["before", "after"]])
  })

  it("after more moves than a snapshot's history records, if the first write on each node fails", async () => {
    const ids = [..."abcdefghijklmnopqrst"]
    const { cluster, first, merges, moveAlong, others, writes } = await openLedger(Once, {}, ids)
    const writers = new Set<string>()
    writes.next = ({ holder }) => {
      if (writers.has(holder)) return "stored"
      writers.add(holder)
      return "failed"
    }
    await moveAlong(first, others)
    await cluster.pass(SETTLE_MS)
    assert.deepStrictEqual(merges, [])
  })

  it("after an instance that has moved without a write loses a conflict", async () => {
    const merges: Array<string> = []
    // Only "b" has room for snapshots, so all writes of an instance on "b" fail.
    const settings = (id: string) => id === "b" ? {} : { snapshotBytes: 1 }
    const cluster = await clusterOf(["a", "b", "c"], { settings }, {
      resolved: (mine, theirs) => merges.push(`[${mine}] with [${theirs}]`)
    })
    await cluster.get("a", register(Often, "one"))
    await cluster.ended(cluster.moving("one", "a", "a"))
    await cluster.part(["a", "b"], ["c"])
    await cluster.until("both sides run it", () => cluster.running().length === 2)
    await cluster.get("a", add(Often, "one", "here"))
    await cluster.pass(1000)
    await cluster.ended(cluster.moving("one", "b", "a"))
    await cluster.get("b", add(Often, "one", "moved"))
    while (cluster.epoch("c", "one")! <= cluster.epoch("b", "one")!) {
      await cluster.ask("c", (ledgers) => ledgers.client(Often, "one").Crash())
      await cluster.pass(1000)
    }
    await cluster.get("c", add(Often, "one", "there"))
    await cluster.heal()
    await cluster.pass(SETTLE_MS)
    assert.deepStrictEqual(merges, ["[there] with [here,moved]"])
  })
})

const SEEDS = Number(process.env["SWORM_SEEDS"] ?? 30)
const FROM = Number(process.env["SWORM_FROM"] ?? 1)

/** Moves a process at random while writes fail. The process never has two instances, so any merge is with an ancestor. */
const checkHistory = async (seed: number): Promise<void> => {
  const dice = new Dice(seededRandom(mix32(seed)))
  const type = dice.pick([Once, Twice, Often])
  const strict = dice.chance(0.3) ? () => ({}) : () => undefined
  const { cluster, merges, writes } = await openLedger(type, { seed, strict })
  const load = keepCalling(cluster, "a", type, "one", dice.pick([20, 300, 5000]))
  const failureShare = dice.pick([0, 0.3, 0.7, 0.9])
  writes.next = () => dice.chance(failureShare) ? dice.pick(["failed", "failed", "response lost"] as const) : "stored"
  for (let steps = 2 + dice.below(20); steps > 0; steps--) {
    const id = dice.pick(IDS)
    if (id !== "a" && dice.chance(0.1)) {
      await cluster.leave(id)
      await cluster.form(id)
    } else await cluster.ended(cluster.moving("one", id, "a"))
    await cluster.pass(dice.pick([0, 0, 0, 10, 100, 1000]))
  }
  writes.next = () => "stored"
  await cluster.ended(load.stop())
  await cluster.pass(SETTLE_MS)
  await cluster.until("it is safe", () => isSafe(cluster, "one", type === Twice ? 2 : 1))
  const ops = await cluster.get("a", get(type, "one"))
  assert.deepStrictEqual(merges, [])
  assert.includeMembers([...ops], ["before", ...load.acknowledged])
  assert.strictEqual(new Set(ops).size, ops.length)
}

describe("[H23] with random moves and failing writes", { timeout: TIMEOUT_MS }, () => {
  it.each(Array.from({ length: SEEDS }, (_, at) => FROM + at))(
    "a state is never merged with its own earlier version (seed %i)",
    checkHistory
  )
})
