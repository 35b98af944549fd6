/**
 * Executes requests of etcd's JSON gateway on the in-memory store, with the same responses and error messages as etcd.
 */
import { Effect, Schema } from "effect"
import { fromBase64, toBase64 } from "../keys.ts"
import type { GatewayFailure } from "../gateway.ts"
import { isIn, type KeyChange, type KeyRange, type KeyWriter, type Store, type StoredKey } from "./Store.ts"

const count = Schema.NumberFromString.check(Schema.isInt()).pipe(Schema.withDecodingDefaultKey(Effect.succeed("0")))
const text = Schema.String.pipe(Schema.withDecodingDefaultKey(Effect.succeed("")))
const lease = Schema.String.pipe(Schema.withDecodingDefaultKey(Effect.succeed("0")))
const flag = Schema.Boolean.pipe(Schema.withDecodingDefaultKey(Effect.succeed(false)))
const some = <S extends Schema.Constraint>(schema: S) =>
  Schema.Array(schema).pipe(Schema.withDecodingDefaultKey(Effect.succeed([])))

const span = { key: text, range_end: Schema.optionalKey(Schema.String) }

const RangeRequest = Schema.Struct({ ...span, revision: count, limit: count, keys_only: flag, serializable: flag })
const PutRequest = Schema.Struct({ key: text, value: text, lease, prev_kv: flag })
const DeleteRequest = Schema.Struct({ ...span, prev_kv: flag })
const CompareRequest = Schema.Struct({
  key: text,
  target: Schema.Literals(["VERSION", "CREATE", "MOD", "VALUE", "LEASE"]),
  result: Schema.Literals(["EQUAL", "NOT_EQUAL", "LESS", "GREATER"]),
  version: count,
  create_revision: count,
  mod_revision: count,
  value: text,
  lease
})
const StepRequest = Schema.Struct({
  request_range: Schema.optionalKey(RangeRequest),
  request_put: Schema.optionalKey(PutRequest),
  request_delete_range: Schema.optionalKey(DeleteRequest)
})
const TxnRequest = Schema.Struct({
  compare: some(CompareRequest),
  success: some(StepRequest),
  failure: some(StepRequest)
})
const WatchRequest = Schema.Struct({
  create_request: Schema.Struct({ ...span, start_revision: count, prev_kv: flag })
})
const GrantRequest = Schema.Struct({ TTL: count })
const LeaseIdRequest = Schema.Struct({ ID: lease })
const CompactRequest = Schema.Struct({ revision: count })

/** An error response with its gRPC code. */
export class ErrorResponse extends Error {
  readonly failure: GatewayFailure

  constructor(code: number, detail: string) {
    super(detail)
    this.failure = { _tag: "Refused", status: 400, code, detail }
  }
}

const compacted = () => new ErrorResponse(11, "etcdserver: mvcc: required revision has been compacted")
const future = () => new ErrorResponse(11, "etcdserver: mvcc: required revision is a future revision")
const noLease = () => new ErrorResponse(5, "etcdserver: requested lease not found")
export const noSpace = (): ErrorResponse => new ErrorResponse(8, "etcdserver: mvcc: database space exceeded")
export const noLeader = (): ErrorResponse => new ErrorResponse(14, "etcdserver: no leader")

const reading = <A>(schema: Schema.Codec<A, unknown>) => {
  const decode = Schema.decodeUnknownExit(schema)
  return (body: unknown): A => {
    const exit = decode(body)
    if (exit._tag === "Success") return exit.value
    throw new ErrorResponse(3, "the body is not the request's")
  }
}

const readRange = reading(RangeRequest)
const readPut = reading(PutRequest)
const readDelete = reading(DeleteRequest)
const readTxn = reading(TxnRequest)
const readGrant = reading(GrantRequest)
const readLease = reading(LeaseIdRequest)
const readCompact = reading(CompactRequest)
const readWatch = reading(WatchRequest)

// ---- keys and values on the wire

const toKey = (base64: string): string => {
  const bytes = fromBase64(base64)
  if (bytes === undefined) throw new ErrorResponse(3, "illegal base64 data")
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join("")
}

const fromKey = (key: string): string => toBase64(Uint8Array.from(key, (character) => character.charCodeAt(0)))

const toSpan = (from: { readonly key: string; readonly range_end?: string }): KeyRange => {
  if (from.key === "") throw new ErrorResponse(3, "etcdserver: key is not provided")
  return { from: toKey(from.key), to: from.range_end === undefined ? undefined : toKey(from.range_end) }
}

const entryOut = (entry: StoredKey, isKeyOnly = false) => ({
  key: fromKey(entry.key),
  create_revision: String(entry.create),
  mod_revision: String(entry.mod),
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

export const eventOut = ({ before, entry, key, revision }: KeyChange, previous: boolean) => ({
  ...(entry === undefined
    ? { type: "DELETE", kv: { key: fromKey(key), mod_revision: String(revision) } }
    : { kv: entryOut(entry) }),
  ...(previous && before !== undefined ? { prev_kv: entryOut(before) } : {})
})

// ---- requests

const checkRevision = (store: Store, revision: number): void => {
  if (revision > store.revision) throw future()
  if (revision !== 0 && revision < store.compacted) throw compacted()
}

const range = (store: Store, request: typeof RangeRequest.Type) => {
  checkRevision(store, request.revision)
  const found = store.range(toSpan(request), request.revision === 0 ? store.revision : request.revision)
  const kvs = request.limit === 0 ? found : found.slice(0, request.limit)
  return {
    header: headerOf(store),
    kvs: kvs.map((entry) => entryOut(entry, request.keys_only)),
    more: kvs.length < found.length,
    count: String(found.length)
  }
}

const checkPut = (store: Store, request: typeof PutRequest.Type): void => {
  toSpan(request)
  if (request.lease !== "0" && !store.leases.has(request.lease)) throw noLease()
}

const put = (store: Store, writer: KeyWriter, request: typeof PutRequest.Type) => {
  checkPut(store, request)
  const before = writer.put(toKey(request.key), request.value, request.lease)
  return {
    header: headerOf(store),
    ...(request.prev_kv && before !== undefined ? { prev_kv: entryOut(before) } : {})
  }
}

const remove = (store: Store, writer: KeyWriter, request: typeof DeleteRequest.Type) => {
  const found = store.range(toSpan(request))
  for (const { key } of found) writer.remove(key)
  return {
    header: headerOf(store),
    deleted: String(found.length),
    ...(request.prev_kv ? { prev_kvs: found.map((entry) => entryOut(entry)) } : {})
  }
}

const isTrue = (store: Store, request: typeof CompareRequest.Type): boolean => {
  const entry = store.get(toKey(request.key))
  const order = compare(entry, request)
  if (order === undefined) return false
  if (request.result === "EQUAL") return order === 0
  if (request.result === "NOT_EQUAL") return order !== 0
  return request.result === "LESS" ? order < 0 : order > 0
}

const compare = (entry: StoredKey | undefined, request: typeof CompareRequest.Type): number | undefined => {
  const by = <A extends number | bigint | string>(a: A, b: A): number => a < b ? -1 : a > b ? 1 : 0
  if (request.target === "VERSION") return by(entry?.version ?? 0, request.version)
  if (request.target === "CREATE") return by(entry?.create ?? 0, request.create_revision)
  if (request.target === "MOD") return by(entry?.mod ?? 0, request.mod_revision)
  if (request.target === "LEASE") return by(BigInt(entry?.lease ?? "0"), BigInt(request.lease))
  return entry === undefined ? undefined : by(toKey(entry.value), toKey(request.value))
}

/** Rejects invalid transactions: with too many steps, or with a key that is written twice. */
const checkTxn = ({ compare, failure, success }: typeof TxnRequest.Type): void => {
  if (Math.max(compare.length, success.length, failure.length) > TXN_OPERATIONS_MAX) {
    throw new ErrorResponse(3, "etcdserver: too many operations in txn request")
  }
  for (const branch of [success, failure]) {
    const keys = branch.flatMap(({ request_put }) => request_put === undefined ? [] : [toKey(request_put.key)])
    const deleted = branch.flatMap(({ request_delete_range: one }) => one === undefined ? [] : [toSpan(one)])
    if (new Set(keys).size < keys.length || keys.some((key) => deleted.some((span) => isIn(span, key)))) {
      throw new ErrorResponse(3, "etcdserver: duplicate key given in txn request")
    }
  }
}

const txn = (store: Store, request: typeof TxnRequest.Type) => {
  checkTxn(request)
  const succeeded = request.compare.every((one) => isTrue(store, one))
  const steps = succeeded ? request.success : request.failure
  // transactions are atomic, so every step is checked before the first one is executed
  for (const step of steps) {
    if (step.request_put !== undefined) checkPut(store, step.request_put)
    if (step.request_range !== undefined) checkRevision(store, step.request_range.revision)
    if (step.request_delete_range !== undefined) toSpan(step.request_delete_range)
  }
  const responses = store.write((writer) =>
    steps.map((step) => ({
      ...(step.request_range === undefined ? {} : { response_range: range(store, step.request_range) }),
      ...(step.request_put === undefined ? {} : { response_put: put(store, writer, step.request_put) }),
      ...(step.request_delete_range === undefined
        ? {}
        : { response_delete_range: remove(store, writer, step.request_delete_range) })
    }))
  )
  return { header: headerOf(store), succeeded, responses }
}

const timeToLive = (store: Store, id: string, nowMs: number) => {
  const found = store.leases.get(id)
  if (found === undefined) return { header: headerOf(store), ID: id, TTL: "-1" }
  return {
    header: headerOf(store),
    ID: id,
    TTL: String(Math.floor((found.endsAtMs - nowMs) / 1000)),
    grantedTTL: String(found.ttlSeconds),
    keys: [...found.keys].sort().map(fromKey)
  }
}

const keepAlive = (store: Store, id: string, nowMs: number) => {
  const found = store.leases.get(id)
  if (found === undefined) return { result: { header: headerOf(store), ID: id } }
  found.endsAtMs = nowMs + found.ttlSeconds * 1000
  return { result: { header: headerOf(store), ID: id, TTL: String(found.ttlSeconds) } }
}

const revoke = (store: Store, id: string) => {
  const found = store.leases.get(id)
  if (found === undefined) throw noLease()
  store.revoke(found)
  return { header: headerOf(store) }
}

const compact = (store: Store, revision: number) => {
  if (revision > store.revision) throw future()
  if (revision <= store.compacted) throw compacted()
  store.compact(revision)
  return { header: headerOf(store) }
}

/** Etcd's minimum with default settings. */
const TTL_MIN = 2
const TTL_MAX = 9_000_000_000

/** Etcd's default for `--max-txn-ops`. */
const TXN_OPERATIONS_MAX = 128

/** Etcd's default limit for requests. The JSON form is a third longer. */
const REQUEST_BYTES_MAX = 1.5 * 1024 * 1024

/** Executes one request, or throws a `Refusal`. */
export const serve = (store: Store, path: string, body: unknown, nowMs: number): unknown => {
  if (JSON.stringify(body).length * 3 / 4 > REQUEST_BYTES_MAX) {
    throw new ErrorResponse(3, "etcdserver: request is too large")
  }
  switch (path) {
    case "/v3/kv/range":
      return range(store, readRange(body))
    case "/v3/kv/put":
      return store.write((writer) => put(store, writer, readPut(body)))
    case "/v3/kv/deleterange":
      return store.write((writer) => remove(store, writer, readDelete(body)))
    case "/v3/kv/txn":
      return txn(store, readTxn(body))
    case "/v3/kv/compaction":
      return compact(store, readCompact(body).revision)
    case "/v3/lease/grant": {
      const { TTL } = readGrant(body)
      if (TTL > TTL_MAX) throw new ErrorResponse(11, "etcdserver: too large lease TTL")
      const granted = store.grant(Math.max(TTL, TTL_MIN), nowMs)
      return { header: headerOf(store), ID: granted.id, TTL: String(granted.ttlSeconds) }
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
  path !== "/v3/maintenance/status" && !(path === "/v3/kv/range" && readRange(body).serializable)

export interface WatchRange {
  readonly span: KeyRange
  readonly from: number
  readonly previous: boolean
}

export const toWatchRange = (store: Store, body: unknown): WatchRange => {
  const { create_request: request } = readWatch(body)
  const from = request.start_revision === 0 ? store.revision + 1 : request.start_revision
  return { span: toSpan(request), from, previous: request.prev_kv }
}
