/**
 * Decodes and encodes the state of a process without losing what another version of the program has written: a later
 * state version, and unknown fields.
 */
import { Exit, SchemaAST } from "effect"
import type { HostedType, PlainCodec } from "../../model/hosted/hostedSworm.ts"
import { carryingInArrays } from "../../model/schemas/carriedFields.ts"
import { declaresAllFields } from "../../model/schemas/droppedFields.ts"
import { type CarriedFields, countCarriers, whyFieldsAreLost } from "../../model/schemas/lostFields.ts"
import { collectUnknownFields, withUnknownFields } from "../../model/schemas/unknownFields.ts"
import { codecAfterReading, writesVersion } from "../../model/schemas/versionedCodec.ts"
import { tagVersion, untagVersion } from "../../protocol/wire/versionTag.ts"
import type { Attachments, Image, StateForm } from "./image.ts"

type StateCodec = Pick<HostedType, "state">

const encodedType = ({ schema }: PlainCodec): SchemaAST.AST => SchemaAST.toEncoded(schema)

/** Encodes a process's state in the state version in which it was read, with the unknown fields that it had then. */
export const encodeState = (type: StateCodec, { form, state }: Image): Exit.Exit<unknown, unknown> => {
  const codec = codecAfterReading(type.state, form?.version)
  const encoded = (form?.carried === undefined ? codec : carryingInArrays(codec)).encode(state)
  if (form?.unknownFields === undefined || encoded._tag === "Failure") return encoded
  const [version, value] = untagVersion(encoded.value)
  return Exit.succeed(tagVersion(version, withUnknownFields(encodedType(codec), value, form.unknownFields)))
}

/**
 * Decodes a process's state, and combines it with its attachments (timers, sends and remembered responses) to an
 * `Image`.
 */
export const decodeImage = (type: StateCodec, data: unknown, attachments?: Attachments): Exit.Exit<Image, unknown> => {
  const decoded = type.state.decode(data)
  if (decoded._tag === "Failure") return Exit.failCause(decoded.cause)
  const [version, value] = untagVersion(data)
  const codec = codecAfterReading(type.state, version)
  if (!writesVersion(codec, version) || declaresAllFields(codec, value)) {
    const form = codec === type.state ? undefined : { version, unknownFields: undefined, carried: undefined }
    return Exit.succeed({ ...attachments, state: decoded.value, form })
  }
  const [state, carried] = decodeCarrying(codec, data, decoded.value)
  const unknownFields = collectUnknownFields(encodedType(codec), value)
  return Exit.succeed({ ...attachments, state, form: { version, unknownFields, carried } })
}

/** Decodes a state again if its arrays contain unknown fields, and checks whether its schema lets all of them through. */
const decodeCarrying = (
  codec: PlainCodec,
  data: unknown,
  plainState: unknown
): readonly [state: unknown, CarriedFields | undefined] => {
  const [, value] = untagVersion(data)
  const carrierCount = countCarriers(codec, value)
  if (carrierCount === 0) return [plainState, undefined]
  const { decode, encode } = carryingInArrays(codec)
  const decoded = decode(data)
  const state = decoded._tag === "Success" ? decoded.value : plainState
  // Changes are compared with this program's own encoding, which may have defaults or another order of fields.
  const encoded = encode(state)
  const ownValue = encoded._tag === "Success" ? untagVersion(encoded.value)[1] : undefined
  const isIncomplete = countCarriers(codec, ownValue) < carrierCount
  return [state, { encoded: isIncomplete ? value : ownValue, isIncomplete }]
}

/**
 * Returns the form of a state that has just been encoded as `data`. Its unknown fields are collected again. Otherwise,
 * the fields of a struct that was removed would pass to the next struct in its place.
 */
export const formAfterWriting = (type: StateCodec, form: StateForm | undefined, data: unknown): Image["form"] => {
  if (form === undefined || (form.unknownFields === undefined && form.carried === undefined)) return form
  const [version, value] = untagVersion(data)
  const unknownFields = collectUnknownFields(encodedType(codecAfterReading(type.state, version)), value)
  return { version, unknownFields, carried: form.carried && { ...form.carried, encoded: value } }
}

/** Returns why a state must not be written, given its forms before and after the write. */
export const whyWriteLosesFields = (
  type: StateCodec,
  before: Image["form"],
  after: Image["form"]
): string | undefined =>
  before?.carried &&
  whyFieldsAreLost(codecAfterReading(type.state, before.version), before.carried, after?.carried?.encoded)
