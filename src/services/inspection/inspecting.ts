/**
 * Facts about a process that only a node which hosts its sworm has: the reason for its place, its mailbox, its
 * views and its sends. Members answer members only.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import { Method, type ReplyOf } from "../../messaging/requests/table.ts"

const ASK_MS = 1000

export interface WaitingMessage {
  readonly message: string
  /** The process that sent it, if it was on the same node. */
  readonly from?: string | undefined
}

export type Inspection = ReplyOf<typeof Method.inspect>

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
