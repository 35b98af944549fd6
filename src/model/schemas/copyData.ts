/** Copies values whose schema says nothing about their structure, such as encoded values and those of `Schema.Unknown`. */

/** Data is assumed to refer to itself if it is nested more deeply than this. */
const MAX_DEPTH = 1000

const NOT_DATA = Symbol()

/**
 * Returns a deep copy of data: objects, arrays, dates, bytes, maps and sets. A value that contains anything else, such
 * as a function or an instance of a class, may depend on its identity, and is returned as it is.
 */
export const copyData = (value: unknown): unknown => {
  try {
    return copyAtDepth(value, 0)
  } catch {
    return value
  }
}

const copyAtDepth = (value: unknown, depth: number): unknown => {
  if (typeof value === "function" || depth > MAX_DEPTH) throw NOT_DATA
  if (typeof value !== "object" || value === null) return value
  const copy = (part: unknown): unknown => copyAtDepth(part, depth + 1)
  if (value instanceof Uint8Array) return Uint8Array.prototype.slice.call(value)
  switch (Object.getPrototypeOf(value)) {
    case Object.prototype:
    case null:
      return mapFields(value, copy)
    case Array.prototype:
      return (value as ReadonlyArray<unknown>).map(copy)
    case Date.prototype:
      return new Date(value as Date)
    case Map.prototype:
      return new Map(copy([...value as Map<unknown, unknown>]) as Iterable<[unknown, unknown]>)
    case Set.prototype:
      return new Set(Array.from(value as Set<unknown>, copy))
    default:
      throw NOT_DATA
  }
}

/** Maps the values of an object's fields. The spread keeps a field with the name `__proto__` an ordinary field. */
const mapFields = (object: object, change: (field: unknown) => unknown): object => {
  const mapped: Record<string, unknown> = { ...object }
  for (const key of Object.keys(mapped)) mapped[key] = change(mapped[key])
  return mapped
}
