/**
 * Translates etcd's error responses into `EtcdError`. The gRPC codes are too coarse, so the messages are matched first.
 * These messages are the same in all versions since etcd 3.4.
 */
import { EtcdError, type EtcdReason } from "./EtcdError.ts"
import type { GatewayFailure } from "./gateway.ts"

/** The gRPC codes that prove that a request has changed nothing. */
const notExecutedCodes = [3, 5, 6, 7, 8, 9, 10, 11, 12, 16]

const reasonByMessage: ReadonlyArray<readonly [RegExp, EtcdReason]> = [
  [/has been compacted/, "Compacted"],
  [/future revision/, "FutureRevision"],
  [/lease not found/, "LeaseNotFound"],
  [/database space exceeded/, "NoSpace"],
  [/request is too large|message larger than max/, "TooLarge"],
  [/too many requests|rate limit/, "Overloaded"],
  [/timed out|context deadline exceeded/, "Timeout"],
  [/no leader|not leader|leader changed/, "NoLeader"],
  [/permission denied/, "PermissionDenied"],
  [
    /invalid auth token|authentication failed|user name is empty|revision (in header|of auth store) is old/,
    "Unauthenticated"
  ],
  [/invalid user ID|user name not found/, "Unauthenticated"],
  [/authentication is not enabled/, "Invalid"],
  [/CommonName of client/, "Untrusted"],
  [/unknown (method|service)|not capable/, "TooOld"]
]

const reasonByCode: Readonly<Record<number, EtcdReason>> = {
  1: "Unreachable",
  3: "Invalid",
  4: "Timeout",
  5: "Invalid",
  6: "Invalid",
  7: "PermissionDenied",
  8: "Overloaded",
  9: "Invalid",
  11: "Invalid",
  12: "TooOld",
  14: "Unreachable",
  16: "Unauthenticated"
}

const reasonForStatus = (status: number): EtcdReason => {
  if (status === 404 || status === 405 || status === 501) return "TooOld"
  if (status === 401) return "Unauthenticated"
  if (status === 403) return "PermissionDenied"
  if (status === 413) return "TooLarge"
  if (status === 429) return "Overloaded"
  return status >= 502 && status <= 504 ? "Unreachable" : "Unexpected"
}

/**
 * The placeholder gRPC code for a response that has none, because the response comes from a proxy or concerns a path
 * that etcd doesn't know.
 */
export const NO_CODE = -1

const reasonOf = (status: number, code: number, detail: string): EtcdReason =>
  reasonByMessage.find(([pattern]) => pattern.test(detail))?.[1] ??
    (code === NO_CODE ? reasonForStatus(status) : reasonByCode[code]) ??
    "Unexpected"

/**
 * True if etcd has rejected the client's login token, because the token has expired, was lost in a restart, or predates
 * a change of etcd's users.
 */
export const isStaleToken = (failure: GatewayFailure): boolean =>
  failure._tag === "Refused" && /invalid auth token|revision (in header|of auth store) is old/.test(failure.detail)

/**
 * Whether a request without a token has failed because authentication is now enabled. If the client has a certificate,
 * etcd reports this as `permission denied`.
 */
export const isLoginNeeded = (failure: GatewayFailure): boolean =>
  failure._tag === "Refused" && /user name is empty|permission denied/.test(failure.detail)

/** Whether authentication is disabled. */
export const isAuthDisabled = (failure: GatewayFailure): boolean =>
  failure._tag === "Refused" && /authentication is not enabled/.test(failure.detail)

export const isWrongPassword = (failure: GatewayFailure): boolean =>
  failure._tag === "Refused" && /authentication failed/.test(failure.detail)

/** Whether the failure is transient, so that another endpoint or a later attempt may succeed. */
export const isTransient = (reason: EtcdReason): boolean =>
  reason === "Unreachable" || reason === "Timeout" || reason === "NoLeader" || reason === "Overloaded"

/**
 * Whether an endpoint has turned the client away, or is no usable etcd. That may be true of this endpoint alone, because
 * each member has its own certificate and flags, and may have its own proxy.
 */
export const isRejection = (reason: EtcdReason): boolean => rejections.includes(reason)

const rejections: ReadonlyArray<EtcdReason> = [
  "Untrusted",
  "TooOld",
  "Unexpected",
  "Unauthenticated",
  "PermissionDenied"
]

/** Adds the remedy to a message of etcd that doesn't name the flag which causes it. */
const withRemedy = (detail: string): string =>
  /too many operations in txn request/.test(detail)
    ? `${detail}. Sworm's backend needs etcd's --max-txn-ops to be at least 128, which is its default`
    : detail

export interface RequestInfo {
  readonly operation: string
  readonly endpoint: string
  /** Whether the request is idempotent. */
  readonly isRepeatable: boolean
}

export const toError = (failure: GatewayFailure, { endpoint, isRepeatable, operation }: RequestInfo): EtcdError => {
  const { detail } = failure
  if (failure._tag === "Broken") {
    return new EtcdError({
      reason: failure.reason,
      operation,
      endpoint,
      detail,
      isUnknown: failure.isSent && !isRepeatable
    })
  }
  const reason = reasonOf(failure.status, failure.code, detail)
  const isUnknown = !isRepeatable && mayHaveExecuted(failure)
  return new EtcdError({ reason, operation, endpoint, detail: withRemedy(detail), isUnknown })
}

/** Whether etcd may have executed the request. An error from a proxy may mean that only the response was lost. */
const mayHaveExecuted = ({ code, detail, status }: Extract<GatewayFailure, { readonly _tag: "Refused" }>): boolean => {
  if (/no leader/.test(detail)) return false
  return code === NO_CODE ? status < 400 || status >= 500 : !notExecutedCodes.includes(code)
}
