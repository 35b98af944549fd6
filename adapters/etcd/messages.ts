/**
 * Encodes requests and decodes responses of etcd's JSON gateway, in protobuf's JSON mapping: 64-bit numbers are
 * strings, bytes are base64, and zero or empty values are omitted.
 */
import { Effect, Schema } from "effect"
import { encodeKeys, toBase64 } from "./keys.ts"
import type * as T from "./types.ts"

const int64Field = Schema.NumberFromString.check(Schema.isInt()).pipe(
  Schema.withDecodingDefaultKey(Effect.succeed("0"))
)
const id = Schema.String.pipe(Schema.withDecodingDefaultKey(Effect.succeed("0")))
const bytesField = Schema.Uint8ArrayFromBase64.pipe(Schema.withDecodingDefaultKey(Effect.succeed("")))
const textField = Schema.StringFromBase64.pipe(Schema.withDecodingDefaultKey(Effect.succeed("")))
const flagField = Schema.Boolean.pipe(Schema.withDecodingDefaultKey(Effect.succeed(false)))

const arrayField = <S extends Schema.Constraint>(schema: S) =>
  Schema.Array(schema).pipe(Schema.withDecodingDefaultKey(Effect.succeed([])))

const Header = Schema.Struct({ revision: int64Field, member_id: id })

const KeyValueSchema = Schema.Struct({
  key: textField,
  value: bytesField,
  create_revision: int64Field,
  mod_revision: int64Field,
  version: int64Field,
  lease: id
})

const RangeResponse = Schema.Struct({ header: Header, kvs: arrayField(KeyValueSchema), count: int64Field })
const PutResponse = Schema.Struct({ header: Header, prev_kv: Schema.optionalKey(KeyValueSchema) })
const DeleteRangeResponse = Schema.Struct({ header: Header, deleted: int64Field, prev_kvs: arrayField(KeyValueSchema) })
const TxnResponse = Schema.Struct({
  header: Header,
  succeeded: flagField,
  responses: arrayField(Schema.Struct({
    response_range: Schema.optionalKey(RangeResponse),
    response_put: Schema.optionalKey(PutResponse),
    response_delete_range: Schema.optionalKey(DeleteRangeResponse)
  }))
})
const EventSchema = Schema.Struct({
  type: Schema.Literals(["PUT", "DELETE"]).pipe(Schema.withDecodingDefaultKey(Effect.succeed("PUT"))),
  kv: KeyValueSchema,
  prev_kv: Schema.optionalKey(KeyValueSchema)
})
const WatchResponse = Schema.Struct({
  header: Header,
  created: flagField,
  canceled: flagField,
  cancel_reason: Schema.String.pipe(Schema.withDecodingDefaultKey(Effect.succeed(""))),
  compact_revision: int64Field,
  events: arrayField(EventSchema)
})
const GrantedResponse = Schema.Struct({ ID: id, TTL: int64Field })
const KeptAliveResponse = Schema.Struct({ result: Schema.Struct({ ID: id, TTL: int64Field }) })
const TimeToLiveResponse = Schema.Struct({
  ID: id,
  TTL: int64Field,
  grantedTTL: int64Field,
  keys: arrayField(Schema.StringFromBase64)
})
const AuthenticatedResponse = Schema.Struct({ token: Schema.String })
const MemberListResponse = Schema.Struct({
  members: arrayField(Schema.Struct({ clientURLs: arrayField(Schema.String) }))
})
const StatusResponse = Schema.Struct({ header: Header, version: Schema.String, leader: id, dbSize: int64Field })

const toKeyValue = (kv: typeof KeyValueSchema.Type): T.KeyValue => ({
  key: kv.key,
  value: kv.value,
  createRevision: kv.create_revision,
  modRevision: kv.mod_revision,
  version: kv.version,
  lease: kv.lease
})

const toRangeResult = ({ count, header, kvs }: typeof RangeResponse.Type): T.RangeResult => ({
  revision: header.revision,
  kvs: kvs.map(toKeyValue),
  count
})

const toPutResult = ({ header, prev_kv }: typeof PutResponse.Type): T.PutResult => ({
  revision: header.revision,
  ...(prev_kv === undefined ? {} : { previous: toKeyValue(prev_kv) })
})

const toDeleteResult = ({ deleted, header, prev_kvs }: typeof DeleteRangeResponse.Type): T.DeleteResult => ({
  revision: header.revision,
  deleted,
  previous: prev_kvs.map(toKeyValue)
})

const toWatchEvent = ({ kv, prev_kv, type }: typeof EventSchema.Type): T.WatchEvent => {
  const previous = prev_kv === undefined ? {} : { previous: toKeyValue(prev_kv) }
  return type === "PUT"
    ? { type: "put", kv: toKeyValue(kv), ...previous }
    : { type: "delete", key: kv.key, revision: kv.mod_revision, ...previous }
}

/** The error for a response that doesn't match its schema. */
export interface DecodeError {
  readonly message: string
}

export const decodeError = (message: string): Effect.Effect<never, DecodeError> => Effect.fail({ message })

/** Decodes a response. */
export type Decode<A> = (response: unknown) => Effect.Effect<A, DecodeError>

const makeDecoder = <A, B>(schema: Schema.Codec<A, unknown>, convert: (response: A) => B): Decode<B> => {
  const decode = Schema.decodeUnknownEffect(schema)
  return (response) => Effect.map(decode(response), convert)
}

/** A message of a watch. */
export interface WatchMessage {
  readonly revision: number
  readonly isCreated: boolean
  readonly canceled: { readonly compactRevision: number; readonly detail: string } | undefined
  readonly events: ReadonlyArray<T.WatchEvent>
}

export const decodeRange: Decode<T.RangeResult> = makeDecoder(RangeResponse, toRangeResult)
export const decodePut: Decode<T.PutResult> = makeDecoder(PutResponse, toPutResult)
export const decodeDeleteRange: Decode<T.DeleteResult> = makeDecoder(DeleteRangeResponse, toDeleteResult)
export const decodeGranted: Decode<T.Lease> = makeDecoder(
  GrantedResponse,
  ({ ID, TTL }) => ({ id: ID, ttlSeconds: TTL })
)
export const decodeKeptAlive: Decode<T.Lease> = makeDecoder(
  KeptAliveResponse,
  ({ result }) => ({ id: result.ID, ttlSeconds: result.TTL })
)
export const decodeTimeToLive: Decode<T.LeaseState> = makeDecoder(TimeToLiveResponse, (response) => ({
  id: response.ID,
  ttlSeconds: response.TTL,
  grantedTtlSeconds: response.grantedTTL,
  keys: response.keys
}))
export const decodeToken: Decode<string> = makeDecoder(AuthenticatedResponse, ({ token }) => token)
export const decodeMemberUrls: Decode<ReadonlyArray<string>> = makeDecoder(
  MemberListResponse,
  ({ members }) => members.flatMap(({ clientURLs }) => clientURLs)
)
export const decodeNothing: Decode<void> = () => Effect.void
export const decodeStatus = (endpoint: () => string): Decode<T.Status> =>
  makeDecoder(StatusResponse, ({ dbSize, header, leader, version }) => ({
    version,
    endpoint: endpoint(),
    member: header.member_id,
    leader: leader === "0" ? undefined : leader,
    revision: header.revision,
    databaseBytes: dbSize
  }))

export const decodeWatch: Decode<WatchMessage> = makeDecoder(WatchResponse, (message) => ({
  revision: message.header.revision,
  isCreated: message.created,
  canceled: message.canceled ? { compactRevision: message.compact_revision, detail: message.cancel_reason } : undefined,
  events: message.events.map(toWatchEvent)
}))

type Result = T.RangeResult | T.PutResult | T.DeleteResult

/** The results of a transaction's steps. */
export interface TransactionResponse {
  readonly succeeded: boolean
  readonly revision: number
  readonly results: ReadonlyArray<Result>
}

export const decodeTxn: Decode<TransactionResponse> = makeDecoder(TxnResponse, ({ header, responses, succeeded }) => ({
  succeeded,
  revision: header.revision,
  results: responses.flatMap(({ response_delete_range, response_put, response_range }): Array<Result> => {
    if (response_range !== undefined) return [toRangeResult(response_range)]
    if (response_put !== undefined) return [toPutResult(response_put)]
    return response_delete_range === undefined ? [] : [toDeleteResult(response_delete_range)]
  })
}))

// ---- requests

/** The body of a request. Fields that are `undefined` are omitted from its JSON. */
export type RequestBody = Readonly<Record<string, unknown>>

const optionalInt64 = (count: number | undefined): string | undefined => count === undefined ? undefined : String(count)

export const encodeRange = (keys: T.Keys, options: T.RangeOptions = {}): RequestBody => ({
  ...encodeKeys(keys),
  revision: optionalInt64(options.revision),
  serializable: options.serializable,
  limit: optionalInt64(options.limit),
  keys_only: options.keysOnly
})

export const encodePut = (key: string, value: string | Uint8Array, options: T.PutOptions = {}): RequestBody => ({
  key: toBase64(key),
  value: toBase64(value),
  lease: options.lease,
  prev_kv: options.previous
})

export const encodeDeleteRange = (keys: T.Keys, previous: boolean | undefined): RequestBody => ({
  ...encodeKeys(keys),
  prev_kv: previous
})

const comparisons = { "=": "EQUAL", "!=": "NOT_EQUAL", "<": "LESS", ">": "GREATER" } as const

const encodeCompare = (compare: T.Compare): RequestBody => {
  const base = { key: toBase64(compare.key), result: comparisons[compare.is ?? "="] }
  if ("version" in compare) return { ...base, target: "VERSION", version: String(compare.version) }
  if ("createRevision" in compare) {
    return { ...base, target: "CREATE", create_revision: String(compare.createRevision) }
  }
  if ("modRevision" in compare) return { ...base, target: "MOD", mod_revision: String(compare.modRevision) }
  if ("lease" in compare) return { ...base, target: "LEASE", lease: compare.lease }
  return { ...base, target: "VALUE", value: toBase64(compare.value) }
}

const encodeOperation = (operation: T.Operation): RequestBody => {
  if ("range" in operation) return { request_range: encodeRange(operation.range, operation.options) }
  if ("put" in operation) return { request_put: encodePut(operation.put, operation.value, operation.options) }
  return { request_delete_range: encodeDeleteRange(operation.deleteRange, operation.previous) }
}

type AnyTransaction = T.Transaction<ReadonlyArray<T.Operation>, ReadonlyArray<T.Operation>>

export const encodeTxn = ({ otherwise = [], then = [], when = [] }: AnyTransaction): RequestBody => ({
  compare: when.map(encodeCompare),
  success: then.map(encodeOperation),
  failure: otherwise.map(encodeOperation)
})

export const encodeWatch = (keys: T.Keys, from: number | undefined, previous: boolean | undefined): RequestBody => ({
  create_request: {
    ...encodeKeys(keys),
    start_revision: optionalInt64(from),
    prev_kv: previous,
    progress_notify: true
  }
})
