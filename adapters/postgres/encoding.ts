/** Encodes the arguments of the store's SQL functions as strings that PostgreSQL casts, and decodes their results. */
import { Buffer } from "node:buffer"
import type {
  Compare,
  KeyValue,
  Step,
  StepResult,
  Transaction,
  TransactionResult
} from "../../src/membership/strict/sharedStore.ts"
import type { PgRow } from "./connections.ts"
import { CONDITION, STEP } from "./tables.ts"

const encoder = new TextEncoder()
// `ignoreBOM` preserves a byte order mark at the beginning of a key, which the decoder would otherwise drop.
const decoder = new TextDecoder("utf-8", { ignoreBOM: true })

type TextOrBytes = string | Uint8Array

/**
 * Returns a `bytea` literal. `Buffer.from` is used because it pools short buffers, whereas `TextEncoder` allocates each
 * one.
 */
const byteaLiteral = (value: TextOrBytes): string => {
  const bytes = typeof value === "string"
    ? Buffer.from(value)
    : Buffer.from(value.buffer, value.byteOffset, value.length)
  return `\\x${bytes.toString("hex")}`
}

/**
 * Encodes a key as `bytea`. The type `text` can't hold NUL, which names may contain, and depends on the database's
 * encoding.
 */
export const keyParam = (key: string): string => byteaLiteral(key)

/** Returns a value as bytes. A string is encoded as UTF-8. */
export const bytesOf = (value: string | Uint8Array): Uint8Array =>
  typeof value === "string" ? encoder.encode(value) : value

/** Returns the first key that sorts after all keys with this prefix, or `null` if there is no such key. */
const afterPrefix = (prefix: string): Uint8Array | null => {
  const bytes = encoder.encode(prefix)
  const end = bytes.findLastIndex((byte) => byte < 0xff)
  if (end < 0) return null
  const nextKey = bytes.slice(0, end + 1)
  nextKey[end]!++
  return nextKey
}

const arrayLiteral = (items: ReadonlyArray<number | string | null>): string =>
  `{${items.map((item) => item ?? "NULL").join()}}`

const HEX_DIGITS = Buffer.from("0123456789abcdef")
/**
 * The maximum number of bytes that an element of a `bytea[]` literal takes in addition to its hex digits: a comma, two
 * quotes, and the escaped prefix.
 */
const ITEM_OVERHEAD_BYTES = 6

const byteLengthOf = (item: TextOrBytes | null): number =>
  item === null ? 0 : typeof item === "string" ? Buffer.byteLength(item) : item.length

/**
 * Returns a `bytea[]` literal. It is written into one buffer, because a transaction has hundreds of items, and each
 * item would otherwise allocate several strings.
 */
const byteaArrayLiteral = (items: ReadonlyArray<TextOrBytes | null>): string => {
  const buffer = Buffer.allocUnsafe(items.reduce((sum, item) => sum + ITEM_OVERHEAD_BYTES + 2 * byteLengthOf(item), 0))
  let end = 0
  for (const item of items) {
    end += buffer.write(item === null ? ",NULL" : ',"\\\\x', end, "latin1")
    if (item === null) continue
    // The bytes are hex-encoded in place. They are copied into the second half of the space for their digits, so each
    // byte is read before a digit overwrites it.
    const length = byteLengthOf(item)
    const from = end + length
    if (typeof item === "string") buffer.write(item, from)
    else buffer.set(item, from)
    for (let index = from; index < from + length; index++) {
      const byte = buffer[index]!
      buffer[end++] = HEX_DIGITS[byte >> 4]!
      buffer[end++] = HEX_DIGITS[byte & 15]!
    }
    end += buffer.write('"', end, "latin1")
  }
  return `{${buffer.toString("latin1", 1, end)}}`
}

/** Encodes keys as `bytea[]`. */
export const keysParam = (keys: ReadonlyArray<string>): string => byteaArrayLiteral(keys)

// ---- transactions

interface EncodedCondition {
  readonly kind: number
  readonly revision: number | null
  readonly value: Uint8Array | null
}

const encodeCondition = (compare: Compare): EncodedCondition => {
  if ("createRevision" in compare) return { kind: CONDITION.created, revision: compare.createRevision, value: null }
  if ("value" in compare) return { kind: CONDITION.value, revision: null, value: compare.value }
  const kind = compare.is === "<" ? CONDITION.changedBefore : CONDITION.changed
  return { kind, revision: compare.modRevision, value: null }
}

interface EncodedStep {
  readonly kind: number
  readonly key: string
  readonly value: TextOrBytes | null
  readonly lease: string | null
}

const writesKey = (step: Step, key: string): boolean => {
  if ("put" in step) return step.put === key
  if ("range" in step) return false
  return "key" in step.deleteRange ? step.deleteRange.key === key : key.startsWith(step.deleteRange.prefix)
}

const encodeStep = (step: Step, index: number, branch: ReadonlyArray<Step>): EncodedStep => {
  if ("put" in step) {
    const lease = step.options?.lease ?? null
    return { kind: STEP.put, key: step.put, value: step.value, lease }
  }
  if ("range" in step) {
    const { key } = step.range
    const kind = branch.slice(0, index).some((earlierStep) => writesKey(earlierStep, key))
      ? STEP.readAfter
      : STEP.readBefore
    return { kind, key, value: null, lease: null }
  }
  const { deleteRange } = step
  if ("key" in deleteRange) {
    return { kind: STEP.delete, key: deleteRange.key, value: null, lease: null }
  }
  const { prefix } = deleteRange
  return { kind: STEP.deleteRange, key: prefix, value: afterPrefix(prefix), lease: null }
}

/** Returns the arguments of the SQL function `transact`, beginning with `when_kind`. */
export const encodeTransaction = ({ otherwise = [], then, when = [] }: Transaction): ReadonlyArray<string> => {
  const conditions = when.map(encodeCondition)
  const steps = [then, otherwise].flatMap((branch) => branch.map(encodeStep))
  return [
    arrayLiteral(conditions.map(({ kind }) => kind)),
    keysParam(when.map(({ key }) => key)),
    arrayLiteral(conditions.map(({ revision }) => revision)),
    byteaArrayLiteral(conditions.map(({ value }) => value)),
    arrayLiteral(steps.map((_, index) => index < then.length ? 1 : 0)),
    arrayLiteral(steps.map(({ kind }) => kind)),
    byteaArrayLiteral(steps.map(({ key }) => key)),
    byteaArrayLiteral(steps.map(({ value }) => value)),
    arrayLiteral(steps.map(({ lease }) => lease))
  ]
}

/** Returns a column as a number. Drivers return 64-bit integers as numbers, strings or `bigint` values. */
export const numberColumn = (row: PgRow, column: string): number => Number(row[column])

/** Decodes a row of the table `entries` or `changes`. */
export const decodeKeyValueRow = (row: PgRow): KeyValue => ({
  key: decoder.decode(row["key"] as Uint8Array),
  value: row["value"] as Uint8Array,
  createRevision: numberColumn(row, "created"),
  modRevision: numberColumn(row, "changed")
})

/** Decodes the column `key` of a row. */
export const decodeKeyColumn = (row: PgRow): string => decoder.decode(row["key"] as Uint8Array)

/**
 * Decodes the result of the SQL function `transact`. The result has a row for each key that a read step has found, and
 * a summary row with `step` 0. In the summary row, `created` is the store's revision, and `changed` is 1 if the
 * transaction's conditions held.
 */
export const decodeTransaction = (
  { otherwise = [], then }: Transaction,
  rows: ReadonlyArray<PgRow>
): TransactionResult => {
  const entriesByStep = new Map<number, KeyValue>()
  let revision = 0
  let succeeded = false
  for (const row of rows) {
    const step = numberColumn(row, "step")
    if (step > 0) {
      entriesByStep.set(step - 1, decodeKeyValueRow(row))
    } else {
      revision = numberColumn(row, "created")
      succeeded = numberColumn(row, "changed") === 1
    }
  }
  const firstStepIndex = succeeded ? 0 : then.length
  const results = (succeeded ? then : otherwise).map((step, index): StepResult => {
    if (!("range" in step)) return { revision }
    const kv = entriesByStep.get(firstStepIndex + index)
    return { revision, kvs: kv === undefined ? [] : [kv] }
  })
  return { succeeded, revision, results }
}
