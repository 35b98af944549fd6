// A process with a state and no option replicates each change, with group commit.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Layer, Ref, Result, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { EngineCluster } from "../../engineCluster.ts"
import { countOf, Stage, steer, Thing, thingsOf, type ThingsOptions, TIMEOUT_MS } from "../../support.ts"
import { clientOf, clusterOf, register } from "../../versions.ts"

const State = Schema.Struct({ count: Schema.mutableKey(Schema.Int), notes: Schema.Json })
class Declined extends Schema.TaggedError<Declined>()("Declined", { state: State }) {}
const Ticket = Process.make("Ticket", {
  state: State,
  protocol: [
    Rpc.make("Next", { success: State }),
    Rpc.make("NextAndFail", { error: Declined }),
    Rpc.make("NextAndDie"),
    Rpc.make("AddHalf"),
    Rpc.make("Print", { payload: { bytes: Schema.Int }, success: Schema.String }),
    Rpc.make("Get", { success: Schema.Int })
  ]
})
const Charge = Rpc.make("Charge", { payload: { id: Schema.String }, primaryKey: ({ id }) => id, success: Schema.Int })
const Gateway = Process.make("Gateway", { protocol: [Charge] })
class Desks extends Sworm.Service<Desks>()("Desks", { processes: [Ticket, Gateway], placement: steer }) {}

/** Increments the count in place, and appends it to the notes. */
const next = (state: Ref.Ref<typeof State.Type>): Effect.Effect<typeof State.Type> =>
  Effect.map(Ref.get(state), (now) => {
    ;(now.notes as Array<number>).push(++now.count)
    return now
  })
let charges = 0
const Live = Layer.provide(Desks.layer, [
  Desks.toLayer(Ticket, {
    init: () => Effect.sync(() => ({ count: 0, notes: [] })),
    handlers: {
      Next: (_, { state }) => next(state),
      NextAndFail: (_, { state }) => Effect.flatMap(next(state), (state) => Effect.fail(new Declined({ state }))),
      NextAndDie: (_, { state }) => Effect.andThen(next(state), Effect.die("boom")),
      Print: ({ bytes }, { state }) => Effect.as(next(state), "x".repeat(bytes)),
      AddHalf: (_, { state }) => Ref.update(state, (now) => ({ ...now, count: now.count + 0.5 })),
      Get: (_, { state }) => Effect.map(Ref.get(state), ({ count }) => count)
    }
  }),
  Desks.toLayer(Gateway, { init: () => Effect.void, handlers: { Charge: () => Effect.sync(() => ++charges) } })
])
const nodes = ["a", "b", "c"]

describe("without an option", { timeout: TIMEOUT_MS }, () => {
  it.each(["gossip", "etcd"] as const)(
    "a state that was mutated in place, and the response to a key, survive a kill on %s",
    (backend) =>
      TestCluster.run(Live, { nodes, backend, database: false }, function* (cluster) {
        const desk = cluster.client(Desks, "b").ensure(Ticket, "desk@a", {})
        const gateway = cluster.client(Desks, "b").ensure(Gateway, "gateway@a", {})
        yield* Effect.replicateEffect(desk.Next(), 5)
        const receipt = yield* gateway.Charge({ id: "one" })
        yield* cluster.kill("a")
        expect([yield* desk.Get(), yield* gateway.Charge({ id: "one" })]).toEqual([5, receipt])
      })
  )

  it.each(["NextAndDie", "AddHalf"] as const)(
    "only the turn of %s is rolled back",
    (tag) =>
      TestCluster.run(Live, { nodes, database: false }, function* (cluster) {
        const desk = cluster.client(Desks, "b").ensure(Ticket, "desk@a", {})
        yield* desk.Next()
        const [before, failure, after] = yield* Effect.all([desk.Next(), Effect.flip(desk[tag]()), desk.Next()], {
          concurrency: "unbounded"
        })
        expect([before.count, after.count]).toEqual([2, 3])
        expect(failure).toMatchObject({ code: "Crashed" })
        yield* cluster.deploy(Live)
        expect(yield* cluster.client(Desks).client(Ticket, "desk@a").Get()).toBe(3)
      })
  )

  it.each([50, 500])(
    "%i concurrent calls to one name share a few snapshots",
    (calls) =>
      TestCluster.run(Live, { nodes, database: false }, function* (cluster) {
        const desk = cluster.client(Desks, "a").ensure(Ticket, "desk@a", {})
        yield* desk.Next()
        const sentBefore = countOf("sworm_snapshots_sent")
        yield* Effect.replicateEffect(desk.Next(), calls, { concurrency: "unbounded", discard: true })
        expect(countOf("sworm_snapshots_sent") - sentBefore).toSatisfy((sent: number) => sent > 0 && sent < 10)
      })
  )
})

describe("a response that waits for its commit", { timeout: TIMEOUT_MS }, () => {
  const expected = [2, 3, 4, 5].map((count) => ({ count, notes: Array.from({ length: count }, (_, at) => at + 1) }))

  it.each(["a", "b"])(
    "is that of its own turn, for a caller on %s",
    (node) =>
      TestCluster.run(Live, { nodes, database: false }, function* (cluster) {
        const desk = cluster.client(Desks, node).ensure(Ticket, "desk@a", {})
        yield* desk.Next()
        const failure = Effect.map(Effect.flip(desk.NextAndFail()), (error) => (error as Declined).state)
        const responses = yield* Effect.all([desk.Next(), failure, desk.Next(), desk.Next()], { concurrency: 4 })
        expect(responses).toEqual(expected)
      })
  )

  it.each([1, 2, 3])(
    "is that of its own turn after a failover, with seed %i",
    (seed) =>
      TestCluster.run(Live, { seed, database: false }, function* (cluster) {
        const desk = cluster.client(Desks, "b").ensure(Ticket, "desk@c", {})
        yield* Effect.andThen(desk.Next(), cluster.advance("1 second"))
        // The replica stores the first of the turns, but no response reaches the caller.
        cluster.world.network.cut("a", "c")
        cluster.world.network.cut("c", "b")
        const calls = yield* Effect.forkScoped(Effect.forEach(expected, () => desk.Next(), { concurrency: 4 }))
        yield* Effect.andThen(cluster.advance("20 millis"), cluster.kill("c"))
        expect((yield* Fiber.join(calls)).toSorted((a, b) => a.count - b.count)).toEqual(expected)
      })
  )
})

it.each<[ThingsOptions, { readonly handoff?: boolean }, number]>([
  [{}, {}, 5],
  [{ snapshot: false }, {}, 0],
  [{ snapshot: false }, { handoff: true }, 0],
  [{ handoff: false }, {}, 0],
  [{}, { handoff: false }, 0],
  [{ handoff: false }, { handoff: true }, 5],
  [{ handoff: false, snapshot: "eachCall" }, {}, 5]
])("with %j on the sworm and %j on the registration, a kill leaves %i", async (options, registration, state) => {
  const cluster = new EngineCluster(thingsOf(new Stage(), options))
  await cluster.form("a", "b", "c")
  await cluster.get("a", (things) => things.ensure(Thing, "x@a", { start: 0 }, registration).Add({ by: 5 }))
  await cluster.pass(1000)
  cluster.world.crash("a")
  await cluster.until("it runs again", () => cluster.running("b").length === 1)
  expect(await cluster.get("b", (things) => things.client(Thing, "x@a").Get())).toBe(state)
})

it("a turn whose state is too large for a replica fails with the limit, and the process continues", async () => {
  const cluster = clusterOf({ settings: { maxStateBytes: 150_000 } })
  await cluster.form("old1", "old2")
  await register(cluster, "old1", "x@old1", "Member")
  const note = (bytes: number) =>
    cluster.get("old2", (users) => Effect.exit(clientOf(users, "x@old1", "Member").Note({ bytes })))
  expect(await note(220_000)).toEqual(Exit.void)
  expect(String(await note(600_000))).toMatch(/Crashed.*too much for a replica with maxStateBytes of 150000/)
  expect(await note(10)).toEqual(Exit.void)
})

describe("a burst", { timeout: TIMEOUT_MS }, () => {
  it.each(["a", "b"])("of 5,000 casts and 5,000 calls from %s to a quick handler loses none", async (node) => {
    const cluster = new EngineCluster(thingsOf(new Stage()))
    await cluster.form("a", "b")
    await cluster.get("a", (things) => things.ensure(Thing, "x@a", { start: 0 }).Add({ by: 1 }))
    const burst = <A, E>(send: Effect.Effect<A, E>) => Effect.replicateEffect(send, 5000, { concurrency: "unbounded" })
    await cluster.get(node, (things) => burst(things.cast(Thing, "x@a", "Add", { by: 1 })))
    await cluster.get(node, (things) => burst(things.client(Thing, "x@a").Add({ by: 1 })))
    await cluster.pass(1000)
    expect(await cluster.get(node, (things) => things.client(Thing, "x@a").Get())).toBe(10_001)
  })

  it("of responses that no snapshot can hold is answered, and a failover runs none of its calls again", async () => {
    const cluster = new EngineCluster({ service: Desks, layer: Live }, { settings: { maxStateBytes: 100_000 } })
    await cluster.form("a", "b", "c")
    const deskOf = (desks: typeof Desks.Service) => desks.ensure(Ticket, "desk@a", {}, { timeout: "30 seconds" })
    const burst = (desks: typeof Desks.Service) =>
      Effect.replicateEffect(Effect.result(deskOf(desks).Print({ bytes: 10_000 })), 40, { concurrency: "unbounded" })
    await cluster.get("c", (desks) => deskOf(desks).Next())
    expect((await cluster.get("c", burst)).filter(Result.isSuccess)).toHaveLength(40)

    // The calls of "c" still arrive, and "b" keeps the snapshots, but no response returns.
    cluster.world.network.cut("a", "c")
    const unanswered = cluster.begin("c", burst)
    await cluster.pass(100)
    cluster.world.crash("a")
    const results = Effect.runSync(await cluster.ended(unanswered))
    const failures = results.filter(Result.isFailure).map(({ failure }) => failure.message)
    expect(failures.length).toSatisfy((count: number) => count > 0 && count < 40)
    for (const message of failures) expect(message).toMatch(/OutcomeUnknown.*it was executed/)
    expect(await cluster.get("c", (desks) => deskOf(desks).Get())).toBe(81)
  })
})

it("a call names the limit if its only replica has a lower maxStateBytes", async () => {
  const cluster = clusterOf({ settings: (id) => id === "old2" ? { maxStateBytes: 150_000 } : {} })
  await cluster.form("old1", "old2")
  await register(cluster, "old1", "x@old1", "Member")
  const exit = await cluster.get(
    "old1",
    (users) => Effect.exit(clientOf(users, "x@old1", "Member").Note({ bytes: 600_000 }))
  )
  expect(String(exit)).toMatch(/Timeout.*no replica has room .* lower maxStateBytes/)
})

it("a durable sworm rejects snapshot: false", () => {
  expect(() => thingsOf(new Stage(), { durable: true, snapshot: false })).toThrow(/can't be false in a durable sworm/)
})
