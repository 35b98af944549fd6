// Requests about lists of names: each name is treated like a single one, and only the requests are combined.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { Method } from "../../../src/messaging/requests/table.ts"
import { beginEach } from "../../../src/util/pacing/beginEach.ts"
import { countProcess } from "../../../src/util/effect/effectInternals.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"

const NAMES = Array.from({ length: 60 }, (_, i) => `${i}@${i % 2 === 0 ? "b" : "c"}`)
const wanted = NAMES.map((name) => ({ name, args: { start: 0 } }))

const ABOUT_NAMES: ReadonlySet<number> = new Set([
  Method.register.number,
  Method.registerAll.number,
  Method.unregister.number,
  Method.unregisterAll.number,
  Method.ended.number
])

const clusterOf = async () => {
  const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive" }))
  await cluster.form("a", "b", "c")
  let asked: Array<number> = []
  cluster.world.network.trace(({ body, channel, from }) => {
    if (channel !== Channel.request || from !== "a") return
    for (const message of (msgpack.decode(body) as ReadonlyArray<unknown>).slice(1)) {
      const [kind, , method] = message as ReadonlyArray<unknown>
      if (kind === 0 && ABOUT_NAMES.has(method as number)) asked.push(method as number)
    }
  })
  /** Returns the requests that `a` has sent since the last look. */
  const newlyAsked = (): ReadonlyArray<number> => {
    const now = asked
    asked = []
    return now.sort((x, y) => x - y)
  }
  return { newlyAsked, cluster }
}

describe("a request about many names", { timeout: TIMEOUT_MS }, () => {
  it("is sent once to each node", async () => {
    const { newlyAsked, cluster } = await clusterOf()
    const registered = await cluster.get("a", (things) => things.registerAll(Thing, wanted))
    assert.isTrue(registered.every(({ exit }) => Exit.isSuccess(exit)))
    assert.deepStrictEqual(newlyAsked(), [Method.registerAll.number, Method.registerAll.number])
    await cluster.until("all know all", () => cluster.isAgreed())
    const ended = await cluster.get("a", (things) => things.unregisterAll(NAMES))
    assert.isTrue(ended.every(({ exit }) => Exit.isSuccess(exit)))
    const asked = newlyAsked()
    assert.deepStrictEqual(asked.filter((method) => method !== Method.ended.number), [
      Method.unregisterAll.number,
      Method.unregisterAll.number
    ])
    assert.isAtMost(asked.length, 4, "each registrar is told once")
  })

  it("uses the plain request if it contains only one name", async () => {
    const { newlyAsked, cluster } = await clusterOf()
    const one = cluster.nameAt("b", (n) => `one ${n}@b`)
    await cluster.get("a", (things) => things.registerAll(Thing, [{ name: one, args: { start: 0 } }]))
    await cluster.until("all know it", () => cluster.isAgreed())
    await cluster.get("a", (things) => things.unregisterAll([one]))
    assert.deepStrictEqual(newlyAsked(), [Method.register.number, Method.unregister.number])
  })

  it("unregisters a name's current registration, even if the caller only knows an earlier one", async () => {
    const { cluster } = await clusterOf()
    const name = cluster.nameAt("b", (n) => `one ${n}@b`)
    await cluster.get("b", (things) => things.register(name, Thing, { start: 0 }))
    await cluster.until("all know it", () => cluster.isAgreed())
    // changes of b reach a late
    cluster.world.network.change({ delay: { minMs: 40, maxMs: 40 } })
    await cluster.get("b", (things) => things.unregister(name))
    await cluster.get("b", (things) => things.register(name, Thing, { start: 1 }))
    const [outcome] = await cluster.get("a", (things) => things.unregisterAll([name]))
    assert.isTrue(Exit.isSuccess(outcome!.exit))
    await cluster.until("nobody has it", () => cluster.running().length === 0 && cluster.isAgreed())
  })
})

describe("operations that are started for each item of a list", () => {
  it.effect("return the same results as single operations, in order", () =>
    Effect.gen(function* () {
      const exits = yield* beginEach(
        [0, 1, 2, 3, 4, 5],
        (n): Effect.Effect<number, string> => {
          if (n === 5) throw new Error("five")
          return n % 3 === 0 ? Exit.succeed(n) : n % 3 === 1 ? Exit.fail(`${n}`) : Effect.as(Effect.yieldNow, n)
        }
      )
      assert.deepStrictEqual(exits.slice(0, 5), [
        Exit.succeed(0),
        Exit.fail("1"),
        Exit.succeed(2),
        Exit.succeed(3),
        Exit.fail("4")
      ])
      assert.include(String(exits[5]), "five")
    }))

  it.effect("let other fibers run however long the list is, and only a limited number are pending at a time", () =>
    Effect.gen(function* () {
      const items = Array.from({ length: 10_000 }, (_, n) => n)
      let turns = 0
      yield* Effect.forkChild(Effect.forever(Effect.andThen(Effect.sync(() => turns++), Effect.yieldNow)))
      yield* beginEach(items, (n) => {
        countProcess()
        return Exit.succeed(n)
      })
      assert.isAbove(turns, 20)
      let waiting = 0
      let most = 0
      yield* beginEach(items, () =>
        Effect.suspend(() => {
          most = Math.max(most, ++waiting)
          return Effect.andThen(Effect.yieldNow, Effect.sync(() => void waiting--))
        }))
      assert.isAbove(most, 100)
      assert.isAtMost(most, 1000)
    }))
})
