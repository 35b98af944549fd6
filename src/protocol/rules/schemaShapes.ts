/**
 * The shape of a schema's encoded values, as plain data. Nodes with different declarations of a process type compare
 * shapes to find out whether each can read what the other writes, and which field prevents it.
 */
import { asArray, asText, fail } from "../wire/decoders.ts"
import { hash32 } from "./hash.ts"

export type Shape =
  /**
   * A string, number, boolean or null. The type `unknown` allows any value, and `never` allows no value. `rules` are
   * further constraints.
   */
  | { readonly is: "plain"; readonly type: string; readonly rules: ReadonlyArray<string> }
  /** A single literal value, as JSON. */
  | { readonly is: "only"; readonly type: string; readonly value: string }
  | { readonly is: "union"; readonly of: ReadonlyArray<Shape> }
  /** The fields of an object, or the first elements of an array; `rest` is the shape of all others. */
  | {
    readonly is: "object" | "array"
    readonly fields: ReadonlyArray<Field>
    readonly rest: Shape | undefined
    readonly rules: ReadonlyArray<string>
  }
  | { readonly is: "stream"; readonly of: Shape }
  /** A shape that is recursive or too large, replaced by its hash. */
  | { readonly is: "cut"; readonly hash: number }

export interface Field {
  readonly name: string
  readonly isOptional: boolean
  readonly shape: Shape
}

export const unknown: Shape = { is: "plain", type: "unknown", rules: [] }

// ---- on the wire

const KINDS = ["plain", "only", "union", "object", "array", "stream", "cut"] as const
const MAX_DEPTH = 24

export const encodeShape = (shape: Shape): unknown => {
  const kind = KINDS.indexOf(shape.is)
  switch (shape.is) {
    case "plain":
      return [kind, shape.type, shape.rules]
    case "only":
      return [kind, shape.type, shape.value]
    case "union":
      return [kind, shape.of.map(encodeShape)]
    case "stream":
      return [kind, encodeShape(shape.of)]
    case "cut":
      return [kind, shape.hash]
    default: {
      const fields = shape.fields.map((field) => [field.name, field.isOptional, encodeShape(field.shape)])
      return [kind, fields, shape.rest === undefined ? null : encodeShape(shape.rest), shape.rules]
    }
  }
}

/**
 * Decodes the shape of a schema. A kind of shape that only a later release knows is decoded as `cut`, which is compared
 * by its hash alone.
 */
export const decodeShape = (u: unknown, depth = 0): Shape => {
  if (depth > MAX_DEPTH) return fail("a shape that is nested less")
  const [kind, first, second, third] = asArray(u)
  const asStrings = (field: unknown): ReadonlyArray<string> => asArray(field).map(asText)
  const is = KINDS[kind as number]
  switch (is) {
    case "plain":
      return { is, type: asText(first), rules: asStrings(second) }
    case "only":
      return { is, type: asText(first), value: asText(second) }
    case "union":
      return { is, of: asArray(first).map((alternative) => decodeShape(alternative, depth + 1)) }
    case "stream":
      return { is, of: decodeShape(first, depth + 1) }
    case "object":
    case "array": {
      const fields = asArray(first).map((field) => {
        const [name, isOptional, shape] = asArray(field)
        return { name: asText(name), isOptional: isOptional === true, shape: decodeShape(shape, depth + 1) }
      })
      const rest = second === null ? undefined : decodeShape(second, depth + 1)
      return { is, fields, rest, rules: asStrings(third) }
    }
    default:
      return { is: "cut", hash: typeof first === "number" ? first : 0 }
  }
}

// ---- as text

const MAX_TEXT = 160

const textOf = (shape: Shape): string => {
  switch (shape.is) {
    case "plain":
      return shape.rules.length === 0 ? shape.type : `${shape.type} (${shape.rules.join(", ")})`
    case "only":
      return shape.value
    case "union":
      return shape.of.map(textOf).join(" | ")
    case "stream":
      return `stream of ${textOf(shape.of)}`
    case "cut":
      return "…"
    case "object": {
      const fields = shape.fields.map((field) => `${field.name}${field.isOptional ? "?" : ""}: ${textOf(field.shape)}`)
      return `{ ${[...fields, ...shape.rest === undefined ? [] : [`[any]: ${textOf(shape.rest)}`]].join(", ")} }`
    }
    case "array": {
      const fields = shape.fields.map((field) => `${textOf(field.shape)}${field.isOptional ? "?" : ""}`)
      return `[${[...fields, ...shape.rest === undefined ? [] : [`...${textOf(shape.rest)}`]].join(", ")}]`
    }
  }
}

/** Describes a shape for people. Fields that an object has in common with `other` are left out. */
export const showShape = (shape: Shape, other: Shape): string => {
  if (shape.is !== "object" || other.is !== "object") return truncate(textOf(shape))
  const others = new Set(other.fields.map((field) => JSON.stringify(field)))
  const fields = shape.fields.filter((field) => !others.has(JSON.stringify(field)))
  const text = textOf({ ...shape, fields })
  return truncate(
    fields.length === shape.fields.length ? text : fields.length === 0 ? "{ … }" : `{ …, ${text.slice(2)}`
  )
}

const truncate = (text: string): string => text.length <= MAX_TEXT ? text : `${text.slice(0, MAX_TEXT)}…`

/** Hashes the shape of a schema. A placeholder (`cut`) has the same hash as the shape that it replaces. */
export const hashOf = (shape: Shape): number =>
  shape.is === "cut" ? shape.hash : hash32(JSON.stringify(encodeShape(shape)))

// ---- reading

/** Returns why `reader` can't decode every value of `written`; `undefined` if it can, as far as the shapes show. */
export const whyUnreadable = (reader: Shape, written: Shape, path = ""): string | undefined => {
  const at = path === "" ? "" : ` ("${path}")`
  const describeMismatch = (): string => `it has ${textOfKind(written)} where ${textOfKind(reader)} is read${at}`
  if (reader.is === "cut" || written.is === "cut") return undefined
  if (isPlain(reader, "unknown") || isPlain(written, "never")) return undefined
  if (written.is === "union") return first(written.of, (alternative) => whyUnreadable(reader, alternative, path))
  if (reader.is === "union") {
    const reasons = reader.of.map((alternative) => ({
      one: alternative,
      reason: whyUnreadable(alternative, written, path)
    }))
    if (reasons.some(({ reason }) => reason === undefined)) return undefined
    // If no alternative fits, the most helpful reason comes from the alternative of the same kind.
    const sameKind = reasons.filter(({ one }) => one.is === written.is && written.is !== "only")
    return sameKind.length === 1 ? sameKind[0]!.reason : describeMismatch()
  }
  switch (reader.is) {
    case "only":
      return written.is === "only" && written.value === reader.value ? undefined : describeMismatch()
    case "plain":
      if ((written.is !== "plain" && written.is !== "only") || written.type !== reader.type) return describeMismatch()
      return written.is === "only" ? undefined : whyRulesUnmet(reader.rules, written.rules, at)
    case "stream":
      return written.is === "stream" ? whyUnreadable(reader.of, written.of, path) : describeMismatch()
    default:
      if (written.is !== reader.is) return describeMismatch()
      return whyRulesUnmet(reader.rules, written.rules, at) ?? whyFieldsUnreadable(reader, written, path)
  }
}

type Composite = Extract<Shape, { readonly fields: unknown }>

const whyFieldsUnreadable = (reader: Composite, written: Composite, path: string): string | undefined => {
  const pathOf = (name: string): string => path === "" ? name : `${path}.${name}`
  const theirs = new Map(written.fields.map((field) => [field.name, field]))
  return first(reader.fields, ({ isOptional, name, shape }) => {
    const field = theirs.get(name)
    if (field === undefined && written.rest === undefined) {
      return isOptional ? undefined : `"${pathOf(name)}" is missing`
    }
    if (!isOptional && field?.isOptional !== false) return `"${pathOf(name)}" may be missing`
    return whyUnreadable(shape, field?.shape ?? written.rest!, pathOf(name))
  }) ?? whyRestUnreadable(reader, written, pathOf)
}

const whyRestUnreadable = (
  reader: Composite,
  written: Composite,
  pathOf: (name: string) => string
): string | undefined => {
  const known = new Set(reader.fields.map(({ name }) => name))
  const extraFields = written.fields.filter(({ name }) => !known.has(name))
  const { rest } = reader
  if (rest !== undefined) {
    return first(extraFields, ({ name, shape }) => whyUnreadable(rest, shape, pathOf(name))) ??
      (written.rest === undefined ? undefined : whyUnreadable(rest, written.rest, pathOf("*")))
  }
  // An object ignores extra fields, but an array has a fixed length.
  if (reader.is === "object" || (extraFields.length === 0 && written.rest === undefined)) return undefined
  return `it has more places than ${reader.fields.length}`
}

const whyRulesUnmet = (
  required: ReadonlyArray<string>,
  guaranteed: ReadonlyArray<string>,
  at: string
): string | undefined => {
  const missing = required.filter((rule) => !guaranteed.includes(rule))
  return missing.length === 0 ? undefined : `it may break a rule: ${missing.join(", ")}${at}`
}

const isPlain = (shape: Shape, type: string): boolean => shape.is === "plain" && shape.type === type

const textOfKind = (shape: Shape): string =>
  shape.is === "plain" || shape.is === "only"
    ? textOf(shape)
    : shape.is === "union"
    ? truncate(textOf(shape))
    : shape.is

const first = <A, B>(items: Iterable<A>, find: (item: A) => B | undefined): B | undefined => {
  for (const item of items) {
    const found = find(item)
    if (found !== undefined) return found
  }
  return undefined
}

/**
 * Finds an object in which each shape has a field that the other lacks, as after a rename, and returns the paths of those two
 * fields. Two unions are compared only if they differ in exactly one member.
 */
export const findReplacedField = (a: Shape, b: Shape, prefix = ""): readonly [string, string] | undefined => {
  if (a.is === "union" && b.is === "union") {
    const changed = (union: ReadonlyArray<Shape>, others: ReadonlyArray<Shape>): ReadonlyArray<Shape> =>
      union.filter((member) => !others.some((other) => hashOf(other) === hashOf(member)))
    const [inA, inB] = [changed(a.of, b.of), changed(b.of, a.of)]
    return inA.length === 1 && inB.length === 1 ? findReplacedField(inA[0]!, inB[0]!, prefix) : undefined
  }
  if (!("fields" in a) || !("fields" in b)) return undefined
  const fieldOf = ({ fields }: Composite, wanted: string): Field | undefined =>
    fields.find(({ name }) => name === wanted)
  const onlyInA = a.fields.find(({ name }) => fieldOf(b, name) === undefined)
  const onlyInB = b.fields.find(({ name }) => fieldOf(a, name) === undefined)
  if (onlyInA !== undefined && onlyInB !== undefined) return [prefix + onlyInA.name, prefix + onlyInB.name]
  const inFields = a.fields.values().map(({ name, shape }) =>
    findReplacedField(shape, fieldOf(b, name)?.shape ?? unknown, `${prefix}${name}.`)
  )
  return inFields.find(Boolean) ?? findReplacedField(a.rest ?? unknown, b.rest ?? unknown, `${prefix}*.`)
}
