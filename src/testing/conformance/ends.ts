/** Cases about the end of names: the next copy starts when the last one has released its resources. */
import { Effect } from "effect"
import * as Placement from "../../Placement.ts"
import type { RegisterOptions } from "../../SwormClient.ts"
import { equal, eventually } from "./check.ts"
import type { ConformanceCase } from "./Harness.ts"
import { ask, crash, group, Probe, probes, type ProbesClient } from "./probes.ts"

const define = group("ends")

/** A sworm whose processes start on the requesting node and stay there, so that the next copy can be on another node. */
const Ending = probes("Ending", { placement: Placement.preferLocal(), redistribution: "passive" })

/** Long enough for a next copy to start too early, if it does. */
const slowly = () => Effect.sleep("100 millis")
const slow = { stop: slowly, release: slowly }

/**
 * A way to end a process; the effect returns when the end has begun. `onA` is a client on its node, `onB` one on another.
 */
interface End {
  readonly how: string
  readonly options?: RegisterOptions
  readonly begin: (onA: ProbesClient, onB: ProbesClient, name: string) => Effect.Effect<unknown, unknown>
}

const ends: ReadonlyArray<End> = [
  { how: "stops itself", begin: (onA, _, name) => onA.cast(Probe, name, "StopNormally") },
  { how: "is unregistered", begin: (onA, _, name) => Effect.forkChild(onA.unregister(name)) },
  { how: "is unregistered from elsewhere", begin: (_, onB, name) => Effect.forkChild(onB.unregister(name)) },
  { how: "loses its lease", options: { lease: "300 millis" }, begin: () => Effect.void },
  { how: "crashes and is temporary", options: { restart: "temporary" }, begin: (onA, _, name) => crash(onA, name) },
  {
    how: "is given up",
    options: { restartLimit: { max: 0, within: "1 minute" } },
    begin: (onA, _, name) => crash(onA, name)
  }
]

/** Waits until the name is free: it is taken until the end is stored. */
const registerNext = (next: ProbesClient, name: string) =>
  eventually(
    Effect.match(next.register(name, Probe, { start: 2 }), {
      onFailure: ({ _tag }) => _tag !== "NameTaken",
      onSuccess: () => true
    }),
    `"${name}" can be registered again`
  )

export const cases: ReadonlyArray<ConformanceCase> = [
  ...ends.map(({ begin, how, options }) =>
    define(
      3,
      `the next copy of a process that ${how} starts when the last one has closed, on the same node or on another`,
      function* ([a, b, c], stage) {
        const [onA, onB, onC] = yield* stage.hostAll([a, b, c], Ending, slow)
        // several names, so that their registrars are on several nodes
        yield* Effect.forEach([onA, onB, onC, onA, onB, onC], (next, i) =>
          Effect.gen(function* () {
            const name = `${how} ${i}`
            yield* onA.register(name, Probe, { start: 1 }, options)
            yield* begin(onA, onB, name)
            yield* stage.diary.until("stopping", name, 1)
            if (i > 2) yield* registerNext(next, name)
            const timeout = stage.cluster.reliable ? "20 seconds" : "3 seconds"
            const last = next.ensure(Probe, name, { start: 2 }, { timeout })
            yield* equal(yield* ask(stage, last.Get()), 2, `the state of the next "${name}"`)
            yield* equal(stage.diary.mostOpen(name), 1, `copies of "${name}" open at once: ${stage.diary.of(name)}`)
          }), { concurrency: "unbounded", discard: true })
      }
    )
  )
]
