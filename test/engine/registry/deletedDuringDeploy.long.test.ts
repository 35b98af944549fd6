// Nightly only.
// A rolling deploy on gossip, with a network partition in it, brings back no name that a caller has unregistered.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Memory } from "@sworm/sworm"
import { Conditions, Feed, type Feeds, type FeedsClient, feedsOn, NAMES } from "../feeds.ts"
import { makeWorld } from "../../support/world.ts"

const same = assert.deepStrictEqual
const IDS = ["a", "b", "c", "d"]
const [ENDED, KEPT] = [NAMES.slice(0, 6), NAMES.slice(6)]

/** Starts four nodes, registers all names, and restarts "a" and "b". The processes have no snapshots, so that they can fail permanently. */
const halfDeployed = async (seed: number) => {
  const conditions = new Conditions()
  const { form, pass, run, world } = makeWorld<Feeds | Memory.Services, unknown>({
    seed,
    promises: false,
    silenceTimeoutMs: 4000,
    node: (id, seeds) =>
      Layer.provideMerge(feedsOn(id, conditions, { snapshot: false }).layer, Memory.layerNode({ id, seeds }))
  })
  const on = <A>(id: string, use: (feeds: FeedsClient) => Effect.Effect<A, unknown>) =>
    run(id, Effect.flatMap(feedsOn(id, conditions).service, use))
  const namesOn = async (id: string) => (await on(id, (feeds) => feeds.running().registered)).map(({ name }) => name)
  const restart = async (...ids: ReadonlyArray<string>) => {
    for (const id of ids) {
      const left = world.leave(id)!
      await pass(60_000, () => left.exit !== undefined)
      world.start(id, world.running.map((node) => node.id))
      await pass(10_000)
    }
  }
  /** Connects only the nodes within each side, such as "ab". */
  const splitInto = (...sides: ReadonlyArray<string>) => {
    world.network.heal()
    for (const side of sides) world.network.partition([...side], IDS.filter((id) => !side.includes(id)))
    return pass(30_000)
  }
  await form(IDS)
  await on("a", (feeds) => Effect.forEach(NAMES, (name) => feeds.register(name, Feed, {})))
  await restart("a", "b")
  return {
    splitInto,
    unregisterOn: (id: string) => on(id, (feeds) => Effect.forEach(ENDED, (name) => feeds.unregister(name))),
    /** Lets the copies on "b" fail, and those on "a" continue. Then some of them move to the old node "c", while "d" stays cut off. */
    continueOnOldNode: async () => {
      await splitInto("a", "b", "c", "d")
      conditions.failingOn = ["b"]
      await pass(10_000)
      same(await namesOn("b"), [])
      conditions.failingOn = []
      await splitInto("ab", "c", "d")
      await splitInto("abc", "d")
      same(await namesOn("c"), NAMES)
      const held = await on("c", (feeds) => feeds.which("c"))
      assert.isTrue(held.some(({ ref }) => ENDED.includes(ref.name)), "the old node runs a continued copy")
    },
    /** Heals the network and restarts the other nodes. Both before and after that, exactly the kept names must be left. */
    finish: async () => {
      await splitInto("abcd")
      for (const { id } of world.running) same(await namesOn(id), KEPT, `on "${id}", after the split`)
      await restart("c", "d")
      for (const { id } of world.running) same(await namesOn(id), KEPT, `on "${id}", after the deploy`)
    }
  }
}

describe.each([1, 2])("in a rolling deploy (seed %i), a name stays unregistered", (seed) => {
  it.for([["ab", "cd", "a"], ["ab", "cd", "c"], ["ac", "bd", "d"]] as const)(
    "after a partition into %s and %s, with the caller on %s",
    async ([one, other, caller]) => {
      const cluster = await halfDeployed(seed)
      await cluster.splitInto(one, other)
      await cluster.unregisterOn(caller)
      await cluster.finish()
    }
  )

  it.for([["a new node", "a"], ["that old node", "c"], ["an old node that knows only its origin", "d"]] as const)(
    "if it has continued after a failure and moved to an old node, with the caller on %s",
    async ([, caller]) => {
      const cluster = await halfDeployed(seed)
      await cluster.continueOnOldNode()
      await cluster.unregisterOn(caller)
      await cluster.finish()
    }
  )

  it("if the deletion and the failed-over instance first meet on old nodes", async () => {
    const cluster = await halfDeployed(seed)
    await cluster.continueOnOldNode()
    await cluster.unregisterOn("d")
    await cluster.splitInto("ab", "cd")
    await cluster.finish()
  })
})
