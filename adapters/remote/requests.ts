/** Defines the requests that the typed client passes to its transports, and the rules for retrying them. */
import type { Effect } from "effect"
import { Unreachable } from "./errors.ts"
import type { EncodedExit } from "./frames.ts"

/** A request that has no final response yet. */
export interface RemoteRequest {
  readonly id: number
  /** The name of the process. */
  readonly name: string
  readonly frame: string
  /** Whether the request is safe to send twice, because it has an idempotency key or is read-only. */
  readonly isRepeatable: boolean
  /** Called once the transport has queued the request, so that later requests can't overtake it. */
  readonly onQueued: () => void
  /**
   * Receives encoded elements of the response stream. The server sends more elements after this effect has completed.
   */
  readonly onElements: (values: ReadonlyArray<unknown>) => Effect.Effect<void, unknown>
  /**
   * Whether an attempt that got no final response may have been executed. Invariant: this field never becomes `false`
   * again.
   */
  mayHaveRun: boolean
  /** Whether an element of the response stream has arrived. From then on, the request can't be retried. */
  isStreaming: boolean
}

/**
 * Sends a request, retries it if that is safe, and returns its final response. Fails with `Unreachable`, or with the
 * error of `onElements`.
 */
export type RemoteTransport = (request: RemoteRequest) => Effect.Effect<EncodedExit, unknown>

/** How many broken connections one request may survive. */
export const MAX_DISCONNECTIONS = 10

/** Whether sending the request again could execute it twice, or repeat elements of its stream. */
export const isUnsafeToRetry = ({ isRepeatable, isStreaming, mayHaveRun }: RemoteRequest): boolean =>
  isStreaming || mayHaveRun && !isRepeatable

/** Returns the error for a request that got no final response. */
export const noResponseError = ({ mayHaveRun, name }: RemoteRequest, detail: string): Unreachable =>
  new Unreachable({ name, mayHaveRun, detail })

/**
 * Returns the delay before the next attempt. The delay doubles up to 5 seconds, and has jitter, so that clients don't
 * overwhelm a new server together.
 */
export const retryDelayMs = (failures: number): number =>
  Math.min(5000, 100 * 2 ** failures) * (0.5 + Math.random() / 2)
