/**
 * Decodes and encodes the state of a process without losing what another version of the program has written: a later
 * state version, and unknown fields.
 */
import { Exit, SchemaAST } from "effect"
import type { HostedType, PlainCodec } from "../../model/hosted/hostedSworm.ts"
import { carryingInArrays } from "../../model/schemas/carriedFields.ts"
import { declaresAllFields } from "../../model/schemas/droppedFields.ts"
import {
  countCarriers,
  structsInArrays,
  whyFieldsAreLost,
  withFieldsOfEqualElements
} from "../../model/schemas/lostFields.ts"
import { collectUnknownFields, withUnknownFields } from "../../model/schemas/unknownFields.ts"
import { codecAfterReading, writesVersion } from "../../model/schemas/versionedCodec.ts"
import { payloadFingerprint } from "../../protocol/rules/payloadFingerprint.ts"
import { tagVersion, untagVersion } from "../../protocol/wire/versionTag.ts"
import type { Attachments, CarriedFields, Image, StateForm } from "./image.ts"

type StateCodec = Pick<HostedType, "state">

const encodedType = ({ schema }: PlainCodec): SchemaAST.AST => SchemaAST.toEncoded(schema)

/** Encodes a process's state in the state version in which it was read, with the unknown fields that it had then. */
export const encodeState = (type: StateCodec, { form, state }: Image): Exit.Exit<unknown, unknown> => {
  const codec = codecAfterReading(type.state, form?.version)
  if (form === undefined || !hasUnknownFields(form)) return codec.encode(state)
  const { carried, unknownFields } = form
  return Exit.map((carried === undefined ? codec : carryingInArrays(codec)).encode(state), (data) => {
    const [version, own] = untagVersion(data)
    const value = carried === undefined ? own : withLostFields(codec, carried, own)
    return tagVersion(
      version,
      unknownFields === undefined ? value : withUnknownFields(encodedType(codec), value, unknownFields)
    )
  })
}

const hasUnknownFields = ({ carried, unknownFields }: StateForm): boolean => (carried ?? unknownFields) !== undefined

const withLostFields = (codec: PlainCodec, { asRead, structs }: CarriedFields, own: unknown): unknown =>
  asRead !== undefined && asRead.ownFingerprint === payloadFingerprint(own)
    ? asRead.value
    : withFieldsOfEqualElements(encodedType(codec), structs, own)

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

/** Decodes a state again if its arrays contain unknown fields. */
const decodeCarrying = (
  codec: PlainCodec,
  data: unknown,
  plainState: unknown
): readonly [state: unknown, CarriedFields | undefined] => {
  const [type, [, value]] = [encodedType(codec), untagVersion(data)]
  const structs = structsInArrays(type, value)
  if (countCarriers(structs) === 0) return [plainState, undefined]
  const { decode, encode } = carryingInArrays(codec)
  const decoded = decode(data)
  const state = decoded._tag === "Success" ? decoded.value : plainState
  const encoded = encode(state)
  if (encoded._tag === "Failure") return [state, { structs }]
  const [, own] = untagVersion(encoded.value)
  const ownStructs = structsInArrays(type, withFieldsOfEqualElements(type, structs, own))
  // Changes are compared with this program's own encoding if possible, since that may add defaults.
  return countCarriers(ownStructs) === countCarriers(structs)
    ? [state, { structs: ownStructs }]
    : [state, { structs, asRead: { ownFingerprint: payloadFingerprint(own), value } }]
}

/**
 * Returns the form of a state that has just been encoded as `data`. Its unknown fields are collected again. Otherwise,
 * the fields of a struct that was removed would pass to the next struct in its place.
 */
export const formAfterWriting = (type: StateCodec, form: StateForm | undefined, data: unknown): Image["form"] => {
  if (form === undefined || !hasUnknownFields(form)) return form
  const [version, value] = untagVersion(data)
  const codec = codecAfterReading(type.state, version)
  const encoded = encodedType(codec)
  const unknownFields = collectUnknownFields(encoded, value)
  // The last write with carriers still has to be compared, and an element that has left its array may return.
  const mayCarry = form.carried !== undefined &&
    (countCarriers(form.carried.structs) > 0 || !declaresAllFields(codec, value))
  return {
    version,
    unknownFields,
    carried: mayCarry ? { ...form.carried, structs: structsInArrays(encoded, value) } : undefined
  }
}

/** Returns why a state must not be written, given its forms before and after the write. */
export const whyWriteLosesFields = (before: Image["form"], after: Image["form"]): string | undefined =>
  before?.carried && after?.carried && whyFieldsAreLost(before.carried.structs, after.carried.structs)
