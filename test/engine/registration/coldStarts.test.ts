// A node with many names writes the claims of new processes straight to cold storage. Nobody may notice.
import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type Things, type ThingsClient, thingsOf, TIMEOUT_MS } from "../support.ts"

const formed = async (): Promise<Town<Things>> => {
  const town = new Town<Things>(thingsOf(new Stage(), { redistribution: "passive" }), { coolFrom: 0 })
  await town.form("a", "b", "c")
  return town
}

const register = (name: string) => (things: ThingsClient) => things.register(name, Thing, { start: 7 })

/** Collects the elements of a stream on a node. */
const collect = async <A>(
  town: Town<Things>,
  id: string,
  stream: (things: ThingsClient) => Stream.Stream<A>
): Promise<ReadonlyArray<A>> => {
  const seen: Array<A> = []
  town.begin(id, (things) => Stream.runForEach(stream(things), (one) => Effect.sync(() => seen.push(one))))
  await town.pass(10)
  return seen
}

/** Looks a name up often enough for its holder to be cached. */
const cached = (town: Town<Things>, id: string, name: string): string | undefined =>
  Array.from({ length: 10 }, () => town.whereis(id, name)).at(-1)

it("every node finds, counts and calls a new process, and refuses its name", async () => {
  const town = await formed()
  const ref = await town.get("b", register("one@a"))
  await town.until("all know it", () => town.isAgreed())
  for (const id of ["a", "b", "c"]) {
    assert.deepStrictEqual([town.whereis(id, "one@a"), town.epoch(id, "one@a")], ["a", ref.epoch], id)
    assert.deepStrictEqual([...await town.get(id, (things) => things.countChildren)], [["a", 1]], id)
    assert.strictEqual(await town.get(id, (things) => things.client(Thing, "one@a").Get()), 7, id)
  }
  for (const id of ["a", "b", "c"]) {
    const error = await town.get(id, (things) => Effect.flip(register("one@a")(things)))
    assert.deepStrictEqual(error._tag === "NameTaken" ? error.ref : error, ref, id)
  }
}, TIMEOUT_MS)

it("its own node tells watchers, monitors and subscribers of the start", async () => {
  const town = await formed()
  const watched = await collect(town, "a", (things) => things.watch({ prefix: "watched" }))
  const monitored = await collect(town, "a", (things) => things.monitor("monitored@a"))
  const changes = await collect(town, "a", (things) => things.changes)
  const refs = []
  for (const name of ["watched@a", "monitored@a", "other@a"]) refs.push(await town.get("a", register(name)))
  await town.until("all have heard", () => watched.length === 2 && monitored.length === 2 && changes.length === 3)
  assert.deepStrictEqual(watched.map(({ _tag }) => _tag), ["Present", "Registered"])
  assert.deepStrictEqual(monitored[1], { _tag: "Up", ref: refs[1]! })
  assert.deepStrictEqual(changes.map(({ ref }) => ref), refs)
}, TIMEOUT_MS)

it("its history has the start", async () => {
  const town = await formed()
  await town.get("a", register("one@a"))
  const { history } = await town.get("b", (things) => things.explain("one@a"))
  assert.deepStrictEqual(history.map(({ what }) => what), ['started on "a"'])
}, TIMEOUT_MS)

it("cached look-ups follow a move, a crash, a failover and the end", async () => {
  const town = await formed()
  const names = ["moved@a", "crashed@a", "ended@a", "lost@c"]
  for (const name of names) await town.get("a", register(name))
  await town.until("all know them", () => town.isAgreed())
  for (const id of ["a", "b"]) assert.deepStrictEqual(names.map((name) => cached(town, id, name)), ["a", "a", "a", "c"])
  const epoch = town.epoch("a", "crashed@a")!
  await town.ended(town.moving("moved@a", "b", "a"))
  await town.ask("a", (things) => things.client(Thing, "crashed@a").Crash({ bytes: 1 }))
  await town.get("a", (things) => things.unregister("ended@a"))
  town.world.crash("c")
  await town.until("the lost one runs again", () => town.running().includes("lost@c on a") && town.isAgreed())
  for (const id of ["a", "b"]) {
    assert.deepStrictEqual(names.map((name) => town.whereis(id, name)), ["b", "a", undefined, "a"], id)
    assert.isAbove(town.epoch(id, "crashed@a")!, epoch, id)
  }
}, TIMEOUT_MS)
