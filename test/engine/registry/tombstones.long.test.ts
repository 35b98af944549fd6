// Nightly only.
// Tombstones are kept until all nodes have them, whatever their age, and are then dropped. [H4] [H25] [H27] [D14]
import { assert, describe, it } from "@effect/vitest"
import { Registry } from "@sworm/sworm"
import { Effect } from "effect"
import { SLICE_SIZE } from "../../../src/util/pacing/timeSlicing.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steer, steerOnAllSides, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const clusterOf = (seed: number, placement = steer): EngineCluster<Things> =>
  new EngineCluster(thingsOf(new Stage(), { placement, redistribution: "passive" }), {
    seed,
    settings: { tombAge: "2 seconds" }
  })

const NOTHING = {
  sections: 0,
  goneSections: 0,
  keys: 0,
  tombs: 0,
  erased: 0,
  buried: 0,
  snapshots: 0,
  snapshotBytes: 0,
  calls: 0,
  casts: 0,
  streams: 0,
  questions: 0
}

const tables = (cluster: EngineCluster<Things>, id: string): Registry.RegistryTables =>
  cluster.look(id, Effect.flatMap(Registry.Registry, ({ tables }) => tables), NOTHING)

const tombs = (cluster: EngineCluster<Things>): number =>
  cluster.world.ready.reduce((sum, { id }) => sum + tables(cluster, id).tombs, 0)

const ended = async (cluster: EngineCluster<Things>, name: string) => {
  await cluster.get("b", (things) => things.register(name, Thing, { start: 1 }))
  await cluster.get("b", (things) => things.unregister(name))
}

describe("the deletion record (tombstone) of a name", () => {
  // The requests of a majority never cease, so a node always remembers its latest response to each other node.
  it.each([["keepAll", steerOnAllSides, 0], ["a majority", steer, 2]])(
    "[D14] is dropped when all nodes have it, and leaves nothing in memory (%s)",
    async (_, placement, maxQuestions) => {
      const cluster = clusterOf(1, placement)
      await cluster.form("a", "b", "c")
      const all = () => ["a", "b", "c"].map((id) => tables(cluster, id))
      const isQuiet = () => all().every(({ questions }) => questions <= maxQuestions)
      const seen = () => all().map((one) => ({ ...one, questions: 0 }))
      await cluster.pass(5000)
      await cluster.until("nothing is asked", isQuiet)
      const before = seen()
      for (let i = 0; i < 50; i++) await ended(cluster, `name ${i}@${"abc"[i % 3]}`)
      assert.isAtLeast(tombs(cluster), 50)
      await cluster.until("all tombs are gone", () => tombs(cluster) === 0)
      await cluster.pass(200_000)
      await cluster.until("nothing is asked", isQuiet)
      assert.deepStrictEqual(seen(), before)
    },
    TIMEOUT_MS
  )

  it.each([1, 2, 3])(
    "[H25] is kept for a member that the deleting node knows only through other nodes (seed %i)",
    async (seed) => {
      const cluster = clusterOf(seed)
      await cluster.form("a", "b", "c")
      await cluster.get("b", (things) => things.register("one@a", Thing, { start: 1 }))
      cluster.world.network.partition(["a"], ["c"])
      await cluster.get("b", (things) => things.unregister("one@a"))
      await cluster.always("a keeps it: c has told it nothing", () => tombs(cluster) > 0, 60_000)
      cluster.world.network.heal()
      await cluster.until("c has it too: it is forgotten", () => tombs(cluster) === 0)
      await cluster.always("the name stays free", () => cluster.names("c").length === 0, 5000)
    },
    TIMEOUT_MS
  )

  it.each([1, 2, 3])("[H4] is kept while a member is unavailable, however long (seed %i)", async (seed) => {
    const cluster = clusterOf(seed)
    await cluster.form("a", "b", "c")
    await cluster.get("b", (things) => things.register("one@c", Thing, { start: 1 }))
    cluster.world.network.partition(["a", "b"], ["c"])
    await cluster.until("it runs here", () => cluster.running("a", "b").length === 1)
    await cluster.get("b", (things) => things.unregister("one@c"))
    await cluster.always("it is remembered", () => tombs(cluster) > 0, 120_000)
    cluster.world.network.heal()
    await cluster.until(
      "c has stopped its own",
      () => cluster.running().length === 0 && cluster.names("c").length === 0
    )
    await cluster.until("then it is forgotten", () => tombs(cluster) === 0)
  }, TIMEOUT_MS)

  it("[H4] survives the loss of the node that wrote it, because the name's coordinating node copies it", async () => {
    const cluster = clusterOf(7)
    await cluster.form("a", "b", "c", "d")
    await cluster.get("b", (things) => things.register("one@a", Thing, { start: 1 }))
    // d has the claim, and gets no updates from here on
    cluster.world.network.partition(["a", "b", "c"], ["d"])
    await cluster.until("d is dead", () => cluster.status("b", "d") === "dead")
    await cluster.get("b", (things) => things.unregister("one@a"))
    cluster.world.crash("a")
    await cluster.until(
      "a's section is dropped, and d's",
      () => ["b", "c"].every((id) => tables(cluster, id).goneSections === 0)
    )
    assert.isAbove(tombs(cluster), 0)
    cluster.world.network.heal()
    await cluster.until("they are one", () => cluster.isTogether(["b", "c", "d"]))
    await cluster.always("it never runs again", () => cluster.running().length === 0, 20_000)
  }, TIMEOUT_MS)

  it(
    "[H27] is written by the coordinating node if an adopted process's node is lost, whose registry data is then dropped",
    async () => {
      const cluster = clusterOf(8)
      await cluster.form("a", "b", "c")
      void cluster.begin("a", (things) => Effect.scoped(Effect.andThen(things.adopt("mine"), Effect.never)))
      await cluster.until("all see it", () => ["b", "c"].every((id) => cluster.names(id).length === 1))
      cluster.world.crash("a")
      await cluster.until("the name is free", () => cluster.names("b").length === 0 && cluster.names("c").length === 0)
      await cluster.until(
        "its section is dropped",
        () => ["b", "c"].every((id) => tables(cluster, id).goneSections === 0)
      )
    },
    TIMEOUT_MS
  )
})

describe("the registry data of a dead node with many processes", () => {
  it("[R9] [H4] is dropped only once other nodes have taken over all of them", async () => {
    const stage = new Stage()
    const last = `${2 * SLICE_SIZE}@a`
    const init = ({ name }: { readonly name: string }) =>
      name === last && stage.count(`init ${name}`) > 0 ? stage.pass("door") : Effect.void
    const cluster = new EngineCluster(thingsOf(stage, { init }), { seed: 9, settings: { tombAge: "2 seconds" } })
    await cluster.form("a", "b", "c")
    const names = Array.from({ length: 2 * SLICE_SIZE + 10 }, (_, i) => ({ name: `${i}@a`, args: { start: i } }))
    await cluster.get("b", (things) => things.registerAll(Thing, names))
    await cluster.get("b", (things) => things.unregisterAll(names.slice(0, SLICE_SIZE).map(({ name }) => name)))
    cluster.world.crash("a")
    const gone = (): number => Math.max(...["b", "c"].map((id) => tables(cluster, id).goneSections))
    const isRunning = (count: number) => (): boolean => cluster.running("b", "c").length === count
    await cluster.until("all begin elsewhere", () => isRunning(SLICE_SIZE + 10)() && stage.count("at door") === 1)
    await cluster.always("the section is kept for the last one", () => gone() === 1, 5000)
    await Effect.runPromise(stage.open("door"))
    await cluster.until("the section is dropped", () => gone() === 0)
    await cluster.always("nothing is lost by that", isRunning(SLICE_SIZE + 10), 5000)
    assert.lengthOf(cluster.names("c"), SLICE_SIZE + 10)
  }, TIMEOUT_MS)
})
