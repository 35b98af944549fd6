// Nightly only.
// Many moves at once share frames, and don't wait for each other (PROTOCOL R6, H7).
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import type { SwormError } from "@sworm/sworm"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const namesOf = (count: number): ReadonlyArray<string> => Array.from({ length: count }, (_, i) => `n${1000 + i}@a`)

/** Registers processes on "a". Each has its own number as state, while its args say 0. */
const filled = async (cluster: EngineCluster<Things>, names: ReadonlyArray<string>): Promise<void> => {
  await cluster.get("a", (things) =>
    Effect.forEach(
      names,
      (name, i) =>
        Effect.andThen(
          things.register(name, Thing, { start: 0 }),
          things.client(Thing, name).Add({ by: 1 + i })
        ),
      { concurrency: 100, discard: true }
    ))
}

const statesOn = (
  cluster: EngineCluster<Things>,
  id: string,
  names: ReadonlyArray<string>
): Promise<ReadonlyArray<number>> =>
  cluster.get(id, (things) => Effect.forEach(names, (name) => things.client(Thing, name).Get(), { concurrency: 100 }))

const errorOf = (exit: Exit.Exit<unknown, unknown>): SwormError.HandoffError | undefined => {
  const error = Option.getOrUndefined(Exit.findErrorOption(exit)) as SwormError.HandoffError | undefined
  return error?._tag === "HandoffError" ? error : undefined
}

describe("[R6] many processes that move concurrently", () => {
  it("are transferred with their states in a small number of network frames", async () => {
    const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive" }))
    const names = namesOf(1000)
    await cluster.form("a", "b", "c")
    await filled(cluster, names)
    let frames = 0
    cluster.world.network.trace(({ channel, from }) => {
      if (channel === Channel.request && from === "a") frames++
    })
    await cluster.leave("a")
    // an offer and a commit each would be 2,000
    assert.isBelow(frames, 250)
    assert.strictEqual(cluster.running("b", "c").length, names.length)
    assert.deepStrictEqual(await statesOn(cluster, "b", names), names.map((_, i) => 1 + i))
  }, TIMEOUT_MS)

  it("don't wait for one whose init is slow on the target", async () => {
    const stage = new Stage()
    const slow = "n1007@a"
    const init = ({ handoff, name }: { readonly handoff: number | undefined; readonly name: string }) =>
      name === slow && handoff !== undefined ? stage.pass("init") : Effect.void
    const cluster = new EngineCluster<Things>(thingsOf(stage, { redistribution: "passive", init }))
    const names = namesOf(200)
    await cluster.form("a", "b")
    await filled(cluster, names)
    const moves = names.map((name) => cluster.moving(name, "b", "a"))
    const others = names.filter((name) => name !== slow)
    const tookMs = await cluster.until(
      "all others serve there",
      () => stage.count("at init") === 1 && moves.filter(({ exit }) => exit !== undefined).length === others.length
    )
    assert.isBelow(tookMs, 1000)
    assert.deepStrictEqual(await statesOn(cluster, "a", others), others.map((name) => 1 + names.indexOf(name)))
    assert.isUndefined(moves[names.indexOf(slow)]!.exit)
    Effect.runSync(stage.open("init"))
    for (const move of moves) assert.isTrue(Exit.isSuccess(await cluster.ended(move)))
    assert.deepStrictEqual(await statesOn(cluster, "a", [slow]), [8])
  }, TIMEOUT_MS)

  it("continue where they are if they are rejected, each with its own reason", async () => {
    const init = ({ handoff, name }: { readonly handoff: number | undefined; readonly name: string }) =>
      name === "n1001@a" && handoff !== undefined ? Effect.die("no") : Effect.void
    const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive", init }))
    const names = namesOf(4)
    await cluster.form("a", "b")
    await filled(cluster, names)
    const exits = []
    for (const move of names.map((name) => cluster.moving(name, "b", "a"))) exits.push(await cluster.ended(move))
    assert.deepStrictEqual(exits.map((exit) => errorOf(exit)?.reason), [undefined, "Refused", undefined, undefined])
    assert.deepStrictEqual(await statesOn(cluster, "b", names), [1, 2, 3, 4])
    assert.strictEqual(errorOf(await cluster.ended(cluster.moving("n1001@a", "nowhere", "b")))?.reason, "UnknownNode")
  }, TIMEOUT_MS)

  it("can include the same process several times, whose moves then run in order", async () => {
    const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive" }))
    const names = namesOf(1)
    await cluster.form("a", "b", "c")
    await filled(cluster, names)
    const moves = ["b", "b", "c"].map((target) => cluster.moving(names[0]!, target, "a"))
    for (const move of moves) assert.isTrue(Exit.isSuccess(await cluster.ended(move)))
    assert.deepStrictEqual(cluster.running("a", "b", "c"), [`${names[0]} on c`])
    assert.deepStrictEqual(await statesOn(cluster, "a", names), [1])
  }, TIMEOUT_MS)

  it.each([5, 15, 25, 35, 45])("each end up with one instance if the target dies after %i ms", async (millis) => {
    const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive" }), {
      seed: millis,
      weather: { delay: { minMs: 1, maxMs: 10 } }
    })
    const names = namesOf(300)
    await cluster.form("a", "b", "c")
    await filled(cluster, names)
    const moves = names.map((name) => cluster.moving(name, "b", "a"))
    await cluster.pass(millis)
    cluster.world.crash("b")
    const exits = []
    for (const move of moves) exits.push(await cluster.ended(move))
    await cluster.untilLasting(
      "one copy each",
      () => cluster.running("a", "c").length === names.length && cluster.isAgreed()
    )
    const states = await statesOn(cluster, "c", names)
    for (const [i, exit] of exits.entries()) {
      // a failed move keeps the state; a process that has moved ended with its node, if its source had heard that it
      // serves
      if (Exit.isFailure(exit)) assert.strictEqual(states[i], 1 + i, names[i])
      else assert.include([0, 1 + i], states[i], names[i])
    }
  }, TIMEOUT_MS)

  it.each([5, 15, 25, 35, 45])("each end up with one instance if the source dies after %i ms", async (millis) => {
    const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive" }), {
      seed: millis,
      weather: { delay: { minMs: 1, maxMs: 10 } }
    })
    const names = namesOf(300)
    await cluster.form("a", "b", "c")
    await filled(cluster, names)
    for (const name of names) cluster.moving(name, "b", "a")
    await cluster.pass(millis)
    cluster.world.crash("a")
    await cluster.untilLasting(
      "one copy each",
      () => cluster.running("b", "c").length === names.length && cluster.isAgreed()
    )
    for (const [i, state] of (await statesOn(cluster, "c", names)).entries()) assert.include([0, 1 + i], state)
  }, TIMEOUT_MS)

  it(
    "each keep one instance and their state, and most arrive, over a network that loses, repeats and reorders frames",
    async () => {
      const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive" }))
      const names = namesOf(300)
      await cluster.form("a", "b")
      await filled(cluster, names)
      const delay = { minMs: 1, maxMs: 20 }
      cluster.world.network.change({ delay, loss: 0.1, duplication: 0.1, reordering: 0.3 })
      const moves = names.map((name) => cluster.moving(name, "b", "a"))
      const exits = []
      for (const move of moves) exits.push(await cluster.ended(move))
      cluster.world.network.change({ delay })
      await cluster.untilLasting("one copy each", () => cluster.running().length === names.length && cluster.isAgreed())
      assert.deepStrictEqual(await statesOn(cluster, "a", names), names.map((_, i) => 1 + i))
      assert.isAbove(exits.filter(Exit.isSuccess).length, names.length / 2)
    },
    TIMEOUT_MS
  )
})
