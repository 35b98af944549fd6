/** Arguments of the store's functions, as text that PostgreSQL casts, and what they return. */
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
// a key may begin with the character that a decoder drops by default
const decoder = new TextDecoder("utf-8", { ignoreBOM: true })

type TextOrBytes = string | Uint8Array

/** `Buffer.from` takes short texts from a pool, where an encoder allocates memory for each. */
const hex = (value: TextOrBytes): string => {
  const bytes = typeof value === "string"
    ? Buffer.from(value)
    : Buffer.from(value.buffer, value.byteOffset, value.length)
  return `\\x${bytes.toString("hex")}`
}

/** A key as `bytea`: `text` can't hold NUL, which names may contain, and depends on the database's encoding. */
export const keyParam = (key: string): string => hex(key)

export const bytesOf = (value: string | Uint8Array): Uint8Array =>
  typeof value === "string" ? encoder.encode(value) : value

/** The first key after all that begin with a prefix; `null` if there is none. */
const afterPrefix = (prefix: string): Uint8Array | null => {
  const bytes = encoder.encode(prefix)
  const end = bytes.findLastIndex((byte) => byte < 0xff)
  if (end < 0) return null
  const after = bytes.slice(0, end + 1)
  after[end]!++
  return after
}

const array = (items: ReadonlyArray<number | string | null>): string =>
  `{${items.map((item) => item ?? "NULL").join()}}`

const HEX_DIGITS = Buffer.from("0123456789abcdef")
/** The most bytes that an item takes beside its digits: a comma, two quotes, and the escaped prefix. */
const ITEM_BYTES = 6

const byteLengthOf = (item: TextOrBytes | null): number =>
  item === null ? 0 : typeof item === "string" ? Buffer.byteLength(item) : item.length

/** Writes the whole array into one buffer, since a transaction has hundreds of items, and each would take several strings. */
const bytesArray = (items: ReadonlyArray<TextOrBytes | null>): string => {
  const text = Buffer.allocUnsafe(items.reduce((sum, item) => sum + ITEM_BYTES + 2 * byteLengthOf(item), 0))
  let end = 0
  for (const item of items) {
    end += text.write(item === null ? ",NULL" : ',"\\\\x', end, "latin1")
    if (item === null) continue
    // The bytes go into the second half of the room for their digits, and each byte is read before its digits replace it.
    const length = byteLengthOf(item)
    const from = end + length
    if (typeof item === "string") text.write(item, from)
    else text.set(item, from)
    for (let at = from; at < from + length; at++) {
      const byte = text[at]!
      text[end++] = HEX_DIGITS[byte >> 4]!
      text[end++] = HEX_DIGITS[byte & 15]!
    }
    end += text.write('"', end, "latin1")
  }
  return `{${text.toString("latin1", 1, end)}}`
}

export const keysParam = (keys: ReadonlyArray<string>): string => bytesArray(keys)

// ---- transactions

interface EncodedCondition {
  readonly kind: number
  readonly revision: number | null
  readonly value: Uint8Array | null
}

const conditionOf = (compare: Compare): EncodedCondition => {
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

const writes = (step: Step, key: string): boolean => {
  if ("put" in step) return step.put === key
  if ("range" in step) return false
  return "key" in step.deleteRange ? step.deleteRange.key === key : key.startsWith(step.deleteRange.prefix)
}

const encodeStep = (step: Step, at: number, branch: ReadonlyArray<Step>): EncodedStep => {
  if ("put" in step) {
    const lease = step.options?.lease ?? null
    return { kind: STEP.put, key: step.put, value: step.value, lease }
  }
  if ("range" in step) {
    const { key } = step.range
    const kind = branch.slice(0, at).some((one) => writes(one, key)) ? STEP.readAfter : STEP.readBefore
    return { kind, key, value: null, lease: null }
  }
  const { deleteRange } = step
  if ("key" in deleteRange) {
    return { kind: STEP.delete, key: deleteRange.key, value: null, lease: null }
  }
  const { prefix } = deleteRange
  return { kind: STEP.deleteRange, key: prefix, value: afterPrefix(prefix), lease: null }
}

/** The arguments of `transact` from the conditions on. */
export const encodeTransaction = ({ otherwise = [], then, when = [] }: Transaction): ReadonlyArray<string> => {
  const conditions = when.map(conditionOf)
  const steps = [then, otherwise].flatMap((branch) => branch.map(encodeStep))
  return [
    array(conditions.map(({ kind }) => kind)),
    keysParam(when.map(({ key }) => key)),
    array(conditions.map(({ revision }) => revision)),
    bytesArray(conditions.map(({ value }) => value)),
    array(steps.map((_, at) => at < then.length ? 1 : 0)),
    array(steps.map(({ kind }) => kind)),
    bytesArray(steps.map(({ key }) => key)),
    bytesArray(steps.map(({ value }) => value)),
    array(steps.map(({ lease }) => lease))
  ]
}

/** Drivers return 64-bit integers as numbers, texts or `bigint`. */
export const numberIn = (row: PgRow, column: string): number => Number(row[column])

export const keyValueIn = (row: PgRow): KeyValue => ({
  key: decoder.decode(row["key"] as Uint8Array),
  value: row["value"] as Uint8Array,
  createRevision: numberIn(row, "created"),
  modRevision: numberIn(row, "changed")
})

export const keyIn = (row: PgRow): string => decoder.decode(row["key"] as Uint8Array)

/** Reads what `transact` returns: the keys found by each step, and a row 0 with the revision and the branch. */
export const decodeTransaction = (
  { otherwise = [], then }: Transaction,
  rows: ReadonlyArray<PgRow>
): TransactionResult => {
  const found = new Map<number, KeyValue>()
  let revision = 0
  let succeeded = false
  for (const row of rows) {
    const step = numberIn(row, "step")
    if (step > 0) {
      found.set(step - 1, keyValueIn(row))
    } else {
      revision = numberIn(row, "created")
      succeeded = numberIn(row, "changed") === 1
    }
  }
  const first = succeeded ? 0 : then.length
  const results = (succeeded ? then : otherwise).map((step, at): StepResult => {
    if (!("range" in step)) return { revision }
    const kv = found.get(first + at)
    return { revision, kvs: kv === undefined ? [] : [kv] }
  })
  return { succeeded, revision, results }
}
