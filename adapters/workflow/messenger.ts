/** Sends the messages of callers to executions, each until it is answered. */
import { Clock, Context, Effect, Option, Semaphore, Stream, Tracer } from "effect"
import type { Workflow, WorkflowEngine } from "effect/workflow"
import { ShowsKey } from "./annotations.ts"
import {
  CHECK,
  Execution,
  type ExecutionOutcome,
  HasEnded,
  type Interrupt,
  NOT_STARTED,
  type Parent
} from "./execution.ts"
import { AWAIT_MS } from "./handlers.ts"
import { type Insisting, orAbsent, refuse, type Trouble } from "./retry.ts"
import { type SecretPaths, secretsOfPayload } from "./secrets.ts"
import type { Clients, WorkflowClient } from "./sworms.ts"
import { codecsOf } from "./values.ts"

export type ExecuteOptions = Parameters<WorkflowEngine.Encoded["execute"]>[1]

/** Further starts wait before their timeouts begin: otherwise a burst would time out together, and return together. */
const CONCURRENT_STARTS = 200
/** Further signals to one execution wait on this node: thousands of children that end together would overload their parent. */
const CONCURRENT_SIGNALS = 16
/** Limit of a key in lists, which every node keeps with the name. */
const MAX_SHOWN_KEY = 200
const EXPIRED_MS = 100

const spanOfCaller = Effect.map(
  Effect.serviceOption(Tracer.ParentSpan),
  Option.match({ onNone: () => null, onSome: ({ sampled, spanId, traceId }) => ({ traceId, spanId, sampled }) })
)

const shownKeyOf = (workflow: Workflow.Any, payload: object): { readonly key?: string } =>
  Context.get(workflow.annotations, ShowsKey)
    ? { key: (workflow as Workflow.AnyWithProps).idempotencyKey(payload).slice(0, MAX_SHOWN_KEY).toWellFormed() }
    : {}

export class Messenger {
  readonly #clients: Clients
  readonly #insisting: Insisting
  /** By workflow, since one that no node runs must not hold up the others. */
  readonly #starts = new Map<string, Semaphore.Semaphore>()
  /** The executions to which signals are under way or wait, with the number of those signals. */
  readonly #signals = new Map<string, { readonly line: Semaphore.Semaphore; count: number }>()

  constructor(clients: Clients, insisting: Insisting) {
    this.#clients = clients
    this.#insisting = insisting
  }

  #send<A>(
    what: string,
    { id, workflow }: Parent,
    message: (sworm: WorkflowClient) => Effect.Effect<A, Trouble>
  ): Effect.Effect<A> {
    const call = Effect.flatMap(this.#clients(workflow), message)
    return this.#insisting.call(() => `${what} of the execution "${id}" of "${workflow}"`, call)
  }

  /** Starts an execution unless it exists. */
  readonly start = Effect.fnUntraced({ self: this }, function* (
    this: Messenger,
    workflow: Workflow.Any,
    { executionId: id, payload: given }: ExecuteOptions,
    parent: Parent | null
  ): Effect.fn.Return<ExecutionOutcome> {
    const tag = workflow._tag
    const payload = yield* Effect.catch(
      codecsOf(workflow).payload.write(given),
      (why) => refuse(`payload of "${tag}"`, why)
    )
    const start = { payload, secrets: secretsOfPayload(workflow.payloadSchema), parent, span: yield* spanOfCaller }
    const startedMs = yield* Clock.currentTimeMillis
    const metadata = { status: "Running", startedMs, sinceMs: startedMs, ...shownKeyOf(workflow, given) } as const
    const line = this.#starts.get(tag) ?? Semaphore.makeUnsafe(CONCURRENT_STARTS)
    this.#starts.set(tag, line)
    const send = () =>
      this.#send("start", { workflow: tag, id }, (sworm) => sworm.ensure(Execution, id, {}, { metadata }).Start(start))
    while (true) {
      const outcome = yield* line.withPermits(1)(Effect.suspend(send))
      if (outcome.status !== "NotStarted") return outcome
      // an execution that has expired is being removed
      yield* Effect.sleep(EXPIRED_MS)
    }
  })

  /** Waits until an execution has suspended or ended, or was removed. */
  settled(at: Parent, last: ExecutionOutcome): Effect.Effect<ExecutionOutcome> {
    if (last.status !== "Running") return Effect.succeed(last)
    const ask = (sworm: WorkflowClient) =>
      orAbsent(sworm.client(Execution, at.id, { timeout: 2 * AWAIT_MS }).Await(), NOT_STARTED)
    return Effect.flatMap(this.#send("result", at, ask), (outcome) => this.settled(at, outcome))
  }

  poll(at: Parent): Effect.Effect<ExecutionOutcome> {
    return this.#send("poll", at, (sworm) => orAbsent(sworm.client(Execution, at.id).Poll(), NOT_STARTED))
  }

  /** Whether an execution was started, and not removed. Doesn't wake it. */
  exists(at: Parent): Effect.Effect<boolean> {
    return Effect.flatMap(
      this.#send("search", at, (sworm) => Stream.runHead(sworm.stored({ prefix: at.id }))),
      (found) => {
        if (Option.isNone(found) || found.value.name !== at.id) return Effect.succeed(false)
        // a signal has created the name, before its start or after its removal
        const isStarted = (found.value.metadata?.status ?? "NotStarted") !== "NotStarted"
        return isStarted ? Effect.succeed(true) : Effect.map(this.poll(at), ({ status }) => status !== "NotStarted")
      }
    )
  }

  poke(at: Parent, interrupt: Interrupt): Effect.Effect<void> {
    const what = interrupt === "no" ? "resumption" : "interrupt"
    return this.#send(what, at, (sworm) => orAbsent(sworm.client(Execution, at.id).Poke({ interrupt }), undefined))
  }

  /** The children of an execution that has ended. */
  orphans(at: Parent): Effect.Effect<ReadonlyArray<Parent>> {
    return this.#send("interrupt", at, (sworm) => orAbsent(sworm.client(Execution, at.id).Orphans(), []))
  }

  /** Has an execution look whether its children and jobs still exist. */
  check(at: Parent): Effect.Effect<void> {
    return this.#send("check", at, (sworm) => orAbsent(sworm.client(Execution, at.id).Poke(CHECK), undefined))
  }

  /** Returns `false` if the journal is full. */
  signal(at: Parent, key: string, text: string, secrets: SecretPaths): Effect.Effect<boolean> {
    return this.#send(
      "signal",
      at,
      (sworm) => this.paceSignal(at, sworm.ensure(Execution, at.id, {}).Signal({ key, text, secrets }))
    )
  }

  /** Runs one attempt of a signal, once this node has few enough under way to that execution. */
  paceSignal<A, E>({ id, workflow }: Parent, signal: Effect.Effect<A, E>): Effect.Effect<A, E> {
    const execution = `${workflow}/${id}`
    return Effect.acquireUseRelease(
      Effect.sync(() => {
        const signals = this.#signals.get(execution) ?? { line: Semaphore.makeUnsafe(CONCURRENT_SIGNALS), count: 0 }
        this.#signals.set(execution, signals)
        signals.count++
        return signals
      }),
      ({ line }) => line.withPermit(signal),
      (signals) => Effect.sync(() => void (--signals.count === 0 && this.#signals.delete(execution)))
    )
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
