/**
 * The frames between clients and servers: messages of effect's `RpcClient` and `RpcServer` as JSON. Both sides ignore kinds
 * and fields that they don't know. Heartbeats and split messages go only to clients that ask for them: by `ACCEPT` on a
 * WebSocket, and by the field `heartbeats` of a request over HTTP.
 */
import type { RpcMessage } from "effect/rpc"
import type { CallError, CallFailure } from "../../src/SwormError.ts"

export type FromClient = RpcMessage.FromClientEncoded
export type FromServer = RpcMessage.FromServerEncoded
export type RequestId = string | number
/** The outcome of a request, with its value or error still encoded. */
export type EncodedExit = RpcMessage.ResponseExitEncoded["exit"]

/** The first message of a client that reads heartbeats and split messages. */
export const ACCEPT = '{"_tag":"Accept","heartbeats":true,"parts":true}'

/** A server sends this at once to a client that has asked for it, and then after each `HEARTBEAT_MS` without a pushed chunk. */
export const HEARTBEAT = '{"_tag":"Heartbeat"}'
export const HEARTBEAT_MS = 5000

/**
 * Prefixes of the parts of a split message. A page sees no bytes of a WebSocket's message before the last one, so it couldn't
 * tell a large message on a slow link from a dead connection. Whole messages may come between the parts,
 * and a heartbeat comes before the first.
 */
export const PART = { first: "<", middle: "+", last: ">" } as const

/** The header of a response by which Sworm says that it has not begun the request. No status says that: RFC 9110, 9.2.2. */
export const REFUSED = { header: "sworm-refused", value: "not-begun" } as const

/** Tags of the requests that create and list processes. */
export const CREATE = "create"
export const LIST = "list"

/** The tag of a message on a connection for several process types. A server that doesn't have the type executes nothing. */
export const qualified = (type: string, tag: string): string => `${type}/${tag}`

/**
 * Close code and reason of a server that leaves: requests that it has not answered have not begun. RFC 6455 calls the code
 * "service restart"; proxies use it as well, so the reason counts.
 */
export const RESTARTING = { code: 1012, reason: "unanswered requests have not begun" } as const

/** The final response to a request that has failed. The error is encoded. */
export const failure = (requestId: RequestId, error: object): FromServer => ({
  _tag: "Exit",
  requestId,
  exit: { _tag: "Failure", cause: [{ _tag: "Fail", error }] }
})

/** The fields that a server adds to the schema of a `CallError`. Servers of 0.2.0 send neither. */
export type CallErrorExtras = Partial<Pick<CallError, "code" | "mayHaveRun">>

/** An encoded `CallError`. */
export const callError = (
  name: string,
  reason: CallFailure,
  detail = "",
  { code = reason, mayHaveRun = true }: CallErrorExtras = {}
): object => ({ _tag: "CallError", name, reason, detail, code, mayHaveRun })

/** The encoded `CallError` of a request that the server has not passed to a process. */
export const refusedRequest = (name: string, reason: CallFailure, detail: string): object =>
  callError(name, reason, detail, { mayHaveRun: false })

/** Begins the detail of a `KeyReused`. Clients of earlier releases know no other tag or reason to tell it by. */
export const KEY_REUSED_PREFIX = "KeyReused: "

export const isKeyReused = ({ detail, reason }: { readonly reason?: string; readonly detail?: string }): boolean =>
  reason === "Encoding" && detail?.startsWith(KEY_REUSED_PREFIX) === true

/** An encoded `Unreachable`. */
export const unreachable = (name: string, mayHaveRun: boolean, detail: string): object => ({
  _tag: "Unreachable",
  name,
  mayHaveRun,
  detail
})
