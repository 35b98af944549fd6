// Nightly only.
// [H23] Faults between a call and the storage of its state, and between a state and its replicas.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Stream } from "effect"
import {
  add,
  clusterOf,
  get,
  isSafe,
  keptBy,
  keptOn,
  type LedgersClient,
  Often,
  Once,
  register
} from "../../ledgers.ts"
import { failureOf } from "../../engineCluster.ts"
import { countOf, TIMEOUT_MS } from "../../support.ts"

const slow = (name: string, op: string, millis: number) => (ledgers: LedgersClient) =>
  ledgers.client(Once, name).Slow({ op, millis })

const IDS = ["a", "b", "c", "d", "e"]

const others = (...not: ReadonlyArray<string | undefined>): Array<string> => IDS.filter((id) => !not.includes(id))

/** Starts a ledger with one stored operation; returns its holder and its replica. */
const begun = async (
  ...[seed, options, ledger]: readonly [
    seed: number,
    options?: Parameters<typeof clusterOf>[1],
    ledger?: Parameters<typeof clusterOf>[2]
  ]
) => {
  const cluster = await clusterOf(IDS, { seed, ...options }, ledger)
  await cluster.get("a", register(Once, "one"))
  const holder = cluster.whereis("a", "one")!
  await cluster.get(holder, add(Once, "one", "first"))
  await cluster.until("all know who keeps it", () => IDS.every((id) => keptBy(cluster, id, "one").length === 1))
  return { cluster, holder, replica: keptBy(cluster, holder, "one")[0]! }
}

describe("[H23] a response that waits until its state is stored", { timeout: TIMEOUT_MS }, () => {
  it("never acknowledges a change that a crash of its process has lost", async () => {
    let isToFail = false
    const failing = Effect.gen(function* () {
      while (!isToFail) yield* Effect.sleep(10)
      isToFail = false
      return yield* Effect.die("its run fails")
    })
    const { holder, replica, cluster } = await begun(1, {}, { run: () => failing })
    cluster.world.hold(replica, true)
    const call = cluster.begin(holder, add(Once, "one", "second"))
    await cluster.pass(20)
    isToFail = true
    await cluster.pass(100)
    cluster.world.hold(replica, false)
    const exit = await cluster.ended(call)
    const ops = await cluster.get(holder, get(Once, "one"))
    assert.includeMembers([...ops], ["first"])
    if (Exit.isSuccess(exit)) assert.includeMembers([...ops], ["second"])
    else assert.strictEqual(failureOf(exit), "CallError")
  })

  it("doesn't prevent the merge of its process after a partition", async () => {
    const { holder, cluster } = await begun(2)
    const beside = others(holder)[0]!
    await cluster.part([holder, beside], others(holder, beside))
    const across = others(holder, beside)[0]!
    await cluster.until("it runs on both sides", () => ![undefined, holder].includes(cluster.whereis(across, "one")))
    await cluster.get(across, add(Once, "one", "across"))
    const calls = [holder, across].map((id) => cluster.begin(id, slow("one", `slow ${id}`, 3000)))
    await cluster.pass(100)
    await cluster.heal()
    await cluster.until("one stays", () => isSafe(cluster, "one", 1))
    for (const call of calls) await cluster.ended(call)
    const ops = await cluster.get(holder, get(Once, "one"))
    const done = calls.filter(({ exit }) => exit !== undefined && Exit.isSuccess(exit)).map(({ node }) =>
      `slow ${node}`
    )
    assert.includeMembers([...ops], ["first", "across", ...done])
  })

  it("isn't sent while the replicas have no room", async () => {
    const cluster = await clusterOf(["a", "b", "c"], { seed: 3, settings: { snapshotBytes: 200 } })
    await cluster.get("a", register(Once, "one"))
    const before = countOf("sworm_snapshots_not_kept")
    const exit = await cluster.ask("a", add(Once, "one", "x".repeat(400)))
    assert.isTrue(Exit.isFailure(exit), "nobody has it")
    assert.isAbove(countOf("sworm_snapshots_not_kept"), before)
  })

  it("is sent although one possible replica can't be reached", async () => {
    const { holder, replica, cluster } = await begun(4)
    // cuts only this link: the others still reach both nodes
    cluster.world.network.cut(holder, replica)
    const call = cluster.begin(others(holder, replica)[0]!, add(Once, "one", "second"))
    assert.isTrue(Exit.isSuccess(await cluster.ended(call)))
    assert.strictEqual(cluster.status(holder, replica), "alive")
  })
})

describe("[H23] a stream of a process with snapshots", { timeout: TIMEOUT_MS }, () => {
  it.each([1, 2, 3, 4])(
    "is handled once if its node is lost before it responds, and is complete or fails with OutcomeUnknown (seed %i)",
    async (seed) => {
      const { holder, replica, cluster } = await begun(seed)
      const [asked] = others(holder, replica)
      const read = (ledgers: LedgersClient) => Stream.runCollect(ledgers.client(Once, "one").Follow({ op: "second" }))
      const reading = cluster.begin(asked!, read)
      await cluster.until("it is on its way", () => keptBy(cluster, holder, "one").length === 1)
      // the call arrives and its state is kept; the answer does not arrive
      await cluster.pass(1 + seed)
      cluster.world.network.cut(holder, asked!)
      await cluster.pass(20)
      cluster.world.crash(holder)
      cluster.world.network.heal()
      const exit = await cluster.ended(reading)
      if (Exit.isSuccess(exit)) assert.deepStrictEqual([...exit.value], ["first", "second"])
      else assert.include(String(exit.cause), "OutcomeUnknown")
      assert.deepStrictEqual(await cluster.get(asked!, get(Once, "one")), ["first", "second"])
    }
  )
})

describe("[H23] a permanent process that has stopped itself and starts again", { timeout: TIMEOUT_MS }, () => {
  const ended = async (seed: number) => {
    const cluster = await clusterOf(IDS, { seed }, { restart: "permanent" })
    await cluster.get("a", register(Once, "one"))
    const holder = cluster.whereis("a", "one")!
    await cluster.get(holder, add(Once, "one", "first"))
    return { cluster, holder, replica: keptBy(cluster, holder, "one")[0]! }
  }
  const stop = (ledgers: LedgersClient) => ledgers.client(Once, "one").Stop()
  const crash = (ledgers: LedgersClient) => ledgers.client(Once, "one").Crash()

  it("doesn't return to an earlier state when it crashes immediately", async () => {
    const { holder, replica, cluster } = await ended(1)
    cluster.world.network.change({ delay: { minMs: 200, maxMs: 200 } })
    await cluster.get(holder, stop)
    await cluster.ask(holder, crash)
    assert.deepStrictEqual(await cluster.get(holder, get(Once, "one")), [])
    assert.isDefined(replica)
  })

  it("doesn't return to an earlier state when its node is lost some time later", async () => {
    const { holder, replica, cluster } = await ended(2)
    await cluster.get(holder, stop)
    await cluster.pass(100)
    cluster.world.crash(holder)
    const [asked] = others(holder, replica)
    await cluster.until("it runs again", () => ![undefined, holder].includes(cluster.whereis(asked!, "one")))
    assert.deepStrictEqual(await cluster.get(asked!, get(Once, "one")), [])
  })
})

describe("[H23] a node that holds a replica of a state", { timeout: TIMEOUT_MS }, () => {
  it("keeps the state if the process's registry entry changes before that entry lists the replica", async () => {
    for (let seed = 1; seed <= 8; seed++) {
      const cluster = await clusterOf(IDS, { seed })
      await cluster.get("a", register(Once, "one"))
      const holder = cluster.whereis("a", "one")!
      const call = cluster.begin(holder, add(Once, "one", "first"))
      await cluster.pass(seed % 4)
      cluster.begin(others(holder)[0]!, (ledgers) => ledgers.join("group", "one"))
      assert.isTrue(Exit.isSuccess(await cluster.ended(call)))
      cluster.world.crash(holder)
      const [asked] = others(holder)
      await cluster.until("it runs again", () => ![undefined, holder].includes(cluster.whereis(asked!, "one")))
      assert.deepStrictEqual(await cluster.get(asked!, get(Once, "one")), ["first"], `seed ${seed}`)
    }
  })

  it("is replaced by another node if it crashes while the process handles a slow message", async () => {
    const { holder, replica, cluster } = await begun(5)
    const [asked] = others(holder, replica)
    cluster.begin(asked!, (ledgers) => ledgers.cast(Once, "one", "Slow", { op: "late", millis: 30_000 }))
    await cluster.pass(100)
    cluster.world.crash(replica)
    await cluster.until(
      "somebody else has it",
      () => ![undefined, replica].includes(keptBy(cluster, asked!, "one")[0]),
      10_000
    )
    cluster.world.crash(holder)
    await cluster.until("it runs again", () => ![undefined, holder].includes(cluster.whereis(asked!, "one")))
    assert.includeMembers([...await cluster.get(asked!, get(Once, "one"))], ["first"])
  })

  it("supplies the state for a failover even if it was declared dead when the state was requested", async () => {
    const { holder, replica, cluster } = await begun(6)
    const rest = others(holder, replica)
    cluster.world.network.partition([replica], rest)
    // only the holder could hear the replica, and it is lost before that
    cluster.world.hold(holder, true)
    await cluster.until(
      "the others think both dead",
      () => rest.every((id) => cluster.status(id, replica) === "dead" && cluster.status(id, holder) === "dead")
    )
    cluster.world.crash(holder)
    await cluster.until("it runs again", () => rest.includes(cluster.whereis(rest[0]!, "one") ?? ""))
    await cluster.get(rest[0]!, add(Once, "one", "second"))
    cluster.world.network.heal()
    await cluster.until("they are together", () => cluster.isTogether([replica, ...rest]))
    await cluster.untilLasting("all is well", () => isSafe(cluster, "one", 1))
    const ops = await cluster.get(rest[0]!, get(Once, "one"))
    assert.sameMembers([...ops], ["first", "second"])
  })

  it("supplies the changes that an old instance acknowledged after a new instance had taken over", async () => {
    const { holder, replica, cluster } = await begun(7)
    const beside = others(holder, replica)[0]!
    const across = others(holder, beside)
    await cluster.part([holder, beside], across)
    await cluster.until("it runs on both sides", () => across.includes(cluster.whereis(across[0]!, "one") ?? ""))
    await cluster.get(beside, add(Once, "one", "left"))
    await cluster.get(across[0]!, add(Once, "one", "right"))
    // the holder stalls before the others hear of it again, and is lost once they know the copy that has continued
    cluster.world.hold(holder, true)
    cluster.world.network.heal()
    await cluster.until("all know who went on", () => across.includes(cluster.whereis(beside, "one") ?? ""))
    cluster.world.crash(holder)
    await cluster.until("they are together", () => cluster.isTogether([beside, ...across]))
    await cluster.untilLasting("all is well", () => isSafe(cluster, "one", 1))
    assert.sameMembers([...await cluster.get(beside, get(Once, "one"))], ["first", "left", "right"])
  })

  it.each([1, 2, 3, 4, 5, 6])(
    "delays its graceful shutdown until another node has the state (seed %i)",
    async (seed) => {
      const { holder, replica, cluster } = await begun(seed)
      const [asked] = others(holder, replica)
      cluster.world.network.change({ delay: { minMs: 1, maxMs: 80 } })
      await cluster.leave(replica)
      cluster.world.crash(holder)
      await cluster.until("it runs again", () => ![undefined, holder].includes(cluster.whereis(asked!, "one")))
      assert.deepStrictEqual(await cluster.get(asked!, get(Once, "one")), ["first"])
    }
  )

  it("leaves immediately if there is no other node for the state", async () => {
    const cluster = await clusterOf(["a", "b"], { seed: 9 })
    await cluster.get("a", register(Once, "one"))
    const holder = cluster.whereis("a", "one")!
    await cluster.get(holder, add(Once, "one", "first"))
    const since = cluster.nowMs
    await cluster.leave(keptBy(cluster, holder, "one")[0]!)
    assert.isBelow(cluster.nowMs - since, 1000)
  })

  it.each([1, 2, 3, 4, 5, 6, 7, 8, 9])(
    "never causes a state to be merged with changes that it already has (seed %i)",
    async (seed) => {
      const twice: Array<string> = []
      const resolved = (mine: ReadonlyArray<string>, theirs: ReadonlyArray<string>) => {
        if (theirs.every((op) => mine.includes(op))) twice.push(`${mine.join()} + ${theirs.join()}`)
      }
      const ids = ["a", "b", "c", "d", "e", "f"]
      const cluster = await clusterOf(ids, { seed }, { resolved })
      await cluster.get("a", register(Once, "one"))
      await cluster.get("a", add(Once, "one", "first"))
      const sides = [["a", "b"], ["c", "d"], ["e", "f"]] as const
      for (const side of sides) {
        cluster.world.network.partition(
          side,
          ids.filter((id) => !side.some((one) => one === id))
        )
      }
      const at = (id: string): string => cluster.whereis(id, "one") ?? ""
      await cluster.until("it runs on all sides", () => sides.every((side) => side.some((id) => id === at(side[0]))))
      for (const [id] of sides) await cluster.get(id, add(Once, "one", id))
      const lost = at(sides[seed % 3]![0])
      cluster.world.hold(lost, true)
      cluster.world.network.heal()
      await cluster.pass(40 * seed)
      cluster.world.crash(lost)
      const up = ids.filter((id) => id !== lost)
      await cluster.untilLasting("all is well", () => cluster.isTogether(up) && isSafe(cluster, "one", 1), 1500)
      assert.sameMembers([...await cluster.get(up[0]!, get(Once, "one"))], ["first", "a", "c", "e"])
      assert.deepStrictEqual(twice, [])
    }
  )

  it("frees the replica's space when its process is deleted, and supplies no state to a new process of that name", async () => {
    const { holder, replica, cluster } = await begun(8)
    await cluster.ended(cluster.moving("one", others(holder, replica)[0]!, holder))
    await cluster.get(replica, add(Once, "one", "second"))
    assert.isTrue(IDS.some((id) => keptOn(cluster, id) > 0))
    await cluster.get(replica, (ledgers) => ledgers.unregister("one"))
    await cluster.until("no node holds a snapshot", () => IDS.every((id) => keptOn(cluster, id) === 0), 1000)
    await cluster.get("a", register(Once, "one"))
    assert.deepStrictEqual(await cluster.get("a", get(Once, "one")), [])
  })
})

describe("[H23] a state that is stored periodically", { timeout: TIMEOUT_MS }, () => {
  it("is stored although its process is always busy", async () => {
    const cluster = await clusterOf(IDS, { seed: 9 })
    await cluster.get("a", register(Often, "busy"))
    const holder = cluster.whereis("a", "busy")!
    const [asked] = others(holder)
    const calls = Array.from(
      { length: 200 },
      (_, n) =>
        cluster.begin(
          asked!,
          (ledgers) => ledgers.client(Often as unknown as typeof Once, "busy").Slow({ op: `${n}`, millis: 20 })
        )
    )
    await cluster.until(
      "it has been at work for long",
      () => calls.filter(({ exit }) => exit !== undefined).length > 50
    )
    assert.lengthOf(keptBy(cluster, holder, "busy"), 1)
  })

  it("reaches its replica without delay while another node is suspended", async () => {
    const cluster = await clusterOf(IDS, { seed: 10 })
    const names = Array.from({ length: 120 }, (_, n) => `n${n}`)
    await Promise.all(names.map((name) => cluster.get("a", register(Often, name))))
    const at = (name: string): string => cluster.whereis("a", name)!
    await Promise.all(names.map((name) => cluster.get(at(name), add(Often, name, "first"))))
    await cluster.until("all are kept", () => names.every((name) => keptBy(cluster, "a", name).length === 1))
    const held = keptBy(cluster, "a", "n0")[0]!
    const holder = at("n0")
    const stuck = names.filter((name) => at(name) === holder && keptBy(cluster, holder, name)[0] === held)
    const free = names.filter((name) => at(name) === holder && keptBy(cluster, holder, name)[0] !== held)
    assert.isAbove(stuck.length, 0)
    assert.isAbove(free.length, 0)
    cluster.world.hold(held, true)
    for (const name of stuck) cluster.begin(holder, add(Often, name, "second"))
    await cluster.pass(260)
    for (const name of free) cluster.begin(holder, add(Often, name, "second"))
    await cluster.pass(300)
    cluster.world.crash(holder)
    cluster.world.hold(held, false)
    const asked = others(holder, held)[0]!
    await cluster.until(
      "they run again",
      () => free.every((name) => ![undefined, holder].includes(cluster.whereis(asked, name)))
    )
    for (const name of free) assert.deepStrictEqual(await cluster.get(asked, get(Often, name)), ["first", "second"])
  })
})
