/**
 * Cases about deleted processes. A new process with the same name may start only after the deleted process has released
 * its resources.
 */
import { Effect } from "effect"
import * as Placement from "../../Placement.ts"
import type { RegisterOptions } from "../../SwormClient.ts"
import { equal, eventually } from "./assertions.ts"
import type { ConformanceCase } from "./Harness.ts"
import { crash, group, makeProbeSworm, Probe, type ProbesClient, type ProbeSworm, withRetries } from "./probeFixture.ts"

const define = group("ends")

/**
 * Declares a sworm whose processes start on the node that registers them, and stay there. A case can thus choose the
 * node on which a deleted process's name is used next.
 */
const makeLocalSworm = (snapshot?: false): ProbeSworm =>
  makeProbeSworm("Ending", { placement: Placement.preferLocal(), redistribution: "passive", snapshot })

/**
 * Slows down the `stop` hook and the finalizer of a process, so that a faulty backend has time to start the next
 * process with the same name too early.
 */
const delay = () => Effect.sleep("100 millis")
const slowHooks = { stop: delay, release: delay }

/**
 * One of the ways in which a process gets deleted. `begin` triggers the deletion, and need not wait for it to finish.
 * `onA` is a client on the process's node, and `onB` is a client on another node.
 */
interface DeletionMethod {
  readonly how: string
  readonly options?: RegisterOptions
  readonly snapshot?: false
  readonly begin: (onA: ProbesClient, onB: ProbesClient, name: string) => Effect.Effect<unknown, unknown>
}

const deletionMethods: ReadonlyArray<DeletionMethod> = [
  { how: "stops itself", begin: (onA, _, name) => onA.cast(Probe, name, "StopNormally") },
  { how: "is unregistered", begin: (onA, _, name) => Effect.forkChild(onA.unregister(name)) },
  { how: "is unregistered from elsewhere", begin: (_, onB, name) => Effect.forkChild(onB.unregister(name)) },
  { how: "loses its lease", options: { lease: "300 millis" }, begin: () => Effect.void },
  { how: "crashes and is temporary", options: { restart: "temporary" }, begin: (onA, _, name) => crash(onA, name) },
  {
    how: "is given up",
    snapshot: false,
    options: { restartLimit: { max: 0, within: "1 minute" } },
    begin: (onA, _, name) => crash(onA, name)
  }
]

/**
 * Retries `register` while it fails with `NameTaken`. A name stays taken until the backend has stored the deletion of
 * the previous process.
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
  ...deletionMethods.map(({ begin, how, options, snapshot }) =>
    define(
      3,
      `the next copy of a process that ${how} starts when the last one has closed, on the same node or on another`,
      function* ([a, b, c], fixture) {
        const [onA, onB, onC] = yield* fixture.hostAll([a, b, c], makeLocalSworm(snapshot), slowHooks)
        // The case uses six names, because each name has a registrar, and the registrars should be on different nodes.
        yield* Effect.forEach([onA, onB, onC, onA, onB, onC], (nextClient, i) =>
          Effect.gen(function* () {
            const name = `${how} ${i}`
            yield* onA.register(name, Probe, { start: 1 }, options)
            yield* begin(onA, onB, name)
            yield* fixture.eventLog.awaitCount("stopping", name, 1)
            if (i > 2) yield* registerNext(nextClient, name)
            const timeout = fixture.cluster.reliable ? "20 seconds" : "3 seconds"
            const nextProcess = nextClient.ensure(Probe, name, { start: 2 }, { timeout })
            yield* equal(yield* withRetries(fixture, nextProcess.Get()), 2, `the state of the next "${name}"`)
            yield* equal(
              fixture.eventLog.maxOpenInstances(name),
              1,
              `copies of "${name}" open at once: ${fixture.eventLog.of(name)}`
            )
          }), { concurrency: "unbounded", discard: true })
      }
    )
  )
]
