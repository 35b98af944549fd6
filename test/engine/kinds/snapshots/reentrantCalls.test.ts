// A periodic snapshot that waits for a reentrant call is taken afterwards, and has no half-done call.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { steer, TIMEOUT_MS } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const EVERY_MS = 1000
const [NAME, RELAY] = ["counter@a", "relay@b"]

const Counter = Process.make("Counter", {
  state: Schema.Int,
  reentrant: true,
  snapshot: { every: EVERY_MS },
  protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Outer"), Rpc.make("Relay"), Rpc.make("Nested")]
})
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], placement: steer }) {}

/** Registers a counter whose handler of `Outer` calls a relay, which calls the counter's `nested`. */
const open = async (nested: (state: Ref.Ref<number>) => Effect.Effect<void>, nodes = ["a", "b", "c"]) => {
  const call = (name: string, tag: "Relay" | "Nested") =>
    Effect.ignore(Counters.use((counters) => counters.client(Counter, name)[tag]()))
  const code = Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: {
      Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1),
      Outer: () => call(RELAY, "Relay"),
      Relay: () => call(NAME, "Nested"),
      Nested: (_, { state }) => nested(state)
    }
  })
  const cluster = new EngineCluster({ service: Counters, layer: Layer.provide(Counters.layer, code) })
  await cluster.form(...nodes)
  const caller = nodes.at(-1)!
  for (const name of [NAME, RELAY]) await cluster.get(caller, (counters) => counters.register(name, Counter, {}))
  const add = () => cluster.ask(caller, (counters) => counters.client(Counter, NAME).Add())
  const callOuter = (limitMs: number) =>
    cluster.ask(caller, (counters) => Effect.timeoutOption(counters.client(Counter, NAME).Outer(), limitMs))
  return { add, callOuter, cluster }
}

describe("a periodic snapshot that is due during a reentrant call", { timeout: TIMEOUT_MS }, () => {
  it("is taken if the caller stops waiting, and the nested handler is the last to end", async () => {
    const { add, callOuter, cluster } = await open(() => Effect.ensuring(Effect.never, Effect.sleep(EVERY_MS)))
    await add()
    await callOuter(2 * EVERY_MS)
    await cluster.pass(10 * EVERY_MS)
    cluster.world.crash("a")
    await cluster.until("it fails over", () => [...cluster.names("b"), ...cluster.names("c")].includes(NAME))
    assert.deepStrictEqual(await add(), Exit.succeed(2))
  })

  it("lacks the changes of a nested handler that has died", async () => {
    const { add, callOuter, cluster } = await open(
      (state) => Effect.andThen(Ref.set(state, 100), Effect.delay(Effect.die("a bug"), 2 * EVERY_MS)),
      // A single node has no replica to wait for, so its snapshot is complete before the crash.
      ["a"]
    )
    await add()
    await cluster.pass(2 * EVERY_MS)
    await add()
    await callOuter(4 * EVERY_MS)
    assert.deepStrictEqual(await add(), Exit.succeed(2))
  })
})
