/** The errors of the etcd client, with a closed set of reasons that a caller can act on. */
import { Schema } from "effect"
import { type ErrorClass, TaggedError } from "../../src/util/effect/taggedError.ts"

const reasons = [
  "Unreachable",
  "Timeout",
  "Untrusted",
  "Unauthenticated",
  "PermissionDenied",
  "NoLeader",
  "NoSpace",
  "Overloaded",
  "Compacted",
  "FutureRevision",
  "LeaseNotFound",
  "TooLarge",
  "TooOld",
  "Invalid",
  "Unexpected"
] as const

/**
 * The reason why a request failed:
 *
 * - `Unreachable`: no endpoint accepted the connection, or the connection broke.
 * - `Timeout`: no response arrived in time.
 * - `Untrusted`: one side of a TLS connection doesn't trust the other side's certificate.
 * - `Unauthenticated`: the user is missing, or the password is wrong.
 * - `PermissionDenied`: the user lacks the permission.
 * - `NoLeader`: the etcd member has no leader, because most members are down or cut off.
 * - `NoSpace`: the database is full. Reads and deletions still work.
 * - `Overloaded`: etcd has too many pending requests.
 * - `Compacted`: the revision was deleted. `compactRevision` is the oldest remaining revision, if etcd reported it.
 * - `FutureRevision`: the revision does not exist yet, or etcd has lost writes.
 * - `LeaseNotFound`: the lease has expired, or never existed.
 * - `TooLarge`: the request exceeds etcd's `--max-request-bytes`, or the response exceeds `maxAnswerBytes`.
 * - `TooOld`: the server doesn't support the request, because it is older than etcd 3.4 or is not etcd.
 * - `Invalid`: the request is invalid.
 * - `Unexpected`: the response is invalid, or the error is unknown to this client.
 */
export type EtcdReason = (typeof reasons)[number]

const adviceByReason: Readonly<Record<EtcdReason, string>> = {
  Unreachable: "check the endpoints and the network",
  Timeout: "check the network and etcd's disks, or raise requestTimeout",
  Untrusted: "check tls.ca, tls.cert and tls.key, and the names in both certificates",
  Unauthenticated: "check auth.user and auth.password",
  PermissionDenied: "grant the user's role what it needs",
  NoLeader: "start a majority of etcd's members",
  NoSpace: "compact and defragment etcd, then disarm its alarm; or raise its quota",
  Overloaded: "send less at a time",
  Compacted: "read the current data, and continue from its revision",
  FutureRevision: "check whether this is the cluster that the revision is from",
  LeaseNotFound: "grant a new lease",
  TooLarge: "send or request less",
  TooOld: "use etcd 3.4 or later, with its HTTP gateway",
  Invalid: "check the request",
  Unexpected: "check that the endpoint is etcd, and its log"
}

const EtcdErrorBase: ErrorClass<EtcdError, "EtcdError", {
  readonly reason: Schema.Literals<typeof reasons>
  readonly operation: typeof Schema.String
  readonly endpoint: typeof Schema.String
  readonly detail: typeof Schema.String
  readonly isUnknown: typeof Schema.Boolean
  readonly compactRevision: Schema.optionalKey<typeof Schema.Number>
}> = TaggedError<EtcdError>()("EtcdError", {
  reason: Schema.Literals(reasons),
  /** The operation, like `put "a"`. */
  operation: Schema.String,
  /** The last endpoint tried. */
  endpoint: Schema.String,
  detail: Schema.String,
  /**
   * Whether the write may have been executed, or may still be. If so, read the key before you retry. If `false`,
   * nothing was changed.
   */
  isUnknown: Schema.Boolean,
  compactRevision: Schema.optionalKey(Schema.Number)
})

/**
 * A request to etcd failed, or its outcome is unknown.
 *
 * A node that can't join the cluster keeps retrying, and its `awaitSynced` fails with `Unavailable` after 30 seconds.
 */
export class EtcdError extends EtcdErrorBase {
  override get message(): string {
    const unknownOutcomeNote = this.isUnknown ? "; it may have been done: read before you repeat it" : ""
    return `Cannot ${this.operation} at ${this.endpoint}: ${this.detail}${unknownOutcomeNote}. Advice: ${
      adviceByReason[this.reason]
    }`
  }
}
