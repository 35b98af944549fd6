/** Requests of the typed client as its transports take them. */
import type { Effect } from "effect"
import { Unreachable } from "./errors.ts"
import type { EncodedExit } from "./frames.ts"

/** A request that has no final response yet. */
export interface RemoteRequest {
  readonly id: number
  /** The name of the process. */
  readonly name: string
  readonly frame: string
  /** Whether the server may execute it twice, since it has a key or only reads. */
  readonly isRepeatable: boolean
  /** Called once the request has its place among the transport's others. */
  readonly onQueued: () => void
  /** Takes encoded elements of its stream. The server sends more when the effect has ended. */
  readonly onElements: (values: ReadonlyArray<unknown>) => Effect.Effect<void, unknown>
  /** Whether an attempt that got no final response may have been executed. Invariant: it never becomes `false` again. */
  mayHaveRun: boolean
  /** Whether an element of its stream has arrived: then it can't begin anew. */
  isStreaming: boolean
}

/** Sends a request, again where that is safe, and returns its final response. Fails with `Unreachable`, or as `onElements`. */
export type RemoteTransport = (request: RemoteRequest) => Effect.Effect<EncodedExit, unknown>

/** How many connections may break under one request. */
export const MAX_BREAKS = 10

/** Whether sending the request again could execute it twice, or repeat elements of its stream. */
export const isSpent = ({ isRepeatable, isStreaming, mayHaveRun }: RemoteRequest): boolean =>
  isStreaming || mayHaveRun && !isRepeatable

export const noAnswer = ({ mayHaveRun, name }: RemoteRequest, detail: string): Unreachable =>
  new Unreachable({ name, mayHaveRun, detail })

/** Waits between attempts in ms: they double up to 5 s, and differ by client, so that a new server isn't overrun. */
export const waitMs = (failures: number): number => Math.min(5000, 100 * 2 ** failures) * (0.5 + Math.random() / 2)
