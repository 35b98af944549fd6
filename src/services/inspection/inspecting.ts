/**
 * Facts about a process that only a node which hosts its sworm has: the reason for its place, its mailbox, its
 * views and its sends. Members answer members only.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { SeenSends } from "./pendingSends.ts"

const ASK_MS = 1000

export interface WaitingMessage {
  readonly message: string
  /** The process that sent it, if it was on the same node. */
  readonly from?: string | undefined
}

export interface Inspection {
  readonly why: string
  readonly home: string | undefined
  readonly pendingMove: string | undefined
  /** The number of messages in its mailbox, and the first of them. */
  readonly waiting: number
  readonly mailbox: ReadonlyArray<WaitingMessage>
  /** Names of the views that its type declares. */
  readonly views: ReadonlyArray<string>
  readonly sends?: SeenSends | undefined
}

/** `undefined` if the node doesn't answer, or if the caller can't wait (`Effect.runSync`). */
export const inspectAt = (
  { parts: { isVisitor, requests } }: Core,
  host: string,
  sworm: string,
  name: string
): Effect.Effect<Inspection | undefined> =>
  Effect.withFiber(({ cache: { scheduler } }) =>
    isVisitor || scheduler.executionMode === "sync" ? Effect.undefined : Effect.catchCause(
      requests.ask(host, Method.inspect, { sworm, name }, ASK_MS),
      () => Effect.undefined
    )
  )
