/**
 * Runs every fourth conformance case on the installed package, and checks that depend on the release of `effect`.
 * Prints the failures, and how many cases passed.
 */
import { Effect, Layer, References } from "effect"
import process from "node:process"
import { Memory, Registry } from "@sworm/sworm"
import { Conformance, VirtualNetwork } from "@sworm/sworm/testing"

/** Cases run concurrently on one event loop and stall each other. A stall longer than `stopWithin` costs a node its quorum. */
const timeouts = { shutdownTimeout: "5 seconds", stopWithin: "5 seconds" } as const

const harness = Effect.map(VirtualNetwork.make(), (network): Conformance.Harness => ({
  takesStores: true,
  start: ({ id, seeds, stores }) =>
    Memory.layerNode({ id, seeds: seeds.map((seed) => seed.id), ...timeouts }).pipe(
      Layer.provide(Layer.succeed(VirtualNetwork.VirtualNetwork)(network)),
      Layer.provide(stores ?? Layer.empty),
      Layer.fresh,
      Layer.build,
      Effect.map((services) => ({ id, services, kill: Effect.sync(() => network.kill(id)) }))
    )
}))

let passed = 0
const failed: Array<string> = []
const run = ({ effect, name }: Conformance.ConformanceCase): Effect.Effect<void> =>
  Effect.map(Effect.exit(Effect.scoped(Effect.flatMap(harness, effect))), (exit) => {
    if (exit._tag === "Success") passed++
    else failed.push(`${name}: ${String(exit.cause)}`)
  })
await Effect.runPromise(
  Effect.forEach(Conformance.cases.filter(({ slow }, at) => slow !== true && at % 4 === 0), run, {
    concurrency: 8,
    discard: true
  }).pipe(
    Effect.provideService(References.MinimumLogLevel, "None")
  )
)

/** A loop of look-ups must yield to other fibers, with whichever `effect` is installed. */
const lookUps = Effect.gen(function* () {
  const registry = yield* Registry.Registry
  // from now on this node is synced, and answers synchronously
  yield* registry.running!("nothing").whereis("nobody")
  let isOthersTurn = false
  yield* Effect.forkChild(Effect.sync(() => void (isOthersTurn = true)))
  for (let i = 0; !isOthersTurn && i < 100_000; i++) yield* registry.running!("nothing").whereis("nobody")
  return isOthersTurn
})
if (!(await Effect.runPromise(Effect.provide(lookUps, Memory.layer)))) {
  failed.push(
    "A loop of look-ups never gives way: does `src/util/effect/effectInternals.ts` count what this `effect` looks at?"
  )
}
for (const failure of failed) console.log(failure)
console.log(`${passed} passed, ${failed.length} failed`)
process.exit(failed.length === 0 ? 0 : 1)
