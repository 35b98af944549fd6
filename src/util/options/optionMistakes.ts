/** Finds unknown options, invalid literals, and values of the wrong kind. */

/** The values that one option accepts. */
interface Accepted {
  /** The kind of the value, if it can't be a primitive. A function counts as an object. */
  readonly kind?: "list" | "object"
  /** The accepted literals. */
  readonly words?: ReadonlyArray<string | boolean>
  /** The nested options. */
  readonly fields?: OptionShape
  /** Whether the option accepts objects and functions beside its `words`, without having `fields`. */
  readonly takesObjects?: true
  /** The upgrade step, if the option has been removed. */
  readonly removed?: string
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

/** Returns the names of the options that a program may use. */
export const optionNames = (shape: OptionShape): ReadonlyArray<string> =>
  Object.keys(shape).filter((name) => shape[name]!.removed === undefined)

const adviceFor = (name: string, knownNames: ReadonlyArray<string>): string => {
  const distances = knownNames.map((other) => distanceOf(name.toLowerCase(), other.toLowerCase()))
  const minDistance = Math.min(...distances)
  return minDistance <= name.length / 2
    ? `Did you mean ${knownNames[distances.indexOf(minDistance)]}? Correct the name, or leave the option out`
    : `Leave it out, or use one of these: ${knownNames.join(", ")}`
}

/** Whether a value is an object literal, or has no prototype. An instance of a class may have members of its own. */
export const isPlainObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null

const isAccepted = ({ fields, kind, takesObjects, words }: Accepted, value: unknown): boolean => {
  if (value === null) return true
  if (kind !== undefined) return kind === "list" ? Array.isArray(value) : Object(value) === value
  return words === undefined || words.includes(value as string) ||
    (Object(value) === value && (fields !== undefined || takesObjects === true))
}

/** A longer string is no misspelt word, and may be a private key. */
const MAX_SHOWN_LENGTH = 15

/** Shows a string only if it may be a misspelt word. In place of an object, such as `auth`, it may be a password. */
const describeValue = ({ words }: Accepted, value: unknown): string => {
  if (typeof value !== "string") return Object(value) === value ? "an object or a function" : String(value)
  return words !== undefined && value.length <= MAX_SHOWN_LENGTH ? `"${value}"` : "a string"
}

const describeAccepted = ({ fields, kind, words = [] }: Accepted): string => {
  if (kind === "list") return "a list in square brackets, even for one entry"
  const forms = words.map((word) => JSON.stringify(word))
  if (fields !== undefined) forms.push(`{ ${Object.keys(fields).join(", ")} }`)
  return forms.length === 0 ? "the object or function that its type names" : forms.join(" or ")
}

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
      mistakes.push(`Option ${parentPath}${name} of ${owner} is unknown. ${adviceFor(name, optionNames(shape))}`)
    } else if (accepted.removed !== undefined) {
      mistakes.push(`Option ${parentPath}${name} of ${owner} has been removed. ${accepted.removed}`)
    } else if (!isAccepted(accepted, value)) {
      const [given, allowed] = [describeValue(accepted, value), describeAccepted(accepted)]
      mistakes.push(`Option ${parentPath}${name} of ${owner} can't be ${given}. Give ${allowed}`)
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
