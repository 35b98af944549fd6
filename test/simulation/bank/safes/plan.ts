/**
 * The part of a bank's script that uses safes: random orders, and scenes that make a copy outdated or a write late.
 *
 * Safes have their own features for `--without`, which add the following:
 *
 * - `safes`: all of the following; without it, the accounts get all requests and their own faults.
 * - `leases`, `aliases`, `metadata`, `groups`: renewals and changes, most of them followed by a put.
 * - `ends`: `unregister`, `terminate` and `stop`, often with a new registration.
 * - `reset`: `dropState`.
 * - `run`: `stop` in `run`.
 * - `logs`: a log that `run` may clear.
 * - `keys`: hundreds of keys, or long ones.
 * - `torn`: a kill just after a part of the log or the keys was written.
 * - `others`: a second safe for random orders, and a safe that both sides of a partition register.
 * - `outdated`: a network partition that cuts off the safes' node, mostly in place of other faults.
 * - `forget`: a partition that outlasts `forgetAfter` and `tombAge`.
 * - `late`: requests that reach their store after 3 to 36 s.
 * - `chores`, `daemons`: the rest of the API, without checkers of its own.
 */
import type * as FaultScripts from "../../../support/faultScripts.ts"
import { type Chore, choreNames } from "./chores.ts"

/** The share of seeds that draw each feature. All others need `safes`. */
const shares = {
  safes: 0.7,
  leases: 0.4,
  aliases: 0.4,
  metadata: 0.5,
  groups: 0.4,
  ends: 0.6,
  reset: 0.3,
  run: 0.4,
  logs: 0.35,
  others: 0.35,
  keys: 0.3,
  chores: 0.3,
  outdated: 0.55,
  forget: 0.3,
  late: 0.3,
  torn: 0.7,
  daemons: 0.05
}
export type SafeFeature = keyof typeof shares
export const safeFeatures = Object.keys(shares) as ReadonlyArray<SafeFeature>

export type Field = "metadata" | "group" | "alias"
export type Ending = "unregister" | "terminate" | "stop" | "reset"

export type Order =
  | { readonly _tag: "Open"; readonly movesTo?: string }
  /** So many calls with new keys, one after the other. */
  | { readonly _tag: "Put"; readonly times?: number; readonly keyLength?: number }
  /** A safe has its group or its alias if the `value` is 1. A put follows a change that the client `confirms`. */
  | { readonly _tag: "Change"; readonly field: Field | "lease"; readonly value: number; readonly confirms: boolean }
  | { readonly _tag: "End"; readonly by: Ending; readonly reopens: boolean }
  /** Only the `run` of the copy that gets this knows of it. */
  | { readonly _tag: "Run"; readonly task: "stop" | "clear"; readonly afterMs: number }
  | { readonly _tag: "Chore"; readonly chore: Chore }
  /** Restarts nodes when this one next writes a part of the safe, or one that `replaces` another node's. */
  | { readonly _tag: "Tear"; readonly replaces: boolean; readonly kills: ReadonlyArray<string> }

export interface SafeOperation {
  readonly _tag: "Safe"
  readonly safe: string
  readonly order: Order
}

export interface SafeSetup {
  readonly logs: boolean
  readonly daemons: boolean
  readonly idleMs: number | undefined
  /** Whether nodes on gossip have the options `FORGETFUL`. */
  readonly forgets: boolean
  /** How the safes end after the audits. */
  readonly lastEnd: "unregister" | "stop" | "run"
}

/** `tombAge` has to exceed `startTimeout`. */
export const FORGETFUL = { forgetAfter: "15 seconds", tombAge: "31 seconds" } as const

export const LEASED = "leased"
export const LEASE_MS = 8000

const OPEN_MS = 2200
const FROM_MS = 3000
/** By then the other side of a split has taken over. */
const FAILOVER_MS = 6000

type Step = FaultScripts.Step<SafeOperation>
type Feature = SafeFeature | "part" | "store" | "crash" | "leave" | "sleep"

/** What the scenes of a seed share. If it has a split, that cuts `lone` off, to which the safes were moved. */
interface Stage {
  readonly nodes: ReadonlyArray<string>
  readonly lone: string
  readonly others: ReadonlyArray<string>
  readonly splitMs: number
  readonly healMs: number
  readonly has: (feature: Feature) => boolean
}

type Scene = (dice: FaultScripts.Dice, stage: Stage) => ReadonlyArray<Step>

const PUT: Order = { _tag: "Put" }

const ask = (atMs: number, node: string, safe: string, order: Order): Step => ({
  atMs,
  node,
  operation: { _tag: "Safe", safe, order }
})

const opened = (safe: string, { lone }: Stage): ReadonlyArray<Step> => [
  ask(OPEN_MS, lone, safe, { _tag: "Open", movesTo: lone })
]

const timesOf = (fromMs: number, toMs: number, everyMs: number): ReadonlyArray<number> =>
  Array.from({ length: Math.ceil((toMs - fromMs) / everyMs) }, (_, at) => fromMs + at * everyMs)

/** Any order from any node at any time. */
const mixed = (safe: string): Scene => (dice, stage) => [
  ...opened(safe, stage),
  ...Array.from({ length: 16 }, (_, at) => {
    const [confirms, value, reopens] = [dice.chance(0.8), dice.pick([0, 1, 1]), dice.chance(0.7)]
    const [feature, order] = dice.pick<readonly [Feature, Order]>([
      ["safes", PUT],
      ["safes", { _tag: "Put", times: 3 }],
      ["metadata", { _tag: "Change", field: "metadata", value: at + 1, confirms }],
      ["groups", { _tag: "Change", field: "group", value, confirms }],
      ["aliases", { _tag: "Change", field: "alias", value, confirms }],
      dice.pick<readonly [Feature, Order]>([
        ["ends", { _tag: "End", by: dice.pick(["unregister", "terminate", "stop"] as const), reopens }],
        ["reset", { _tag: "End", by: "reset", reopens: false }],
        ["run", { _tag: "Run", task: "stop", afterMs: dice.below(5000) }],
        ["logs", { _tag: "Run", task: "clear", afterMs: dice.below(5000) }]
      ])
    ])
    const step = ask(FROM_MS + dice.below(stage.healMs - FROM_MS), dice.pick(stage.nodes), safe, order)
    return stage.has(feature) ? [step] : []
  }).flat()
]

const chores: Scene = (dice, { has, nodes }) =>
  dice.shuffled(choreNames).slice(0, 4).flatMap((chore) => {
    const step = ask(FROM_MS + dice.below(14_000), dice.pick(nodes), "mixed", { _tag: "Chore", chore })
    return chore !== "leave" || has("leave") ? [step] : []
  })

/** The split. It may end with the loss of the side that has gone on, so that only the store knows what that did. */
const split: Scene = (dice, { has, healMs, lone, others, splitMs }) => {
  const [losesOthers, losesStore] = [dice.chance(has("forget") ? 0.15 : 0.5), dice.chance(has("forget") ? 0.8 : 0.15)]
  const scope = { node: lone }
  const outage: ReadonlyArray<Step> = [
    { atMs: splitMs, fault: { _tag: "Store", scope, condition: { away: "refusing" } } },
    {
      atMs: healMs + dice.below(3000) + (has("forget") ? dice.pick([0, 15_000, 15_000, 15_000]) : 0),
      fault: { _tag: "Store", scope }
    }
  ]
  return [
    { atMs: splitMs, fault: { _tag: "Part", sides: [[lone], others] } },
    ...losesStore && has("store") ? outage : [],
    ...(losesOthers && has("crash") ? others : []).flatMap((node): ReadonlyArray<Step> => [
      { atMs: healMs, fault: { _tag: "Crash", node } },
      { atMs: healMs + 100, fault: { _tag: "Start", node } }
    ]),
    { atMs: healMs, fault: { _tag: "Heal" } }
  ]
}

/** One side renews a lease, which runs out on the other. */
const renewed: Scene = (dice, stage) => {
  const node = dice.pick(dice.chance(0.8) ? stage.others : stage.nodes)
  const renewal: Order = { _tag: "Change", field: "lease", value: 0, confirms: true }
  return [...opened(LEASED, stage), ...timesOf(FROM_MS, stage.healMs, 2000).map((ms) => ask(ms, node, LEASED, renewal))]
}

/** The other side changes what the outdated copy has. */
const changed = (field: Field): Scene => (dice, stage) => {
  const [before, after] = field === "metadata" ? [1, 2] : dice.shuffled([0, 1])
  const change = (value: number): Order => ({ _tag: "Change", field, value, confirms: true })
  return [
    ask(FROM_MS + dice.below(1000), stage.lone, "changed", change(before!)),
    ask(stage.splitMs + FAILOVER_MS + dice.below(3000), dice.pick(stage.others), "changed", change(after!))
  ]
}

/** The `run` of the outdated copy stops it, or clears its log. */
const decided: Scene = (dice, stage) => {
  const [task, feature] = dice.pick([["stop", "run"], ["stop", "run"], ["clear", "logs"]] as const)
  const order: Order = { _tag: "Run", task, afterMs: FAILOVER_MS + dice.below(5000) }
  return [
    ...opened("changed", stage),
    ask(stage.splitMs + FAILOVER_MS, dice.pick(stage.others), "changed", PUT),
    ...stage.has(feature) ? [ask(stage.splitMs, stage.lone, "changed", order)] : []
  ]
}

/** The other side ends a name and registers it again. */
const reopened: Scene = (dice, stage) => [
  ...opened("reopened", stage),
  ask(stage.splitMs + FAILOVER_MS, dice.pick(stage.others), "reopened", {
    _tag: "End",
    by: dice.pick(["unregister", "stop"] as const),
    reopens: true
  })
]

/** Both sides register a name, one after the other. */
const contested: Scene = (dice, { lone, others, splitMs }) =>
  dice.shuffled([lone, dice.pick(others)])
    .map((node, at) => ask(splitMs + FAILOVER_MS + at * dice.below(2000), node, "contested", { _tag: "Open" }))

/** A safe has more answers than its row holds: of hundreds of keys, or of a few long ones. Then both sides write. */
const keyed: Scene = (dice, stage) => {
  const { has, healMs, lone, nodes, others, splitMs } = stage
  const [times, keyLength] = dice.chance(0.25) ? [200 + dice.below(100), 36] : [20 + dice.below(20), 500]
  const tear: Order = { _tag: "Tear", replaces: dice.chance(0.7) && has("outdated"), kills: dice.pick([[lone], nodes]) }
  return [
    ...opened("keyed", stage),
    ask(FROM_MS, lone, "keyed", { _tag: "Put", times, keyLength }),
    ask(splitMs + FAILOVER_MS, dice.pick(others), "keyed", PUT),
    ...timesOf(splitMs + FAILOVER_MS + 1000, healMs, 3000).map((atMs) => ask(atMs, lone, "keyed", PUT)),
    ...has("torn") && has("crash") ? [ask(has("outdated") ? splitMs : FROM_MS, lone, "keyed", tear)] : []
  ]
}

/** The requests of one moment reach their store after their callers have given up, and after later orders. */
const late: Scene = (dice, stage) => {
  const [atMs, lateMs] = [FROM_MS + 1000 + dice.below(8000), dice.pick([3000, 3000, 8000, 14_000, 36_000])]
  const scope = { store: dice.pick(["snapshots", "snapshots", "snapshots", "names"] as const) }
  const order = (): Order =>
    dice.chance(0.25) && stage.has("ends") ? { _tag: "End", by: "unregister", reopens: atMs % 2 === 0 } : PUT
  return [
    ...opened("late", stage),
    ask(atMs - 300, stage.lone, "late", PUT),
    { atMs, fault: { _tag: "Store", scope, condition: { delay: { minMs: lateMs, maxMs: lateMs } } } },
    ask(atMs, stage.lone, "late", order()),
    { atMs: atMs + dice.pick([20, 50, 300]), fault: { _tag: "Store", scope } },
    ask(atMs + lateMs - 600, stage.lone, "late", order())
  ]
}

/** New scenes go to the end, since the index of each selects its dice. */
const scenes: ReadonlyArray<readonly [Scene, ...needs: ReadonlyArray<Feature>]> = [
  [mixed("mixed")],
  [mixed("other"), "others"],
  [chores, "chores"],
  [split, "outdated"],
  [renewed, "leases"],
  [decided, "outdated"],
  [changed("metadata"), "outdated", "metadata"],
  [changed("group"), "outdated", "groups"],
  [changed("alias"), "outdated", "aliases"],
  [reopened, "outdated", "ends"],
  [contested, "outdated", "others"],
  [keyed, "keys"],
  [late, "late", "store"]
]

export interface SafePlan {
  readonly setup: SafeSetup
  readonly script: ReadonlyArray<Step>
  /** Whether the script's split stands in for the bank's other faults, which would mostly cut it short. */
  readonly replacesFaults: boolean
}

export const safePlanOf = (
  diceOf: (part: number) => FaultScripts.Dice,
  nodes: ReadonlyArray<string>,
  isAllowed: (feature: Feature) => boolean
): SafePlan | undefined => {
  const dice = diceOf(0)
  const left = new Set<Feature>(safeFeatures.filter((feature) => !dice.chance(shares[feature])))
  if (nodes.length < 2 || !isAllowed("part")) left.add("outdated")
  const has = (feature: Feature): boolean => !left.has(feature) && isAllowed(feature)
  if (!has("safes")) return undefined
  if (!has("outdated")) left.add("forget")
  const [lone, ...others] = dice.shuffled(nodes) as [string, ...Array<string>]
  const splitMs = 5000 + dice.below(2000)
  // an outdated copy overtakes another only after that has been quiet for 15 s
  const isLong = dice.chance(left.has("keys") ? 0.15 : 0.8) && has("outdated")
  const healMs = splitMs + (has("forget") ? 42_000 : isLong ? 30_000 : 10_000) + dice.below(5000)
  const stage = { nodes, lone, others: others.length > 0 ? others : nodes, splitMs, healMs, has }
  const [idleMs, lastEnd] = [dice.pick([undefined, 700, 5000, 5000]), dice.pick(["unregister", "stop", "run"] as const)]
  return {
    setup: {
      logs: has("logs"),
      daemons: has("daemons"),
      idleMs: has("sleep") ? idleMs : undefined,
      forgets: has("forget"),
      lastEnd: lastEnd === "run" && !has("run") ? "stop" : lastEnd
    },
    script: scenes.flatMap(([scene, ...needs], at) => needs.every(has) ? scene(diceOf(at + 1), stage) : []),
    replacesFaults: dice.chance(has("forget") ? 0.8 : 0.6) && has("outdated")
  }
}
