/** Tests that the lookups of a sworm's client see every registered process, whether or not a node runs it. */
import { Effect, Layer, Option, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../../support.ts"

const Hall = Process.make("Hall", { state: Schema.Int, protocol: [Rpc.make("Enter")] })

const programOf = (durable: boolean) => {
  class Halls extends Sworm.Service<Halls>()("Halls", {
    processes: [Hall],
    durable,
    metadata: Schema.Struct({ seats: Schema.BigInt })
  }) {}
  const HallLayer = Halls.toLayer(Hall, { init: () => Effect.succeed(0), handlers: { Enter: () => Effect.void } })
  const register = Effect.gen(function* () {
    const halls = yield* Halls
    for (const name of ["study", "attic"]) yield* halls.register(name, Hall, {}, { metadata: { seats: 4n } })
    yield* halls.join("upstairs", "attic")
    yield* halls.alias("loft", "attic")
  })
  const lookUp = Halls.use((halls) =>
    Effect.all({
      whereis: Effect.map(Effect.forEach(["attic", "loft", "cellar"], (name) => halls.whereis(name)), (all) =>
        all.map(Option.getOrNull)),
      entry: Effect.map(halls.entry("loft"), Option.getOrNull),
      keys: halls.keys(dormant("attic")),
      registered: halls.registered,
      selected: Effect.map(
        halls.select({
          prefix: "s",
          type: "Hall",
          where: ({ metadata }) =>
            metadata?.seats === 4n
        }),
        (all) => all.map(({ ref }) => ref)
      ),
      members: halls.members("upstairs"),
      groups: halls.groups,
      counts: Effect.all([halls.count(), halls.count("a"), halls.running().count()])
    })
  )
  return { Halls, Live: Layer.provide(Halls.layer, HallLayer), lookUp, register }
}

const dormant = (name: string) => ({ sworm: "Halls", name, node: undefined, epoch: undefined })
const attic = dormant("attic")
const WHILE_NONE_RUNS = {
  whereis: [attic, attic, null],
  entry: { ref: attic, type: "Hall", metadata: { seats: 4n }, groups: ["upstairs"], names: ["attic", "loft"] },
  keys: ["attic", "loft"],
  registered: [attic, dormant("study")],
  selected: [dormant("study")],
  members: [attic],
  groups: ["upstairs"],
  counts: [2, 0, 0]
}

describe.each(["gossip", "postgres", "etcd"] as const)("on %s", (backend) => {
  it("hosts and clients see sleeping processes, and wake none", () => {
    const { Halls, Live, lookUp, register } = programOf(true)
    return TestCluster.run(Live, { backend, nodes: ["a"] }, function* (cluster) {
      yield* cluster.add("web", { program: Halls.layerClient })
      yield* cluster.on("a", register)
      yield* cluster.advance("2 minutes")
      for (const node of ["a", "web", "a"]) expect(yield* cluster.on(node, lookUp)).toEqual(WHILE_NONE_RUNS)

      const halls = cluster.client(Halls, "a")
      const { ref } = yield* halls.whereis("attic", "owner")
      expect(ref).toMatchObject(Option.some({ node: "a" }))
      expect(yield* halls.registered).toEqual([Option.getOrThrow(ref), dormant("study")])
      yield* halls.unregister("study")
      expect([yield* halls.whereis("study"), yield* halls.count()]).toEqual([Option.none(), 1])
    })
  }, TIMEOUT_MS)

  it("a lookup that can't ask the store fails, unless it finds a running process", () => {
    const { Halls, Live, register } = programOf(true)
    return TestCluster.run(Live, { backend, nodes: ["a"] }, function* (cluster) {
      const halls = cluster.client(Halls, "a")
      yield* cluster.on("a", register)
      yield* cluster.advance("2 minutes")
      yield* halls.client(Hall, "study").Enter()
      yield* cluster.partition(["a"], ["database"])
      expect(yield* halls.whereis("study")).toMatchObject(Option.some({ node: "a" }))
      const lookups = [halls.whereis("attic"), halls.whereis("cellar"), halls.count(), halls.members("upstairs")]
      for (const lookup of lookups) {
        expect(yield* Effect.flip<unknown, unknown, never>(lookup)).toMatchObject({ _tag: "Unavailable" })
      }
    })
  }, TIMEOUT_MS)

  it("a change of groups or metadata isn't acknowledged until it is stored", () => {
    const { Halls, Live, register } = programOf(true)
    return TestCluster.run(Live, { backend, nodes: ["a"] }, function* (cluster) {
      const halls = cluster.client(Halls, "a")
      yield* cluster.on("a", register)
      yield* cluster.partition(["a"], ["database"])
      const changes: ReadonlyArray<Effect.Effect<unknown, unknown>> = [
        halls.join("upstairs", "study"),
        halls.setMetadata("study", { seats: 5n }),
        halls.updateMetadata("attic", () => ({ seats: 5n }))
      ]
      const errors = yield* Effect.forEach(changes, Effect.flip, { concurrency: "unbounded" })
      expect(errors).toMatchObject(changes.map(() => ({ _tag: "Unavailable" })))
    })
  }, TIMEOUT_MS)

  it.each(["stop", "kill"] as const)("a client sees the processes in memory that wait for a host after a %s", (end) => {
    const { Halls, Live, lookUp, register } = programOf(false)
    return TestCluster.run(Live, { backend, nodes: ["a"] }, function* (cluster) {
      yield* cluster.add("web", { program: Halls.layerClient })
      yield* cluster.on("a", register)
      yield* cluster[end]("a")
      yield* cluster.advance("1 minute")
      expect(yield* cluster.on("web", lookUp)).toEqual(WHILE_NONE_RUNS)
    })
  }, TIMEOUT_MS)
})
