/** Finds unknown options and invalid literal values. */

/** What one option accepts. */
interface Accepted {
  /** The accepted literals. */
  readonly words?: ReadonlyArray<string | boolean>
  /** The nested options. */
  readonly fields?: OptionShape
  /** Whether the option accepts objects and functions beside its `words`, without having `fields`. */
  readonly takesObjects?: true
}

/** The options of a function, by their names. */
export type OptionShape = { readonly [name: string]: Accepted }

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

const sortedLetters = (name: string): string => [...name].sort().join("")

/** Swapped letters are the likeliest typo, so `tsl` is closer to `tls` than to `ssl`. */
const distanceOf = (a: string, b: string): number => sortedLetters(a) === sortedLetters(b) ? 0 : editDistance(a, b)

const adviceFor = (name: string, knownNames: ReadonlyArray<string>): string => {
  const distances = knownNames.map((other) => distanceOf(name.toLowerCase(), other.toLowerCase()))
  const minDistance = Math.min(...distances)
  return minDistance <= name.length / 2
    ? `Did you mean ${knownNames[distances.indexOf(minDistance)]}? Correct the name, or leave the option out`
    : `Leave it out, or use one of these: ${knownNames.join(", ")}`
}

/** Whether a value is an object literal, or has no prototype. An instance of a class may have members of its own. */
const isPlainObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null

const isAccepted = ({ fields, takesObjects, words }: Accepted, value: unknown): boolean =>
  words === undefined || value === null || words.includes(value as string) ||
  (Object(value) === value && (fields !== undefined || takesObjects === true))

const describeValue = (value: unknown): string =>
  typeof value === "string" ? `"${value}"` : Object(value) === value ? "an object or a function" : String(value)

/** Returns a sentence for each mistake. `owner` names the function, or the thing that has the options. */
export const mistakesIn = (
  owner: string,
  shape: OptionShape,
  options: unknown,
  parentPath = ""
): ReadonlyArray<string> => {
  const mistakes: Array<string> = []
  if (!isPlainObject(options)) return mistakes
  // Calls have options too, so this loop builds no string unless it finds a mistake.
  for (const name in options) {
    const value = options[name]
    if (value === undefined) continue
    const accepted = Object.hasOwn(shape, name) ? shape[name] : undefined
    if (accepted === undefined) {
      mistakes.push(`Option ${parentPath}${name} of ${owner} is unknown. ${adviceFor(name, Object.keys(shape))}`)
    } else if (!isAccepted(accepted, value)) {
      const allowed = accepted.words!.map((word) => JSON.stringify(word))
      if (accepted.fields !== undefined) allowed.push(`{ ${Object.keys(accepted.fields).join(", ")} }`)
      mistakes.push(
        `Option ${parentPath}${name} of ${owner} can't be ${describeValue(value)}. Give ${allowed.join(" or ")}`
      )
    } else if (accepted.fields !== undefined && !(Symbol.iterator in Object(value))) {
      mistakes.push(...mistakesIn(owner, accepted.fields, value, `${parentPath}${name}.`))
    }
  }
  return mistakes
}

/** Picks the options whose names `shape` lists, for a function that passes some of its own options on. */
export const pickKnownOptions = <Options extends object>(shape: OptionShape, options: Options): Options =>
  Object.fromEntries(
    Object.keys(shape).flatMap((name) => name in options ? [[name, options[name as keyof Options]]] : [])
  ) as Options
