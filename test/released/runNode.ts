/** Runs the samples of a dump on one of its three nodes. This file also runs with the package of a release. */
import { Effect, Layer, Logger, type Scope } from "effect"
import { type Dump, importSamples } from "./catalog.ts"
import { layerNode, type Place } from "./nodes.ts"
import { joined, type NodeId, type Sample, Scene, START_MS } from "./sample.ts"

/** Lets the wall clock of this program run from the given time, until the scope closes. */
const setWallClock = (startMs: number): Effect.Effect<unknown, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const { now } = Date
      const offsetMs = startMs - now()
      Date.now = () => now() + offsetMs
      return now
    }),
    (now) => Effect.sync(() => void (Date.now = now))
  )

const concurrently = { concurrency: "unbounded", discard: true } as const

/** Each sample stops its processes as soon as it is prepared, so that they don't go on working. */
const prepareAll = (samples: ReadonlyArray<Sample>, scene: Scene) =>
  Effect.forEach(samples, ({ layer, prepare }) => {
    if (prepare === undefined) return Effect.void
    return Effect.provide(Effect.scoped(Effect.andThen(joined, Effect.gen(() => prepare(scene)))), layer(scene))
  }, concurrently)

const runAll = Effect.fnUntraced(function* (samples: ReadonlyArray<Sample>, scene: Scene, phase: "write" | "read") {
  const services = yield* Layer.build(Layer.mergeAll(Layer.empty, ...samples.map(({ layer }) => layer(scene))))
  yield* joined
  yield* Effect.forEach(
    samples,
    (sample) => Effect.provide(Effect.gen(() => sample[phase](scene)), services),
    concurrently
  )
})

/** Starts the node, and returns once all samples have done their part. The node stops with the scope. */
export const runNode = Effect.fnUntraced(function* (node: NodeId, dump: Dump, place: Place) {
  const samples = yield* Effect.promise(() => importSamples(dump))
  const scene = new Scene(node, node === "older" ? dump.preparedBy : dump.release, place)
  const collector = Logger.make(({ logLevel, message }) => {
    if (logLevel === "Warn" || logLevel === "Error") scene.warnings.push(String(message))
  })
  // The first `Setup` had no option for etcd.
  const hasSetup = node === "new" || scene.isSince(place.store === "etcdWithSqlite" ? "22978dd" : "7753f74")
  yield* setWallClock(START_MS[node])
  const services = yield* Layer.build(Layer.provideMerge(
    layerNode(node, place, { hasSetup }),
    Logger.layer([collector], { mergeWithExisting: true })
  ))
  const work = node === "older" ? prepareAll(samples, scene) : runAll(samples, scene, node === "old" ? "write" : "read")
  yield* Effect.provide(work, services)
})
