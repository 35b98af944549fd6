/** Plain data: values that every wire and every store preserves unchanged. */

const MAX_DEPTH = 32

/**
 * Returns why a value is not plain data; `undefined` if it is. A value that refers to itself exceeds the depth limit.
 */
export const whyNotPlain = (value: unknown, depth = 0): string | undefined => {
  if (depth > MAX_DEPTH) return `it is nested more than ${MAX_DEPTH} deep`
  switch (typeof value) {
    case "string":
    case "number":
    case "boolean":
    case "undefined":
      return undefined
    case "object":
      break
    default:
      return `it has a ${typeof value} in it`
  }
  if (value === null || value instanceof Uint8Array) return undefined
  const prototype: unknown = Object.getPrototypeOf(value)
  if (!Array.isArray(value) && prototype !== Object.prototype && prototype !== null) {
    return "it has an instance of a class in it: encode it first"
  }
  for (const item of Array.isArray(value) ? value : Object.values(value)) {
    const reason = whyNotPlain(item, depth + 1)
    if (reason !== undefined) return reason
  }
  return undefined
}
