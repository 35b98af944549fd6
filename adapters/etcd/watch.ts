/**
 * A watch that survives the loss of its connection. Each new connection starts after the last delivered revision, so
 * that no event is lost or repeated. An idle connection is replaced after a while, because it can't be told from a dead
 * connection.
 */
import { Effect, Pull, Queue, Stream } from "effect"
import { backOffMs } from "../../src/util/time/backOff.ts"
import { isRejection, isTransient, type RequestInfo, toError } from "./errorMapping.ts"
import { EtcdError } from "./EtcdError.ts"
import { describeKeys } from "./keys.ts"
import { decodeWatch, encodeWatch, type WatchMessage } from "./messages.ts"
import type { Rejections } from "./rejections.ts"
import type { Session, WatchConnection } from "./session.ts"
import type { Keys, WatchBatch, WatchEvent, WatchOptions } from "./types.ts"

/** The maximum number of batches that are buffered for the reader. Later events wait in etcd. */
const MAX_BUFFERED_BATCHES = 16

const PROXY_ADVICE =
  "If other requests work, a proxy may be holding the stream back: for nginx, set proxy_buffering off"

export interface WatchLimits {
  readonly watchIdleMs: number
  readonly watchRetryForMs: number
}

export const watch = (
  session: Session,
  limits: WatchLimits,
  keys: Keys,
  options: WatchOptions = {}
): Stream.Stream<WatchBatch, EtcdError> =>
  Stream.callback<WatchBatch, EtcdError>(
    (queue) => new ResumingWatch(session, limits, keys, options, queue).run(),
    { bufferSize: MAX_BUFFERED_BATCHES, strategy: "suspend" }
  )

/**
 * A watch of etcd keys that reconnects after a failure, and continues after the last revision that it has delivered.
 */
class ResumingWatch {
  readonly #session: Session
  readonly #limits: WatchLimits
  readonly #keys: Keys
  readonly #options: WatchOptions
  readonly #queue: Queue.Enqueue<WatchBatch, EtcdError>
  readonly #operation: string
  /** The first revision that was not delivered yet. */
  #nextRevision: number | undefined
  /** The time since which the watch has had no working connection. */
  #brokenAtMs: number | undefined
  #failedAttempts = 0
  /** The endpoints that have rejected the watch since it last worked. */
  #rejections: Rejections
  #hasTriedNewToken = false
  #isReconnecting = false
  #connection: WatchConnection | undefined

  constructor(
    session: Session,
    limits: WatchLimits,
    keys: Keys,
    options: WatchOptions,
    queue: Queue.Enqueue<WatchBatch, EtcdError>
  ) {
    this.#session = session
    this.#limits = limits
    this.#keys = keys
    this.#options = options
    this.#rejections = session.newRejections()
    this.#queue = queue
    this.#operation = `watch ${describeKeys(keys)}`
    this.#nextRevision = options.from
  }

  run(): Effect.Effect<never, EtcdError> {
    return Effect.gen({ self: this }, function* () {
      while (true) {
        const error = yield* Effect.flip(Effect.scoped(this.#connect()))
        this.#isReconnecting = true
        if (error !== "idle") yield* this.#recover(error)
      }
    })
  }

  /**
   * Handles the failure of the watch's connection: pauses before the next connection, or fails the watch if the error
   * is permanent or `watchRetryFor` has passed.
   */
  #recover(error: EtcdError): Effect.Effect<void, EtcdError> {
    return Effect.gen({ self: this }, function* () {
      if (!this.#hasTriedNewToken && this.#connection?.dropToken(error) === true) {
        this.#hasTriedNewToken = true
        return
      }
      yield* this.#session.failed(error)
      if (isRejection(error.reason)) {
        const isFirst = this.#rejections.add(error)
        if (this.#rejections.areAll || (this.#rejections.areMost && !isFirst)) return yield* error
        if (isFirst) return
      } else if (!isTransient(error.reason)) return yield* error
      const now = this.#session.nowMs()
      this.#brokenAtMs ??= now
      const waitMs = yield* backOffMs(this.#failedAttempts++)
      if (now + waitMs - this.#brokenAtMs >= this.#limits.watchRetryForMs) return yield* error
      yield* Effect.sleep(waitMs)
    })
  }

  /** Reads from one connection until it fails. */
  #connect() {
    return Effect.gen({ self: this }, function* () {
      const info: RequestInfo = { operation: this.#operation, endpoint: this.#session.endpoint, isRepeatable: true }
      const body = encodeWatch(this.#keys, this.#nextRevision, this.#options.previous)
      this.#connection = this.#session.connect(info, "/v3/watch", body)
      const pull = yield* Stream.toPull(this.#connection.messages)
      let isOpen = false
      while (true) {
        const messages = yield* this.#pull(pull, info, isOpen)
        for (const message of messages) {
          const decoded = yield* Effect.mapError(
            decodeWatch(message),
            (error) =>
              this.#error(info, "Unexpected", `the message does not look like etcd's: ${error.message.slice(0, 200)}`)
          )
          if (!isOpen && decoded.canceled === undefined) yield* this.#onOpened(info)
          yield* this.#onMessage(decoded, info)
          isOpen = true
        }
      }
    })
  }

  #onOpened(info: RequestInfo): Effect.Effect<void, EtcdError> {
    const check = this.#isReconnecting ? this.#options.onReconnect ?? Effect.void : Effect.void
    return Effect.flatMap(Effect.mapError(check, ({ message }) => this.#error(info, "Unreachable", message)), () => {
      const rejections = this.#rejections
      this.#rejections = this.#session.newRejections()
      return this.#session.warnOfEndpoints(rejections)
    })
  }

  #pull(pull: Pull.Pull<ReadonlyArray<unknown>, EtcdError>, info: RequestInfo, isOpen: boolean) {
    const { requestTimeoutMs } = this.#session
    const timeoutError = this.#error(info, "Timeout", `no answer within ${requestTimeoutMs} ms. ${PROXY_ADVICE}`)
    return pull.pipe(
      Pull.catchDone(() => Effect.fail(this.#error(info, "Unreachable", "the server ended the watch"))),
      Effect.timeoutOrElse({
        duration: isOpen ? this.#limits.watchIdleMs : requestTimeoutMs,
        orElse: (): Effect.Effect<never, EtcdError | "idle"> => Effect.fail(isOpen ? "idle" : timeoutError)
      })
    )
  }

  #onMessage(message: WatchMessage, info: RequestInfo): Effect.Effect<void, EtcdError> {
    if (message.canceled !== undefined) return Effect.fail(this.#cancellationError(message.canceled, info))
    this.#brokenAtMs = undefined
    this.#failedAttempts = 0
    this.#hasTriedNewToken = false
    // Events that were already delivered are dropped, because some versions of etcd repeat events.
    const events = message.events.filter((event) => revisionOf(event) >= (this.#nextRevision ?? 0))
    const lastEvent = events.at(-1)
    // The batch gets the revision of its last event, because the header's revision may be ahead while events are still
    // being sent.
    if (lastEvent !== undefined) return this.#deliver(revisionOf(lastEvent), events)
    // A message without new events is ignored if it only repeats events, or if its revision was already delivered. An
    // etcd member that lags behind reports such a revision, which must not move the watch backwards.
    if (message.events.length > 0 || message.revision < (this.#nextRevision ?? 0)) return Effect.void
    // The first message of a resumed watch is skipped, because the events up to its revision are still to come.
    return message.isCreated && this.#nextRevision !== undefined ? Effect.void : this.#deliver(message.revision, [])
  }

  #deliver(revision: number, events: WatchBatch["events"]): Effect.Effect<void> {
    this.#nextRevision = revision + 1
    return Effect.asVoid(Queue.offer(this.#queue, { revision, events }))
  }

  #cancellationError(canceled: NonNullable<WatchMessage["canceled"]>, info: RequestInfo): EtcdError {
    const { compactRevision, detail } = canceled
    if (compactRevision === 0) {
      return toError({ _tag: "Refused", status: 200, code: 14, detail: detail || "the server ended the watch" }, info)
    }
    return new EtcdError({
      reason: "Compacted",
      operation: this.#operation,
      endpoint: info.endpoint,
      detail: `events before revision ${compactRevision} are gone, but ${this.#nextRevision} was asked for`,
      isUnknown: false,
      compactRevision
    })
  }

  #error(info: RequestInfo, reason: EtcdError["reason"], detail: string): EtcdError {
    return toError({ _tag: "Broken", reason, detail, isSent: true }, info)
  }
}

const revisionOf = (event: WatchEvent): number => event.type === "put" ? event.kv.modRevision : event.revision
