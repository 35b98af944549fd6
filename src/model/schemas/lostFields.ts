/**
 * Deals with the copies of an array's element that drop its carried fields (`carriedFields.ts`), as `structuredClone`, a
 * schema's `make`, the constructor of a class and a schema's own transformation do. It compares two encoded states:
 *
 * - An element that equals a missing element gets its fields back.
 * - An element that resembles a missing element may be a changed copy, or its replacement. The change is refused.
 * - Any other missing element was removed, and takes its fields with it.
 */
import type { AST } from "effect/SchemaAST"
import { payloadFingerprint } from "../../protocol/rules/payloadFingerprint.ts"
import { quoteFields } from "./droppedFields.ts"
import { type EncodedStruct, joinFields, mapStructs } from "./encodedStructs.ts"
import type { Struct } from "./unknownFields.ts"

type Structs = ReadonlyArray<EncodedStruct>

/** The structs inside the arrays of an encoded state, by their schema and in their order. They nest no unknown fields. */
export type StructsInArrays = ReadonlyMap<Struct, Structs>

export const structsInArrays = (type: AST, value: unknown): StructsInArrays => {
  const found = new Map<Struct, Array<EncodedStruct>>()
  mapStructs(type, value, (struct) => {
    if (struct.isInArray) found.getOrInsertComputed(struct.schema, () => []).push(struct)
    return struct.declared
  })
  return found
}

const isCarrier = ({ unknown }: EncodedStruct): boolean => unknown !== undefined
const isPlain = (struct: EncodedStruct): boolean => !isCarrier(struct)

export const countCarriers = (structs: StructsInArrays): number =>
  structs.values().reduce((sum, all) => sum + all.filter(isCarrier).length, 0)

const contentOf = ({ declared }: EncodedStruct): string => payloadFingerprint(declared)

/** Returns the structs of each schema before and after a change, if fewer of them carry fields afterwards. */
const shrunkSchemas = (before: StructsInArrays, after: StructsInArrays): ReadonlyArray<readonly [Structs, Structs]> =>
  [...before].map(([schema, structs]) => [structs, after.get(schema) ?? []] as const)
    .filter(([earlier, later]) => later.filter(isCarrier).length < earlier.filter(isCarrier).length)

/** Returns the structs that remain if each of `others` removes one struct with the same key. */
const subtract = (structs: Structs, others: Structs, keyOf: (struct: EncodedStruct) => string): Structs => {
  const groups = Map.groupBy(structs, keyOf)
  const removed = new Set(others.map((other) => groups.get(keyOf(other))?.shift()))
  return structs.filter((struct) => !removed.has(struct))
}

const wholeOf = (struct: EncodedStruct): string => payloadFingerprint(joinFields(struct))

/** Pairs the plain structs with the missing structs that they equal, wherever only one pairing is possible. */
const equalPairs = (before: Structs, after: Structs): ReadonlyArray<readonly [copy: EncodedStruct, EncodedStruct]> => {
  const missing = Map.groupBy(subtract(before, after.filter(isCarrier), wholeOf), contentOf)
  return [...Map.groupBy(after.filter(isPlain), contentOf)].flatMap(([content, copies]) => {
    const originals = missing.get(content) ?? []
    const isClear = originals.length <= copies.length || new Set(originals.map(wholeOf)).size === 1
    return isClear ? copies.slice(0, originals.length).map((copy, at) => [copy, originals[at]!] as const) : []
  })
}

/** Gives the unchanged elements of an encoded state the unknown fields that they had before. */
export const withFieldsOfEqualElements = (type: AST, before: StructsInArrays, value: unknown): unknown => {
  const after = structsInArrays(type, value)
  const originals = new Map(shrunkSchemas(before, after).flatMap(([earlier, later]) => equalPairs(earlier, later)))
  if (originals.size === 0) return value
  const remaining = new Map(after.entries().map(([schema, structs]) => [schema, structs.values()]))
  return mapStructs(type, value, (struct) => {
    const original = struct.isInArray ? originals.get(remaining.get(struct.schema)!.next().value!) : undefined
    return joinFields({ ...struct, unknown: original?.unknown ?? struct.unknown })
  })
}

/** Returns each field of a struct together with its value, apart from the tags that all structs of its schema share. */
const valuesOf = ({ declared, schema }: EncodedStruct): ReadonlyArray<string> =>
  Object.entries(declared).filter(([key]) => schema.types.get(key)?._tag !== "Literal").map(payloadFingerprint)

/**
 * Returns the missing carriers that a new struct resembles. It does so if it is equal, if it has a value that only that
 * carrier had, such as an id, or if it shares any value with the carrier whose position it has taken.
 */
const copiedWithoutFields = (before: Structs, after: Structs): Structs => {
  const added = subtract(after.filter(isPlain), before.filter(isPlain), contentOf)
  const [addedSet, addedContents] = [new Set(added), new Set(added.map(contentOf))]
  const addedValues = new Set(added.flatMap(valuesOf))
  const holders = Map.groupBy(before.flatMap(valuesOf), (value) => value)
  const missing = new Set(subtract(before.filter(isCarrier), after.filter(isCarrier), contentOf))
  return before.filter((carrier, at) => {
    if (!missing.has(carrier)) return false
    const successorValues = addedSet.has(after[at]!) ? valuesOf(after[at]!) : []
    const isShared = (value: string): boolean =>
      successorValues.includes(value) || (addedValues.has(value) && holders.get(value)!.length === 1)
    return addedContents.has(contentOf(carrier)) || valuesOf(carrier).some(isShared)
  })
}

/** Returns why a state must not change in this way, or `undefined` if it may. */
export const whyFieldsAreLost = (before: StructsInArrays, after: StructsInArrays): string | undefined => {
  const lost = shrunkSchemas(before, after).flatMap(([earlier, later]) => copiedWithoutFields(earlier, later))
  if (lost.length === 0) return undefined
  const names = new Set(lost.flatMap(({ unknown }) => Object.keys(unknown!)))
  return `the change would erase the ${quoteFields([...names])} from an element of an array. This program doesn't ` +
    "declare that, and only a spread keeps it in a changed element. Retry when the deploy has finished. " +
    "To remove a field for good, add a version"
}
