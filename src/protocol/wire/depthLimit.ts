/**
 * The limit on the nesting of payloads. Encoders recurse, so a state that held a deeper payload could not be stored.
 */

const MAX_NESTING = 500

const childrenOf = (value: object): Iterable<unknown> =>
  value instanceof Map || value instanceof Set ? value.values() : ArrayBuffer.isView(value) ? [] : Object.values(value)

/**
 * Returns an error detail if a value is nested too deeply, and otherwise `undefined`. A cycle adds no depth, since decoded
 * values such as a `Chunk` have cycles that their encoding lacks.
 */
export const nestingOf = (value: unknown): string | undefined => {
  if (typeof value !== "object" || value === null) return undefined
  let level: ReadonlyArray<object> = [value]
  let seen: Set<object> | undefined
  for (let depth = 0; depth < MAX_NESTING; depth++) {
    const next: Array<object> = []
    for (const parent of level) {
      for (const child of childrenOf(parent)) {
        if (typeof child !== "object" || child === null || seen?.has(child)) continue
        seen = (seen ?? new Set()).add(child)
        next.push(child)
      }
    }
    if (next.length === 0) return undefined
    level = next
  }
  return `is nested more than ${MAX_NESTING} deep`
}

/**
 * Returns an error detail if a value that was parsed from JSON of this length is nested too deeply. Each level takes
 * two characters, so short JSON needs no check.
 */
export const nestingOfJson = (value: unknown, length: number): string | undefined =>
  length <= 2 * MAX_NESTING ? undefined : nestingOf(value)
