/**
 * Executes requests of etcd's JSON gateway on the in-memory store, with the same responses and error messages as etcd.
 */
import { Effect, Schema } from "effect"
import { fromBase64, toBase64 } from "../keys.ts"
import type { GatewayFailure } from "../gateway.ts"
import { isInRange, type KeyChange, type KeyRange, type KeyWriter, type Store, type StoredKey } from "./Store.ts"

const countField = Schema.NumberFromString.check(Schema.isInt()).pipe(
  Schema.withDecodingDefaultKey(Effect.succeed("0"))
)
const textField = Schema.String.pipe(Schema.withDecodingDefaultKey(Effect.succeed("")))
const leaseField = Schema.String.pipe(Schema.withDecodingDefaultKey(Effect.succeed("0")))
const flagField = Schema.Boolean.pipe(Schema.withDecodingDefaultKey(Effect.succeed(false)))
const arrayField = <S extends Schema.Constraint>(schema: S) =>
  Schema.Array(schema).pipe(Schema.withDecodingDefaultKey(Effect.succeed([])))

const rangeFields = { key: textField, range_end: Schema.optionalKey(Schema.String) }

const RangeRequest = Schema.Struct({
  ...rangeFields,
  revision: countField,
  limit: countField,
  keys_only: flagField,
  serializable: flagField
})
const PutRequest = Schema.Struct({ key: textField, value: textField, lease: leaseField, prev_kv: flagField })
const DeleteRequest = Schema.Struct({ ...rangeFields, prev_kv: flagField })
const CompareRequest = Schema.Struct({
  key: textField,
  target: Schema.Literals(["VERSION", "CREATE", "MOD", "VALUE", "LEASE"]),
  result: Schema.Literals(["EQUAL", "NOT_EQUAL", "LESS", "GREATER"]),
  version: countField,
  create_revision: countField,
  mod_revision: countField,
  value: textField,
  lease: leaseField
})
const StepRequest = Schema.Struct({
  request_range: Schema.optionalKey(RangeRequest),
  request_put: Schema.optionalKey(PutRequest),
  request_delete_range: Schema.optionalKey(DeleteRequest)
})
const TxnRequest = Schema.Struct({
  compare: arrayField(CompareRequest),
  success: arrayField(StepRequest),
  failure: arrayField(StepRequest)
})
const WatchRequest = Schema.Struct({
  create_request: Schema.Struct({ ...rangeFields, start_revision: countField, prev_kv: flagField })
})
const GrantRequest = Schema.Struct({ TTL: countField })
const LeaseIdRequest = Schema.Struct({ ID: leaseField })
const CompactRequest = Schema.Struct({ revision: countField })

/** An error response with its gRPC code. */
export class ErrorResponse extends Error {
  readonly failure: GatewayFailure

  constructor(code: number, detail: string) {
    super(detail)
    this.failure = { _tag: "Refused", status: 400, code, detail }
  }
}

const compactedError = () => new ErrorResponse(11, "etcdserver: mvcc: required revision has been compacted")
const futureRevisionError = () => new ErrorResponse(11, "etcdserver: mvcc: required revision is a future revision")
const leaseNotFoundError = () => new ErrorResponse(5, "etcdserver: requested lease not found")
export const noSpace = (): ErrorResponse => new ErrorResponse(8, "etcdserver: mvcc: database space exceeded")
export const noLeader = (): ErrorResponse => new ErrorResponse(14, "etcdserver: no leader")

const makeReader = <A>(schema: Schema.Codec<A, unknown>) => {
  const decode = Schema.decodeUnknownExit(schema)
  return (body: unknown): A => {
    const exit = decode(body)
    if (exit._tag === "Success") return exit.value
    throw new ErrorResponse(3, "the body is not the request's")
  }
}

const readRange = makeReader(RangeRequest)
const readPut = makeReader(PutRequest)
const readDelete = makeReader(DeleteRequest)
const readTxn = makeReader(TxnRequest)
const readGrant = makeReader(GrantRequest)
const readLease = makeReader(LeaseIdRequest)
const readCompact = makeReader(CompactRequest)
const readWatch = makeReader(WatchRequest)

// ---- keys and values on the wire

const toKey = (base64: string): string => {
  const bytes = fromBase64(base64)
  if (bytes === undefined) throw new ErrorResponse(3, "illegal base64 data")
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join("")
}

const fromKey = (key: string): string => toBase64(Uint8Array.from(key, (character) => character.charCodeAt(0)))

const toKeyRange = (request: { readonly key: string; readonly range_end?: string }): KeyRange => {
  if (request.key === "") throw new ErrorResponse(3, "etcdserver: key is not provided")
  return { from: toKey(request.key), to: request.range_end === undefined ? undefined : toKey(request.range_end) }
}

const encodeEntry = (entry: StoredKey, isKeyOnly = false) => ({
  key: fromKey(entry.key),
  create_revision: String(entry.createRevision),
  mod_revision: String(entry.modRevision),
  version: String(entry.version),
  ...(isKeyOnly ? {} : { value: entry.value }),
  ...(entry.lease === "0" ? {} : { lease: entry.lease })
})

export const headerOf = (store: Store) => ({
  cluster_id: "14841639068965178418",
  member_id: "10276657743932975437",
  revision: String(store.revision),
  raft_term: "2"
})

export const encodeEvent = ({ before, entry, key, revision }: KeyChange, includePrevious: boolean) => ({
  ...(entry === undefined
    ? { type: "DELETE", kv: { key: fromKey(key), mod_revision: String(revision) } }
    : { kv: encodeEntry(entry) }),
  ...(includePrevious && before !== undefined ? { prev_kv: encodeEntry(before) } : {})
})

// ---- requests

const checkRevision = (store: Store, revision: number): void => {
  if (revision > store.revision) throw futureRevisionError()
  if (revision !== 0 && revision < store.compacted) throw compactedError()
}

const serveRange = (store: Store, request: typeof RangeRequest.Type) => {
  checkRevision(store, request.revision)
  const matches = store.range(toKeyRange(request), request.revision === 0 ? store.revision : request.revision)
  const kvs = request.limit === 0 ? matches : matches.slice(0, request.limit)
  return {
    header: headerOf(store),
    kvs: kvs.map((entry) => encodeEntry(entry, request.keys_only)),
    more: kvs.length < matches.length,
    count: String(matches.length)
  }
}

const checkPut = (store: Store, request: typeof PutRequest.Type): void => {
  toKeyRange(request)
  if (request.lease !== "0" && !store.leases.has(request.lease)) throw leaseNotFoundError()
}

const servePut = (store: Store, writer: KeyWriter, request: typeof PutRequest.Type) => {
  checkPut(store, request)
  const before = writer.put(toKey(request.key), request.value, request.lease)
  return {
    header: headerOf(store),
    ...(request.prev_kv && before !== undefined ? { prev_kv: encodeEntry(before) } : {})
  }
}

const serveDeleteRange = (store: Store, writer: KeyWriter, request: typeof DeleteRequest.Type) => {
  const matches = store.range(toKeyRange(request))
  for (const { key } of matches) writer.remove(key)
  return {
    header: headerOf(store),
    deleted: String(matches.length),
    ...(request.prev_kv ? { prev_kvs: matches.map((entry) => encodeEntry(entry)) } : {})
  }
}

const isConditionMet = (store: Store, request: typeof CompareRequest.Type): boolean => {
  const entry = store.get(toKey(request.key))
  const comparison = compare(entry, request)
  if (comparison === undefined) return false
  if (request.result === "EQUAL") return comparison === 0
  if (request.result === "NOT_EQUAL") return comparison !== 0
  return request.result === "LESS" ? comparison < 0 : comparison > 0
}

const compare = (entry: StoredKey | undefined, request: typeof CompareRequest.Type): number | undefined => {
  const compareValues = <A extends number | bigint | string>(a: A, b: A): number => a < b ? -1 : a > b ? 1 : 0
  if (request.target === "VERSION") return compareValues(entry?.version ?? 0, request.version)
  if (request.target === "CREATE") return compareValues(entry?.createRevision ?? 0, request.create_revision)
  if (request.target === "MOD") return compareValues(entry?.modRevision ?? 0, request.mod_revision)
  if (request.target === "LEASE") return compareValues(BigInt(entry?.lease ?? "0"), BigInt(request.lease))
  return entry === undefined ? undefined : compareValues(toKey(entry.value), toKey(request.value))
}

/** Rejects a transaction that has too many steps, or that writes a key twice. */
const checkTxn = ({ compare, failure, success }: typeof TxnRequest.Type): void => {
  if (Math.max(compare.length, success.length, failure.length) > TXN_OPERATIONS_MAX) {
    throw new ErrorResponse(3, "etcdserver: too many operations in txn request")
  }
  for (const branch of [success, failure]) {
    const keys = branch.flatMap(({ request_put }) => request_put === undefined ? [] : [toKey(request_put.key)])
    const deletedRanges = branch.flatMap(({ request_delete_range: deletion }) =>
      deletion === undefined ? [] : [toKeyRange(deletion)]
    )
    if (
      new Set(keys).size < keys.length || keys.some((key) => deletedRanges.some((keyRange) => isInRange(keyRange, key)))
    ) {
      throw new ErrorResponse(3, "etcdserver: duplicate key given in txn request")
    }
  }
}

const serveTxn = (store: Store, request: typeof TxnRequest.Type) => {
  checkTxn(request)
  const succeeded = request.compare.every((condition) => isConditionMet(store, condition))
  const steps = succeeded ? request.success : request.failure
  // Transactions are atomic, so every step is checked before the first step is executed.
  for (const step of steps) {
    if (step.request_put !== undefined) checkPut(store, step.request_put)
    if (step.request_range !== undefined) checkRevision(store, step.request_range.revision)
    if (step.request_delete_range !== undefined) toKeyRange(step.request_delete_range)
  }
  const responses = store.write((writer) =>
    steps.map((step) => ({
      ...(step.request_range === undefined ? {} : { response_range: serveRange(store, step.request_range) }),
      ...(step.request_put === undefined ? {} : { response_put: servePut(store, writer, step.request_put) }),
      ...(step.request_delete_range === undefined
        ? {}
        : { response_delete_range: serveDeleteRange(store, writer, step.request_delete_range) })
    }))
  )
  return { header: headerOf(store), succeeded, responses }
}

const timeToLive = (store: Store, id: string, nowMs: number) => {
  const lease = store.leases.get(id)
  if (lease === undefined) return { header: headerOf(store), ID: id, TTL: "-1" }
  return {
    header: headerOf(store),
    ID: id,
    TTL: String(Math.floor((lease.endsAtMs - nowMs) / 1000)),
    grantedTTL: String(lease.ttlSeconds),
    keys: [...lease.keys].sort().map(fromKey)
  }
}

const keepAlive = (store: Store, id: string, nowMs: number) => {
  const lease = store.leases.get(id)
  if (lease === undefined) return { result: { header: headerOf(store), ID: id } }
  lease.endsAtMs = nowMs + lease.ttlSeconds * 1000
  return { result: { header: headerOf(store), ID: id, TTL: String(lease.ttlSeconds) } }
}

const revoke = (store: Store, id: string) => {
  const lease = store.leases.get(id)
  if (lease === undefined) throw leaseNotFoundError()
  store.revoke(lease)
  return { header: headerOf(store) }
}

const compact = (store: Store, revision: number) => {
  if (revision > store.revision) throw futureRevisionError()
  if (revision <= store.compacted) throw compactedError()
  store.compact(revision)
  return { header: headerOf(store) }
}

/** The shortest lease, in seconds, that etcd grants with its default settings. */
const MIN_TTL_SECONDS = 2
const MAX_TTL_SECONDS = 9_000_000_000

/** Etcd's default for `--max-txn-ops`. */
const TXN_OPERATIONS_MAX = 128

/** Etcd's default limit on the size of a request. The JSON form of a request is a third longer. */
const REQUEST_BYTES_MAX = 1.5 * 1024 * 1024

/** Executes one request, or throws an `ErrorResponse`. */
export const serve = (store: Store, path: string, body: unknown, nowMs: number): unknown => {
  if (JSON.stringify(body).length * 3 / 4 > REQUEST_BYTES_MAX) {
    throw new ErrorResponse(3, "etcdserver: request is too large")
  }
  switch (path) {
    case "/v3/kv/range":
      return serveRange(store, readRange(body))
    case "/v3/kv/put":
      return store.write((writer) => servePut(store, writer, readPut(body)))
    case "/v3/kv/deleterange":
      return store.write((writer) => serveDeleteRange(store, writer, readDelete(body)))
    case "/v3/kv/txn":
      return serveTxn(store, readTxn(body))
    case "/v3/kv/compaction":
      return compact(store, readCompact(body).revision)
    case "/v3/lease/grant": {
      const { TTL } = readGrant(body)
      if (TTL > MAX_TTL_SECONDS) throw new ErrorResponse(11, "etcdserver: too large lease TTL")
      const grantedLease = store.grant(Math.max(TTL, MIN_TTL_SECONDS), nowMs)
      return { header: headerOf(store), ID: grantedLease.id, TTL: String(grantedLease.ttlSeconds) }
    }
    case "/v3/lease/keepalive":
      return keepAlive(store, readLease(body).ID, nowMs)
    case "/v3/lease/revoke":
      return revoke(store, readLease(body).ID)
    case "/v3/lease/timetolive":
      return timeToLive(store, readLease(body).ID, nowMs)
    case "/v3/maintenance/status":
      return { header: headerOf(store), version: "3.6.14", leader: headerOf(store).member_id, dbSize: "20480" }
    default:
      throw new ErrorResponse(12, `unknown method ${path}`)
  }
}

/** Whether a full database rejects this request. */
export const needsSpace = (path: string, body: unknown): boolean =>
  path === "/v3/kv/put" || path === "/v3/lease/grant" ||
  (path === "/v3/kv/txn" && [...readTxn(body).success, ...readTxn(body).failure].some((step) => "request_put" in step))

/** Whether the request needs a leader. */
export const needsLeader = (path: string, body: unknown): boolean =>
  path === "/v3/kv/txn"
    ? [...readTxn(body).success, ...readTxn(body).failure].some((step) => step.request_range?.serializable !== true)
    : path !== "/v3/maintenance/status" && !(path === "/v3/kv/range" && readRange(body).serializable)

export interface WatchRange {
  readonly keyRange: KeyRange
  readonly from: number
  readonly previous: boolean
}

export const toWatchRange = (store: Store, body: unknown): WatchRange => {
  const { create_request: request } = readWatch(body)
  const from = request.start_revision === 0 ? store.revision + 1 : request.start_revision
  return { keyRange: toKeyRange(request), from, previous: request.prev_kv }
}
