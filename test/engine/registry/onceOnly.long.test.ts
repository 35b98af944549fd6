// Things that happen once only: a takeover, an end, the start of a cluster, an epoch.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, References } from "effect"
import { Node, Placement, Registry } from "@sworm/sworm"
import { Dispatch } from "../../../src/Dispatch.ts"
import type { LocalDispatch } from "../../../src/messaging/calls/dispatch.ts"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const clusterOf = (options: EngineClusterOptions = {}, stage = new Stage()): EngineCluster<Things> =>
  new EngineCluster(thingsOf(stage, { redistribution: "passive" }), options)

const names = Array.from({ length: 20 }, (_, i) => `n${i}`)

it("[R4] each process of a lost node is restarted by only one of the other nodes", async () => {
  const stage = new Stage()
  const placement = Placement.rendezvous
  const cluster = new EngineCluster<Things>(thingsOf(stage, { redistribution: "passive", placement }))
  await cluster.form("a", "b", "c", "d")
  await cluster.get("b", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 })))
  await cluster.until("all know all", () => cluster.isAgreed())
  const had = names.filter((name) => cluster.whereis("b", name) === "a")
  assert.isNotEmpty(had)
  cluster.world.crash("a")
  await cluster.until("all run again", () => cluster.running().length === names.length && cluster.isAgreed())
  await cluster.pass(3000)
  for (const name of names) assert.strictEqual(stage.count(`init ${name}`), had.includes(name) ? 2 : 1, name)
}, TIMEOUT_MS)

it(
  "[R13] nodes that start together form one cluster, and a process that all of them register starts once",
  async () => {
    const stage = new Stage()
    const cluster = clusterOf({ seed: 2, weather: { delay: { minMs: 5, maxMs: 20 } } }, stage)
    const ids = ["a", "b", "c", "d"]
    cluster.start(...ids)
    await cluster.until("they are there", () => cluster.world.ready.length === ids.length)
    const asking = names.flatMap((name) =>
      ids.map((id) => cluster.begin(id, (things) => things.register(name, Thing, { start: 0 })))
    )
    for (const one of asking) await cluster.ended(one)
    await cluster.together()
    for (const name of names) assert.strictEqual(stage.count(`init ${name}`), 1, name)
  },
  TIMEOUT_MS
)

it("[R4] a restarted process has its new epoch from the start, and `init` sees that epoch", async () => {
  const epochs: Array<number> = []
  const init = (context: { readonly name: string; readonly epoch?: number }) =>
    Effect.sync(() => void epochs.push(context.epoch!))
  const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive", init }))
  await cluster.form("a", "b", "c")
  await cluster.get("b", (things) => things.register("one@a", Thing, { start: 0 }))
  cluster.world.crash("a")
  await cluster.until("it runs again", () => cluster.running().length === 1 && cluster.isAgreed())
  assert.strictEqual(epochs.length, 2)
  assert.isAbove(epochs[1]!, epochs[0]!)
}, TIMEOUT_MS)

it.each([5, 6, 7, 8, 9, 11, 13, 17])(
  "[H21] calls of fibers that yield after every %i steps are each executed",
  async (steps) => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
    await cluster.until("b knows it", () => cluster.whereis("b", "one@a") === "a")
    const callers = Array.from({ length: 40 }, (_, i) => i)
    await cluster.get("b", (things) =>
      Effect.forEach(
        callers,
        // shifts the callers by a step each, so that their operations interleave
        (i) =>
          Effect.andThen(
            Effect.forEach(callers.slice(i), () => Effect.void),
            things.client(Thing, "one@a").Add({ by: 1 })
          ),
        { concurrency: "unbounded", discard: true }
      ).pipe(Effect.provideService(References.MaxOpsBeforeYield, steps)))
    assert.strictEqual(await cluster.get("a", (things) => things.client(Thing, "one@a").Get()), callers.length)
  },
  TIMEOUT_MS
)

it("[H21] a late duplicate of a long-completed call isn't executed after one or two moves", async () => {
  const cluster = clusterOf()
  await cluster.form("a", "b", "c")
  await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
  for (let n = 0; n < 3; n++) await cluster.get("c", (things) => things.client(Thing, "one@a").Add({ by: 1 }))
  const node = cluster.world.nodes.get("c")!
  const { boot } = Context.get(node.services!, Node.Node)
  for (const to of ["b", "a", "b"]) {
    assert.isTrue(Exit.isSuccess(await cluster.ended(cluster.moving("one@a", to, "c"))))
    const { calls } = Context.get(cluster.world.nodes.get(to)!.services!, Dispatch) as LocalDispatch
    // the first of the three, as "c" numbered it: "c" waits for nothing below the third
    assert.deepStrictEqual(calls.receive(`${boot}/c`, 1, "Things\none@a", Infinity), { _tag: "Settled" })
  }
}, TIMEOUT_MS)

describe("a name that was registered in two clusters before they meet", () => {
  /** Clusters of a and c, and of b, each with the name; the copy on "b", which stands second, waits at a door. */
  const apart = async () => {
    const stage = new Stage()
    const cluster = clusterOf({}, stage)
    for (const id of ["a", "b", "c"]) cluster.ids.add(id)
    cluster.world.network.partition(["a", "c"], ["b"])
    cluster.start("a", "b", "c")
    await cluster.until(
      "they are two",
      () => cluster.candidates("a").length === 2 && cluster.candidates("b").length === 1
    )
    await cluster.get("a", (things) => things.register("other", Thing, { start: 0 }))
    await cluster.get("a", (things) => things.register("one", Thing, { start: 0 }))
    await cluster.pass(50)
    await cluster.get("b", (things) => things.register("one", Thing, { start: 0 }))
    const epochs = [cluster.epoch("a", "one")!, cluster.epoch("b", "one")!]
    const passing = cluster.begin(
      "b",
      (things) => things.client(Thing, "one").Pass({ door: "the door", then: "nothing" })
    )
    await cluster.until("it waits", () => stage.count("at the door") === 1)
    return { cluster, epochs, passing, open: () => Effect.runSync(stage.open("the door")) }
  }
  const all = ["a", "b", "c"]

  it("[R7] has a higher epoch after the merge than both instances had", async () => {
    const { epochs, open, passing, cluster } = await apart()
    open()
    await cluster.ended(passing)
    await cluster.heal()
    await cluster.until("one copy", () => cluster.running().length === 2 && cluster.isAgreed())
    const isAbove = (): boolean => all.every((id) => (cluster.epoch(id, "one") ?? 0) > Math.max(...epochs))
    await cluster.until("all know it above both", isAbove)
  }, TIMEOUT_MS)

  it("[R2] [H16] is free if its process is deleted before the merge", async () => {
    const { open, passing, cluster } = await apart()
    await cluster.heal()
    await cluster.pass(500)
    assert.isTrue(Exit.isSuccess(await cluster.ask("c", (things) => things.unregister("one"))))
    open()
    await cluster.ended(passing)
    const isGone = () =>
      cluster.running().join() === "other on a" && all.every((id) => cluster.names(id).join() === "other")
    await cluster.until("nobody has it", isGone)
    await cluster.always("nobody has it any more", isGone, 5000)
  }, TIMEOUT_MS)

  it("[R7] [H16] [R8] leaves nothing of the closed instance after the merge", async () => {
    const { open, passing, cluster } = await apart()
    open()
    await cluster.ended(passing)
    await cluster.heal()
    await cluster.until("one copy", () => cluster.running().length === 2 && cluster.isAgreed())
    const kept = () => cluster.look("c", Effect.flatMap(Registry.Registry, ({ tables }) => tables), undefined)?.keys
    await cluster.until("three hosts and two names", () => kept() === 5)
  }, TIMEOUT_MS)
})

it(
  "[R1] a node that has seen a deletion can register the name again before the name's coordinating node has seen it",
  async () => {
    const cluster = clusterOf({ weather: { delay: { minMs: 1, maxMs: 3 } } })
    await cluster.form("a", "b", "c")
    const name = cluster.nameAt("b", (n) => `one ${n}@a`)
    await cluster.get("c", (things) => things.register(name, Thing, { start: 0 }))
    await cluster.until("all know it", () => ["b", "c"].every((id) => cluster.whereis(id, name) === "a"))
    cluster.world.network.cut("a", "b")
    const ending = cluster.begin("a", (things) => things.unregister(name))
    await cluster.until("c has heard of it", () => cluster.whereis("c", name) === undefined)
    assert.strictEqual(cluster.whereis("b", name), "a")
    const exit = await cluster.ask("c", (things) => things.register(name, Thing, { start: 1 }))
    assert.isTrue(Exit.isSuccess(exit), String(exit))
    cluster.world.network.heal()
    await cluster.ended(ending)
  },
  TIMEOUT_MS
)

it(
  "[R1] a node that has seen a deletion can register the name again if the deleting node died before the coordinating node saw it",
  async () => {
    const cluster = clusterOf({ weather: { delay: { minMs: 1, maxMs: 3 } } })
    await cluster.form("a", "b", "c")
    const name = cluster.nameAt("b", (n) => `one ${n}@a`)
    await cluster.get("c", (things) => things.register(name, Thing, { start: 0 }))
    await cluster.until("all know it", () => ["b", "c"].every((id) => cluster.whereis(id, name) === "a"))
    cluster.world.network.cut("a", "b")
    cluster.begin("a", (things) => things.unregister(name))
    await cluster.until("c has heard of it", () => cluster.whereis("c", name) === undefined)
    // A living node would confirm the deletion, and the caller would then retry after a `NameTaken`.
    cluster.world.crash("a")
    assert.strictEqual(cluster.whereis("b", name), "a")
    await cluster.get("c", (things) => things.register(name, Thing, { start: 1 }))
    assert.strictEqual(await cluster.get("b", (things) => things.client(Thing, name).Get()), 1)
  },
  TIMEOUT_MS
)
