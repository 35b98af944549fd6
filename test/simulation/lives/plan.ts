/** The script of a seed: what clients ask of a few names, which faults happen, and how the nodes are set up. */
import { mix32 } from "../../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"

export const BOXES = ["x", "y"] as const
/** The adopted name. */
export const SOCKET = "socket"

/** Requests that end a life or its state, at once or later. */
const endKinds = ["stop", "sendAndStop", "doom", "die", "lease", "unregister", "reset"] as const
/** Requests to a box; `requests.ts` says what each does. */
const boxKinds = [
  ...["register", "ensure", "whereisOrRegister", "ensureAll"],
  ...["append", "keyed", "again", "read", "renew", "arm", "send", "mail"],
  ...["alias", "byAlias", "join", "metadata"],
  ...endKinds
] as const
const socketKinds = ["adopt", "abandon", "close", "ping"] as const
/** `faults.ts` says what each does. */
const faultKinds = ["kill", "killAll", "leave", "hold", "split", "isolate", "away", "slow", "late", "flaky"] as const

export type RequestKind = typeof boxKinds[number] | typeof socketKinds[number] | "notes" | "find"
export type FaultKind = typeof faultKinds[number]

/** The kinds of steps that `--without` can leave out. */
export const features: ReadonlyArray<string> = [...boxKinds, ...socketKinds, ...faultKinds]

export interface Request {
  readonly kind: RequestKind
  readonly name: string
  /** Names what the request makes: a life, a value, an alias, a socket. `again`, `byAlias` and `close` refer to an earlier id. */
  readonly id: number
  /** Whether an `adopt` or `abandon` takes the name from an earlier socket. */
  readonly replaces?: boolean
}

export interface Fault {
  readonly kind: FaultKind
  readonly forMs: number
  /** The fault hits the node that has last run this name, instead of the step's node. */
  readonly holderOf?: string
  /** The fault waits for so many of the node's store requests, to hit the middle of an operation. */
  readonly afterRequests?: number
}

export interface Step {
  readonly atMs: number
  readonly node: string
  readonly operation: Request | Fault
}

export interface Setup {
  /** `"strict"` stands for `Setup` on PostgreSQL, and `"alone"` for one node on SQLite. */
  readonly backend: "strict" | "gossip" | "alone"
  readonly nodes: ReadonlyArray<string>
  readonly restart: "transient" | "temporary"
  /** Whether each value is also an entry of a collection. */
  readonly hasEntries: boolean
  /** Whether boxes have an index. `"mostly"`: every third start of a node during the script is that of a program without it. */
  readonly index?: "always" | "mostly" | undefined
  /** Whether a box keeps its last values in a collection that it prunes, and `arm` also sets a cron timer. */
  readonly hasChores?: boolean
  readonly groupCommit: boolean
  readonly idleMs: number
  readonly leaseMs: number
  /** The interval at which `run` checks whether its box is doomed. Without it, boxes have no `run`. */
  readonly runMs?: number | undefined
  /** The timeout of calls, if it is not that of `Setup`. */
  readonly callMs?: number | undefined
}

export interface Plan {
  readonly seed: number
  readonly setup: Setup
  readonly script: ReadonlyArray<Step>
}

export interface Shape {
  readonly steps?: number | undefined
  readonly without?: ReadonlyArray<string> | undefined
}

export const STEPS = 130

class Dice {
  readonly random: () => number

  constructor(seed: number) {
    this.random = seededRandom(mix32(seed ^ 0x11fe5))
  }

  chance(share: number): boolean {
    return this.random() < share
  }

  pick<const A>(all: ReadonlyArray<A>): A {
    return all[Math.floor(this.random() * all.length)]!
  }

  some<A>(all: ReadonlyArray<A>, share: number): ReadonlyArray<A> {
    return all.filter(() => this.chance(share))
  }
}

/** Each seed has one main way to end, and leaves out most other requests, so that the rest meet more often. */
const kindsOf = (dice: Dice): ReadonlyArray<RequestKind> => {
  const end = dice.pick(["unregister", "unregister", "stop", "doom", "doom", "die", "lease"])
  const begin = end === "lease" ? "renew" : dice.pick(["ensure", "register"])
  return ["append", "append", "ensure", begin, end, end, ...dice.some(boxKinds, dice.pick([0.1, 0.3, 0.5]))]
}

/** Lower seeds have no chores, and no adoptions that replace, since tests name some of them for their scripts. */
const FIRST_FULL_SEED = 30_000

const setupOf = (dice: Dice, seed: number, kinds: ReadonlyArray<RequestKind>): Setup => {
  const backend = seed % 2 === 0 ? "strict" : seed % 8 === 1 ? "alone" : "gossip"
  return {
    backend,
    nodes: ["a", "b", "c"].slice(0, backend === "alone" ? 1 : dice.pick([2, 2, 3])),
    restart: kinds.includes("die") && dice.chance(0.7) ? "temporary" : "transient",
    hasEntries: dice.chance(0.3),
    ...seed >= FIRST_FULL_SEED && seed % 3 === 0 ? { hasChores: true } : {},
    groupCommit: dice.chance(0.3),
    idleMs: dice.pick([50, 1000, 60_000]),
    leaseMs: dice.pick([3000, 3000, 8000, 40_000]),
    runMs: kinds.includes("doom") ? dice.pick([500, 2000, 3000, 5000]) : undefined,
    callMs: backend !== "strict" && dice.chance(0.5) ? 3000 : undefined,
    // on gossip, a host that no other has heard of can't void a build
    index: seed % 3 === 0 ? undefined : seed % 3 === 1 || backend === "gossip" ? "always" : "mostly"
  }
}

const faultOf = (dice: Dice, kinds: ReadonlyArray<FaultKind>, name: string): Fault => ({
  kind: dice.pick(kinds),
  forMs: dice.pick([100, 1000, 3000, 8000, 15_000, 25_000]),
  ...dice.chance(0.4) ? { holderOf: name } : {},
  ...dice.chance(0.4) ? { afterRequests: dice.pick([1, 1, 2, 3, 5]) } : {}
})

/** Requests that use the id of an earlier one, and the kind of that. */
const REFERS_TO: Partial<Record<RequestKind, RequestKind>> = { again: "keyed", byAlias: "alias" }

const requestOf = (dice: Dice, drawn: Request, before: ReadonlyArray<Step>): Request => {
  const earlierKind = REFERS_TO[drawn.kind]
  if (earlierKind === undefined) return drawn
  const earlier = before.flatMap(({ operation }) => operation.kind === earlierKind ? [operation] : [])
  return earlier.length === 0 || dice.chance(0.3)
    ? { ...drawn, kind: earlierKind }
    : { ...dice.pick(earlier.slice(-3)), kind: drawn.kind }
}

/** Most gaps are short, so that requests overlap. Powers of two are exact on every runtime. */
const gapOf = (dice: Dice, maxMs: number): number =>
  Math.ceil(dice.random() * 1.5 * maxMs / (1 << Math.floor(dice.random() * 10)))

/** Faults that outlast a takeover by a few seconds. */
const OUTAGES: ReadonlyArray<Fault> = [
  { kind: "isolate", forMs: 3000 },
  { kind: "isolate", forMs: 6000 },
  { kind: "split", forMs: 5000 },
  { kind: "away", forMs: 14_000 },
  { kind: "hold", forMs: 14_000 }
]

const isEnd = (kind: RequestKind): boolean => endKinds.some((end) => end === kind)

const boxScriptOf = (dice: Dice, { nodes }: Setup, kinds: ReadonlyArray<RequestKind>, steps: number): Array<Step> => {
  const faults = [dice.pick(["split", "late"]), ...dice.some(faultKinds, 0.35)]
  const faultShare = dice.pick([0, 0.02, 0.04, 0.08, 0.12])
  const ambushShare = dice.pick([0, 0.02, 0.04])
  const maxGapMs = dice.pick([600, 2000])
  // loyal callers leave a copy on another node idle, so that it learns nothing
  const loyalty = dice.pick([0, 0.8])
  const callers = new Map<string, string>()
  const script: Array<Step> = []
  let name: string = BOXES[0]
  let atMs = 0

  const nextCaller = (): string => {
    if (!callers.has(name) || !dice.chance(loyalty)) callers.set(name, dice.pick(nodes))
    return callers.get(name)!
  }
  const add = (operation: Step["operation"], node: string, pauseMs: number): void => {
    script.push({ atMs, node, operation })
    atMs += pauseMs
  }
  const addRequest = (kind: RequestKind, node: string, pauseMs: number): void =>
    add(requestOf(dice, { kind, name, id: script.length + 1 }, script), node, pauseMs)
  /**
   * An outage hits the holder while its life is about to end, and another node goes on with the name. Nothing else happens
   * until the holder is back, since a further end would hide what a late one destroys.
   */
  const addAmbush = (): void => {
    const end = dice.pick(kinds.filter(isEnd))
    addRequest(end === "lease" ? "unregister" : "ensure", nextCaller(), 100)
    addRequest(end, nextCaller(), dice.pick(end === "doom" || end === "lease" ? [50, 300] : [1, 2, 4, 8]))
    add({ ...dice.pick(OUTAGES), holderOf: name }, dice.pick(nodes), 9000)
    for (const node of nodes) addRequest("ensure", node, 500)
    const caller = dice.pick(nodes)
    if (dice.chance(0.4)) {
      addRequest(dice.pick(kinds), caller, 1500)
      addRequest("ensure", caller, 0)
    }
    atMs += 7000
  }

  while (script.length < steps) {
    if (dice.chance(0.3)) name = dice.pick(BOXES)
    if (dice.chance(ambushShare)) addAmbush()
    else if (dice.chance(faultShare)) add(faultOf(dice, faults, name), dice.pick(nodes), gapOf(dice, maxGapMs))
    else addRequest(dice.pick(kinds), nextCaller(), gapOf(dice, maxGapMs))
  }
  return script.slice(0, steps)
}

/** A device that connects again and again, mostly to the same node, and often while its last socket closes. */
const socketScriptOf = (dice: Dice, { nodes }: Setup, firstId: number, untilMs: number): Array<Step> => {
  const script: Array<Step> = []
  let gateway = dice.pick(nodes)
  for (let id = firstId, atMs = 10; atMs < untilMs; id++) {
    const add = (kind: RequestKind, node: string, afterMs: number): void => {
      atMs += afterMs
      if (atMs < untilMs) script.push({ atMs, node, operation: { kind, name: SOCKET, id } })
    }
    if (dice.chance(0.2)) gateway = dice.pick(nodes)
    add(dice.chance(0.15) ? "abandon" : "adopt", gateway, dice.pick([-3, -0.1, 0, 3, 100, 1000]))
    add("ping", dice.pick(nodes), dice.pick([20, 100, 1000]))
    add("close", gateway, dice.pick([50, 500, 500, 2000, 15_000]))
  }
  return script
}

/** Makes most adoptions replace, and delays some closes, as when a gateway has not noticed that its device is gone. */
const withReplacing = (dice: Dice, script: ReadonlyArray<Step>): Array<Step> =>
  script.map((step) => {
    const { atMs, operation } = step
    if (operation.kind === "close") return { ...step, atMs: atMs + dice.pick([0, 5, 3000]) }
    const replaces = ["adopt", "abandon"].includes(operation.kind) && dice.chance(0.8)
    return replaces ? { ...step, operation: { ...operation, replaces } } : step
  })

export const planOf = (seed: number, { steps = STEPS, without = [] }: Shape = {}): Plan => {
  const dice = new Dice(seed)
  const kinds = kindsOf(dice)
  const setup = setupOf(dice, seed, kinds)
  const boxes = boxScriptOf(dice, setup, kinds, steps)
  const sockets = dice.chance(0.3) ? socketScriptOf(dice, setup, steps + 1, boxes.at(-1)?.atMs ?? 0) : []
  const replacing = seed >= FIRST_FULL_SEED && sockets.length === 0 && dice.chance(0.4)
    ? withReplacing(dice, socketScriptOf(dice, setup, steps + 1, boxes.at(-1)?.atMs ?? 0))
    : []
  const script = [...boxes, ...sockets, ...replacing].filter(({ operation }) => !without.includes(operation.kind))
  return { seed, setup, script: script.sort((a, b) => a.atMs - b.atMs) }
}
