/** The functions of a `WorkflowEngine`: those for callers send messages to executions, and `register` hosts a workflow's sworm. */
import { Cause, Clock, Context, Effect, Layer, Option, type Scope, Semaphore, Stream, Tracer } from "effect"
import { Workflow, WorkflowEngine } from "effect/workflow"
import { Log, type Placement, Process, type Sworm, SwormError } from "../../mod.ts"
import { childKey, deferredKey, discardedKey, JOURNAL_FULL, wordsFor } from "./entries.ts"
import {
  Execution,
  type ExecutionOutcome,
  HasEnded,
  hasEnded,
  type Interrupt,
  NOT_STARTED,
  type Parent
} from "./execution.ts"
import { AWAIT_MS, handlers } from "./handlers.ts"
import { Insisting, orAbsent, refuse } from "./insisting.ts"
import { RunningActivities } from "./leaving.ts"
import type { Pass } from "./pass.ts"
import { RunningExecution } from "./running.ts"
import { activityExecute, currentPass, deferredResult, orStuck, scheduleClock } from "./steps.ts"
import { type Clients, swormOf } from "./sworms.ts"
import { ResidentExecution } from "./turns.ts"
import { type AnyResult, codecsOf, deferredExits } from "./values.ts"

/** The options of a node that runs workflows. */
export interface HostSettings {
  readonly keepMs: number
  readonly finishMs: number
  readonly placement: Placement.Placement | undefined
}

type EngineService = WorkflowEngine.WorkflowEngine["Service"]

/** Further starts wait before their timeouts begin: otherwise a burst would time out together, and return together. */
const CONCURRENT_STARTS = 200

const spanOfCaller = Effect.map(
  Effect.serviceOption(Tracer.ParentSpan),
  Option.match({ onNone: () => null, onSome: ({ sampled, spanId, traceId }) => ({ traceId, spanId, sampled }) })
)

/** Sends the messages of callers, each until it is answered. */
class Messenger {
  readonly #clients: Clients
  readonly #insisting: Insisting
  /** By workflow, since one that no node runs must not hold up the others. */
  readonly #starts = new Map<string, Semaphore.Semaphore>()

  constructor(clients: Clients, insisting: Insisting) {
    this.#clients = clients
    this.#insisting = insisting
  }

  #send<A>(
    what: string,
    { id, workflow }: Parent,
    message: (sworm: Effect.Success<ReturnType<Clients>>) => Effect.Effect<A, { readonly message: string }>
  ): Effect.Effect<A> {
    const call = Effect.flatMap(this.#clients(workflow), message)
    return this.#insisting.call(() => `${what} of the execution "${id}" of "${workflow}"`, call)
  }

  /** Starts an execution unless it exists. With `awaits`, returns once it has suspended or ended. */
  readonly start = Effect.fnUntraced({ self: this }, function* (
    this: Messenger,
    at: Parent,
    message: { readonly payload: string; readonly parent: Parent | null },
    awaits: boolean
  ): Effect.fn.Return<ExecutionOutcome> {
    const start = { ...message, span: yield* spanOfCaller }
    const startedMs = yield* Clock.currentTimeMillis
    const metadata = { status: "Running", startedMs, sinceMs: startedMs } as const
    const line = this.#starts.get(at.workflow) ?? Semaphore.makeUnsafe(CONCURRENT_STARTS)
    this.#starts.set(at.workflow, line)
    let outcome: ExecutionOutcome = NOT_STARTED
    while (true) {
      outcome = yield* outcome.status === "Running"
        ? this.#send(
          "result",
          at,
          (sworm) => orAbsent(sworm.client(Execution, at.id, { timeout: 2 * AWAIT_MS }).Await(), NOT_STARTED)
        )
        : line.withPermits(1)(
          this.#send("start", at, (sworm) => sworm.ensure(Execution, at.id, {}, { metadata }).Start(start))
        )
      // an execution that has expired is being removed
      if (outcome.status === "NotStarted") yield* Effect.sleep(100)
      else if (outcome.status !== "Running" || !awaits) return outcome
    }
  })

  poll(at: Parent): Effect.Effect<ExecutionOutcome> {
    return this.#send("poll", at, (sworm) => orAbsent(sworm.client(Execution, at.id).Poll(), NOT_STARTED))
  }

  poke(at: Parent, interrupt: Interrupt): Effect.Effect<void> {
    const what = interrupt === "no" ? "resumption" : "interrupt"
    return this.#send(what, at, (sworm) => orAbsent(sworm.client(Execution, at.id).Poke({ interrupt }), undefined))
  }

  /** Returns `false` if the journal is full. */
  signal(at: Parent, key: string, text: string): Effect.Effect<boolean> {
    return this.#send("signal", at, (sworm) => sworm.ensure(Execution, at.id, {}).Signal({ key, text }))
  }

  /** Effect asks again by its schedule, so this may fail to notice the end. */
  awaitEnd({ id, workflow }: Parent): Effect.Effect<void> {
    return Effect.flatMap(
      this.#clients(workflow),
      (sworm) => Stream.runHead(Stream.filter(sworm.follow(HasEnded, id), (has) => has))
    ).pipe(
      Effect.matchEffect({ onFailure: () => Effect.never, onSuccess: () => Effect.void })
    )
  }
}

const readResult = (workflow: Workflow.Any, text: string): Effect.Effect<AnyResult> =>
  Effect.catch(codecsOf(workflow).result.read(text), (why) => refuse(`result of "${workflow._tag}"`, why))

/**
 * Hides an interrupted child from a parent that is being interrupted. The parent may have done that itself before a crash, and
 * effect would make it a defect of the replay.
 */
const forParent = (pass: Pass | undefined, result: AnyResult): AnyResult =>
  pass?.isStopping === true && result._tag === "Complete" && result.exit._tag === "Failure" &&
    Cause.hasInterruptsOnly(result.exit.cause)
    ? new Workflow.Suspended({})
    : result

const makeExecute = (messenger: Messenger) =>
  Effect.fnUntraced(function* (
    workflow: Workflow.Any,
    { detached, discard, executionId: id, payload: given }: Parameters<WorkflowEngine.Encoded["execute"]>[1]
  ): Effect.fn.Return<AnyResult | undefined> {
    const at = { workflow: workflow._tag, id }
    const pass = yield* currentPass
    const key = (discard ? discardedKey : childKey)(at.workflow, id)
    const known = pass?.journal.get(key)
    if (pass !== undefined && known !== undefined) {
      return discard ? undefined : forParent(pass, yield* orStuck(pass, key, codecsOf(workflow).result.read(known)))
    }
    const payload = yield* Effect.catch(
      codecsOf(workflow).payload.write(given),
      (why) => refuse(`payload of "${workflow._tag}"`, why)
    )
    const isAwaited = pass !== undefined && !discard && detached !== true
    if (isAwaited) pass.missed.set(key, true)
    const parent = isAwaited ? { workflow: pass.registered.workflow._tag, id: pass.self.name } : null
    const { result, status } = yield* messenger.start(at, { payload, parent }, !discard)
    // a parent keeps the results of its children, which may expire before it ends
    if (pass !== undefined && (discard || hasEnded(status))) {
      pass.missed.delete(key)
      yield* pass.journal.record(key, discard ? "null" : result)
    }
    return discard ? undefined : forParent(pass, yield* readResult(workflow, result))
  })

const makeDeferredDone = (messenger: Messenger): WorkflowEngine.Encoded["deferredDone"] =>
  Effect.fnUntraced(function* ({ deferredName, executionId: id, exit, workflowName: workflow }) {
    const key = deferredKey(deferredName)
    const what = wordsFor(key).replace(/^the /, "")
    const text = yield* Effect.catch(deferredExits.write(exit), (why) => refuse(what, why))
    const pass = yield* currentPass
    if (pass?.self.name === id && pass.registered.workflow._tag === workflow) {
      if (pass.missed.get(key) === false) pass.missed.delete(key)
      return void (yield* pass.journal.record(key, text))
    }
    if (!(yield* messenger.signal({ workflow, id }, key, text))) yield* refuse(what, `has no room: ${JOURNAL_FULL}`)
  })

const makeRegister = (
  backend: Context.Context<Sworm.Backend>,
  parts: { readonly clients: Clients; readonly insisting: Insisting; readonly engine: () => EngineService },
  { finishMs, keepMs, placement }: HostSettings
): WorkflowEngine.Encoded["register"] => {
  const hosted = new Set<string>()
  return Effect.fnUntraced(function* (workflow, body) {
    const tag = workflow._tag
    if (hosted.has(tag)) {
      const detail = "this node has it already. Provide its layer once, or give the other workflow another name"
      return yield* Effect.die(new SwormError.InvalidInput({ what: `workflow "${tag}"`, detail }))
    }
    yield* Effect.acquireRelease(Effect.sync(() => hosted.add(tag)), () => Effect.sync(() => hosted.delete(tag)))
    const registered = { workflow, body, engine: parts.engine(), activities: new RunningActivities() }
    const sworm = swormOf(tag, placement)
    const executions = sworm.toLayer(Execution, () => Effect.sync(() => new ResidentExecution(keepMs)), {
      // the mark is part of the name's first record then, which saves a write
      init: (context) =>
        Effect.as(context.handoff === undefined ? Process.markBusy(context, true) : Effect.void, NOT_STARTED),
      run: (self) => new RunningExecution({ ...parts, registered }, self).run,
      quarantine: {
        attempt: ({ journal, status }) => status === "Running" ? `its step ${Log.length(journal)}` : undefined,
        instead: (reason, self) => new RunningExecution({ ...parts, registered }, self).getStuck(reason)
      },
      handlers
    })
    const services = Context.merge(backend, yield* Effect.context<Scope.Scope>())
    yield* Effect.provideContext(Layer.build(Layer.provide(sworm.layer, executions)), services)
    // runs before the sworm's own finalizer moves the executions away
    yield* Effect.addFinalizer(() => registered.activities.finish(tag, finishMs))
  })
}

const notRun: WorkflowEngine.Encoded["register"] = ({ _tag }) =>
  Effect.logWarning(`The workflow "${_tag}" doesn't run on this node, which has layerClient. Use layer to run it here`)

/** Creates an engine; without `settings` one that runs no workflow. */
export const makeEngine = Effect.fnUntraced(function* (
  clients: Clients,
  settings: HostSettings | undefined
): Effect.fn.Return<EngineService, never, Sworm.Backend | Scope.Scope> {
  const backend = yield* Effect.context<Sworm.Backend>()
  const insisting = yield* Insisting.make
  const messenger = new Messenger(clients, insisting)
  const poke = (interrupt: Interrupt) => ({ _tag: workflow }: Workflow.Any, id: string) =>
    messenger.poke({ workflow, id }, interrupt)
  const engine: EngineService = WorkflowEngine.makeUnsafe({
    register: settings === undefined
      ? notRun
      : makeRegister(backend, { clients, insisting, engine: () => engine }, settings),
    execute: makeExecute(messenger) as WorkflowEngine.Encoded["execute"],
    awaitComplete: ({ _tag: workflow }, id) => messenger.awaitEnd({ workflow, id }),
    poll: (workflow, id) =>
      Effect.flatMap(
        messenger.poll({ workflow: workflow._tag, id }),
        ({ result }) => result === "" ? Effect.succeedNone : Effect.asSome(readResult(workflow, result))
      ),
    resume: poke("no"),
    interrupt: poke("safe"),
    interruptUnsafe: poke("unsafe"),
    activityExecute,
    deferredResult,
    deferredDone: makeDeferredDone(messenger),
    scheduleClock: (_, { clock }) => scheduleClock(clock)
  })
  return engine
})
