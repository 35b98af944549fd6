// `init` runs at every start, but sets each one-shot timer once in the life of a process.
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"

const protocol = [
  Rpc.make("Ring", { payload: { text: Schema.String } }),
  Rpc.make("Rings", { success: Schema.Array(Schema.String) }),
  Rpc.make("Crash")
] as const
type Timers = Process.Timers<typeof protocol[number]>
type Init = (timers: Timers) => Effect.Effect<unknown>
type Options = { readonly durable: boolean; readonly snapshot?: false }

const Alarm = Process.make("Alarm", { state: Schema.Array(Schema.String), protocol })
const ring = (timers: Timers, id: string, seconds: number, text = id) =>
  timers.after("Ring", seconds * 1000, { text }, { id })

const alarmsOf = (options: Options) => {
  class Alarms extends Sworm.Service<Alarms>()("Alarms", { processes: [Alarm], idleTimeout: "1 second", ...options }) {}
  const programOf = (init: Init) =>
    Layer.provide(
      Alarms.layer,
      Alarms.toLayer(Alarm, {
        init: ({ timers }) => Effect.as(init(timers), []),
        handlers: {
          Ring: ({ text }, { state }) => Ref.update(state, (all) => [...all, text]),
          Rings: (_, { state }) => Ref.get(state),
          Crash: () => Effect.die("boom")
        }
      })
    )
  const alarmIn = (cluster: TestCluster.Cluster<Alarms>) => cluster.client(Alarms).ensure(Alarm, "one", {})
  return { Alarms, alarmIn, programOf }
}

it.each([true, false])(
  "a timer fires once and on time, although its process wakes and fails over (durable: %s)",
  (durable) => {
    const { alarmIn, Alarms, programOf } = alarmsOf({ durable })
    return TestCluster.run(programOf((timers) => ring(timers, "end", 10)), {}, function* (cluster) {
      const rings = Effect.suspend(() => alarmIn(cluster).Rings())
      for (let wake = 0; wake < 3; wake++) expect(yield* Effect.tap(rings, cluster.advance("3 seconds"))).toEqual([])
      expect(yield* Effect.delay(rings, "2 seconds")).toEqual(["end"])
      yield* cluster.kill((yield* cluster.nodeOf(Alarms, "one"))!)
      for (let wake = 0; wake < 2; wake++) expect(yield* Effect.delay(rings, "15 seconds")).toEqual(["end"])
    })
  }
)

it("a timer that a deploy adds reaches an existing process once", () => {
  const { alarmIn, programOf } = alarmsOf({ durable: true })
  const first: Init = (timers) => ring(timers, "old", 1)
  return TestCluster.run(programOf(first), { nodes: ["a"] }, function* (cluster) {
    const rings = Effect.suspend(() => Effect.tap(alarmIn(cluster).Rings(), cluster.advance("5 seconds")))
    yield* rings
    yield* cluster.restart("a", {
      program: programOf((timers) => Effect.andThen(first(timers), ring(timers, "new", 1)))
    })
    expect(yield* Effect.all([rings, rings, rings])).toEqual([["old"], ["old", "new"], ["old", "new"]])
  })
})

it.each<[string, Init, ReadonlyArray<string>]>([
  [
    "replaces its own timer in one run",
    (timers) => Effect.andThen(ring(timers, "x", 1, "first"), ring(timers, "x", 0, "second")),
    ["second"]
  ],
  [
    "sets a timer at every start if it cancels the timer first",
    (timers) => Effect.andThen(timers.cancel("x"), ring(timers, "x", 0)),
    ["x", "x"]
  ]
])("init %s", (_, init, expected) => {
  const { alarmIn, programOf } = alarmsOf({ durable: true })
  return TestCluster.run(programOf(init), { nodes: ["a"] }, function* (cluster) {
    const rings = alarmIn(cluster).Rings()
    yield* Effect.all([rings, cluster.advance("5 seconds"), rings, cluster.advance("500 millis")])
    expect(yield* rings).toEqual(expected)
  })
})

it("a process without a state sets a timer again that has crashed it", () => {
  const Poller = Process.make("Poller", { protocol: [Rpc.make("Poll")] })
  class Pollers extends Sworm.Service<Pollers>()("Pollers", { processes: [Poller], durable: false }) {}
  let polls = 0
  const PollerLayer = Pollers.toLayer(Poller, {
    init: ({ timers }) => timers.after("Poll", "1 second"),
    handlers: { Poll: (_, { timers }) => ++polls === 2 ? Effect.die("boom") : timers.after("Poll", "1 second") }
  })
  return TestCluster.run(Layer.provide(Pollers.layer, PollerLayer), { nodes: ["a"] }, function* (cluster) {
    yield* Effect.andThen(cluster.client(Pollers).register("one", Poller, {}), cluster.advance(5500))
    expect(polls).toBe(5)
  })
})

it("a process that restarts from its args sets its timer again", () => {
  const { alarmIn, programOf } = alarmsOf({ durable: false, snapshot: false })
  return TestCluster.run(programOf((timers) => ring(timers, "load", 0)), { nodes: ["a"] }, function* (cluster) {
    const alarm = alarmIn(cluster)
    yield* Effect.all([
      alarm.Rings(),
      cluster.advance("100 millis"),
      Effect.exit(alarm.Crash()),
      cluster.advance("500 millis")
    ])
    expect(yield* alarm.Rings()).toEqual(["load"])
  })
})
