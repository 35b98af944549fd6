/**
 * Detects a change of a state that would erase carried fields (`carriedFields.ts`) by accident. An element that is removed
 * or replaced takes its unknown fields with it, which is no loss. But some ways to copy an element drop the symbol.
 */
import type { PlainCodec } from "../hosted/hostedSworm.ts"
import { type EncodedStruct, isClass, structsInArrays } from "./carriedFields.ts"
import { quoteFields } from "./droppedFields.ts"

/** What a process knows about the unknown fields in the arrays of its state. */
export interface CarriedFields {
  /** The encoded state with which the next change is compared. */
  readonly encoded: unknown
  /** Whether decoding has dropped some of the fields, as a schema's own transformation does. */
  readonly isIncomplete: boolean
}

/** Marks a state whose next change is accepted without a comparison. */
export const NOT_COMPARED: CarriedFields = { encoded: undefined, isIncomplete: false }

type Structs = ReadonlyArray<EncodedStruct>

const hasUnknownFields = ({ unknown }: EncodedStruct): boolean => unknown !== undefined

/** Counts the structs in the arrays of an encoded value that have unknown fields. */
export const countCarriers = (codec: PlainCodec, value: unknown): number =>
  structsInArrays(codec, value).filter(hasUnknownFields).length

const contentOf = ({ declared }: EncodedStruct): string =>
  JSON.stringify(declared, (_, value) => typeof value === "bigint" ? `${value}` : value)

/** Returns the structs that remain if each of `others` removes one struct with the same declared fields. */
const subtract = (structs: Structs, others: Structs): Structs => {
  const groups = Map.groupBy(structs, contentOf)
  for (const other of others) groups.get(contentOf(other))?.pop()
  return [...groups.values()].flat()
}

/** Returns the structs of one schema that seem to have been replaced by copies without their unknown fields. */
const copiedWithoutFields = (before: Structs, after: Structs, isAnyCopyLossy: boolean): Structs => {
  const [carriersBefore, carriersAfter] = [before.filter(hasUnknownFields), after.filter(hasUnknownFields)]
  if (carriersAfter.length >= carriersBefore.length) return []
  const isPlain = (struct: EncodedStruct): boolean => !hasUnknownFields(struct)
  const added = new Set(subtract(after.filter(isPlain), before.filter(isPlain)).map(contentOf))
  // If no copy keeps the fields, then any new struct may be a changed copy of a removed struct.
  return subtract(carriersBefore, carriersAfter).filter((removed) =>
    isAnyCopyLossy ? added.size > 0 : added.has(contentOf(removed))
  )
}

/** Returns why a state must not change from `before` to the encoded value `after`, or `undefined` if it may. */
export const whyFieldsAreLost = (codec: PlainCodec, before: CarriedFields, after: unknown): string | undefined => {
  const bySchema = (value: unknown) => Map.groupBy(structsInArrays(codec, value), ({ schema }) => schema)
  const structsAfter = bySchema(after)
  const lost = [...bySchema(before.encoded)].flatMap(([schema, structs]) =>
    copiedWithoutFields(structs, structsAfter.get(schema) ?? [], before.isIncomplete || isClass(schema))
  )
  if (lost.length === 0) return undefined
  const names = new Set(lost.flatMap(({ unknown }) => Object.keys(unknown!)))
  return `the change would erase the ${quoteFields([...names])} from an element of an array. This program doesn't ` +
    "declare that, and only a spread of a plain struct keeps it. Retry when the deploy has finished. " +
    "To remove a field for good, give the state a new version"
}
