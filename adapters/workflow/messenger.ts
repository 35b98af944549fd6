/** Sends the messages of callers to executions, and retries each message until it gets a response. */
import { Clock, Context, Effect, Option, Semaphore, Stream, Tracer } from "effect"
import type { Workflow, WorkflowEngine } from "effect/workflow"
import { ShowsKey } from "./annotations.ts"
import {
  Execution,
  type ExecutionOutcome,
  EXISTENCE_CHECK_PAYLOAD,
  HasEnded,
  type Interrupt,
  NOT_STARTED,
  type Parent
} from "./execution.ts"
import { LONG_POLL_MS } from "./handlers.ts"
import { orElseIfNotRegistered, rejectValue, type Retrier, type RetryableFailure } from "./retry.ts"
import { type SecretPaths, secretsOfPayload } from "./secrets.ts"
import { codecsOf } from "./valueCodecs.ts"
import type { Clients, WorkflowClient } from "./workflowSworms.ts"

export type ExecuteOptions = Parameters<WorkflowEngine.Encoded["execute"]>[1]

/**
 * The maximum number of `Start` messages that a node has in flight per workflow. Further starts wait on this node,
 * before their timeouts begin. Otherwise, a burst of starts would time out and be retried all together.
 */
const CONCURRENT_STARTS = 200
/**
 * The maximum number of `Signal` messages that a node has in flight to one execution. Further signals wait on this
 * node, since thousands of children that finish together would overload their parent.
 */
const CONCURRENT_SIGNALS = 16
/** The maximum length of an idempotency key in lists. Every node stores the key with the execution's name. */
const MAX_SHOWN_KEY_LENGTH = 200
const EXPIRED_RETRY_MS = 100

const spanOfCaller = Effect.map(
  Effect.serviceOption(Tracer.ParentSpan),
  Option.match({ onNone: () => null, onSome: ({ sampled, spanId, traceId }) => ({ traceId, spanId, sampled }) })
)

const shownKeyOf = (workflow: Workflow.Any, payload: object): { readonly key?: string } =>
  Context.get(workflow.annotations, ShowsKey)
    ? { key: (workflow as Workflow.AnyWithProps).idempotencyKey(payload).slice(0, MAX_SHOWN_KEY_LENGTH).toWellFormed() }
    : {}

/** Sends messages to workflow executions, and retries each message until it gets a response. */
export class Messenger {
  readonly #clients: Clients
  readonly #retrier: Retrier
  /** Each workflow has its own semaphore, since a workflow that no node runs must not block the others. */
  readonly #startSemaphores = new Map<string, Semaphore.Semaphore>()
  /** The semaphore of each execution that has running or waiting signals, with the number of those signals. */
  readonly #signalSemaphores = new Map<string, { readonly semaphore: Semaphore.Semaphore; count: number }>()

  constructor(clients: Clients, retrier: Retrier) {
    this.#clients = clients
    this.#retrier = retrier
  }

  #send<A>(
    operation: string,
    { id, workflow }: Parent,
    message: (sworm: WorkflowClient) => Effect.Effect<A, RetryableFailure>
  ): Effect.Effect<A> {
    const call = Effect.flatMap(this.#clients(workflow), message)
    return this.#retrier.retry(() => `${operation} of the execution "${id}" of "${workflow}"`, call)
  }

  /** Starts an execution unless it exists. */
  readonly start = Effect.fnUntraced({ self: this }, function* (
    this: Messenger,
    workflow: Workflow.Any,
    { executionId: id, payload: decodedPayload }: ExecuteOptions,
    parent: Parent | null
  ): Effect.fn.Return<ExecutionOutcome> {
    const tag = workflow._tag
    const payload = yield* Effect.catch(
      codecsOf(workflow).payload.write(decodedPayload),
      (why) => rejectValue(`payload of "${tag}"`, why)
    )
    const start = { payload, secrets: secretsOfPayload(workflow.payloadSchema), parent, span: yield* spanOfCaller }
    const startedMs = yield* Clock.currentTimeMillis
    const metadata = {
      status: "Running",
      startedMs,
      sinceMs: startedMs,
      ...shownKeyOf(workflow, decodedPayload)
    } as const
    const semaphore = this.#startSemaphores.get(tag) ?? Semaphore.makeUnsafe(CONCURRENT_STARTS)
    this.#startSemaphores.set(tag, semaphore)
    const send = () =>
      this.#send("start", { workflow: tag, id }, (sworm) => sworm.ensure(Execution, id, {}, { metadata }).Start(start))
    while (true) {
      const outcome = yield* semaphore.withPermits(1)(Effect.suspend(send))
      if (outcome.status !== "NotStarted") return outcome
      // An expired execution with this id is still being removed.
      yield* Effect.sleep(EXPIRED_RETRY_MS)
    }
  })

  /** Waits until an execution has suspended, has ended or has been removed. */
  awaitSettled(execution: Parent, lastOutcome: ExecutionOutcome): Effect.Effect<ExecutionOutcome> {
    if (lastOutcome.status !== "Running") return Effect.succeed(lastOutcome)
    const awaitOutcome = (sworm: WorkflowClient) =>
      orElseIfNotRegistered(sworm.client(Execution, execution.id, { timeout: 2 * LONG_POLL_MS }).Await(), NOT_STARTED)
    return Effect.flatMap(
      this.#send("result", execution, awaitOutcome),
      (outcome) => this.awaitSettled(execution, outcome)
    )
  }

  poll(execution: Parent): Effect.Effect<ExecutionOutcome> {
    return this.#send(
      "poll",
      execution,
      (sworm) => orElseIfNotRegistered(sworm.client(Execution, execution.id).Poll(), NOT_STARTED)
    )
  }

  /** Checks whether an execution has been started and not removed, without waking a started execution. */
  exists(execution: Parent): Effect.Effect<boolean> {
    return Effect.flatMap(
      this.#send("search", execution, (sworm) => Stream.runHead(sworm.list({ prefix: execution.id }))),
      (firstEntry) => {
        if (Option.isNone(firstEntry) || firstEntry.value.name !== execution.id) return Effect.succeed(false)
        // Metadata that says `NotStarted` is not conclusive, so the execution is polled in that case. A signal may have
        // created the process, with that status, before the execution was started or after it was deleted.
        const isStarted = (firstEntry.value.metadata?.status ?? "NotStarted") !== "NotStarted"
        return isStarted
          ? Effect.succeed(true)
          : Effect.map(this.poll(execution), ({ status }) => status !== "NotStarted")
      }
    )
  }

  /** Resumes an execution if `interrupt` is `"no"`, and interrupts the execution otherwise. */
  poke(execution: Parent, interrupt: Interrupt): Effect.Effect<void> {
    const operation = interrupt === "no" ? "resumption" : "interrupt"
    return this.#send(
      operation,
      execution,
      (sworm) => orElseIfNotRegistered(sworm.client(Execution, execution.id).Poke({ interrupt }), undefined)
    )
  }

  /** Returns the children of a finished execution. */
  orphans(execution: Parent): Effect.Effect<ReadonlyArray<Parent>> {
    return this.#send(
      "interrupt",
      execution,
      (sworm) => orElseIfNotRegistered(sworm.client(Execution, execution.id).Orphans(), [])
    )
  }

  /** Makes an execution check whether its children and jobs still exist. */
  check(execution: Parent): Effect.Effect<void> {
    return this.#send(
      "check",
      execution,
      (sworm) => orElseIfNotRegistered(sworm.client(Execution, execution.id).Poke(EXISTENCE_CHECK_PAYLOAD), undefined)
    )
  }

  /** Stores a result in an execution's journal. Returns `false` if the journal is full. */
  signal(execution: Parent, key: string, text: string, secrets: SecretPaths): Effect.Effect<boolean> {
    return this.#send(
      "signal",
      execution,
      (sworm) => this.paceSignal(execution, sworm.ensure(Execution, execution.id, {}).Signal({ key, text, secrets }))
    )
  }

  /**
   * Runs one attempt of a signal, as soon as this node has fewer than `CONCURRENT_SIGNALS` in flight to that execution.
   */
  paceSignal<A, E>({ id, workflow }: Parent, signal: Effect.Effect<A, E>): Effect.Effect<A, E> {
    const execution = `${workflow}/${id}`
    return Effect.acquireUseRelease(
      Effect.sync(() => {
        const signals = this.#signalSemaphores.get(execution) ??
          { semaphore: Semaphore.makeUnsafe(CONCURRENT_SIGNALS), count: 0 }
        this.#signalSemaphores.set(execution, signals)
        signals.count++
        return signals
      }),
      ({ semaphore }) => semaphore.withPermit(signal),
      (signals) => Effect.sync(() => void (--signals.count === 0 && this.#signalSemaphores.delete(execution)))
    )
  }

  /**
   * Waits for an execution to finish. If the subscription fails, this effect never returns. That is safe, since Effect
   * also polls the execution on a schedule.
   */
  awaitEnd({ id, workflow }: Parent): Effect.Effect<void> {
    return Effect.flatMap(
      this.#clients(workflow),
      (sworm) => Stream.runHead(Stream.filter(sworm.follow(HasEnded, id), (has) => has))
    ).pipe(
      Effect.matchEffect({ onFailure: () => Effect.never, onSuccess: () => Effect.void })
    )
  }
}
