// Nightly only.
// Many names that run twice after a split are merged in batches. Each keeps everything acknowledged on both sides, and
// lost or busy nodes don't delay others.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { Method } from "../../../src/messaging/requests/table.ts"
import { EngineCluster, sameNames } from "../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

/** Only processes without snapshots are merged in batches. */
const List = Process.make("List", {
  snapshot: false,
  state: Schema.Array(Schema.String),
  protocol: [
    Rpc.make("Add", { payload: { op: Schema.String }, success: Schema.Int }),
    Rpc.make("Get", { success: Schema.Array(Schema.String) }),
    /** Adds an operation after this delay. */
    Rpc.make("AddLater", { payload: { op: Schema.String, afterMs: Schema.Int }, success: Schema.Int }),
    Rpc.make("Hang")
  ]
})
class Lists
  extends Sworm.Service<Lists>()("Lists", { processes: [List], placement: steer, redistribution: "passive" }) {}
type Client = Sworm.SwormClient<typeof List>

const implementation = Lists.toLayer(List, {
  init: () => Effect.succeed<ReadonlyArray<string>>([]),
  resolveConflict: (mine, theirs) => [...mine, ...theirs],
  handlers: {
    Add: ({ op }, { state }) => Ref.modify(state, (ops) => [ops.length + 1, [...ops, op]]),
    AddLater: ({ afterMs, op }, { state }) =>
      Effect.delay(Ref.modify(state, (ops) => [ops.length + 1, [...ops, op]]), afterMs),
    Get: (_, { state }) => Ref.get(state),
    Hang: () => Effect.never
  }
})
const app = { service: Lists, layer: Layer.provide(Lists.layer, implementation) }

const NAMES = Array.from({ length: 60 }, (_, i) => `list-${i}@${i % 2 === 0 ? "a" : "b"}`)

/** Splits a cluster so that both sides run all names; returns what each side has acknowledged. */
const parted = async (seed: number) => {
  const cluster = new EngineCluster<Lists, Client>(app, { seed, weather: { delay: { minMs: 1, maxMs: 3 } } })
  await cluster.form("a", "b", "c")
  await cluster.get("a", (lists) => lists.registerAll(List, NAMES.map((name) => ({ name, args: {} }))))
  await cluster.part(["a"], ["b", "c"])
  await cluster.until(
    "each side runs all",
    () => [["a"], ["b", "c"]].every((side) => cluster.running(...side).length === 60)
  )
  const acknowledged = new Map(NAMES.map((name) => [name, new Array<string>()]))
  for (const id of ["a", "c"]) {
    await cluster.get(
      id,
      (lists) =>
        Effect.forEach(
          NAMES,
          (name) =>
            Effect.map(lists.client(List, name).Add({ op: `by ${id}` }), () => acknowledged.get(name)!.push(`by ${id}`))
        )
    )
  }
  const asked = { together: 0, alone: 0 }
  cluster.world.network.trace(({ body, channel }) => {
    if (channel !== Channel.request) return
    for (const message of (msgpack.decode(body) as ReadonlyArray<unknown>).slice(1)) {
      const [kind, , method] = message as ReadonlyArray<unknown>
      if (kind === 0 && method === Method.settleAll.number) asked.together++
      if (kind === 0 && method === Method.settle.number) asked.alone++
    }
  })
  return { cluster, acknowledged, asked }
}

const isSettled = (cluster: EngineCluster<Lists, Client>) => (): boolean =>
  cluster.running().length === NAMES.length && new Set(
      cluster.running().map((one) => one.split(" on ")[0])
    ).size === 60 &&
  cluster.isAgreed()

describe("[R7] many processes that run on both sides of a partition", { timeout: 4 * TIMEOUT_MS }, () => {
  it("are merged with few requests, and keep everything acknowledged on either side", async () => {
    const { acknowledged, asked, cluster } = await parted(1)
    await cluster.heal()
    await cluster.until("one copy of each is left", isSettled(cluster))
    for (const name of NAMES) {
      sameNames(await cluster.get("b", (lists) => lists.client(List, name).Get()), acknowledged.get(name)!)
    }
    assert.isAbove(asked.together, 0)
    assert.isBelow(asked.together + asked.alone, 12)
  })

  it.each(["a", "b", "c"])("are merged even if a node is lost at any step of the merge (%s)", async (lost) => {
    for (let afterMs = 0; afterMs <= 32; afterMs += 4) {
      const { cluster } = await parted(1 + afterMs)
      await cluster.heal()
      await cluster.pass(afterMs)
      cluster.world.crash(lost)
      await cluster.untilLasting("one copy of each is left", isSettled(cluster), 500)
      for (const name of NAMES) {
        const ops = await cluster.get(lost === "b" ? "c" : "b", (lists) => lists.client(List, name).Get())
        assert.strictEqual(new Set(ops).size, ops.length, "each state was taken in once")
      }
    }
  })

  it("are merged without waiting for one that is busy", async () => {
    const { cluster } = await parted(1)
    const busy = NAMES.slice(0, 2)
    for (const [at, id] of ["a", "c"].entries()) cluster.begin(id, (lists) => lists.client(List, busy[at]!).Hang())
    await cluster.pass(20)
    await cluster.heal()
    const rest = NAMES.filter((name) => !busy.includes(name))
    const left = (): ReadonlyArray<string> =>
      cluster.running().map((one) => one.split(" on ")[0]!).filter((name) => !busy.includes(name))
    await cluster.until("one copy of each other is left", () => left().length === rest.length, 1000)
  })

  it("are merged after their current messages, with the changes that these make", async () => {
    const { acknowledged, cluster } = await parted(1)
    const adding = ["a", "c"].flatMap((id) =>
      NAMES.slice(0, 6).map((name) => {
        acknowledged.get(name)!.push(`late by ${id}`)
        return cluster.begin(id, (lists) => lists.client(List, name).AddLater({ op: `late by ${id}`, afterMs: 700 }))
      })
    )
    await cluster.pass(20)
    await cluster.heal()
    for (const one of adding) assert.isTrue(Exit.isSuccess(await cluster.ended(one)))
    await cluster.until("one copy of each is left", isSettled(cluster))
    for (const name of NAMES) {
      sameNames(await cluster.get("b", (lists) => lists.client(List, name).Get()), acknowledged.get(name)!)
    }
  })
})
