// Whatever postpones a move, the move happens once the reason has gone.
import { assert, describe, it } from "@effect/vitest"
import { allAt, NAMES, startFeeds } from "../feeds.ts"

describe.each(["strict", "gossip"] as const)("on the %s backend", (backend) => {
  it("processes that were paused after crashes when nodes joined move to their homes once they serve", async () => {
    const setup = { database: true, strict: () => backend === "strict" ? {} : undefined }
    const { add, cluster, conditions, each, heldBy } = await startFeeds({ durable: true }, setup, ["a"])
    conditions.failingOn = ["a"]
    await cluster.pass(40_000)
    await cluster.form("b", "c")
    await cluster.pass(10_000)
    assert.isEmpty([...heldBy("b"), ...heldBy("c")])
    conditions.failingOn = []
    await cluster.pass(90_000)
    const homes = (await each("a", (feeds, name) => feeds.explain(name))).map(({ home }) => home)
    assert.includeMembers(homes, ["b", "c"])
    assert.deepStrictEqual(NAMES.map((name) => cluster.whereis("a", name)), homes)
    assert.deepStrictEqual(await add("b"), allAt(2))
  })
})
