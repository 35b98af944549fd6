/** The limit on the nesting of payloads. Encoders recurse, so a state that held a deeper one could not be stored. */

const MAX_NESTING = 500

const childrenOf = (value: object): Iterable<unknown> =>
  value instanceof Map || value instanceof Set ? value.values() : ArrayBuffer.isView(value) ? [] : Object.values(value)

/** Says that a value is nested too deeply; `undefined` if it is not. */
export const nestingOf = (value: unknown): string | undefined => {
  let level: ReadonlySet<object> = new Set(typeof value === "object" && value !== null ? [value] : [])
  for (let depth = 0; level.size > 0; depth++) {
    if (depth === MAX_NESTING) return `is nested more than ${MAX_NESTING} deep`
    const next = new Set<object>()
    for (const one of level) {
      for (const child of childrenOf(one)) if (typeof child === "object" && child !== null) next.add(child)
    }
    level = next
  }
  return undefined
}

/** Like `nestingOf`, for a value that was parsed from JSON of this length. Each level takes two characters. */
export const nestingOfJson = (value: unknown, length: number): string | undefined =>
  length <= 2 * MAX_NESTING ? undefined : nestingOf(value)
