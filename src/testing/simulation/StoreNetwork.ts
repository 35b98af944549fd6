/**
 * Simulates the connections from nodes to stores. A request travels to the store, is executed in one instant, and its
 * response travels back. A request can't be recalled: it is executed even if its fiber is interrupted or its node is
 * killed meanwhile, and a later request can overtake it.
 */
import { Effect, Exit } from "effect"
import type { SharedStore } from "../../membership/strict/sharedStore.ts"
import { seededRandom } from "../../protocol/rules/random.ts"
import { estimateBytes } from "../../protocol/wire/estimateBytes.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import type { Machine } from "./Machine.ts"
import type { Timeline } from "./Timeline.ts"

/** Identifies what a request is for: rows and items, the records of names, or the store of a strict backend. */
export type StoreKind = "snapshots" | "names" | "strict"

/** Describes how a store behaves. `{}` is a healthy store. */
export interface StoreCondition {
  /** The one-way latency of requests and responses. Default: 0.5 to 5 ms each. */
  readonly delay?: { readonly minMs: number; readonly maxMs: number } | undefined
  /**
   * Simulates latency spikes, as on a cloud disk. The fraction `share` of responses, from 0 to 1, takes `extraMs`
   * longer.
   */
  readonly outliers?: { readonly share: number; readonly extraMs: number } | undefined
  /** The fraction of requests, from 0 to 1, that fail without being executed. */
  readonly failures?: number | undefined
  /** The fraction of requests, from 0 to 1, that are executed but reported as failed. */
  readonly lostAnswers?: number | undefined
  /**
   * Makes the store unavailable. Every request fails without being executed, either immediately (`"refusing"`) or after
   * ten seconds (`"silent"`).
   */
  readonly away?: "refusing" | "silent" | undefined
  /**
   * The store's throughput per second, which also counts the bytes of responses. All requests under this condition
   * share one queue. Lease renewals bypass the queue, as if they had their own connection. Default: no limit.
   */
  readonly capacity?: { readonly requests?: number | undefined; readonly bytes?: number | undefined } | undefined
}

/** Selects the requests to which a `StoreCondition` applies. Default: the requests of all nodes to all stores. */
export interface StoreScope {
  readonly node?: string | undefined
  readonly store?: StoreKind | undefined
}

export interface StoreRequest {
  readonly node: string
  readonly store: StoreKind
  /** The name of the method, like `"commit"`, `"write"` or `"txn"`. */
  readonly method: Exclude<
    keyof SnapshotStore | keyof SnapshotStore["names"] | keyof SharedStore,
    "id" | "isInMemory" | "name" | "names"
  >
  readonly args: ReadonlyArray<unknown>
}

/** A request at the moment when it reaches its store. */
export interface StoreArrival extends StoreRequest {
  readonly outcome: "answered" | "answerLost" | "notExecuted"
  /** What the store has returned, if it has executed the request without an error. */
  readonly result: unknown
}

const HEALTHY_DELAY = { minMs: 0.5, maxMs: 5 }
/** The time after which a client gives up on a silent store. */
export const SILENCE_MS = 10_000

/** Carries requests from simulated nodes to the stores, with the configured delays, failures and throughput. */
export class StoreNetwork {
  readonly listeners: Set<(arrival: StoreArrival) => void> = new Set()
  readonly #timeline: Timeline
  readonly #random: () => number
  #conditions: ReadonlyArray<StoreScope & { readonly condition: StoreCondition }> = []
  /** The queue of requests for each `capacity` option. The first request of a queue is being served. */
  readonly #queues = new WeakMap<object, Array<() => void>>()

  constructor(timeline: Timeline, seed: number) {
    this.#timeline = timeline
    this.#random = seededRandom(seed)
  }

  change(condition: StoreCondition | undefined, { node, store }: StoreScope): void {
    const otherConditions = this.#conditions.filter((entry) => entry.node !== node || entry.store !== store)
    this.#conditions = condition === undefined ? otherConditions : [...otherConditions, { node, store, condition }]
  }

  heal(): void {
    this.#conditions = []
  }

  /** Sends a request from a machine. `execute` must be synchronous, and `failure` creates the store's error. */
  send<A, E>(
    machine: Machine,
    request: StoreRequest,
    execute: Effect.Effect<A, E>,
    failure: (detail: string) => E
  ): Effect.Effect<A, E> {
    return Effect.callback<A, E>((resume) => {
      this.#carryToStore(request, (transfer) => {
        const respond = (afterMs: number, exit: Exit.Exit<A, E>): void =>
          this.#after(afterMs + transfer(exit), () => machine.soon(() => resume(exit)))
        const { away, failures = 0, lostAnswers = 0, outliers } = this.#conditionOf(request)
        const extraMs = outliers !== undefined && this.#random() < outliers.share ? outliers.extraMs : 0
        const returnTripMs = away === "silent" ? SILENCE_MS : this.#delayOf(request) + extraMs
        if (away !== undefined || this.#random() < failures) {
          this.#notify({ ...request, outcome: "notExecuted", result: undefined })
          return respond(returnTripMs, Exit.fail(failure(`the simulated store is ${away ?? "failing"}`)))
        }
        const exit = Effect.runSyncExit(execute)
        const isLost = this.#random() < lostAnswers
        const result = Exit.isSuccess(exit) ? exit.value : undefined
        this.#notify({ ...request, outcome: isLost ? "answerLost" : "answered", result })
        respond(returnTripMs, isLost ? Exit.fail(failure("the connection to the simulated store broke")) : exit)
      })
    })
  }

  /**
   * Carries a request to its store and through the store's queue. `serve` must call `transfer`, which returns the time
   * that the transfer of the response takes.
   */
  #carryToStore(
    request: StoreRequest,
    serve: (transfer: (response: Exit.Exit<unknown, unknown>) => number) => void
  ): void {
    this.#after(this.#delayOf(request), () => {
      const { capacity } = this.#conditionOf(request)
      if (capacity === undefined || request.method === "keepAlive") return serve(() => 0)
      const { bytes = Infinity, requests = Infinity } = capacity
      const queue = this.#queues.get(capacity) ?? []
      this.#queues.set(capacity, queue)
      const transfer = (response: Exit.Exit<unknown, unknown>): number => {
        const transferMs = Exit.isSuccess(response) ? 1000 * estimateBytes(response.value) / bytes : 0
        this.#after(transferMs, () => {
          queue.shift()
          queue[0]?.()
        })
        return transferMs
      }
      const servingMs = 1000 * Math.max(1 / requests, estimateBytes(request.args) / bytes)
      if (queue.push(() => this.#after(servingMs, () => serve(transfer))) === 1) queue[0]!()
    })
  }

  #notify(arrival: StoreArrival): void {
    for (const listener of this.listeners) listener(arrival)
  }

  #after(millis: number, run: () => void): void {
    this.#timeline.at(this.#timeline.nowMs + millis, run)
  }

  #conditionOf({ node, store }: StoreRequest): StoreCondition {
    return this.#conditions.findLast((entry) => (entry.node ?? node) === node && (entry.store ?? store) === store)
      ?.condition ?? {}
  }

  #delayOf(request: StoreRequest): number {
    const { maxMs, minMs } = this.#conditionOf(request).delay ?? HEALTHY_DELAY
    return minMs + this.#random() * (maxMs - minMs)
  }
}
