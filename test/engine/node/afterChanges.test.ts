// Tests that a node's cached data about a name or a peer follows their changes.
import { assert, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { makeColdStorageTrigger } from "../../../src/node/coldStorageTrigger.ts"
import { Replica } from "../../../src/protocol/rules/replica.ts"
import { stub } from "../../support/stubs.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, thingsOf } from "../support.ts"

const same = assert.deepStrictEqual

it("a look-up shows the new groups of a name that has returned to cold storage", async () => {
  const cluster = new EngineCluster(thingsOf(new Stage()), { coolFrom: 0 })
  await cluster.form("a")
  const groups = () =>
    cluster.get("a", (things) => Effect.map(things.running().entry("x"), (x) => Option.getOrThrow(x).groups))
  await cluster.get("a", (things) => things.register("x", Thing, { start: 0 }))
  same(await groups(), [])
  await cluster.get("a", (things) => things.join("all", "x"))
  await cluster.pass(90_000)
  same(await groups(), ["all"])
})

it("the casts and calls of a node that has restarted are not mistaken for those of its previous run", async () => {
  const cluster = new EngineCluster(thingsOf(new Stage()))
  await cluster.form("a", "b")
  await cluster.get("a", (things) => things.register("x@a", Thing, { start: 0 }))
  const add = () =>
    cluster.get(
      "b",
      (things) =>
        Effect.andThen(things.cast(Thing, "x@a", "Add", { by: 1 }), things.client(Thing, "x@a").Add({ by: 10 }))
    )
  same(await add(), 11)
  cluster.world.crash("b")
  await cluster.form("b")
  same(await add(), 22)
})

it.effect("one cleanup removes all entries of each dropped node, however many batches that takes", () =>
  Effect.gen(function* () {
    let entryCount = 0
    const replica = new Replica("1/a", (_section, _key, _before, after) => entryCount += after === undefined ? -1 : 1)
    const background: Array<Effect.Effect<unknown>> = []
    const fork = (effect: Effect.Effect<unknown>) => background.push(effect)
    const cleanUp = makeColdStorageTrigger(stub({ directory: { cool: () => false }, fork, sections: { replica } }))
    for (const section of ["1/b", "1/c"]) {
      const other = new Replica(section, () => {})
      for (let at = 0; at < 4001; at++) other.write(`key ${at}`, at)
      for (const delta of other.deltasFor(new Map(), Infinity)) replica.apply(delta)
      same(entryCount, 4001)
      replica.bury(section)
      cleanUp()
      yield* Effect.all(background.splice(0))
      same(entryCount, 0)
    }
  }))
