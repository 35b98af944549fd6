/**
 * Cases about deleted processes. The next instance of a name starts only after the previous one has released its
 * resources.
 */
import { Effect } from "effect"
import * as Placement from "../../Placement.ts"
import type { RegisterOptions } from "../../SwormClient.ts"
import { equal, eventually } from "./check.ts"
import type { ConformanceCase } from "./Harness.ts"
import { crash, group, Probe, probes, type ProbesClient, withRetries } from "./probes.ts"

const define = group("ends")

/**
 * Processes of this sworm start on the requesting node and stay there, so that the next instance can be on another
 * node.
 */
const Ending = probes("Ending", { placement: Placement.preferLocal(), redistribution: "passive" })

/** The delay gives a faulty backend enough time to start the next instance too early. */
const delay = () => Effect.sleep("100 millis")
const slowHooks = { stop: delay, release: delay }

/**
 * A way to end a process. `begin` returns when the process has begun to end. `onA` is a client on the process's node,
 * and `onB` is a client on another node.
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

/**
 * Retries the registration until the name is free. The name is taken until the end of the previous process is stored.
 */
const registerNext = (nextClient: ProbesClient, name: string) =>
  eventually(
    Effect.match(nextClient.register(name, Probe, { start: 2 }), {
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
        const [onA, onB, onC] = yield* stage.hostAll([a, b, c], Ending, slowHooks)
        // Several names are used, so that their registrars are on different nodes.
        yield* Effect.forEach([onA, onB, onC, onA, onB, onC], (nextClient, i) =>
          Effect.gen(function* () {
            const name = `${how} ${i}`
            yield* onA.register(name, Probe, { start: 1 }, options)
            yield* begin(onA, onB, name)
            yield* stage.diary.awaitCount("stopping", name, 1)
            if (i > 2) yield* registerNext(nextClient, name)
            const timeout = stage.cluster.reliable ? "20 seconds" : "3 seconds"
            const nextProcess = nextClient.ensure(Probe, name, { start: 2 }, { timeout })
            yield* equal(yield* withRetries(stage, nextProcess.Get()), 2, `the state of the next "${name}"`)
            yield* equal(
              stage.diary.maxOpenInstances(name),
              1,
              `copies of "${name}" open at once: ${stage.diary.of(name)}`
            )
          }), { concurrency: "unbounded", discard: true })
      }
    )
  )
]
