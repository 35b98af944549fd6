// A node with many names writes the claims of new processes straight to cold storage. Nobody may notice.
import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, type ThingsClient, thingsOf, TIMEOUT_MS } from "../support.ts"

const formed = async (): Promise<EngineCluster<Things>> => {
  const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive" }), { coolFrom: 0 })
  await cluster.form("a", "b", "c")
  return cluster
}

const register = (name: string) => (things: ThingsClient) => things.register(name, Thing, { start: 7 })

/** Collects the elements of a stream on a node. */
const collect = async <A>(
  cluster: EngineCluster<Things>,
  id: string,
  stream: (things: ThingsClient) => Stream.Stream<A>
): Promise<ReadonlyArray<A>> => {
  const seen: Array<A> = []
  cluster.begin(id, (things) => Stream.runForEach(stream(things), (one) => Effect.sync(() => seen.push(one))))
  await cluster.pass(10)
  return seen
}

/** Looks a name up often enough for its holder to be cached. */
const cached = (cluster: EngineCluster<Things>, id: string, name: string): string | undefined =>
  Array.from({ length: 10 }, () => cluster.whereis(id, name)).at(-1)

it("every node finds, counts and calls a new process, and treats its name as taken", async () => {
  const cluster = await formed()
  const ref = await cluster.get("b", register("one@a"))
  await cluster.until("all know it", () => cluster.isAgreed())
  for (const id of ["a", "b", "c"]) {
    assert.deepStrictEqual([cluster.whereis(id, "one@a"), cluster.epoch(id, "one@a")], ["a", ref.epoch], id)
    assert.deepStrictEqual([...await cluster.get(id, (things) => things.countChildren)], [["a", 1]], id)
    assert.strictEqual(await cluster.get(id, (things) => things.client(Thing, "one@a").Get()), 7, id)
  }
  for (const id of ["a", "b", "c"]) {
    const error = await cluster.get(id, (things) => Effect.flip(register("one@a")(things)))
    assert.deepStrictEqual(error._tag === "NameTaken" ? error.ref : error, ref, id)
  }
}, TIMEOUT_MS)

it("the node of a new process notifies watchers, monitors and subscribers of the start", async () => {
  const cluster = await formed()
  const watched = await collect(cluster, "a", (things) => things.watch({ prefix: "watched" }))
  const monitored = await collect(cluster, "a", (things) => things.monitor("monitored@a"))
  const changes = await collect(cluster, "a", (things) => things.changes)
  const refs = []
  for (const name of ["watched@a", "monitored@a", "other@a"]) refs.push(await cluster.get("a", register(name)))
  await cluster.until("all have heard", () => watched.length === 2 && monitored.length === 2 && changes.length === 3)
  assert.deepStrictEqual(watched.map(({ _tag }) => _tag), ["Present", "Registered"])
  assert.deepStrictEqual(monitored[1], { _tag: "Up", ref: refs[1]! })
  assert.deepStrictEqual(changes.map(({ ref }) => ref), refs)
}, TIMEOUT_MS)

it("the history of a new process shows its start", async () => {
  const cluster = await formed()
  await cluster.get("a", register("one@a"))
  const { history } = await cluster.get("b", (things) => things.explain("one@a"))
  assert.deepStrictEqual(history.map(({ what }) => what), ['started on "a"'])
}, TIMEOUT_MS)

it("cached look-ups follow a move, a crash, a failover and a deletion", async () => {
  const cluster = await formed()
  const names = ["moved@a", "crashed@a", "ended@a", "lost@c"]
  for (const name of names) await cluster.get("a", register(name))
  await cluster.until("all know them", () => cluster.isAgreed())
  for (const id of ["a", "b"]) {
    assert.deepStrictEqual(names.map((name) => cached(cluster, id, name)), ["a", "a", "a", "c"])
  }
  const epoch = cluster.epoch("a", "crashed@a")!
  await cluster.ended(cluster.moving("moved@a", "b", "a"))
  await cluster.ask("a", (things) => things.client(Thing, "crashed@a").Crash({ bytes: 1 }))
  await cluster.get("a", (things) => things.unregister("ended@a"))
  cluster.world.crash("c")
  await cluster.until("the lost one runs again", () => cluster.running().includes("lost@c on a") && cluster.isAgreed())
  for (const id of ["a", "b"]) {
    assert.deepStrictEqual(names.map((name) => cluster.whereis(id, name)), ["b", "a", undefined, "a"], id)
    assert.isAbove(cluster.epoch(id, "crashed@a")!, epoch, id)
  }
}, TIMEOUT_MS)
