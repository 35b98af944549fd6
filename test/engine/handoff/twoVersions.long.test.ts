// Nightly only.
// [R6] Two versions of a program in one cluster: a state that one node can't read goes to one that can.
import { assert, describe, it } from "@effect/vitest"
import { type Context, Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { steer, steerOnAllSides, TIMEOUT_MS } from "../support.ts"
import { clientOf, clusterOf, type Kind, register, runWhile, state, type Versions } from "../versions.ts"

interface Sums {
  readonly "~sums": never
}

/** A version of a process type that marks its states, and can read those of the given versions. */
const summing = (own: string, reads: ReadonlyArray<string>) => {
  const Sum = Process.make("Sum", {
    protocol: [Rpc.make("Add", { payload: { by: Schema.Int }, success: Schema.Int }), Rpc.make("Crash")],
    state: Schema.Struct({ sum: Schema.Int, by: Schema.Literals([own, ...reads]) })
  })
  class Service extends Sworm.Service<Sums>()("Sums", { processes: [Sum], placement: steer, restart: "permanent" }) {}
  const implementation = Service.toLayer(Sum, {
    init: () => Effect.succeed({ sum: 0, by: own }),
    resolveConflict: (mine, theirs) => ({ sum: mine.sum + theirs.sum, by: own }),
    handlers: {
      Add: ({ by }, { state }) =>
        Effect.map(Ref.updateAndGet(state, (now) => ({ ...now, sum: now.sum + by })), ({ sum }) => sum),
      Crash: () => Effect.die("boom")
    }
  })
  return { Sum, service: Service, layer: Layer.provide(Service.layer, implementation) }
}
const readers = { a: summing("a", []), b: summing("b", []), c: summing("c", ["a"]) }
const { Sum } = readers.a
type SumsClient = Context.Service.Shape<typeof readers.a.service>

const kinds: ReadonlyArray<Kind> = ["User", "Member"]

/**
 * Registers a process on "old1" and visits it twice. Its home is "new1", which joins later and can't read its state.
 */
const visited = async (cluster: Versions, kind: Kind, name = "ada@new1"): Promise<string> => {
  await register(cluster, "old1", name, kind)
  for (const _ of [1, 2]) await cluster.get("old1", (users) => clientOf(users, name, kind).Visit())
  return name
}

describe("[R6] a state that the preferred node can't read", { timeout: TIMEOUT_MS }, () => {
  it.each(kinds)("goes to another node when its node leaves (%s)", async (kind) => {
    const cluster = clusterOf()
    await cluster.form("old1", "old2")
    const name = await visited(cluster, kind)
    await cluster.form("new1")
    await cluster.leave("old1")
    assert.deepStrictEqual(cluster.running(), [`${name} on old2`])
    assert.strictEqual(await state(cluster, "new1", name, kind), `{"visits":2}`)
  })

  it("goes to another node when its node is drained", async () => {
    const cluster = clusterOf()
    await cluster.form("old1", "old2")
    const name = await visited(cluster, "User")
    await cluster.form("new1")
    const drained = await cluster.get(
      "new1",
      () => Effect.flatMap(Handoff.Handoff, (handoff) => Stream.runLast(handoff.drain({ node: "old1" })))
    )
    assert.strictEqual(drained._tag === "Some" && drained.value.left, 0, JSON.stringify(drained))
    assert.deepStrictEqual(cluster.running(), [`${name} on old2`])
    assert.strictEqual(await state(cluster, "new1", name), `{"visits":2}`)
  })

  it("stays where it is if a drain finds no node that can read it, with the reason", async () => {
    const cluster = clusterOf()
    await cluster.form("old1")
    const name = await visited(cluster, "User")
    await cluster.form("new1", "new2")
    const drained = await cluster.get(
      "new1",
      () => Effect.flatMap(Handoff.Handoff, (handoff) => Stream.runLast(handoff.drain({ node: "old1" })))
    )
    const stays = drained._tag === "Some" ? drained.value.stays : []
    assert.deepStrictEqual(stays.map((stay) => stay.name), [name])
    assert.match(stays[0]!.detail, /plan/)
    assert.strictEqual(await state(cluster, "new1", name), `{"visits":2}`)
  })
})

describe("[R4] a state that the next node of its process can't read", { timeout: TIMEOUT_MS }, () => {
  it("continues on another node when its node is lost", async () => {
    const cluster = clusterOf()
    await cluster.form("old1", "old2")
    const name = await visited(cluster, "Member")
    await cluster.form("new1")
    cluster.world.crash("old1")
    await cluster.until("it runs again", () => cluster.running().length === 1)
    assert.deepStrictEqual(cluster.running(), [`${name} on old2`])
    assert.strictEqual(await state(cluster, "new1", name, "Member"), `{"visits":2}`)
  })

  it("waits for a node that can read it, and callers learn why", async () => {
    const cluster = clusterOf()
    await cluster.form("old1", "new1", "new2")
    const name = await visited(cluster, "Member", "ada@old1")
    cluster.world.crash("old1")
    await cluster.until("that is known", () => cluster.why("new2", name).includes("plan"))
    const told = await cluster.ask("new2", (users) => clientOf(users, name, "Member").Get())
    assert.match(String(told), /Timeout.*plan/s)
    assert.deepStrictEqual(cluster.running(), [])
    cluster.start("old2")
    await cluster.until("it runs again", () => cluster.running().length === 1)
    assert.strictEqual(await state(cluster, "new1", name, "Member"), `{"visits":2}`)
    await cluster.until("nobody says so any more", () => !cluster.why("new2", name).includes("plan"))
  })

  it.each(kinds)("is kept by other nodes when its node leaves, until one joins that can read it (%s)", async (kind) => {
    const cluster = clusterOf()
    await cluster.form("old1")
    const name = await visited(cluster, kind, "ada@old1")
    await cluster.form("new1", "new2")
    await cluster.leave("old1")
    await cluster.until("that is known", () => cluster.why("new1", name).includes("plan"))
    assert.deepStrictEqual(cluster.running(), [])
    cluster.start("old2")
    await cluster.until("it runs again", () => cluster.running().length === 1)
    assert.strictEqual(await state(cluster, "new1", name, kind), `{"visits":2}`)
    await cluster.until("it is said that it runs", () => !cluster.why("new2", name).includes("plan"))
  })

  it("is kept by other nodes even if transferring it to them takes a while", async () => {
    const weather = { delay: { minMs: 100, maxMs: 100 } }
    const cluster = clusterOf({ weather, settings: { shutdownTimeout: "20 seconds" } })
    await cluster.form("old1")
    const name = await visited(cluster, "User", "ada@old1")
    const bytes = 8_000_000
    await cluster.get("old1", (users) => clientOf(users, name).Note({ bytes }))
    await cluster.form("new1")
    await cluster.leave("old1")
    cluster.start("old2")
    await cluster.until("it runs again", () => cluster.running().length === 1)
    assert.strictEqual(await state(cluster, "old2", name), JSON.stringify({ visits: 2, notes: "x".repeat(bytes) }))
  })

  /** Creates a name without a process: "old1" has left, and no other node can read the state. */
  const stranded = async (cluster: Versions, kind: Kind): Promise<string> => {
    await cluster.form("old1")
    const name = await visited(cluster, kind, "ada@old1")
    await cluster.form("new1", "new2")
    await cluster.leave("old1")
    await cluster.until("that is known", () => ["new1", "new2"].every((id) => cluster.why(id, name).includes("plan")))
    return name
  }

  it.each(kinds)("survives the nodes that keep it when they leave one after the other (%s)", async (kind) => {
    const cluster = clusterOf()
    const name = await stranded(cluster, kind)
    for (const [next, last] of [["new3", "new1"], ["new4", "new2"], ["new5", "new3"]] as const) {
      await cluster.form(next)
      await cluster.leave(last)
    }
    await cluster.until("that is still known", () => cluster.why("new5", name).includes("plan"))
    cluster.start("old2")
    await cluster.until("it runs again", () => cluster.running().length === 1)
    assert.strictEqual(await state(cluster, "new5", name, kind), `{"visits":2}`)
  })

  it.each(kinds)("is dropped by `unregister` (%s)", async (kind) => {
    const cluster = clusterOf()
    const name = await stranded(cluster, kind)
    await cluster.get("new2", (users) => users.unregister(name))
    await register(cluster, "new1", name, kind)
    assert.strictEqual(await state(cluster, "new2", name, kind), `{"visits":0,"plan":"free"}`)
  })

  it.each(kinds)("is dropped by `reset`, which starts the process afresh (%s)", async (kind) => {
    const cluster = clusterOf()
    const name = await stranded(cluster, kind)
    const ref = await cluster.get("new2", (users) => users.reset(name))
    assert.strictEqual(ref.name, name)
    assert.strictEqual(await state(cluster, "new1", name, kind), `{"visits":0,"plan":"free"}`)
    await cluster.get("new1", (users) => clientOf(users, name, kind).Visit())
    cluster.start("old2")
    await cluster.together()
    await cluster.pass(5000)
    assert.strictEqual(await state(cluster, "new1", name, kind), `{"visits":1,"plan":"free"}`)
  })

  it("is dropped by `reset` even if the node that found the problem no longer runs the program", async () => {
    const cluster = clusterOf()
    cluster.start("old1", "bare1")
    await cluster.until("they know each other", () => cluster.syncedOn("old1").length === 2)
    const name = await visited(cluster, "Member", "ada@bare1")
    let isRunning = true
    runWhile(cluster, "bare1", () => isRunning)
    cluster.start("new2")
    await cluster.until("all run it", () => cluster.candidates("old1").length === 3)
    cluster.world.crash("old1")
    await cluster.until("that is known", () => cluster.why("new2", name).includes("plan"))
    isRunning = false
    await cluster.until("one is left", () => cluster.candidates("new2").length === 1)
    await cluster.get("new2", (users) => users.reset(name))
    assert.strictEqual(await state(cluster, "new2", name, "Member"), `{"visits":0,"plan":"free"}`)
  })
})

describe("[R7] two conflicting instances, one of which can't read the other's state", { timeout: TIMEOUT_MS }, () => {
  it("continue with the state that has existed for longer, on a node that can read it", async () => {
    const cluster = clusterOf({}, steerOnAllSides)
    await cluster.form("old1", "old2")
    const name = await visited(cluster, "User", "ada@new1")
    await cluster.form("new1")
    await cluster.part(["old1", "old2"], ["new1"])
    await cluster.until("both sides run it", () => cluster.running().length === 2)
    await cluster.get("new1", (users) => clientOf(users, name).Visit())
    cluster.world.network.heal()
    await cluster.together()
    await cluster.untilLasting("one is left", () => cluster.running().length === 1)
    assert.strictEqual(await state(cluster, "new1", name), `{"visits":2}`)
  })

  it("merge even if the surviving instance has already won an earlier conflict", async () => {
    const cluster = new EngineCluster((id) => readers[id[0] as keyof typeof readers])
    const name = "sum@a1"
    const client = (sums: SumsClient) => sums.client(Sum, name)
    await cluster.form("a1", "b1")
    await cluster.get("a1", (sums) => sums.register(name, Sum, {}))
    await cluster.part(["a1"], ["b1"])
    await cluster.until("both sides run it", () => cluster.running().length === 2)
    await cluster.heal()
    await cluster.untilLasting("the older one is left", () => cluster.running().join() === `${name} on a1`)
    await cluster.leave("b1")
    await cluster.form("c1")
    await cluster.part(["a1"], ["c1"])
    await cluster.until("both sides run it", () => cluster.running().length === 2)
    await cluster.get("c1", (sums) => client(sums).Add({ by: 1 }))
    for (const _ of [1, 2]) await cluster.ask("a1", (sums) => client(sums).Crash())
    await cluster.until("it has started again", () => cluster.epoch("a1", name)! > cluster.epoch("c1", name)!)
    await cluster.get("a1", (sums) => client(sums).Add({ by: 10 }))
    await cluster.heal()
    await cluster.untilLasting("one is left", () => cluster.running().length === 1)
    assert.strictEqual(await cluster.get("a1", (sums) => client(sums).Add({ by: 0 })), 11)
  })
})
