/**
 * Requests the facts about a process that only a host of its sworm has: the reason for its placement, its mailbox, its
 * views and its sends. Members respond only to members.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import { Method, type ReplyOf } from "../../messaging/requests/table.ts"

const REQUEST_TIMEOUT_MS = 1000

export interface WaitingMessage {
  readonly message: string
  /** The process that has sent the message, if the sender runs on the same node. */
  readonly from?: string | undefined
}

export type Inspection = ReplyOf<typeof Method.inspect>

/**
 * Inspects a process on `host`. Returns `undefined` if the host doesn't respond, or if the caller can't wait
 * (`Effect.runSync`).
 */
export const inspectOnHost = (
  { parts: { isVisitor, requests } }: Core,
  host: string,
  sworm: string,
  name: string
): Effect.Effect<Inspection | undefined> =>
  Effect.withFiber(({ cache: { scheduler } }) =>
    isVisitor || scheduler.executionMode === "sync" ? Effect.undefined : Effect.catchCause(
      requests.ask(host, Method.inspect, { sworm, name }, REQUEST_TIMEOUT_MS),
      () => Effect.undefined
    )
  )
