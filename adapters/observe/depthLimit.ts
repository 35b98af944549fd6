/** Limits the nesting of the JSON that an operator sends, since schemas and their checks are recursive. */

/** How many arrays and objects may be nested in a payload or a state. */
export const MAX_DEPTH = 256

/**
 * Returns why JSON is nested too deeply. The function reads the text, and only up to the first excess level, because parsing a deep
 * value is slow. `outerLevels` is the number of objects around the payload or the state.
 */
export const whyTooDeep = (json: string, outerLevels: number): string | undefined => {
  let isInString = false
  for (let index = 0, depth = -outerLevels; index < json.length; index++) {
    const character = json[index]
    if (character === '"') isInString = !isInString
    else if (isInString) index += character === "\\" ? 1 : 0
    else if (character === "]" || character === "}") depth--
    else if ((character === "[" || character === "{") && ++depth > MAX_DEPTH) {
      return `a payload or a state may have at most ${MAX_DEPTH} levels of arrays and objects`
    }
  }
  return undefined
}
