/**
 * Compares the settings of two nodes that should be equal throughout a cluster: options, placements, and the schemas of
 * process types. Each node sends its settings to the others, and warns of differences and their consequences.
 */
import { asArray, asText, asTexts } from "../wire/decoders.ts"
import { hash64 } from "./hash.ts"
import {
  decodeShape,
  encodeShape,
  findReplacedField,
  hashOf,
  type Shape,
  showShape,
  whyUnreadable
} from "./schemaShapes.ts"

/** The consequence of a setting that differs between two nodes, and the advice for the operator. */
export interface DifferenceRule {
  /** Whether the differing setting breaks anything. A harmless difference is normal during a rollout. */
  readonly matters: boolean
  readonly follows: string
  readonly advice: string
}

const SAME_VALUE_ADVICE = "Give all nodes the same value"
const LOCAL_VALUE_CONSEQUENCE =
  "A process uses the value of the node that runs it, so it may behave differently after a move"

const warningRule = (consequence: string, advice = SAME_VALUE_ADVICE): DifferenceRule => ({
  matters: true,
  follows: consequence,
  advice
})
const harmlessRule = (consequence: string, advice = "Nothing to do while a rollout changes it"): DifferenceRule => ({
  matters: false,
  follows: consequence,
  advice
})
const localValueRule = harmlessRule(LOCAL_VALUE_CONSEQUENCE)

/**
 * The consequence of each option that differs between two nodes. The troubleshooting page lists the same options, and
 * a test compares the two.
 */
export const optionRules = {
  placement: warningRule(
    "The nodes disagree on where names belong: processes move needlessly, and with a quorum on some nodes only, " +
      "both sides of a network partition may run the same process"
  ),
  "placement's choice": warningRule(
    "The placements have the same name, but select different nodes: processes move needlessly",
    "Give a changed function a new name, and all nodes the same function"
  ),
  stopWithin: warningRule("During a network partition, both sides may run the same process concurrently"),
  maxFrameBytes: warningRule(
    "A frame that is larger than the lower value ends the connection: calls and registrations fail",
    "Give all nodes the same value, and send nothing that needs a higher one before all have it"
  ),
  maxStateBytes: warningRule("A process with a larger state than the lower value allows can't move to every node"),
  snapshot: warningRule(
    "How often a state is saved depends on the node that runs the process: after a move, a failure may lose more of it"
  ),
  handoff: warningRule("Whether a process keeps its state when it moves depends on the node that it leaves"),
  preset: harmlessRule("Some nodes declare an unresponsive node dead sooner than others do"),
  forgetAfter: harmlessRule(
    "A node that is unreachable for longer than the lowest value is evicted, and has to rejoin"
  ),
  maxTombs: harmlessRule("The lowest value decides when a dead node is evicted early"),
  syncInterval: harmlessRule("Updates that were lost in transit reach some nodes later than others"),
  redistribution: harmlessRule(`Only nodes with the value "active" rebalance their processes`),
  restart: harmlessRule("A process uses the restart policy of the node that registers it"),
  replicas: localValueRule,
  restartLimit: localValueRule,
  startTimeout: localValueRule,
  mailboxCapacity: localValueRule,
  shutdownTimeout: localValueRule,
  idleTimeout: localValueRule,
  reentrant: localValueRule,
  rememberKeys: localValueRule
} as const satisfies Readonly<Record<string, DifferenceRule>>

/** The consequence of each schema that differs so much that one node can't read what the other node writes. */
const schemaRules = {
  names: warningRule("One node can't decode the names that the other registers"),
  metadata: warningRule("One node can't decode the metadata that the other writes"),
  args: warningRule("A process that one node registers can't start on the other"),
  state: warningRule("A process whose state can't be decoded stays on nodes that can decode it, or waits for one"),
  payload: warningRule("Calls fail with Encoding, and are not executed"),
  reply: warningRule("Calls fail with Encoding after they were executed"),
  error: warningRule("Callers get Encoding instead of the error")
} as const satisfies Readonly<Record<string, DifferenceRule>>

const RENAME_ADVICE = "rename a field with Schema.encodeKeys or with Versions"
const SCHEMA_ADVICE = `Give new fields a default, or make them optional, but ${RENAME_ADVICE}`
const tooLargeToCompareRule = harmlessRule(
  "The schemas are too large to tell whether each node can read what the other writes",
  "Make sure that new fields have a default, or are optional"
)
const compatibleSchemasRule = harmlessRule(
  "Each node can read what the other writes, but handles no message with a field that only the other knows"
)

/** The consequence if one node has process types or messages that the other node lacks. */
const setRules = {
  "process types": harmlessRule("Processes of such a type run only on nodes that know it"),
  messages: harmlessRule(
    "A call fails with UnknownMessage, and is not executed, while its process is on a node that doesn't know the message",
    "Roll out the handlers first, the callers after"
  )
} as const satisfies Readonly<Record<string, DifferenceRule>>

export type OptionName = keyof typeof optionRules
export type SchemaName = keyof typeof schemaRules
export type SetName = keyof typeof setRules

/**
 * A setting of a node. `of` names the sworm, process type and message that it belongs to; empty for the node itself.
 */
export type Setting =
  | { readonly option: OptionName; readonly of: ReadonlyArray<string>; readonly value: string }
  | { readonly option: SetName; readonly of: ReadonlyArray<string>; readonly value: ReadonlyArray<string> }
  | { readonly option: SchemaName; readonly of: ReadonlyArray<string>; readonly value: Shape }

/** A setting whose value differs between this node (`here`) and another node (`there`). */
export interface SettingDifference extends DifferenceRule {
  readonly option: string
  readonly of: ReadonlyArray<string>
  readonly here: string
  readonly there: string
}

// ---- on the wire

const isOption = (name: string): name is OptionName => Object.hasOwn(optionRules, name)
const isSet = (name: string): name is SetName => Object.hasOwn(setRules, name)
const isSchema = (name: string): name is SchemaName => Object.hasOwn(schemaRules, name)

/** Limit of the encoded settings, so that they fit into any frame. */
const MAX_CHARACTERS = 48 * 1024

/**
 * Encodes settings. If they are too large, schemas are replaced by their hashes, and the last settings are left out.
 */
export const encodeSettings = (settings: ReadonlyArray<Setting>): ReadonlyArray<unknown> => {
  const all = settings.map((setting) => encodeSetting(setting, (shape) => shape))
  if (JSON.stringify(all).length <= MAX_CHARACTERS) return all
  let remainingCharacters = MAX_CHARACTERS
  return settings.map((setting) => encodeSetting(setting, (shape) => ({ is: "cut", hash: hashOf(shape) })))
    .filter((entry) => (remainingCharacters -= JSON.stringify(entry).length + 1) >= 0)
}

const encodeSetting = (
  { of, option, value }: Setting,
  shapeToSend: (shape: Shape) => Shape
): ReadonlyArray<unknown> => [
  option,
  of,
  isSchema(option) ? encodeShape(shapeToSend(value as Shape)) : value
]

/** Decodes settings, and skips the settings that only a later release knows. */
export const decodeSettings = (u: unknown): ReadonlyArray<Setting> =>
  asArray(u).flatMap((entry): ReadonlyArray<Setting> => {
    const [name, path, value] = asArray(entry)
    const option = asText(name)
    const of = asTexts(path)
    if (isOption(option)) return [{ option, of, value: asText(value) }]
    if (isSet(option)) return [{ option, of, value: asTexts(value) }]
    return isSchema(option) ? [{ option, of, value: decodeShape(value) }] : []
  })

/** Hashes encoded settings, so that two nodes can cheaply check whether their settings are equal. */
export const fingerprint = (encoded: ReadonlyArray<unknown>): string => hash64(JSON.stringify(encoded))

// ---- comparing

/** The most differing settings that are reported between two nodes. */
const MAX_DIFFERENCES = 100

const keyOf = ({ of, option }: Pick<Setting, "of" | "option">): string => JSON.stringify([option, ...of])

/** Returns the differences of all settings that both nodes have. */
export const compare = (
  here: ReadonlyArray<Setting>,
  there: ReadonlyArray<Setting>
): ReadonlyArray<SettingDifference> => {
  const theirs = new Map(there.map((setting) => [keyOf(setting), setting]))
  const differences: Array<SettingDifference> = []
  for (const mine of here) {
    const other = theirs.get(keyOf(mine))
    const difference = other === undefined ? undefined : differenceOf(mine, other)
    if (difference !== undefined && differences.push(difference) === MAX_DIFFERENCES) break
  }
  // Omit the warning that a sworm's placements select different nodes if there is already a warning that these
  // placements have different names. The different names explain the different selection.
  const isRenamed = (sworm: string | undefined): boolean =>
    differences.some(({ of, option }) => option === "placement" && of[0] === sworm)
  return differences.filter(({ of, option }) => option !== "placement's choice" || !isRenamed(of[0]))
}

const differenceOf = (mine: Setting, other: Setting): SettingDifference | undefined => {
  const { of, option } = mine
  if (isSchema(option)) return shapeDifference(option, of, mine.value as Shape, other.value as Shape)
  if (isSet(option)) {
    return setDifference(option, of, mine.value as ReadonlyArray<string>, other.value as ReadonlyArray<string>)
  }
  const [here, there] = [mine.value as string, other.value as string]
  return here === there ? undefined : { option, of, here, there, ...optionRules[option as OptionName] }
}

const setDifference = (
  option: SetName,
  of: ReadonlyArray<string>,
  mine: ReadonlyArray<string>,
  theirs: ReadonlyArray<string>
): SettingDifference | undefined => {
  const describeExtra = (items: ReadonlyArray<string>, others: ReadonlyArray<string>): string =>
    `${items.filter((item) => !others.includes(item)).map((item) => `"${item}"`).join(", ") || "none"} more`
  const [here, there] = [describeExtra(mine, theirs), describeExtra(theirs, mine)]
  return here === there ? undefined : { option, of, here, there, ...setRules[option] }
}

const shapeDifference = (
  option: SchemaName,
  of: ReadonlyArray<string>,
  mine: Shape,
  theirs: Shape
): SettingDifference | undefined => {
  if (hashOf(mine) === hashOf(theirs)) return undefined
  const [here, there] = [showShape(mine, theirs), showShape(theirs, mine)]
  const localReadProblem = whyUnreadable(mine, theirs)
  const reason = localReadProblem ?? whyUnreadable(theirs, mine)
  const renamed = option === "state" && reason === undefined ? findReplacedField(mine, theirs) : undefined
  if (renamed !== undefined) {
    const [own, other] = renamed
    const follows = `Only this node has "${own}", and only they have "${other}". A renamed field doesn't keep its value`
    return { option, of, here, there, matters: true, follows, advice: `If that is one field, ${RENAME_ADVICE}` }
  }
  if (reason === undefined) {
    return {
      option,
      of,
      here,
      there,
      ...(mine.is === "cut" || theirs.is === "cut" ? tooLargeToCompareRule : compatibleSchemasRule)
    }
  }
  const direction = localReadProblem === undefined
    ? "They can't read what this node writes"
    : "This node can't read what they write"
  const { follows } = schemaRules[option]
  return {
    option,
    of,
    here,
    there,
    matters: true,
    follows: `${direction}: ${reason}. ${follows}`,
    advice: SCHEMA_ADVICE
  }
}

// ---- texts

export const millisText = (ms: number): string => ms === Infinity ? "no limit" : `${ms} ms`

const describeOwners = (of: ReadonlyArray<string>): string => [...of].reverse().map((name) => ` of "${name}"`).join("")

const subjectOf = ({ of, option }: Pick<SettingDifference, "of" | "option">): string =>
  `The ${isOption(option) && !option.startsWith("placement") ? "option " : ""}${option}${describeOwners(of)}`

/** Formats a difference as a log line. */
export const lineOf = (difference: SettingDifference, node: string): string => {
  const { advice, follows, here, option, there } = difference
  // The name of a placement is quoted, since it may have several words.
  const show = (value: string): string => option === "placement" ? `"${value}"` : value
  return `${subjectOf(difference)}: ${show(here)} here, ${show(there)} on "${node}". ${follows}. ${advice}`
}

/** Returns the log line that says that a setting is the same on all nodes again. */
export const settingAgreesLogLine = (difference: Pick<SettingDifference, "of" | "option">): string =>
  `${subjectOf(difference)}: the same on all nodes again`
