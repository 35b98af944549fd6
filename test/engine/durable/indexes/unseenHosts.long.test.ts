// A host without an index changes states while the hosts that have it don't see that host.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { open, refusal } from "./cluster.ts"
import { indexed, onceBuilt } from "./twins.ts"

const same = assert.deepStrictEqual
const { create, move, register } = indexed

describe("an index", () => {
  it("is rebuilt after a host that doesn't declare the index has regained its lease", async () => {
    const { join, leave, pass, run, world } = await open("strict", "old")
    await run("old", create("x", ""))
    world.stores.change({ away: "refusing" }, { node: "old" })
    await join("a")
    same(await run("a", onceBuilt), [])
    await leave("a")
    world.stores.heal()
    await pass(10_000)
    await run("old", register("y", "bern"))
    await pass(10_000)
    await leave("old")
    await join("a")
    same(await run("a", onceBuilt), ["y bern"])
  })

  it("is not built by a host whose list of members may be outdated", async () => {
    const { join, run, world } = await open("strict", "a")
    world.stores.change({ away: "refusing" }, { node: "a", store: "strict" })
    await join("old")
    await run("old", Effect.eventually(create("x", "oslo")))
    same((await run("a", refusal)).reason, "Building")
  })

  it("is marked invalid before a host that the others haven't seen removes an entry", async () => {
    const { pass, run, world } = await open("gossip", "old")
    await run("old", create("x", "oslo"))
    world.start("a", [])
    await pass(10_000)
    same(await run("a", onceBuilt), ["x oslo"])
    await run("old", move("x", "rome"))
    same(await run("a", onceBuilt), ["x rome"])
  })
})
