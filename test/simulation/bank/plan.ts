/**
 * The script of a bank's seed: what its clients do, which faults happen, and how its nodes are set up.
 *
 * `--without` turns features off, and keeps the rest of each script. The features add the following, and
 * `safes/plan.ts` lists those of the safes:
 *
 * - `timers`: all timers.
 * - `repeated`: repeated timers.
 * - `distant`: timers that are due so late that their account leaves memory.
 * - `slow`: handlers that wait after they have changed the state.
 * - `impatience`: clients that stop waiting for slow handlers, and retry.
 * - `deaths`: handlers that die after they have changed the state.
 * - `giveups`: handlers that die so often that they exceed the restart limit.
 * - `closes`: `stop` and `unregister`.
 * - `views`: followed views.
 * - `reads`: messages that only read.
 * - `transfers`: all stored sends.
 * - `tills`: the sends with args, which start their receiver.
 * - `rivals`: a network partition in which all nodes open the same account concurrently.
 * - `sleep`: an `idleTimeout`.
 * - `strict`, `gossip`: that backend; without it, all seeds use the other backend.
 * - `switch`: a change of the backend between the audits.
 * - `crash`: the loss of one node.
 * - `blackout`: the loss of all nodes, including the loss between the audits.
 * - `leave`: a node that leaves.
 * - `roll`: a rolling restart.
 * - `hold`: a frozen node.
 * - `cut`: a link that fails in one direction.
 * - `part`: a network partition.
 * - `weather`: delayed, lost and duplicated frames.
 * - `store`: stores that are slow, fail, are unavailable or lose their responses, for one node or all.
 * - `groupCommit`, `statements`: the fields of `Setup` with these names.
 * - `streams`: streams that change accounts.
 */
import { mix32 } from "../../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import * as FaultScripts from "../../support/faultScripts.ts"
import { type Manner, mannerOf, type Payment, paymentsOf } from "./payments.ts"
import { safeFeatures, type SafeOperation, safePlanOf, type SafeSetup } from "./safes/plan.ts"

/** A timer with `turns` above 1 is repeated, and its last turn cancels it. */
export interface Timer extends Manner {
  readonly id: number
  readonly afterMs: number
  readonly turns: number
}

/** Whether a timer's handler dies in all of its quick tries, and not just once. */
export const isStubborn = ({ diesOnce, id, turns }: Timer): boolean => diesOnce && turns === 1 && id % 2 === 0

export type Operation =
  & { readonly account: string }
  & (
    | { readonly _tag: "Open" }
    /** `id` is the key. A client that is `impatient` gives up on its first call before a slow handler has ended. */
    | { readonly _tag: "Deposit"; readonly id: number; readonly impatient: boolean } & Manner
    | { readonly _tag: "Arm" } & Timer
    /** The handler changes the state, sets a timer if `arms`, and dies. The client calls it so many `times`. */
    | { readonly _tag: "Spoil"; readonly id: number; readonly arms: boolean; readonly times: number }
    /** One turn makes all `payments`. `id` is the key. */
    | {
      readonly _tag: "Transfer"
      readonly id: number
      readonly impatient: boolean
      readonly payments: ReadonlyArray<Payment>
    } & Manner
    /** A stream makes entries before its elements, sets a timer if `arms`, and makes `payments`. Its reader leaves after `forMs`. */
    | {
      readonly _tag: "Stream"
      readonly id: number
      readonly pauseMs: number
      readonly arms: boolean
      readonly payments: ReadonlyArray<Payment>
      readonly forMs: number
    }
    | { readonly _tag: "Read" }
    | { readonly _tag: "Follow"; readonly forMs: number }
    | { readonly _tag: "Close"; readonly by: "stop" | "unregister" }
  )

export type Step = FaultScripts.Step<Operation | SafeOperation>

/** The features that a seed chooses by its first dice, in this order. */
const firstFeatures = [
  ...["timers", "repeated", "distant", "slow", "impatience", "deaths", "giveups", "closes", "views", "reads"],
  ...["sleep", "statements", "strict", "gossip", "tills", "switch"],
  ...["crash", "blackout", "leave", "roll", "hold", "cut", "part", "weather", "store"]
] as const

/** What `--without` can switch off: parts of the workload, of the nodes' setup, and kinds of faults. */
export const features = [
  ...firstFeatures,
  "transfers",
  "rivals",
  "groupCommit",
  "streams",
  ...safeFeatures
] as const
export type Feature = typeof features[number]

export interface Setup {
  readonly backend: "gossip" | "strict"
  /** Whether the nodes start with the other backend after all were killed between the audits. */
  readonly switches: boolean
  /** Whether accounts send. */
  readonly sends: boolean
  readonly groupCommit: boolean
  /** Whether accounts also keep their entries in a collection. */
  readonly statements: boolean
  readonly sleeps: boolean
  /** Whether accounts have the default restart limit, or one that they never reach. */
  readonly givesUp: boolean
  /** Whether nodes that are down after the script start again. If all are down, they do in any case. */
  readonly restartsNodes: boolean
  /** Whether all nodes are killed between the audits. */
  readonly endsWithBlackout: boolean
  readonly safes: SafeSetup | undefined
}

export interface Plan {
  readonly seed: number
  readonly nodes: ReadonlyArray<string>
  readonly setup: Setup
  readonly script: ReadonlyArray<Step>
  readonly failovers?: ReadonlyArray<Failover> | undefined
}

/** The database fails over to a standby that lacks the commits of the last `lagMs`. */
export interface Failover {
  readonly atMs: number
  readonly lagMs: number
}

export interface Shape {
  /** Default 5. */
  readonly nodes?: number | undefined
  /** Requests of clients. Default 60. */
  readonly steps?: number | undefined
  readonly without?: ReadonlyArray<Feature> | undefined
}

const ACCOUNTS = ["ada", "bob", "cyd", "dee", "eve", "fay"]
const OPEN_MS = 2000
const BOOT_MS = 3000
const STORM_MS = 14_000
/** An account whose next timer is more than 30 seconds away leaves memory. */
const DISTANT_MS = 33_000
/** The share of seeds on the strict backend. */
const STRICT_SHARE = 0.25

type Has = (feature: Feature) => boolean

/** Each part has dice of its own, and a feature that is off still rolls them: so the rest of a script stays the same. */
const diceOf = (seed: number, part: number): FaultScripts.Dice =>
  new FaultScripts.Dice(seededRandom(mix32(mix32(seed) ^ part)))

/** Discards a roll. The scripts of the regression seeds depend on the position of each later roll. */
const skipRoll = (dice: FaultScripts.Dice): void => void dice.chance(0)

export const planOf = (seed: number, { nodes: count = 5, steps = 60, without = [] }: Shape = {}): Plan => {
  const nodes = Array.from({ length: count }, (_, index) => `n${index + 1}`)
  const dice = diceOf(seed, 0)
  // each seed leaves some features out, so that a frequent fault doesn't hide a rare one
  const shares: Partial<Record<Feature, number>> = {
    giveups: 0.2,
    statements: 0.7,
    distant: 0.4,
    deaths: 0.6,
    slow: 0.6,
    switch: 0.3
  }
  const chosen = new Set<Feature>(firstFeatures.filter((feature) => dice.chance(shares[feature] ?? 0.85)))
  const laterDice = diceOf(seed, 3)
  if (laterDice.chance(0.85)) chosen.add("transfers")
  skipRoll(laterDice)
  if (laterDice.chance(0.25)) chosen.add("rivals")
  skipRoll(laterDice)
  if (laterDice.chance(0.5)) chosen.add("groupCommit")
  if (laterDice.chance(0.85)) chosen.add("streams")
  const isAllowed: Has = (feature) => !without.includes(feature)
  const has: Has = (feature) => chosen.has(feature) && isAllowed(feature)
  const isStrict = (dice.chance(STRICT_SHARE) && isAllowed("strict")) || !isAllowed("gossip")
  skipRoll(dice)
  const suitsSafes: Has = (feature) => isAllowed(feature) && (feature !== "forget" || !isStrict)
  const safes = safePlanOf((part) => diceOf(seed, 10 + part), nodes, suitsSafes)
  const hasFaults = safes?.replacesFaults !== true
  // safes take the place of half of the requests, so that a seed costs about the same
  const requests = safes === undefined ? steps : Math.ceil(steps / 2)
  const setup: Setup = {
    backend: isStrict ? "strict" : "gossip",
    switches: has("switch") && isAllowed(isStrict ? "gossip" : "strict"),
    sends: has("transfers"),
    groupCommit: has("groupCommit"),
    statements: has("statements"),
    sleeps: has("sleep"),
    givesUp: has("giveups") && has("deaths"),
    restartsNodes: dice.chance(0.7),
    endsWithBlackout: isAllowed("blackout"),
    safes: safes?.setup
  }
  const script = FaultScripts.inOrder<Operation | SafeOperation>([
    ...nodes.map((node): Step => ({ atMs: dice.below(500), fault: { _tag: "Start", node } })),
    ...ACCOUNTS.map((account, index): Step => {
      // the last account is opened amid the faults
      const atMs = index < ACCOUNTS.length - 1 ? OPEN_MS : BOOT_MS + dice.below(STORM_MS / 2)
      return { atMs, node: dice.pick(nodes), operation: { _tag: "Open", account } }
    }),
    ...inBursts(
      diceOf(seed, 6),
      setup.groupCommit ? BURST_SHARE : 0,
      Array.from({ length: requests }, (_, index) => requestsOf(diceOf(seed, 100 + index), nodes, index + 1, has))
    ),
    ...has("closes") ? closesOf(diceOf(seed, 1), nodes) : [],
    ...hasFaults ? faultsOf(diceOf(seed, 2), nodes, isAllowed) : [],
    ...setup.sends ? transfersOf(diceOf(seed, 4), nodes, requests, has) : [],
    ...hasFaults && has("rivals") && isAllowed("part") ? rivalsOf(diceOf(seed, 5), nodes) : [],
    ...safes?.script ?? [],
    ...has("streams") ? streamsOf(diceOf(seed, 7), nodes, requests, has) : []
  ])
  return { seed, nodes, setup, script }
}

/**
 * Returns the plan of a seed with failovers to a lagging standby, each shortly after a transfer. The books of tills and safes
 * are read from the store's writes, which such a failover makes untrue.
 */
export const planWithFailovers = (seed: number, shape: Shape = {}): Plan => {
  const plan = planOf(seed, { ...shape, without: [...shape.without ?? [], "tills", "safes"] })
  const dice = diceOf(seed, 8)
  const transfers = plan.script.filter((step) => "operation" in step && step.operation._tag === "Transfer")
  const failovers = transfers.length === 0 ? [] : Array.from({ length: 1 + dice.below(2) }, () => ({
    atMs: dice.pick(transfers).atMs + dice.below(dice.pick([20, 300, 5000])),
    lagMs: dice.pick([0, 5, 200, 200, 2000, 8000])
  }))
  return { ...plan, failovers }
}

// ---- clients

const requestsOf = (dice: FaultScripts.Dice, nodes: ReadonlyArray<string>, id: number, has: Has): Array<Step> => {
  const atMs = BOOT_MS + dice.below(STORM_MS)
  const account = dice.pick(ACCOUNTS)
  const step = (operation: Operation, laterMs = 0): Step => ({
    atMs: atMs + laterMs,
    node: dice.pick(nodes),
    operation
  })
  const sometimes = (share: number, feature: Feature): boolean => dice.chance(share) && has(feature)
  const slowMs = dice.pick([300, 900])
  const manner = { slowMs: sometimes(0.25, "slow") ? slowMs : 0, diesOnce: sometimes(0.1, "deaths") }
  const kind = dice.between(0, 1)
  if (kind < 0.55) {
    const impatient = sometimes(0.5, "impatience") && manner.slowMs > 0
    const deposit: Operation = { _tag: "Deposit", account, id, impatient, ...manner }
    // another node repeats some deposits, at about the same time or much later
    return [step(deposit), ...dice.chance(0.25) ? [step(deposit, dice.below(dice.pick([20, 6000])))] : []]
  }
  if (kind < 0.73) {
    const [isRepeated, isDistant, soonMs] = [sometimes(0.35, "repeated"), sometimes(0.3, "distant"), dice.below(4000)]
    const timer = { id, afterMs: soonMs + (isDistant ? DISTANT_MS : 1000), turns: !isRepeated ? 1 : isDistant ? 2 : 3 }
    return has("timers") ? [step({ _tag: "Arm", account, ...timer, ...manner })] : []
  }
  if (kind < 0.79) {
    const [arms, times] = [sometimes(0.5, "timers"), sometimes(0.5, "giveups") ? 5 : 1]
    return has("deaths") ? [step({ _tag: "Spoil", account, id, arms, times })] : []
  }
  if (kind < 0.93) return has("reads") ? [step({ _tag: "Read", account })] : []
  return has("views") ? [step({ _tag: "Follow", account, forMs: 2000 + dice.below(STORM_MS) })] : []
}

const BURST_SHARE = 0.6

/** Moves a share of the requests to the account and the moment of the one before, so that their turns share a write. */
const inBursts = (
  dice: FaultScripts.Dice,
  share: number,
  requests: ReadonlyArray<ReadonlyArray<Step>>
): Array<Step> => {
  let leader: { readonly atMs: number; readonly account: string } | undefined
  return requests.flatMap((steps) => {
    const all = steps as ReadonlyArray<{ atMs: number; node: string; operation: Operation }>
    if (all[0] === undefined) return []
    if (leader === undefined || !dice.chance(share)) leader = { atMs: all[0].atMs, account: all[0].operation.account }
    const [{ account }, shiftMs] = [leader, leader.atMs - all[0].atMs]
    return all.map((step) => ({ ...step, atMs: step.atMs + shiftMs, operation: { ...step.operation, account } }))
  })
}

/** The ids of transfers begin here, above those of other requests. */
const FIRST_TRANSFER = 100_000

/** Some seeds have few transfers, so that marks are removed and senders forgotten between them. */
const transfersOf = (dice: FaultScripts.Dice, nodes: ReadonlyArray<string>, steps: number, has: Has): Array<Step> => {
  const accounts = ACCOUNTS.slice(0, dice.pick([3, ACCOUNTS.length]))
  let lastId = FIRST_TRANSFER
  return Array.from({ length: Math.ceil(steps * dice.pick([0.1, 0.25, 0.5])) }, (): Step => {
    const [atMs, node, account] = [BOOT_MS + dice.below(STORM_MS), dice.pick(nodes), dice.pick(accounts)]
    const manner = mannerOf(dice, has)
    const impatient = dice.chance(0.5) && has("impatience") && manner.slowMs > 0
    const payments = paymentsOf(dice, accounts, () => ++lastId, has)
    return { atMs, node, operation: { _tag: "Transfer", account, id: ++lastId, impatient, payments, ...manner } }
  })
}

/** The ids of streams begin here. */
const FIRST_STREAM = 300_000

const streamsOf = (dice: FaultScripts.Dice, nodes: ReadonlyArray<string>, steps: number, has: Has): Array<Step> => {
  let lastId = FIRST_STREAM
  return Array.from({ length: Math.ceil(steps / 5) }, (): Step => {
    const [atMs, node, account] = [BOOT_MS + dice.below(STORM_MS), dice.pick(nodes), dice.pick(ACCOUNTS)]
    const [pauseMs, forMs] = [dice.pick([0, 100, 500]), dice.chance(0.2) ? dice.below(1500) : STORM_MS]
    const arms = dice.chance(0.3) && has("timers")
    const payments = dice.chance(0.3) ? paymentsOf(dice, ACCOUNTS, () => ++lastId, has) : []
    return { atMs, node, operation: { _tag: "Stream", account, id: ++lastId, pauseMs, arms, payments, forMs } }
  })
}

const closesOf = (dice: FaultScripts.Dice, nodes: ReadonlyArray<string>): Array<Step> =>
  ACCOUNTS.slice(0, 1 + dice.below(2)).map((account) => ({
    atMs: BOOT_MS + dice.below(STORM_MS),
    node: dice.pick(nodes),
    operation: { _tag: "Close", account, by: dice.pick(["stop", "unregister"] as const) }
  }))

/** The ids of the deposits into the contested account begin here. */
const FIRST_CONTESTED = 200_000

/** In a split, all nodes open one account at about the same time, and pay into it. */
const rivalsOf = (dice: FaultScripts.Dice, nodes: ReadonlyArray<string>): Array<Step> => {
  const splitMs = BOOT_MS + dice.below(STORM_MS / 3)
  const [openMs, withinMs] = [splitMs + 3000 + dice.below(2000), dice.pick([5, 20, 500])]
  const [shuffled, cut] = [dice.shuffled(nodes), 1 + dice.below(Math.max(1, nodes.length - 1))]
  const manner = { account: "gus", impatient: false, slowMs: 0, diesOnce: false }
  return [
    { atMs: splitMs, fault: { _tag: "Part", sides: [shuffled.slice(0, cut), shuffled.slice(cut)] } },
    ...nodes.flatMap((node, at): Array<Step> => {
      const atMs = openMs + dice.below(withinMs)
      return [
        { atMs, node, operation: { _tag: "Open", account: "gus" } },
        { atMs: atMs + dice.below(300), node, operation: { _tag: "Deposit", id: FIRST_CONTESTED + at, ...manner } }
      ]
    }),
    { atMs: openMs + dice.below(4000), fault: { _tag: "Heal" } }
  ]
}

// ---- faults

/** Faults of stores are listed twice, since the other simulation has none. */
const faultKinds = ["crash", "blackout", "leave", "roll", "hold", "cut", "part", "weather", "store", "store"] as const

const faultsOf = (dice: FaultScripts.Dice, nodes: ReadonlyArray<string>, isAllowed: Has): Array<Step> => {
  const kinds = dice.shuffled(faultKinds).slice(0, 1 + dice.below(4))
  return Array.from({ length: 1 + dice.below(6) }, () => {
    const kind = dice.pick(kinds)
    const steps = kind === "blackout"
      ? blackout(dice, nodes)
      : kind === "roll"
      ? rollingRestart(dice, nodes)
      : FaultScripts.storm<Operation>(dice, { nodes, forMs: STORM_MS, kinds: [kind], incidents: 1 })
    return isAllowed(kind) ? steps.map((step) => ({ ...step, atMs: step.atMs + BOOT_MS })) : []
  }).flat()
}

/** Kills all nodes at once, and starts them again. */
const blackout = (dice: FaultScripts.Dice, nodes: ReadonlyArray<string>): Array<Step> => {
  const atMs = dice.below(STORM_MS)
  const backMs = atMs + 1 + dice.below(dice.pick([100, 5000]))
  return nodes.flatMap((node): Array<Step> => [
    { atMs, fault: { _tag: "Crash", node } },
    { atMs: backMs + dice.below(500), fault: { _tag: "Start", node } }
  ])
}

const rollingRestart = (dice: FaultScripts.Dice, nodes: ReadonlyArray<string>): Array<Step> => {
  const [fromMs, everyMs] = [dice.below(STORM_MS / 2), 1000 + dice.below(3000)]
  return dice.shuffled(nodes).flatMap((node, index): Array<Step> => [
    { atMs: fromMs + index * everyMs, fault: { _tag: "Leave", node } },
    { atMs: fromMs + index * everyMs + dice.below(everyMs / 2), fault: { _tag: "Start", node } }
  ])
}
