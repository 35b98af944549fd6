/** Tests the streams of a process with periodic snapshots, which continue after a move has taken the state. */
import { describe, expect, it } from "@effect/vitest"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { steer } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const NAME = "counter@a"

const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Get", { success: Schema.Int }),
    Rpc.make("Count", { payload: { step: Schema.Int }, success: Schema.Int, stream: true })
  ],
  snapshot: { every: 60_000 }
})

class Counters extends Sworm.Service<Counters>()("Counters", {
  processes: [Counter],
  placement: steer,
  redistribution: "passive"
}) {}

type BeginHandoff = (self: Pick<Process.Self<number>, "state">) => Effect.Effect<Handoff.HandoffAnswer<number>>

const counterLayer = (beginHandoff: BeginHandoff | undefined) =>
  Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    beginHandoff,
    handlers: {
      Get: (_, { state }) => Ref.get(state),
      Count: ({ step }, { state }) =>
        Stream.mapEffect(Stream.tick(10), () => Ref.updateAndGet(state, (count) => count + step))
    }
  })

/** Reads a stream that adds `step` to the state before each element. */
const beginCounting = async (isStrict: boolean, step: number, beginHandoff?: BeginHandoff) => {
  const layer = Layer.provide(Counters.layer, counterLayer(beginHandoff))
  const cluster = new EngineCluster({ service: Counters, layer }, {
    strict: () => isStrict ? {} : undefined
  })
  await cluster.form("a", "b")
  const get = (id: string) => cluster.get(id, (counters) => counters.ensure(Counter, NAME, {}).Get())
  await get("a")
  const shown: Array<number> = []
  const show = (count: number) => Effect.sync(() => shown.push(count))
  const reading = cluster.begin(
    "a",
    (counters) => Stream.runForEach(counters.client(Counter, NAME).Count({ step }), show)
  )
  await cluster.until("the stream has begun", () => shown.length > 2)
  cluster.world.stores.change({ delay: { minMs: 50, maxMs: 50 } })
  return { cluster, get, reading, shown }
}

describe.each([true, false])("a streamed response that changes the state (strict backend: %s)", (isStrict) => {
  it.each(["the process moves", "its node leaves"])(
    "emits only changes that survive the move of its process (%s)",
    async (event) => {
      const { cluster, get, reading, shown } = await beginCounting(isStrict, 1)
      if (event === "the process moves") await cluster.ended(cluster.moving(NAME, "b", "a"))
      else await cluster.leave("a")
      expect(await get("b")).toBe(shown.at(-1))
      expect(reading.exit?._tag).toBe("Failure")
    }
  )

  it.each<[string, BeginHandoff]>([
    ["first", ({ state }) => Effect.tap(Effect.map(Ref.get(state), Handoff.resume), Effect.sleep(200))],
    ["last", ({ state }) => Effect.delay(Effect.map(Ref.get(state), Handoff.resume), 200)]
  ])(
    "emits exactly the changes that survive the move if a slow beginHandoff reads the state (%s)",
    async (_, beginHandoff) => {
      const { cluster, get, shown } = await beginCounting(isStrict, 1, beginHandoff)
      await cluster.ended(cluster.moving(NAME, "b", "a"))
      expect(await get("b")).toBe(shown.at(-1))
    }
  )

  it("continues as soon as beginHandoff has rejected the move", async () => {
    const { cluster, shown } = await beginCounting(isStrict, 1, () => Effect.delay(Effect.succeed(Handoff.ignore), 215))
    const move = cluster.moving(NAME, "b", "a")
    await cluster.pass(100)
    const atFreeze = shown.length
    await cluster.ended(move)
    await cluster.pass(1)
    expect(shown.length).toBe(atFreeze + 1)
  })

  it.each([["pauses", 1], ["that changes nothing continues", 0]])(
    "pauses during a failing move only if it makes changes (a stream %s)",
    async (_, step) => {
      const { cluster, shown } = await beginCounting(isStrict, step)
      cluster.world.network.partition(["a"], ["b"])
      const move = cluster.moving(NAME, "b", "a")
      await cluster.pass(100)
      const atFreeze = shown.length
      await cluster.pass(100)
      expect(shown.length === atFreeze).toBe(step > 0)

      expect((await cluster.ended(move))._tag).toBe("Failure")
      const atResume = shown.length
      await cluster.until("the stream continues", () => shown.length > atResume + 2)
      expect(shown).toEqual(shown.map((_, index) => (index + 1) * step))
    }
  )
})
