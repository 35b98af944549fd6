/**
 * Hides the `Redacted` parts of a stored value before an operator sees it, and restores those parts in the operator's
 * corrected value. The secrets are located in the decoded value, whatever their schema. If a secret can't be traced to
 * its place in the encoded value, the whole enclosing value is hidden.
 *
 * Also checks that a schema doesn't silently alter a state or a payload that an operator has typed.
 */
import { type Exit, Function, Option, Redacted, Result, Schema, SchemaAST } from "effect"
import { isLog, type LogValue } from "../../protocol/rules/logs.ts"
import { tagVersion, untagVersion } from "../../protocol/wire/versionTag.ts"
import { describe } from "../../util/describe.ts"
import { REDACTED_SCHEMA_ID } from "../../util/effect/effectInternals.ts"
import { Probe } from "../../util/effect/internalsProbe.ts"
import type { PlainCodec } from "../hosted/hostedSworm.ts"
import { showPath } from "./errorMessages.ts"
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
import { collectUnknownFields, schemasAtKey, withUnknownFields } from "./unknownFields.ts"
import { codecAfterReading } from "./versionedCodec.ts"

const REDACTED_KEY = "~redacted"
const LOG_PLACEHOLDER_KEY = "~log"

/** The annotation of a schema whose values may have secrets in unknown places. */
const HIDDEN_ANNOTATION = "sworm/hidden"
/** The annotation of a log whose entries may contain secrets. Its value is a function that masks one entry. */
const MASK_ENTRY_ANNOTATION = "sworm/maskEntry"

export interface MaskedValue {
  /**
   * The value in its latest schema version, as JSON in the form of `toTaggedJson`. `{ "~redacted": n }` stands for the
   * secret `hidden[n]`, and `{ "~log": length }` for a log.
   */
  readonly shown: unknown
  readonly hidden: ReadonlyArray<{ readonly path: JsonPath; readonly value: unknown }>
  readonly logs: Readonly<Record<string, LogValue>>
  /** The reason why the value can't be decoded. In that case, `shown` has the fields in their stored form. */
  readonly unreadable?: string | undefined
}

const isStruct = (value: unknown): value is JsonFields => isObject(value) && !Array.isArray(value)

/** Whether any object that is reachable from `root` satisfies `isFound`. */
const someReachableObject = (
  root: unknown,
  isFound: (value: JsonFields) => boolean,
  extraChildren: (value: JsonFields) => Iterable<unknown>
): boolean => {
  const visited = new Set([root])
  for (const value of visited) {
    if (!isObject(value) || ArrayBuffer.isView(value)) continue
    if (isFound(value)) return true
    for (const part of [...Reflect.ownKeys(value).map((key) => value[key as string]), ...extraChildren(value)]) {
      if (isObject(part)) visited.add(part)
    }
  }
  return false
}

const hasSecret = (value: unknown): boolean =>
  someReachableObject(value, Redacted.isRedacted, (item) => item instanceof Map || item instanceof Set ? item : [])

const suspendedSchemas = (item: unknown): ReadonlyArray<unknown> =>
  SchemaAST.isAST(item) && item._tag === "Suspend" ? [item.thunk()] : []

const declaresSecret = (schema: SchemaAST.AST): boolean =>
  someReachableObject(
    schema,
    (node) => node["id"] === REDACTED_SCHEMA_ID || HIDDEN_ANNOTATION in node,
    suspendedSchemas
  )

/** Tests that the search of a schema finds both kinds of `Redacted` schemas. */
export const redactedSchemaProbe: Probe = /* @__PURE__ */ new Probe(() =>
  [Schema.Redacted(Schema.String), Schema.RedactedFromValue(Schema.String)].every((secret) =>
    declaresSecret(Schema.Struct({ secret }).ast)
  )
)

const mayHaveSecret = (schema: SchemaAST.AST): boolean => !redactedSchemaProbe.passes || declaresSecret(schema)

/**
 * Whether a schema node has a user's transformation, which may put a secret anywhere in the encoded value. The
 * transformations of classes and containers move nothing.
 */
const mayMoveSecret = (node: unknown): boolean =>
  SchemaAST.isAST(node) && node.encoding !== undefined &&
  (node._tag !== "Declaration" || node.typeParameters.length === 0) && mayHaveSecret(node)

const mayHaveUntraceableSecret = Function.memoize((schema: SchemaAST.AST): boolean =>
  someReachableObject(schema, (node) => HIDDEN_ANNOTATION in node || mayMoveSecret(node), suspendedSchemas)
)

const isPlainStruct = (schema: SchemaAST.AST | undefined): schema is SchemaAST.Objects =>
  schema?._tag === "Objects" && schema.encoding === undefined && schema.indexSignatures.length === 0

const fieldOf = ({ propertySignatures }: SchemaAST.Objects, key: string | number): SchemaAST.AST | undefined =>
  propertySignatures.find(({ name }) => name === key)?.type

const latestCodecVersion = (codec: PlainCodec): PlainCodec => codec.versions?.all.at(-1) ?? codec

export const mask = (codec: PlainCodec, data: unknown): MaskedValue => {
  const hidden: Array<MaskedValue["hidden"][number]> = []
  const hide = (value: unknown, path: JsonPath): unknown => ({ [REDACTED_KEY]: hidden.push({ path, value }) - 1 })

  const maskSecrets = (encoded: unknown, decoded: unknown, path: JsonPath): unknown => {
    if (!hasSecret(decoded)) return toTaggedJson(encoded)
    const parts = decoded instanceof Map || decoded instanceof Set ? [...decoded] : decoded
    const hasSameShape = isObject(encoded) && isObject(parts) && !Redacted.isRedacted(parts) &&
      Array.isArray(encoded) === Array.isArray(parts) && Object.keys(encoded).every((key) => key in parts) &&
      Object.entries(parts).every(([key, part]) => key in encoded || !hasSecret(part))
    return hasSameShape
      ? mapParts(encoded, (part, key) => maskSecrets(part, parts[key], [...path, key]), escapeKey)
      : hide(encoded, path)
  }

  const maskByValue = (
    encoded: unknown,
    decoded: unknown,
    schema: SchemaAST.AST | undefined,
    path: JsonPath
  ): unknown => {
    if (schema === undefined || !mayHaveUntraceableSecret(schema)) return maskSecrets(encoded, decoded, path)
    return isPlainStruct(schema) && isStruct(encoded) && isStruct(decoded)
      ? mapParts(
        encoded,
        (part, key) => maskByValue(part, decoded[key], fieldOf(schema, key), [...path, key]),
        escapeKey
      )
      : hide(encoded, path)
  }

  /**
   * Masks a value that can't be decoded. A field is shown only if the schemas of the stored version and of all later
   * versions prove that the field has no secret.
   */
  const maskBySchema = (value: unknown, schemas: ReadonlyArray<SchemaAST.AST | undefined>, path: JsonPath): unknown => {
    const definedSchemas = schemas.filter((schema) => schema !== undefined)
    if (schemas[0] === undefined) return hide(value, path)
    if (isPlainStruct(schemas[0]) && isStruct(value)) {
      const fieldSchemas = (key: string | number) =>
        definedSchemas.map((schema) => isPlainStruct(schema) ? fieldOf(schema, key) : schema)
      return mapParts(value, (part, key) => maskBySchema(part, fieldSchemas(key), [...path, key]), escapeKey)
    }
    return definedSchemas.some(mayHaveSecret) ? hide(value, path) : toTaggedJson(value)
  }

  const decoded = codec.decode(data)
  const encoded = decoded._tag === "Success" ? latestCodecVersion(codec).encode(decoded.value) : decoded
  const [version, stored] = untagVersion(data)
  const isDecoded = decoded._tag === "Success" && encoded._tag === "Success"
  const wholeValue = isDecoded ? encoded.value : stored
  const masked = isDecoded
    ? maskByValue(wholeValue, decoded.value, latestCodecVersion(codec).schema, [])
    : maskBySchema(wholeValue, (codec.versions?.all ?? [codec]).slice(version - 1).map(({ schema }) => schema), [])
  const logs = Object.entries(isStruct(wholeValue) ? wholeValue : {}).filter((field): field is [string, LogValue] =>
    isLog(field[1])
  )
  const lengths = Object.fromEntries(
    logs.map(([field, { sealed, tail }]) => [field, { [LOG_PLACEHOLDER_KEY]: sealed + tail.length }])
  )
  return {
    shown: logs.length === 0 || hidden[0]?.path.length === 0 ? masked : { ...masked as JsonFields, ...lengths },
    hidden,
    logs: Object.fromEntries(logs),
    unreadable: isDecoded ? undefined : describe(encoded)
  }
}

/** Returns the function that masks an entry of the log in the given field. */
export const entryMaskOf = (codec: PlainCodec, field: string): (entry: string) => string => {
  const { schema } = latestCodecVersion(codec)
  const maskEntry = isPlainStruct(schema) ? fieldOf(schema, field)?.annotations?.[MASK_ENTRY_ANNOTATION] : undefined
  return (entry) => typeof maskEntry === "function" ? maskEntry(entry, `{"${REDACTED_KEY}":0}`) : entry
}

/** Maps all array indexes to 0, because an operator may reorder the elements of an array. */
const normalizeKey = (key: string | number): string | number => typeof key === "number" ? 0 : key

const normalizePath = (path: JsonPath): string => JSON.stringify(path.map(normalizeKey))

/**
 * The word that error messages use for what happens to an operator's input: a state is stored, and a payload is
 * encoded.
 */
type InputUse = "stored" | "encoded"

const isPlaceholder = (value: unknown): boolean =>
  isObject(value) && (REDACTED_KEY in value || LOG_PLACEHOLDER_KEY in value)

/** A field of the operator's input that is missing after the input was decoded and encoded again. */
interface DroppedField {
  readonly path: JsonPath
  readonly isDeclared: boolean
}

/**
 * Finds a field of `input` that `reencoded` lacks. A declared field that was `null` doesn't count, because schemas such
 * as `OptionFromOptionalNullOr` omit it.
 */
const findDroppedField = (
  input: unknown,
  reencoded: unknown,
  types: ReadonlyArray<SchemaAST.AST>
): DroppedField | undefined => {
  if (!isObject(input) || !isObject(reencoded) || isPlaceholder(input)) return undefined
  for (const [key, part] of Object.entries(input)) {
    const isPreserved = Object.hasOwn(reencoded, key) || Array.isArray(input) || isPlaceholder(part)
    if (isPreserved && !isObject(part)) continue
    const declared = schemasAtKey(types, input, unescapeKey(key))
    const isDeclared = declared.length > 0
    if (!isPreserved && !(isDeclared && part === null)) return { path: [key], isDeclared }
    const dropped = findDroppedField(part, reencoded[key], declared)
    if (dropped !== undefined) return { ...dropped, path: [key, ...dropped.path] }
  }
  return undefined
}

/**
 * Normalizes an unambiguous date: a valid day in ISO 8601, with an offset if it has a time. Other values stay
 * unchanged.
 */
const normalizeDate = (value: unknown): unknown => {
  const [text, day] =
    /^(\d{4}-\d\d-\d\d)(?:T\d\d:\d\d(?::\d\d(?:\.\d{1,3})?)?(?:Z|[+-]\d\d:\d\d))?$/.exec(`${value}`) ?? []
  return day !== undefined && new Date(day).toJSON()?.startsWith(day) ? new Date(text!).toJSON() ?? value : value
}

/**
 * The strings and numbers of a JSON value, by field. All elements of an array count as one field, because a `HashMap`
 * may reorder its entries.
 */
interface LeafValues {
  readonly values: Set<string>
  readonly fields: Map<string | number, LeafValues>
}

const leafOf = (value: unknown): string | undefined =>
  typeof value === "string" || typeof value === "number" ? `${normalizeDate(value)}` : undefined

/** Returns the fields or elements of a value. Logs, and the placeholders for secrets and logs, count as empty. */
const partsOf = (value: unknown): ReadonlyArray<readonly [string | number, unknown]> =>
  Array.isArray(value)
    ? [...value.entries()]
    : isObject(value) && !isPlaceholder(value) && !isLog(value)
    ? Object.entries(value)
    : []

const noLeaves = (): LeafValues => ({ values: new Set(), fields: new Map() })

const leavesOf = (value: unknown, leaves: LeafValues = noLeaves()): LeafValues => {
  const leaf = leafOf(value)
  if (leaf !== undefined) leaves.values.add(leaf)
  for (const [key, part] of partsOf(value)) {
    leavesOf(part, leaves.fields.getOrInsertComputed(normalizeKey(key), noLeaves))
  }
  return leaves
}

/**
 * Finds the first string or number in `value` that `knownLeaves` lacks. With `only`, the search is limited to the field
 * at that path.
 */
const findUnknownLeaf = (
  value: unknown,
  knownLeaves: LeafValues | undefined,
  only?: JsonPath,
  depth = 0
): { readonly path: JsonPath; readonly value: unknown } | undefined => {
  const leaf = only === undefined || only.length === depth ? leafOf(value) : undefined
  if (leaf !== undefined) return knownLeaves?.values.has(leaf) === true ? undefined : { path: [], value }
  for (const [key, part] of partsOf(value)) {
    if (only !== undefined && normalizeKey(key) !== normalizeKey(only[depth]!)) continue
    const found = findUnknownLeaf(part, knownLeaves?.fields.get(normalizeKey(key)), only, depth + 1)
    if (found !== undefined) return { ...found, path: [key, ...found.path] }
  }
  return undefined
}

/**
 * Describes a value that decoding has changed, for example because `Date` has guessed a format. The description quotes
 * only from `shown`, which contains no secrets.
 */
const describeRewrittenValue = (
  input: unknown,
  reencoded: unknown,
  shown: unknown,
  use: InputUse
): string | undefined => {
  const lostLeaf = findUnknownLeaf(input, leavesOf(reencoded))
  if (lostLeaf === undefined) return undefined
  const result = JSON.stringify(findUnknownLeaf(shown, leavesOf(input), lostLeaf.path)?.value) ?? "another one"
  return `a value would be ${use} as ${result}: write what you mean in the ${use} form${showPath(lostLeaf.path)}`
}

/**
 * Describes what decoding and encoding an operator's input has dropped or changed. `input`, `reencoded` and `shown` are
 * JSON in the form of `toTaggedJson`.
 */
const whyAltered = (
  { schema }: PlainCodec,
  input: unknown,
  reencoded: unknown,
  shown: unknown,
  use: InputUse
): string | undefined => {
  const dropped = findDroppedField(input, reencoded, [SchemaAST.toEncoded(schema)])
  if (dropped === undefined) return describeRewrittenValue(input, reencoded, shown, use)
  const reason = dropped.isDeclared ? `this field would not be ${use}: leave it out` : "the schema has no such field"
  return reason + showPath(dropped.path)
}

/**
 * Returns why `decoded` differs from the payload that an operator has typed, if the schema has dropped a field or
 * guessed a value.
 */
export const whyPayloadIsAltered = (codec: PlainCodec, input: unknown, decoded: unknown): string | undefined => {
  const encoded = codec.encode(decoded)
  // The call itself reports a payload that it has to encode and can't.
  if (encoded._tag === "Failure") return undefined
  return whyAltered(
    codec,
    toTaggedJson(input),
    toTaggedJson(encoded.value ?? {}),
    mask(codec, encoded.value).shown,
    "encoded"
  )
}

/**
 * Returns the data to store for a value that an operator has corrected. Secrets, logs and undeclared fields are taken
 * from the stored `data`.
 */
export const unmask = (codec: PlainCodec, data: unknown, corrected: unknown): Result.Result<unknown, string> => {
  const { hidden, logs, unreadable } = mask(codec, data)
  const restoredSecrets: Array<readonly [now: JsonPath, before: JsonPath]> = []
  const restoreSecrets = (value: unknown, path: JsonPath): unknown => {
    if (!isObject(value)) return value
    const restoreParts = () => mapParts(value, (item, key) => restoreSecrets(item, [...path, key]), unescapeKey)
    const part = typeof value[REDACTED_KEY] === "number" ? hidden[value[REDACTED_KEY]] : undefined
    if (part === undefined) return Option.getOrElse(parseTagged(value), restoreParts)
    restoredSecrets.push([path, part.path])
    return part.value
  }
  const restored = restoreSecrets(corrected, [])
  const failAsMoved = (path: JsonPath) => Result.fail(`a hidden value can't move to another field${showPath(path)}`)
  const movedSecret = restoredSecrets.find(([newPath, oldPath]) => normalizePath(newPath) !== normalizePath(oldPath))
  if (movedSecret !== undefined) return failAsMoved(movedSecret[0])
  const latest = latestCodecVersion(codec)
  const decoded = latest.decode(isStruct(restored) ? { ...restored, ...logs } : restored)
  const failAsInvalid = (exit: Exit.Exit<unknown, unknown>) =>
    Result.fail(`it doesn't fit the schema: ${describe(exit)}`)
  if (decoded._tag === "Failure") return failAsInvalid(decoded)
  const [storedVersion, stored] = untagVersion(data)
  const writer = codecAfterReading(codec, storedVersion)
  const encoded = writer.encode(decoded.value)
  if (encoded._tag === "Failure") return failAsInvalid(encoded)
  const remasked = mask(codec, encoded.value)
  const isHidden = (path: JsonPath): boolean =>
    remasked.hidden.some((item) => item.path.every((key, index) => index >= path.length || key === path[index]))
  // The correction is rejected if a restored secret would become visible, which happens if another member of a union
  // has an unredacted field at the same path.
  const exposedSecret = unreadable === undefined ? restoredSecrets.find(([newPath]) => !isHidden(newPath)) : undefined
  if (exposedSecret !== undefined) return failAsMoved(exposedSecret[0])
  const [version, value] = untagVersion(encoded.value)
  const inLatest = latest.encode(decoded.value)
  const reencoded = inLatest._tag === "Success" ? toTaggedJson(inLatest.value) : corrected
  const alteration = whyAltered(latest, corrected, reencoded, remasked.shown, "stored")
  if (alteration !== undefined) return Result.fail(alteration)
  const schema = SchemaAST.toEncoded(writer.schema)
  const unknownFields = version === storedVersion ? collectUnknownFields(schema, stored) : undefined
  return Result.succeed(
    tagVersion(version, unknownFields === undefined ? value : withUnknownFields(schema, value, unknownFields))
  )
}
