// The main loop of one execution with a real body, and stand-ins for its process and the other executions.
import { expect, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { TestClock } from "effect/testing"
import { DurableDeferred, Workflow, WorkflowEngine } from "effect/workflow"
import { makeEngine } from "../../../adapters/workflow/engine.ts"
import type { ExecutionState } from "../../../adapters/workflow/execution.ts"
import { Messenger } from "../../../adapters/workflow/messenger.ts"
import { stayAwakeWhileParked } from "../../../adapters/workflow/parkedPass.ts"
import { Retrier } from "../../../adapters/workflow/retry.ts"
import { RunningActivities } from "../../../adapters/workflow/runningActivities.ts"
import { RunningExecution } from "../../../adapters/workflow/runningExecution.ts"
import { append, changeState } from "../../../adapters/workflow/stateChanges.ts"
import { logged } from "../../support/logged.ts"
import { stub, times } from "../../support/stubs.ts"
import { adjustUntil, forkNow } from "../../support/testClock.ts"
import { ExecutionProcess } from "./executionProcess.ts"
import { KEY, Notes, workflowOf } from "./support.ts"

const [Flow, Child] = [workflowOf("Flow"), workflowOf("Child")]
const MINUTE_MS = 60_000

type Body = Effect.Effect<unknown, unknown, WorkflowEngine.WorkflowEngine | WorkflowEngine.WorkflowInstance>

/** Children always suspend, and all signals to other executions find a full journal. */
const open = Effect.fnUntraced(function* (body: Body) {
  const execution = new ExecutionProcess()
  const [signalled, published]: [Array<string>, Array<object>] = [[], []]
  const remote = (_: unknown, id: string) => ({
    Start: () => Effect.succeed({ status: "Suspended" }),
    Signal: () => Effect.sync(() => (signalled.push(id), false))
  })
  const sworm = {
    client: remote,
    ensure: remote,
    running: () => ({
      entry: () =>
        Effect.succeed(Option.some({ metadata: published.at(-1) ?? { status: "Running", startedMs: -5, key: "k" } }))
    }),
    updateMetadata: (_: string, update: () => object) => Effect.sync(() => published.push(update()))
  }
  const [clients, retrier] = [() => Effect.succeed(sworm as never), new Retrier()]
  const registered = {
    workflow: Flow,
    body: () => Effect.as(body, "done"),
    engine: yield* makeEngine(clients, undefined) as Effect.Effect<WorkflowEngine.WorkflowEngine["Service"]>,
    activities: new RunningActivities(),
    minParkedSize: Infinity
  }
  const parts = { clients, retrier, messenger: new Messenger(clients, retrier), registered: registered as never }
  const run = forkNow(logged(Effect.suspend(() => new RunningExecution(parts, execution.self).run)).effect)
  const settled = adjustUntil("the execution settles", Effect.sync(() => !execution.isBusy))
  const start = (changes: Partial<ExecutionState> = {}) =>
    Effect.all([append(execution.self, [["p", JSON.stringify(KEY)]], { status: "Running", ...changes }), run, settled])
  return { execution, published, run, settled, signalled, start }
})

const awaitChild = WorkflowEngine.WorkflowEngine.use((engine) =>
  engine.execute(Child, { executionId: "1", payload: KEY })
)
const awaitSignals = (count: number) =>
  Effect.all(times(count, (at) => DurableDeferred.await(DurableDeferred.make(`${at}`))), { concurrency: "unbounded" })

it.effect("A process whose first message never arrives stores its state after 10 seconds, and can then expire", () =>
  Effect.gen(function* () {
    const { execution, run } = yield* open(Effect.void)
    yield* run
    yield* TestClock.adjust(9999)
    expect(execution.commitCount).toBe(0)
    yield* TestClock.adjust(1)
    expect(execution.timers).toHaveProperty("Expire")
  }))

it.effect("A parent checks its child after pauses as long as its wait so far, from 10 minutes to a day", () =>
  Effect.gen(function* () {
    const { execution, settled, start } = yield* open(awaitChild)
    yield* start()
    const pausesMs = [execution.timers["Poke"]!]
    for (const minutes of [25, 2000]) {
      yield* TestClock.adjust(minutes * MINUTE_MS)
      yield* Effect.all([changeState(execution.self, { status: "Running" }), execution.self.held.changed.open, settled])
      pausesMs.push(execution.timers["Poke"]!)
    }
    expect(pausesMs.map((ms) => Math.floor(ms / MINUTE_MS))).toEqual([10, 25, 24 * 60])
  }))

it.effect.each([16, 17])(
  "An execution that waits for %i signals lists 16, and needs no timer",
  (count) =>
    Effect.gen(function* () {
      const { execution, start } = yield* open(awaitSignals(count))
      yield* start()
      expect([execution.state.status, execution.state.missed.length, execution.timers]).toEqual(["Suspended", 16, {}])
    })
)

it.effect("A finished execution notifies all its parents, drops its clocks, and keeps its listed start and key", () =>
  Effect.gen(function* () {
    const { execution, published, signalled, start } = yield* open(Effect.sleep(100))
    const parents = times(20, (id) => ({ workflow: "Parent", id: `${id}` }))
    yield* start({ parents, clocks: [{ key: "d/DurableClock/late", atMs: 1e9 }] })
    expect([signalled, Object.keys(execution.timers)]).toEqual([times(20, String), ["Expire"]])
    expect(published).toEqual([{ status: "Succeeded", startedMs: -5, sinceMs: expect.any(Number), key: "k" }])
  }))

it.effect("A full journal makes an execution stuck before a new activity, but still lets a finalizer run", () =>
  Effect.gen(function* () {
    const notes = new Notes()
    const stuck = yield* open(notes.step("body"))
    const finalizing = yield* open(Workflow.addFinalizer(() => Effect.ignore(notes.step("finalizer"))))
    for (const { start } of [stuck, finalizing]) yield* start({ size: 2 ** 26 })
    expect(stuck.execution.state).toMatchObject({ status: "Stuck", reason: expect.stringContaining("journal is full") })
    expect([finalizing.execution.state.status, notes.lines]).toEqual(["Succeeded", ["finalizer"]])
  }))

it.effect("A signal that finds no room makes its sender stuck, and is not recorded as sent", () =>
  Effect.gen(function* () {
    const Paid = DurableDeferred.make("paid")
    const token = DurableDeferred.tokenFromExecutionId(Paid, { workflow: Child, executionId: "1" })
    const { execution, start } = yield* open(DurableDeferred.done(Paid, { token, exit: Exit.void }))
    yield* start()
    expect([execution.state.reason, execution.keys]).toEqual([expect.stringContaining("has no room"), ["p"]])
  }))

it.effect.each([[100, 13_000], [1e6, 5 * MINUTE_MS]] as const)(
  "A parked pass of %i steps stays in memory for %i ms, with a commit every three seconds",
  ([size, durationMs]) =>
    Effect.gen(function* () {
      const execution = new ExecutionProcess()
      const parked = yield* forkNow(stayAwakeWhileParked(execution.self, stub({ size })))
      yield* TestClock.adjust(durationMs - 1)
      expect([parked.pollUnsafe(), execution.commitCount]).toEqual([undefined, Math.floor((durationMs - 1) / 3000)])
      yield* TestClock.adjust(1)
      expect(parked.pollUnsafe()).toEqual(Exit.void)
    })
)
