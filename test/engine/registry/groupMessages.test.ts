// Messages to a group of a sworm that is not durable, while its members are not running.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Stage, Thing, type ThingsClient, thingsOf, type ThingsOptions, TIMEOUT_MS } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const NAMES = ["one@a", "two@a", "three@a"]

const withMembers = async (isStrict: boolean, options: ThingsOptions = {}) => {
  const strict = () => isStrict ? { leaseTtl: 10_000 } : undefined
  const cluster = new EngineCluster(thingsOf(new Stage(), options), { strict })
  await cluster.form("a")
  for (const name of NAMES) {
    await cluster.get(
      "a",
      (things) => Effect.andThen(things.register(name, Thing, { start: 0 }), things.join("all", name))
    )
  }
  return cluster
}

describe("a message to a group that is not durable", { timeout: TIMEOUT_MS }, () => {
  it("reports a failure for each known member, and one for any unknown members, while the node has no lease", async () => {
    const cluster = await withMembers(true)
    cluster.world.stores.change({ away: "refusing" })
    await cluster.pass(15_000)
    const results = await cluster.get(
      "a",
      (things) => things.multicall(Thing, "all", "Get", undefined, { timeout: 500 })
    )
    assert.sameMembers(results.map(({ ref }) => ref.name), [...NAMES, ""])
    assert.isTrue(results.every(({ exit }) => exit._tag === "Failure"))
    assert.include(String(results.at(-1)!.exit), "this node has no lease")
  })

  it("doesn't block an init that sends it during a failover, although the starting process is in the group", async () => {
    const calls: Array<{ readonly tookMs: number; readonly exits: ReadonlyArray<string> }> = []
    let things: ThingsClient | undefined = undefined
    const greet = Effect.gen(function* () {
      if (things === undefined) return
      const sinceMs = cluster.nowMs
      const results = yield* things.multicall(Thing, "all", "Get")
      calls.push({ tookMs: cluster.nowMs - sinceMs, exits: results.map(({ exit }) => String(exit)) })
    })
    const app = thingsOf(new Stage(), { init: (): Effect.Effect<void> => greet })
    const cluster = new EngineCluster(app, { strict: () => ({ leaseTtl: 5000 }) })
    await cluster.form("a", "b")
    await cluster.get(
      "a",
      (things) => Effect.andThen(things.register("one@b", Thing, { start: 0 }), things.join("all", "one@b"))
    )
    things = await cluster.get("a", Effect.succeed)
    cluster.world.crash("b")
    await cluster.untilLasting("the process has failed over", () => cluster.whereis("a", "one@b") === "a")
    assert.deepStrictEqual(calls.map(({ exits, tookMs }) => [tookMs, exits.length]), [[0, 1]])
    assert.include(calls[0]!.exits[0], "the member is not running")
  })

  it("doesn't delay the stop hooks of the last node, and reports the members that have closed before", async () => {
    const outcomes: Array<string> = []
    let hooks = 0
    const announce = (things: ThingsClient) =>
      Effect.gen(function* () {
        // Only the last hook announces, after the other members have closed.
        if (++hooks < NAMES.length) return
        yield* Effect.sleep(10)
        yield* things.publish(Thing, "all", "Get")
        const results = yield* things.multicall(Thing, "all", "Get", undefined, { timeout: 100 })
        outcomes.push(...results.filter(({ ref }) => ref.node === "").map(({ exit }) => String(exit)))
      })
    const cluster = await withMembers(false, { stop: () => Effect.orDie(announce(things)) })
    const things: ThingsClient = await cluster.get("a", Effect.succeed)
    const { machine } = cluster.world.nodes.get("a")!
    const sinceMs = cluster.nowMs
    await cluster.leave("a")
    assert.isBelow(cluster.nowMs - sinceMs, 1000)
    assert.lengthOf(outcomes, NAMES.length - 1)
    for (const outcome of outcomes) assert.include(outcome, "the member is not running")
    assert.match(machine.warnings.join("\n"), /"all" of "Things" is dropped for \d of its members/)
  })
})
