/** Finds unknown options and invalid literal values. Node, Deno and Bun run a program without checking its types. */

/**
 * The options of a function. For each option, `words` lists the accepted literals, and `fields` describes its nested
 * options.
 */
export type OptionShape = {
  readonly [name: string]: { readonly words?: ReadonlyArray<string | boolean>; readonly fields?: OptionShape }
}

/** The Levenshtein distance. */
const editDistance = (a: string, b: string): number => {
  let row = Array.from({ length: b.length + 1 }, (_, at) => at)
  for (const letter of a) {
    let left = 0
    row = row.map((above, at, last) =>
      left = at === 0 ? above + 1 : Math.min(above + 1, left + 1, last[at - 1]! + Number(letter !== b[at - 1]))
    )
  }
  return row[b.length]!
}

const adviceFor = (name: string, knownNames: ReadonlyArray<string>): string => {
  const distances = knownNames.map((other) => editDistance(name.toLowerCase(), other.toLowerCase()))
  const minDistance = Math.min(...distances)
  return minDistance <= name.length / 2
    ? `Did you mean ${knownNames[distances.indexOf(minDistance)]}?`
    : `Known are: ${knownNames.join(", ")}`
}

/** Returns a sentence for each mistake. `owner` names the function, or the thing that has the options. */
export const mistakesIn = (
  owner: string,
  shape: OptionShape,
  options: unknown,
  parentPath = ""
): ReadonlyArray<string> => {
  if (options?.constructor !== Object) return []
  return Object.entries(options as object).flatMap(([name, value]) => {
    if (value === undefined) return []
    const option = `Option ${parentPath}${name} of ${owner}`
    if (!Object.hasOwn(shape, name)) return `${option} is unknown. ${adviceFor(name, Object.keys(shape))}`
    const { fields, words } = shape[name]!
    if (words === undefined || Object(value) === value || value === null || words.includes(value)) {
      return fields === undefined || Symbol.iterator in Object(value)
        ? []
        : mistakesIn(owner, fields, value, `${name}.`)
    }
    const allowed = [
      ...words.map((word) => JSON.stringify(word)),
      ...fields ? [`{ ${Object.keys(fields).join(", ")} }`] : []
    ]
    return `${option} can't be ${typeof value === "string" ? `"${value}"` : value}. Give ${allowed.join(" or ")}`
  })
}

/** Picks the options whose names `shape` lists, for a function that passes some of its own options on. */
export const pickKnownOptions = <Options extends object>(shape: OptionShape, options: Options): Options =>
  Object.fromEntries(
    Object.keys(shape).flatMap((name) => name in options ? [[name, options[name as keyof Options]]] : [])
  ) as Options
