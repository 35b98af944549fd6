/**
 * Holds casts in the background while their receiver is not running, or its node is not connected, so that their sender
 * can continue. Each receiver has one queue. A queued cast is either sent in order, or reported as dropped.
 */
import { Deferred, Effect, Exit, Latch } from "effect"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { repeatWhile } from "../../util/time/pollingLoops.ts"
import type { Caller } from "./caller.ts"
import type { Location } from "./locator.ts"
import type { RoutingParts } from "./routingParts.ts"

/** How long an empty queue remembers that its receiver is overdue, unless that receiver starts or is deleted earlier. */
const REMEMBER_ABSENCE_MS = 600_000
const POLL_MS = 100

/** A cast that has been handed to a queue. */
export interface QueuedCast<Cast> {
  readonly cast: Cast
  /** From this time on, the receiver is overdue. Invariant: `overdueMs <= deadlineMs()`. */
  readonly overdueMs: number
  /** Returns the time at which the cast expires. */
  readonly deadlineMs: () => number
  /** The process that has published the cast. */
  readonly publisher?: object | undefined
  /** Says whether the cast was sent. Only a cast of `publish` has an outcome, for which a closing node waits. */
  readonly outcome?: Deferred.Deferred<boolean>
}

/** The state of a queue, by which a sender decides whether to wait. */
export interface QueueStatus {
  readonly sworm: string
  readonly name: string
  readonly casts: { readonly size: number }
  /** When the queue got its first cast. */
  readonly sinceMs: number
  /**
   * Whether a cast has waited for `callTimeout` since the receiver last ran, so that senders have stopped expecting it.
   * Invariant: `casts.size > 0 || isOverdue`.
   */
  readonly isOverdue: boolean
}

/** A queue that has casts of `publish`. */
export interface PublishedCasts extends QueueStatus {
  /** Waits until each of these casts has been sent or dropped. Casts that are queued later don't extend the wait. */
  readonly awaitSettled: Effect.Effect<unknown>
}

interface CastQueue<Cast> extends QueueStatus {
  readonly casts: Set<QueuedCast<Cast>>
  isOverdue: boolean
  readonly publishers: WeakSet<object>
  /** Releases the queue's fiber from its wait for a new cast. */
  readonly wakeUp: Latch.Latch
}

/** Sends a cast to one process, and returns whether the cast has left. */
export type CastRoute<Cast> = (cast: Cast) => boolean

interface CastQueuesParts<Cast> extends Pick<RoutingParts, "directory" | "nowMs"> {
  readonly fork: (effect: Effect.Effect<void>) => void
  readonly caller: Pick<Caller, "awaitChange">
  /** Returns `undefined` if no instance can receive a cast now. */
  readonly routeTo: (sworm: string, name: string, location: Location | undefined) => CastRoute<Cast> | undefined
  readonly drop: (cast: Cast, why?: string) => void
}

export class CastQueues<Cast> {
  readonly #parts: CastQueuesParts<Cast>
  readonly #queues = new Map<string, CastQueue<Cast>>()

  constructor(parts: CastQueuesParts<Cast>) {
    this.#parts = parts
  }

  /** The number of receivers that have a queue. */
  get size(): number {
    return this.#queues.size
  }

  statusOf(sworm: string, name: string): QueueStatus | undefined {
    return this.#find(sworm, name)
  }

  /** Appends a cast to the queue of its receiver. The caller limits the length of that queue. */
  add(sworm: string, name: string, queued: QueuedCast<Cast>): void {
    const existing = this.#find(sworm, name)
    const queue: CastQueue<Cast> = existing ??
      {
        sworm,
        name,
        sinceMs: this.#parts.nowMs(),
        casts: new Set(),
        publishers: new WeakSet(),
        isOverdue: false,
        wakeUp: Latch.makeUnsafe()
      }
    queue.casts.add(queued)
    if (queued.publisher !== undefined) queue.publishers.add(queued.publisher)
    if (existing !== undefined) return void queue.wakeUp.openUnsafe()
    this.#queues.set(keyOf(sworm, name), queue)
    this.#parts.fork(this.#serve(queue))
  }

  /** Sends the queued casts of a name if its process can receive them, so that no later message overtakes them. */
  flush(sworm: string, name: string, location: Location | undefined): void {
    const queue = this.#find(sworm, name)
    const route = queue && this.#parts.routeTo(sworm, name, location)
    if (queue === undefined || route === undefined) return
    // A local handler may run and cast during this loop, so the queue stays in place until it is empty.
    for (const queued of queue.casts) this.#settle(queue, queued, route)
    this.#remove(queue)
  }

  /** Sends the casts that have waited for a connection to this node. */
  flushToNode(section: SectionId): void {
    for (const { name, sworm } of [...this.#queues.values()]) {
      const location = this.#parts.directory.find(sworm, name)
      if (location?.section === section) this.flush(sworm, name, location)
    }
  }

  /** Whether a process has published casts that wait for a receiver which is not overdue. */
  hasCastsOf(publisher: object): boolean {
    for (const { isOverdue, publishers } of this.#queues.values()) {
      if (!isOverdue && publishers.has(publisher)) return true
    }
    return false
  }

  /** Waits until each of these receivers has got its casts of `publish`, or is overdue. */
  awaitReceivers(sworm: string, names: ReadonlyArray<string>): Effect.Effect<void> {
    if (this.#queues.size === 0) return Exit.void
    const queues = names.flatMap((name) => this.#find(sworm, name) ?? [])
    const isExpected = ({ casts, isOverdue }: CastQueue<Cast>): boolean =>
      !isOverdue && [...casts].some(({ outcome }) => outcome !== undefined)
    return repeatWhile(() => queues.some(isExpected), () => Effect.sleep(POLL_MS))
  }

  /** Lists the queues for which a closing node may have to wait. */
  published(): ReadonlyArray<PublishedCasts> {
    return [...this.#queues.values()].flatMap((queue) => {
      const lastOutcome = [...queue.casts].flatMap(({ outcome }) => outcome ?? []).at(-1)
      return lastOutcome === undefined ? [] : [{ ...queue, awaitSettled: Deferred.await(lastOutcome) }]
    })
  }

  /** Reports all queued casts as dropped, when the node stops. */
  close(): void {
    for (const queue of this.#queues.values()) this.#abandon(queue, "this node has stopped before the process ran")
  }

  #find(sworm: string, name: string): CastQueue<Cast> | undefined {
    return this.#queues.size === 0 ? undefined : this.#queues.get(keyOf(sworm, name))
  }

  /** Looks for the receiver, and expires casts, until the queue has been removed. */
  readonly #serve = Effect.fnUntraced({ self: this }, function* (this: CastQueues<Cast>, queue: CastQueue<Cast>) {
    for (let failedLookups = 0; this.#find(queue.sworm, queue.name) === queue; failedLookups++) {
      // A local process that has just written its claim serves after one yield. No further change announces that, so a
      // lookup before the yield would wait for the clock.
      yield* Effect.yieldNow
      if (this.#find(queue.sworm, queue.name) !== queue) return
      yield* queue.casts.size > 0 ? this.#sendOrWait(queue, failedLookups) : this.#rememberAbsence(queue)
    }
  })

  readonly #sendOrWait = Effect.fnUntraced(
    { self: this },
    function* (this: CastQueues<Cast>, queue: CastQueue<Cast>, failedLookups: number) {
      const { caller, directory } = this.#parts
      const { name, sworm } = queue
      const location = directory.find(sworm, name) ?? (yield* directory.locate(sworm, name))
      if (location === undefined) return this.#abandon(queue, "its process has been deleted")
      this.flush(sworm, name, location === "moving" ? undefined : location)
      this.#expire(queue)
      if (queue.casts.size > 0) yield* caller.awaitChange(sworm, name, failedLookups)
    }
  )

  /** Keeps an empty queue while its receiver waits for a start. No lookup is made, since it would wake the receiver. */
  #rememberAbsence(queue: CastQueue<Cast>): Effect.Effect<void> {
    if (this.#parts.directory.awaitsStart?.(queue.sworm, queue.name) !== true) return Exit.succeed(this.#remove(queue))
    queue.wakeUp.closeUnsafe()
    const woken = Effect.raceFirst(queue.wakeUp.await, this.#parts.directory.changed(queue.sworm, queue.name))
    const forget = () => Effect.sync(() => void (queue.casts.size === 0 && this.#remove(queue)))
    return Effect.timeoutOrElse(woken, { duration: REMEMBER_ABSENCE_MS, orElse: forget })
  }

  /** Drops the expired casts at the head of a queue. */
  #expire(queue: CastQueue<Cast>): void {
    const nowMs = this.#parts.nowMs()
    for (const queued of queue.casts) {
      queue.isOverdue ||= queued.overdueMs <= nowMs
      if (queued.deadlineMs() > nowMs) return
      this.#drop(queue, queued)
    }
  }

  #abandon(queue: CastQueue<Cast>, why: string): void {
    this.#remove(queue)
    for (const queued of queue.casts) this.#drop(queue, queued, why)
  }

  #drop(queue: CastQueue<Cast>, queued: QueuedCast<Cast>, why?: string): void {
    this.#settle(queue, queued, (cast) => (this.#parts.drop(cast, why), false))
  }

  #settle(queue: CastQueue<Cast>, queued: QueuedCast<Cast>, route: CastRoute<Cast>): void {
    queue.casts.delete(queued)
    const isSent = route(queued.cast)
    if (queued.outcome !== undefined) Deferred.doneUnsafe(queued.outcome, Exit.succeed(isSent))
  }

  #remove(queue: CastQueue<Cast>): void {
    if (this.#find(queue.sworm, queue.name) === queue) this.#queues.delete(keyOf(queue.sworm, queue.name))
    queue.wakeUp.openUnsafe()
  }
}
