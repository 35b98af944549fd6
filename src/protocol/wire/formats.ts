/**
 * A format is the encoder and the decoder of one type, defined together. Formats describe the positional arrays that
 * nodes send. `Schema` would need a transformation for each array, and would cost several times as much.
 */
import {
  asArray,
  asBytes,
  asCount,
  asFlag,
  asIndexOf,
  asMillis,
  asSection,
  asText,
  asTexts,
  BadFrame,
  fail,
  optional
} from "./decoders.ts"

export interface WireFormat<A> {
  /** A description of the encoded form, for the table of requests in requests.md. */
  readonly shape: string
  readonly encode: (value: A) => unknown
  /** Decodes data from a peer. Throws `BadFrame` if the data doesn't have this format. */
  readonly decode: (u: unknown) => A
  /**
   * If this format describes a field of an object, returns whether the value is left out of the encoded array when no
   * other field follows.
   */
  readonly omits?: (value: A) => boolean
  /**
   * If this format describes the last field of an object, this flag spreads the field's elements into the object's
   * encoded array.
   */
  readonly isRest?: true
  /**
   * If this format describes a field of an object, this flag means that the field exists only on the wire, and not in
   * the decoded object.
   */
  readonly isConstant?: true
}

/** The wire format of an optional field of an object. */
export interface OptionalField<A> extends WireFormat<A | undefined> {
  readonly isOptional: true
}

export type ValueOf<F> = F extends { readonly decode: (u: unknown) => infer A } ? A : never

const identity = <A>(value: A): A => value

export const format = <A>(
  shape: string,
  decode: (u: unknown) => A,
  encode: (value: A) => unknown = identity
): WireFormat<A> => ({
  shape,
  encode,
  decode
})

// ---- single values

export const text: WireFormat<string> = format("text", asText)
export const texts: WireFormat<ReadonlyArray<string>> = format("[text, …]", asTexts)
export const count: WireFormat<number> = format("count", asCount)
export const millis: WireFormat<number> = format("ms", asMillis)
export const flag: WireFormat<boolean> = format("flag", asFlag)
export const bytes: WireFormat<Uint8Array> = format("bytes", asBytes)
export const section: WireFormat<string> = format("section", asSection)

/**
 * The format of data that is already encoded, by a user's schema or by `src/process/image`, and is passed through
 * unchanged.
 */
export const plain: WireFormat<unknown> = format("data", identity)

/** The format of a value without content. The encoder sends `filler`, and the decoder accepts anything. */
export const empty = (filler: true | null): WireFormat<void> => format<void>(`${filler}`, () => {}, () => filler)

type Literal = string | number | boolean | null

const shapeOf = (literals: ReadonlyArray<Literal>): string =>
  literals.map((literal) => JSON.stringify(literal)).join(" | ")

export const oneOf = <const L extends string>(...values: ReadonlyArray<L>): WireFormat<L> =>
  format(shapeOf(values), (u) => values.find((literal) => literal === u) ?? fail(shapeOf(values)))

/** An enumeration of strings, sent as an index. */
export const indexed = <const L extends string>(...values: ReadonlyArray<L>): WireFormat<L> =>
  format("index", (u) => asIndexOf(values, u), (value) => values.indexOf(value))

// ---- alternatives

/** Makes a format optional. A missing value is sent as `null`. */
export const maybe = <A>({ decode, encode, shape }: WireFormat<A>): WireFormat<A | undefined> =>
  format(`${shape} | null`, (u) => optional(u, decode), (value) => value === undefined ? null : encode(value))

export const or = <A, const L extends Literal>(
  { decode, encode, shape }: WireFormat<A>,
  ...literals: ReadonlyArray<L>
): WireFormat<A | L> => {
  const isLiteral = (u: unknown): u is L => literals.includes(u as L)
  return format<A | L>(
    `${shape} | ${shapeOf(literals)}`,
    (u) => isLiteral(u) ? u : decode(u),
    (value) => isLiteral(value) ? value : encode(value)
  )
}

/** Extends a format by strings. The format's own values must not be strings. */
export const orText = <A>({ decode, encode, shape }: WireFormat<A>): WireFormat<A | string> =>
  format<A | string>(
    `${shape} | text`,
    (u) => typeof u === "string" ? u : decode(u),
    (value) => typeof value === "string" ? value : encode(value)
  )

/**
 * Wraps the format of an element of a batch, so that one bad element doesn't fail the batch. If the element doesn't
 * decode, the handler gets the error in its place.
 */
export const orBadFrame = <A>({ decode, encode, shape }: WireFormat<A>): WireFormat<A | BadFrame> =>
  format<A | BadFrame>(shape, (u) => {
    try {
      return decode(u)
    } catch (error) {
      if (error instanceof BadFrame) return error
      throw error
    }
  }, (value) => encode(value as A))

// ---- arrays

export const list = <A>({ decode, encode, shape }: WireFormat<A>): WireFormat<ReadonlyArray<A>> =>
  format<ReadonlyArray<A>>(`[${shape}, …]`, (u) => asArray(u).map(decode), (items) => items.map(encode))

export const pair = <A, B>(first: WireFormat<A>, second: WireFormat<B>): WireFormat<readonly [A, B]> =>
  format<readonly [A, B]>(`[${first.shape}, ${second.shape}]`, (u) => {
    const [a, b] = asArray(u, 2)
    return [first.decode(a), second.decode(b)]
  }, ([a, b]) => [first.encode(a), second.encode(b)])

/** Converts a format to another type, with a function for each direction. */
export const mapped = <A, B>(
  { decode, encode, shape }: WireFormat<A>,
  from: (a: A) => B,
  to: (b: B) => A
): WireFormat<B> => format(shape, (u) => from(decode(u)), (value) => encode(to(value)))

// ---- objects

type FieldFormats = Readonly<Record<string, { readonly decode: (u: unknown) => unknown }>>
type OptionalKeys<S> = { [K in keyof S]: S[K] extends { readonly isOptional: true } ? K : never }[keyof S]

export type FieldsOf<S> =
  & { readonly [K in Exclude<keyof S, OptionalKeys<S>>]: ValueOf<S[K]> }
  & { readonly [K in OptionalKeys<S>]?: ValueOf<S[K]> }

/**
 * Returns the format of an object that is sent as the array of its fields, in this order. The decoder ignores further
 * elements, since later releases may add fields.
 */
export const fields = <S extends FieldFormats>(formats: S): WireFormat<FieldsOf<S>> => {
  const keys = Object.keys(formats)
  const fieldFormats = Object.values<unknown>(formats) as ReadonlyArray<WireFormat<unknown>>
  const shapes = fieldFormats.map(({ isConstant, isRest, omits, shape }, at) =>
    isConstant ? shape : `${isRest ? "…" : ""}${keys[at]}${omits === undefined ? "" : "?"}`
  )
  const encode = (record: Readonly<Record<string, unknown>>): ReadonlyArray<unknown> => {
    let length = fieldFormats.length
    while (fieldFormats[length - 1]?.omits?.(record[keys[length - 1]!])) length--
    const array: Array<unknown> = []
    for (let at = 0; at < length; at++) array.push(fieldFormats[at]!.encode(record[keys[at]!]))
    return fieldFormats.at(-1)!.isRest ? array.concat(array.pop()) : array
  }
  const decode = (u: unknown): FieldsOf<S> => {
    const array = asArray(u)
    const record: Record<string, unknown> = {}
    for (let at = 0; at < fieldFormats.length; at++) {
      const { decode, isConstant, isRest } = fieldFormats[at]!
      if (!isConstant) record[keys[at]!] = decode(isRest ? array.slice(at) : array[at])
    }
    return record as FieldsOf<S>
  }
  return format(`[${shapes.join(", ")}]`, decode, encode)
}

/** Makes a format reject arrays of any other length. */
export const ofLength = <A>(length: number, { decode, encode, shape }: WireFormat<A>): WireFormat<A> =>
  format(shape, (u) => decode(asArray(u, length)), encode)

/** Creates the wire format of an object as an array of its fields. Unlike `fields`, it rejects additional elements. */
export const exactFields = <S extends FieldFormats>(formats: S): WireFormat<FieldsOf<S>> =>
  ofLength(Object.keys(formats).length, fields(formats))

/** An optional field that is sent as `null` when it is missing. */
export const nullable = <A>(inner: WireFormat<A>): OptionalField<A> => ({ ...maybe(inner), isOptional: true })

/** An optional field that is omitted when it is missing, unless another field follows. */
export const omissible = <A>(inner: WireFormat<A>): OptionalField<A> => ({
  ...nullable(inner),
  omits: (value) => value === undefined
})

/** Returns the format of a field with a fixed value, which exists only on the wire. */
export const constant = (value: Literal): OptionalField<never> => ({
  ...format(shapeOf([value]), () => undefined, () => value),
  isOptional: true,
  isConstant: true
})

export const rest = <A>(inner: WireFormat<ReadonlyArray<A>>): WireFormat<ReadonlyArray<A>> => ({
  ...inner,
  isRest: true
})

export type Flagged<Yes, No> = ({ readonly ok: true } & FieldsOf<Yes>) | ({ readonly ok: false } & FieldsOf<No>)

/** Returns the format of a union of two kinds of object, whose encoded arrays begin with `true` and with `false`. */
export const flagged = <Yes extends FieldFormats, No extends FieldFormats>(
  yes: Yes,
  no: No
): WireFormat<Flagged<Yes, No>> => {
  const [yesFormat, noFormat] = [yes, no].map((formats) =>
    fields({ ok: flag, ...formats }) as unknown as WireFormat<Flagged<Yes, No>>
  )
  return format(
    `${yesFormat!.shape.replace("ok", "true")} | ${noFormat!.shape.replace("ok", "false")}`,
    (u) => (asFlag(asArray(u)[0]) ? yesFormat : noFormat)!.decode(u),
    (value) => (value.ok ? yesFormat : noFormat)!.encode(value)
  )
}

export type VariantOf<Cases> = { [Tag in keyof Cases]: { readonly _tag: Tag } & FieldsOf<Cases[Tag]> }[keyof Cases]

/**
 * Returns the format of a union of objects with a `_tag`. Each encoded array begins with the position of its tag in
 * `cases`, so a new case must be added at the end.
 */
export const variants = <Cases extends Readonly<Record<string, FieldFormats>>, Unknown>(
  cases: Cases,
  onUnknown: () => Unknown
): WireFormat<VariantOf<Cases> | Unknown> => {
  const tags = Object.keys(cases)
  const caseFormats = tags.map((tag) => fields({ _tag: indexed(...tags), ...cases[tag] }) as WireFormat<unknown>)
  const decode = (u: unknown): VariantOf<Cases> | Unknown => {
    const [kind] = asArray(u)
    return typeof kind === "number" && kind in caseFormats
      ? caseFormats[kind]!.decode(u) as VariantOf<Cases>
      : onUnknown()
  }
  return format(
    "[kind, …]",
    decode,
    (value) => caseFormats[tags.indexOf((value as { _tag: string })._tag)]!.encode(value)
  )
}
