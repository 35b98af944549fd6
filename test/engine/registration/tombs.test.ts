// Tombstones are kept until all nodes have them, whatever their age, and are then dropped. [H4] [H25] [H27] [D14]
import { assert, describe, it } from "@effect/vitest"
import { Registry } from "@sworm/sworm"
import { Effect } from "effect"
import { SLICE } from "../../../src/util/slices.ts"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const townOf = (seed: number): Town<Things> =>
  new Town(thingsOf(new Stage(), { redistribution: "passive" }), { seed, settings: { tombAge: "2 seconds" } })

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

const tables = (town: Town<Things>, id: string): Registry.RegistryTables =>
  town.look(id, Effect.flatMap(Registry.Registry, ({ tables }) => tables), NOTHING)

const tombs = (town: Town<Things>): number => town.world.ready.reduce((sum, { id }) => sum + tables(town, id).tombs, 0)

const ended = async (town: Town<Things>, name: string) => {
  await town.get("b", (things) => things.register(name, Thing, { start: 1 }))
  await town.get("b", (things) => things.unregister(name))
}

describe("the tombstone of a name", () => {
  it("[D14] is dropped when all nodes have it, and all tables are as before", async () => {
    const town = townOf(1)
    await town.form("a", "b", "c")
    const seen = (): ReadonlyArray<ReturnType<typeof tables>> => ["a", "b", "c"].map((id) => tables(town, id))
    await town.pass(5000)
    await town.until("nothing is asked", () => seen().every(({ questions }) => questions === 0))
    const before = seen()
    for (let i = 0; i < 50; i++) await ended(town, `name ${i}@${"abc"[i % 3]}`)
    assert.isAtLeast(tombs(town), 50)
    await town.until("all tombs are gone", () => tombs(town) === 0)
    await town.pass(200_000)
    await town.until("nothing is asked", () => seen().every(({ questions }) => questions === 0))
    assert.deepStrictEqual(seen(), before)
  }, TIMEOUT_MS)

  it.each([1, 2, 3])("[H25] is kept for a member that its writer knows only from others (seed %i)", async (seed) => {
    const town = townOf(seed)
    await town.form("a", "b", "c")
    await town.get("b", (things) => things.register("one@a", Thing, { start: 1 }))
    town.world.network.partition(["a"], ["c"])
    await town.get("b", (things) => things.unregister("one@a"))
    await town.always("a keeps it: c has told it nothing", () => tombs(town) > 0, 60_000)
    town.world.network.heal()
    await town.until("c has it too: it is forgotten", () => tombs(town) === 0)
    await town.always("the name stays free", () => town.names("c").length === 0, 5000)
  }, TIMEOUT_MS)

  it.each([1, 2, 3])("[H4] is kept while a member is away, however long (seed %i)", async (seed) => {
    const town = townOf(seed)
    await town.form("a", "b", "c")
    await town.get("b", (things) => things.register("one@c", Thing, { start: 1 }))
    town.world.network.partition(["a", "b"], ["c"])
    await town.until("it runs here", () => town.running("a", "b").length === 1)
    await town.get("b", (things) => things.unregister("one@c"))
    await town.always("it is remembered", () => tombs(town) > 0, 120_000)
    town.world.network.heal()
    await town.until("c has stopped its own", () => town.running().length === 0 && town.names("c").length === 0)
    await town.until("then it is forgotten", () => tombs(town) === 0)
  }, TIMEOUT_MS)

  it("[H4] survives the node that wrote it: the registrar copies it", async () => {
    const town = townOf(7)
    await town.form("a", "b", "c", "d")
    await town.get("b", (things) => things.register("one@a", Thing, { start: 1 }))
    // d has the claim, and gets no updates from here on
    town.world.network.partition(["a", "b", "c"], ["d"])
    await town.until("d is dead", () => town.status("b", "d") === "dead")
    await town.get("b", (things) => things.unregister("one@a"))
    town.world.crash("a")
    await town.until(
      "a's section is dropped, and d's",
      () => ["b", "c"].every((id) => tables(town, id).goneSections === 0)
    )
    assert.isAbove(tombs(town), 0)
    town.world.network.heal()
    await town.until("they are one", () => town.isTogether(["b", "c", "d"]))
    await town.always("it never runs again", () => town.running().length === 0, 20_000)
  }, TIMEOUT_MS)

  it(
    "[H27] of an adopted process whose node is lost is written by its registrar, and the node's section is dropped",
    async () => {
      const town = townOf(8)
      await town.form("a", "b", "c")
      void town.begin("a", (things) => Effect.scoped(Effect.andThen(things.adopt("mine"), Effect.never)))
      await town.until("all see it", () => ["b", "c"].every((id) => town.names(id).length === 1))
      town.world.crash("a")
      await town.until("the name is free", () => town.names("b").length === 0 && town.names("c").length === 0)
      await town.until("its section is dropped", () => ["b", "c"].every((id) => tables(town, id).goneSections === 0))
    },
    TIMEOUT_MS
  )
})

describe("the section of a dead node with many names", () => {
  it("[R9] [H4] is dropped only once others have all of them", async () => {
    const stage = new Stage()
    const last = `${2 * SLICE}@a`
    const init = ({ name }: { readonly name: string }) =>
      name === last && stage.count(`init ${name}`) > 0 ? stage.pass("door") : Effect.void
    const town = new Town(thingsOf(stage, { init }), { seed: 9, settings: { tombAge: "2 seconds" } })
    await town.form("a", "b", "c")
    const names = Array.from({ length: 2 * SLICE + 10 }, (_, i) => ({ name: `${i}@a`, args: { start: i } }))
    await town.get("b", (things) => things.registerAll(Thing, names))
    await town.get("b", (things) => things.unregisterAll(names.slice(0, SLICE).map(({ name }) => name)))
    town.world.crash("a")
    const gone = (): number => Math.max(...["b", "c"].map((id) => tables(town, id).goneSections))
    const isRunning = (count: number) => (): boolean => town.running("b", "c").length === count
    await town.until("all begin elsewhere", () => isRunning(SLICE + 10)() && stage.count("at door") === 1)
    await town.always("the section is kept for the last one", () => gone() === 1, 5000)
    await Effect.runPromise(stage.open("door"))
    await town.until("the section is dropped", () => gone() === 0)
    await town.always("nothing is lost by that", isRunning(SLICE + 10), 5000)
    assert.lengthOf(town.names("c"), SLICE + 10)
  }, TIMEOUT_MS)
})
