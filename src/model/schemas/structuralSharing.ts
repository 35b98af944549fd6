/** Structural sharing between two decoded values of a view, so that a page renders only the parts that have changed. */
import { Equal, Hash, Schema } from "effect"

type PlainObject = Record<string, unknown>

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null

/** Returns `before` if both are equal; otherwise `after`, whose unchanged parts are replaced by those of `before`. */
export const shared = (before: unknown, after: unknown): unknown => {
  if (before === after || !isObject(before) || !isObject(after)) return after
  return Object.getPrototypeOf(before) === Object.getPrototypeOf(after) && shareParts(before, after) ? before : after
}

/** Returns whether both are equal. Instances of unknown classes never are, since they may have private fields. */
const shareParts = (before: object, after: object): boolean => {
  if (Array.isArray(after)) return shareElements(before as Array<unknown>, after)
  if (after instanceof Map) {
    for (const [key, value] of after) after.set(key, shared((before as typeof after).get(key), value))
    return areSame([...before as typeof after].flat(), [...after].flat())
  }
  if (after instanceof Set) return shareElements([...before as typeof after], [...after])
  const type = Object.getPrototypeOf(after)?.constructor ?? Object
  if (type === Object || Schema.isSchema(type)) return shareFields(before as PlainObject, after as PlainObject)
  return (Equal.isEqual(after) || after instanceof Date || after instanceof Uint8Array) && Equal.equals(before, after)
}

const areSame = (a: ReadonlyArray<unknown>, b: ReadonlyArray<unknown>): boolean =>
  a.length === b.length && a.every((element, at) => Object.is(element, b[at]))

/** The `message` and `cause` of an error are not enumerable. */
const fieldsOf = (value: object): ReadonlyArray<string> =>
  Object.getOwnPropertyNames(value).filter((key) => key !== "stack" || !(value instanceof Error))

const shareFields = (before: PlainObject, after: PlainObject): boolean => {
  const [had, has] = [fieldsOf(before), fieldsOf(after)]
  for (const key of has) if (Object.hasOwn(before, key)) Reflect.set(after, key, shared(before[key], after[key]))
  return had.length === has.length && has.every((key, at) => key === had[at] && Object.is(before[key], after[key]))
}

/** An element that has moved, as after an insertion, is found by its hash. */
const shareElements = (before: ReadonlyArray<unknown>, after: Array<unknown>): boolean => {
  let byHash: Map<number, unknown> | undefined
  for (const [at, element] of after.entries()) {
    if (!isObject(element)) continue
    const hash = Hash.hash(element)
    const moved = hash === Hash.hash(before[at])
      ? undefined
      : (byHash ??= new Map(before.map((one) => [Hash.hash(one), one]))).get(hash)
    Reflect.set(after, at, shared(moved ?? before[at], element))
  }
  return areSame(before, after)
}
