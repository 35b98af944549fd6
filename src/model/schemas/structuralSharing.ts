/** Structural sharing between two decoded values of a view, so that a page renders only the parts that have changed. */
import { Equal, Hash, Schema } from "effect"

type PlainObject = Record<string, unknown>

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null

/** Returns `before` if both are equal; otherwise `after`, whose unchanged parts are replaced by those of `before`. */
export const shareUnchanged = (before: unknown, after: unknown): unknown => {
  if (before === after || !isObject(before) || !isObject(after)) return after
  return Object.getPrototypeOf(before) === Object.getPrototypeOf(after) && shareParts(before, after) ? before : after
}

/**
 * Replaces the unchanged parts of `after` by those of `before`, and returns whether the two objects are equal.
 * Instances of unknown classes never count as equal, because they may have private fields.
 */
const shareParts = (before: object, after: object): boolean => {
  if (Array.isArray(after)) return shareElements(before as Array<unknown>, after)
  if (after instanceof Map) {
    for (const [key, value] of after) after.set(key, shareUnchanged((before as typeof after).get(key), value))
    return areSame([...before as typeof after].flat(), [...after].flat())
  }
  if (after instanceof Set) return shareElements([...before as typeof after], [...after])
  const type = Object.getPrototypeOf(after)?.constructor ?? Object
  if (type === Object || Schema.isSchema(type)) return shareFields(before as PlainObject, after as PlainObject)
  return (Equal.isEqual(after) || after instanceof Date || after instanceof Uint8Array) && Equal.equals(before, after)
}

const areSame = (a: ReadonlyArray<unknown>, b: ReadonlyArray<unknown>): boolean =>
  a.length === b.length && a.every((element, index) => Object.is(element, b[index]))

/** Lists non-enumerable fields too, because the `message` and `cause` of an error are not enumerable. */
const fieldsOf = (value: object): ReadonlyArray<string> =>
  Object.getOwnPropertyNames(value).filter((key) => key !== "stack" || !(value instanceof Error))

const shareFields = (before: PlainObject, after: PlainObject): boolean => {
  const [oldKeys, newKeys] = [fieldsOf(before), fieldsOf(after)]
  for (const key of newKeys) {
    if (Object.hasOwn(before, key)) Reflect.set(after, key, shareUnchanged(before[key], after[key]))
  }
  return oldKeys.length === newKeys.length &&
    newKeys.every((key, index) => key === oldKeys[index] && Object.is(before[key], after[key]))
}

/**
 * Replaces the unchanged elements of `after` by those of `before`, and returns whether the two arrays are equal. An
 * element that has moved, for example after an insertion, is found by its hash.
 */
const shareElements = (before: ReadonlyArray<unknown>, after: Array<unknown>): boolean => {
  let byHash: Map<number, unknown> | undefined
  for (const [index, element] of after.entries()) {
    if (!isObject(element)) continue
    const hash = Hash.hash(element)
    const movedElement = hash === Hash.hash(before[index])
      ? undefined
      : (byHash ??= new Map(before.map((oldElement) => [Hash.hash(oldElement), oldElement]))).get(hash)
    Reflect.set(after, index, shareUnchanged(movedElement ?? before[index], element))
  }
  return areSame(before, after)
}
