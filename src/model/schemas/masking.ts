/**
 * Shows a stored value to an operator without its `Redacted` parts, and puts them back into the corrected one. The decoded value
 * tells where they are, whatever its schema makes of them. Where that can't be followed into the encoded value, all of it is hidden.
 *
 * Also checks that a schema doesn't silently alter the state or the payload that an operator has typed.
 */
import { type Exit, Function, Option, Redacted, Result, SchemaAST } from "effect"
import type { PlainCodec } from "../hosted/hosted.ts"
import { isLog, type LogValue } from "../../protocol/rules/logs.ts"
import { tagVersion, untagVersion } from "../../protocol/wire/versionTag.ts"
import { describe } from "../../util/describe.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"
import { showPath } from "./misfits.ts"
import { collectUnknownFields, typesAt, withUnknownFields } from "./unknownFields.ts"
import { codecAfterReading } from "./versionedCodec.ts"
import {
  escapeKey,
  isObject,
  type JsonFields,
  type JsonPath,
  mapParts,
  parseTagged,
  toTaggedJson,
  unescapeKey
} from "./taggedJson.ts"
import { REDACTED_SCHEMA_ID } from "../../util/effectInternals.ts"

const REDACTED = "~redacted"
const LOG = "~log"

/** The annotation of a schema whose values may have secrets in unknown places. */
const HIDDEN = "sworm/hidden"
/** The annotation of a log whose entries may have secrets: a function that puts a placeholder in their place. */
const MASK_ENTRY = "sworm/maskEntry"

export interface MaskedValue {
  /** Tagged JSON in the latest version, with `{ "~redacted": n }` for `hidden[n]`, and `{ "~log": length }` for a log. */
  readonly shown: unknown
  readonly hidden: ReadonlyArray<{ readonly path: JsonPath; readonly value: unknown }>
  readonly logs: Readonly<Record<string, LogValue>>
  /** Why the value doesn't decode. Then `shown` has its fields as they are stored. */
  readonly unreadable?: string | undefined
}

const isStruct = (value: unknown): value is JsonFields => isObject(value) && !Array.isArray(value)

/** Searches all that an object refers to. */
const reaches = (
  root: unknown,
  isFound: (value: JsonFields) => boolean,
  more: (value: JsonFields) => Iterable<unknown>
): boolean => {
  const all = new Set([root])
  for (const value of all) {
    if (!isObject(value) || ArrayBuffer.isView(value)) continue
    if (isFound(value)) return true
    for (const part of [...Reflect.ownKeys(value).map((key) => value[key as string]), ...more(value)]) {
      if (isObject(part)) all.add(part)
    }
  }
  return false
}

const hasSecret = (value: unknown): boolean =>
  reaches(value, Redacted.isRedacted, (one) => one instanceof Map || one instanceof Set ? one : [])

const resumed = (one: unknown): ReadonlyArray<unknown> =>
  SchemaAST.isAST(one) && one._tag === "Suspend" ? [one.thunk()] : []

const mayHaveSecret = (schema: SchemaAST.AST): boolean =>
  reaches(schema, (node) => node["id"] === REDACTED_SCHEMA_ID || HIDDEN in node, resumed)

/** A transformation of the user's may put a secret anywhere. Those of classes and containers keep the places of their parts. */
const mayMoveSecret = (node: unknown): boolean =>
  SchemaAST.isAST(node) && node.encoding !== undefined &&
  (node._tag !== "Declaration" || node.typeParameters.length === 0) && mayHaveSecret(node)

const isOpaque = Function.memoize((schema: SchemaAST.AST): boolean =>
  reaches(schema, (node) => HIDDEN in node || mayMoveSecret(node), resumed)
)

const isPlainStruct = (schema: SchemaAST.AST | undefined): schema is SchemaAST.Objects =>
  schema?._tag === "Objects" && schema.encoding === undefined && schema.indexSignatures.length === 0

const fieldOf = ({ propertySignatures }: SchemaAST.Objects, key: string | number): SchemaAST.AST | undefined =>
  propertySignatures.find(({ name }) => name === key)?.type

const latestOf = (codec: PlainCodec): PlainCodec => codec.versions?.all.at(-1) ?? codec

export const mask = (codec: PlainCodec, data: unknown): MaskedValue => {
  const hidden: Array<MaskedValue["hidden"][number]> = []
  const hide = (value: unknown, path: JsonPath): unknown => ({ [REDACTED]: hidden.push({ path, value }) - 1 })

  const follow = (encoded: unknown, decoded: unknown, path: JsonPath): unknown => {
    if (!hasSecret(decoded)) return toTaggedJson(encoded)
    const parts = decoded instanceof Map || decoded instanceof Set ? [...decoded] : decoded
    const isAlike = isObject(encoded) && isObject(parts) && !Redacted.isRedacted(parts) &&
      Array.isArray(encoded) === Array.isArray(parts) && Object.keys(encoded).every((key) => key in parts) &&
      Object.entries(parts).every(([key, part]) => key in encoded || !hasSecret(part))
    return isAlike
      ? mapParts(encoded, (part, key) => follow(part, parts[key], [...path, key]), escapeKey)
      : hide(encoded, path)
  }

  const byValue = (encoded: unknown, decoded: unknown, schema: SchemaAST.AST | undefined, path: JsonPath): unknown => {
    if (schema === undefined || !isOpaque(schema)) return follow(encoded, decoded, path)
    return isPlainStruct(schema) && isStruct(encoded) && isStruct(decoded)
      ? mapParts(encoded, (part, key) => byValue(part, decoded[key], fieldOf(schema, key), [...path, key]), escapeKey)
      : hide(encoded, path)
  }

  /** Without a decoded value, only the schemas of its version and of the later ones can tell that a field is no secret. */
  const bySchema = (value: unknown, schemas: ReadonlyArray<SchemaAST.AST | undefined>, path: JsonPath): unknown => {
    const known = schemas.filter((schema) => schema !== undefined)
    if (schemas[0] === undefined) return hide(value, path)
    if (isPlainStruct(schemas[0]) && isStruct(value)) {
      const within = (key: string | number) =>
        known.map((schema) => isPlainStruct(schema) ? fieldOf(schema, key) : schema)
      return mapParts(value, (part, key) => bySchema(part, within(key), [...path, key]), escapeKey)
    }
    return known.some(mayHaveSecret) ? hide(value, path) : toTaggedJson(value)
  }

  const decoded = codec.decode(data)
  const encoded = decoded._tag === "Success" ? latestOf(codec).encode(decoded.value) : decoded
  const [version, stored] = untagVersion(data)
  const isRead = decoded._tag === "Success" && encoded._tag === "Success"
  const whole = isRead ? encoded.value : stored
  const masked = isRead
    ? byValue(whole, decoded.value, latestOf(codec).schema, [])
    : bySchema(whole, (codec.versions?.all ?? [codec]).slice(version - 1).map(({ schema }) => schema), [])
  const logs = Object.entries(isStruct(whole) ? whole : {}).filter((field): field is [string, LogValue] =>
    isLog(field[1])
  )
  const lengths = Object.fromEntries(logs.map(([field, { sealed, tail }]) => [field, { [LOG]: sealed + tail.length }]))
  return {
    shown: logs.length === 0 || hidden[0]?.path.length === 0 ? masked : { ...masked as JsonFields, ...lengths },
    hidden,
    logs: Object.fromEntries(logs),
    unreadable: isRead ? undefined : describe(encoded)
  }
}

/** Returns the function that shows an entry of the log in a field. */
export const entryMaskOf = (codec: PlainCodec, field: string): (entry: string) => string => {
  const { schema } = latestOf(codec)
  const maskEntry = isPlainStruct(schema) ? fieldOf(schema, field)?.annotations?.[MASK_ENTRY] : undefined
  return (entry) => typeof maskEntry === "function" ? maskEntry(entry, `{"${REDACTED}":0}`) : entry
}

/** A key without the index of an array, whose elements an operator may reorder. */
const fieldAt = (key: string | number): string | number => typeof key === "number" ? 0 : key

const fieldsOf = (path: JsonPath): string => JSON.stringify(path.map(fieldAt))

/** The word for what happens to an operator's input: a state is stored, and a payload is encoded. */
type Use = "stored" | "encoded"

const isPlaceholder = (value: unknown): boolean => isObject(value) && (REDACTED in value || LOG in value)

/** A field of the operator's input that is missing after the round trip. */
interface DroppedField {
  readonly path: JsonPath
  readonly isDeclared: boolean
}

/** Finds a field of `given` that `kept` lacks. A schema may omit a `null` that it has read, as `OptionFromOptionalNullOr` does. */
const droppedField = (
  given: unknown,
  reencoded: unknown,
  types: ReadonlyArray<SchemaAST.AST>
): DroppedField | undefined => {
  if (!isObject(given) || !isObject(reencoded) || isPlaceholder(given)) return undefined
  for (const [key, part] of Object.entries(given)) {
    const isPreserved = Object.hasOwn(reencoded, key) || Array.isArray(given) || isPlaceholder(part)
    if (isPreserved && !isObject(part)) continue
    const declared = typesAt(types, given, unescapeKey(key))
    const isDeclared = declared.length > 0
    if (!isPreserved && !(isDeclared && part === null)) return { path: [key], isDeclared }
    const dropped = droppedField(part, reencoded[key], declared)
    if (dropped !== undefined) return { ...dropped, path: [key, ...dropped.path] }
  }
  return undefined
}

/** Spells out a date that has one meaning: a day of the calendar in ISO 8601, with an offset if it has a time. */
const spelledOut = (value: unknown): unknown => {
  const [text, day] =
    /^(\d{4}-\d\d-\d\d)(?:T\d\d:\d\d(?::\d\d(?:\.\d{1,3})?)?(?:Z|[+-]\d\d:\d\d))?$/.exec(`${value}`) ?? []
  return day !== undefined && new Date(day).toJSON()?.startsWith(day) ? new Date(text!).toJSON() ?? value : value
}

/** The strings and numbers in JSON, by field. The elements of an array share one field, since a `HashMap` has its own order. */
interface Leaves {
  readonly values: Set<string>
  readonly fields: Map<string | number, Leaves>
}

const leafOf = (value: unknown): string | undefined =>
  typeof value === "string" || typeof value === "number" ? `${spelledOut(value)}` : undefined

/** The fields or elements of a value. Placeholders and logs have none. */
const partsOf = (value: unknown): ReadonlyArray<readonly [string | number, unknown]> =>
  Array.isArray(value)
    ? [...value.entries()]
    : isObject(value) && !isPlaceholder(value) && !isLog(value)
    ? Object.entries(value)
    : []

const noLeaves = (): Leaves => ({ values: new Set(), fields: new Map() })

const leavesOf = (value: unknown, leaves: Leaves = noLeaves()): Leaves => {
  const leaf = leafOf(value)
  if (leaf !== undefined) leaves.values.add(leaf)
  for (const [key, part] of partsOf(value)) leavesOf(part, getOrInsert(leaves.fields, fieldAt(key), noLeaves))
  return leaves
}

/** Finds the first string or number in `value` that `known` lacks. With `only`, the search is limited to the field of that path. */
const unknownLeaf = (
  value: unknown,
  known: Leaves | undefined,
  only?: JsonPath,
  depth = 0
): { readonly path: JsonPath; readonly value: unknown } | undefined => {
  const leaf = only === undefined || only.length === depth ? leafOf(value) : undefined
  if (leaf !== undefined) return known?.values.has(leaf) === true ? undefined : { path: [], value }
  for (const [key, part] of partsOf(value)) {
    if (only !== undefined && fieldAt(key) !== fieldAt(only[depth]!)) continue
    const found = unknownLeaf(part, known?.fields.get(fieldAt(key)), only, depth + 1)
    if (found !== undefined) return { ...found, path: [key, ...found.path] }
  }
  return undefined
}

/** Names a value that decoding has changed, as when `Date` guesses. It quotes only from `shown`, which has no secrets. */
const rewrittenValue = (given: unknown, reencoded: unknown, shown: unknown, use: Use): string | undefined => {
  const lost = unknownLeaf(given, leavesOf(reencoded))
  if (lost === undefined) return undefined
  const result = JSON.stringify(unknownLeaf(shown, leavesOf(given), lost.path)?.value) ?? "another one"
  return `a value would be ${use} as ${result}: write what you mean in the ${use} form${showPath(lost.path)}`
}

/** Returns what a round trip through the schema has dropped or changed. All three values are tagged JSON. */
const whyAltered = (
  { schema }: PlainCodec,
  given: unknown,
  reencoded: unknown,
  shown: unknown,
  use: Use
): string | undefined => {
  const dropped = droppedField(given, reencoded, [SchemaAST.toEncoded(schema)])
  if (dropped === undefined) return rewrittenValue(given, reencoded, shown, use)
  const why = dropped.isDeclared ? `this field would not be ${use}: leave it out` : "the schema has no such field"
  return why + showPath(dropped.path)
}

/** Returns why `decoded` is not the payload that an operator has typed: the schema has dropped a field, or guessed a value. */
export const whyPayloadIsAltered = (codec: PlainCodec, given: unknown, decoded: unknown): string | undefined => {
  const encoded = codec.encode(decoded)
  // The call itself reports a payload that it has to encode and can't.
  if (encoded._tag === "Failure") return undefined
  return whyAltered(
    codec,
    toTaggedJson(given),
    toTaggedJson(encoded.value ?? {}),
    mask(codec, encoded.value).shown,
    "encoded"
  )
}

/** Returns the data to store for a corrected value: with the secrets, the logs and the undeclared fields of the stored `data`. */
export const unmask = (codec: PlainCodec, data: unknown, corrected: unknown): Result.Result<unknown, string> => {
  const { hidden, logs, unreadable } = mask(codec, data)
  const used: Array<readonly [now: JsonPath, before: JsonPath]> = []
  const fill = (value: unknown, path: JsonPath): unknown => {
    if (!isObject(value)) return value
    const fillParts = () => mapParts(value, (one, key) => fill(one, [...path, key]), unescapeKey)
    const part = typeof value[REDACTED] === "number" ? hidden[value[REDACTED]] : undefined
    if (part === undefined) return Option.getOrElse(parseTagged(value), fillParts)
    used.push([path, part.path])
    return part.value
  }
  const filled = fill(corrected, [])
  const moved = (path: JsonPath) => Result.fail(`a hidden value can't move to another field${showPath(path)}`)
  const stray = used.find(([now, before]) => fieldsOf(now) !== fieldsOf(before))
  if (stray !== undefined) return moved(stray[0])
  const latest = latestOf(codec)
  const decoded = latest.decode(isStruct(filled) ? { ...filled, ...logs } : filled)
  const unfit = (exit: Exit.Exit<unknown, unknown>) => Result.fail(`it doesn't fit the schema: ${describe(exit)}`)
  if (decoded._tag === "Failure") return unfit(decoded)
  const [storedVersion, stored] = untagVersion(data)
  const writer = codecAfterReading(codec, storedVersion)
  const encoded = writer.encode(decoded.value)
  if (encoded._tag === "Failure") return unfit(encoded)
  const after = mask(codec, encoded.value)
  const isHidden = (path: JsonPath): boolean =>
    after.hidden.some((one) => one.path.every((key, at) => at >= path.length || key === path[at]))
  // another member of a union may have a plain field in the same place
  const bared = unreadable === undefined ? used.find(([now]) => !isHidden(now)) : undefined
  if (bared !== undefined) return moved(bared[0])
  const [version, value] = untagVersion(encoded.value)
  const inLatest = latest.encode(decoded.value)
  const reencoded = inLatest._tag === "Success" ? toTaggedJson(inLatest.value) : corrected
  const altered = whyAltered(latest, corrected, reencoded, after.shown, "stored")
  if (altered !== undefined) return Result.fail(altered)
  const schema = SchemaAST.toEncoded(writer.schema)
  const unknown = version === storedVersion ? collectUnknownFields(schema, stored) : undefined
  return Result.succeed(tagVersion(version, unknown === undefined ? value : withUnknownFields(schema, value, unknown)))
}
