/** What a seed decides: the nodes, the kernels that they share, and the faults. */
import { mix32 } from "../../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"

export interface Setup {
  /** The nodes of each kernel, a letter for each. */
  readonly kernels: ReadonlyArray<string>
  /** The nodes that have `evictOnSuspicion`. */
  readonly suspicious?: string
  /** Whether silent connections end, and nodes relay for each other. */
  readonly relays?: boolean
}

export const DEATHS = ["kill", "exit", "exitUnheard", "slowExit"] as const
export const STORE_FAULTS = ["storeRefuses", "storeSilent", "lostAnswers", "slowStore", "slowWatch"] as const
const OTHER_FAULTS = ["preventedExit", "cut", "reset", "reject", "isolate", "stall"] as const

export interface Fault {
  /** `reject` is a firewall between the node and its peers; that of `isolate` also blocks the store. */
  readonly kind: (typeof DEATHS | typeof STORE_FAULTS | typeof OTHER_FAULTS)[number]
  /** The duration; after a death, the time until the restart. */
  readonly forMs: number
  /** The other end of a cut. */
  readonly to?: string
  /** The delay of the last frame. */
  readonly lateMs?: number
  readonly hasNewId?: boolean
  /** Whether a fault of the store hits all nodes. */
  readonly hitsAll?: boolean
}

export interface Step {
  readonly atMs: number
  readonly node: string
  readonly operation: Fault
}

export interface Plan {
  readonly seed: number
  readonly setup: Setup
  readonly script: ReadonlyArray<Step>
}

/** The first fault is the only one for this long, so that its cost can be judged. */
export const ALONE_MS = 5000

export const nodesOf = ({ kernels }: Setup): ReadonlyArray<string> => [...kernels.join("")]

export const hasOption = ({ suspicious = "" }: Setup, node: string): boolean => suspicious.includes(node)

export const allSuspect = (setup: Setup): boolean => nodesOf(setup).every((node) => hasOption(setup, node))

export const isOneOf = (kinds: ReadonlyArray<Fault["kind"]>, { operation }: Step): boolean =>
  kinds.includes(operation.kind)

export const planOf = (seed: number): Plan => {
  const random = seededRandom(mix32(seed ^ 0xe71c))
  const pick = <A>(all: ReadonlyArray<A>): A => all[Math.floor(random() * all.length)]!
  const kernels = pick([["a"], ["a", "b"], ["abc"], ["ab", "c"], ["ab", "c"], ["a", "b", "c"], ["a", "b", "c"]])
  const nodes = nodesOf({ kernels })
  const setup = {
    kernels,
    suspicious: pick(["", "", "abc", "abc", "ac"]),
    relays: random() < 0.7
  }
  const faultOf = (kind: Fault["kind"]): Fault => ({
    kind,
    forMs: pick([20, 300, 700, 2000, 4000, 4000, 11_000]),
    ...kind === "cut" && { to: pick(nodes) },
    ...(kind === "exit" || kind === "preventedExit") && { lateMs: pick([0, 0, 30, 600]) },
    ...DEATHS.some((one) => one === kind) && { hasNewId: random() < 0.5 },
    ...STORE_FAULTS.some((one) => one === kind) && { hitsAll: random() < 0.5 }
  })
  const first = pick([...DEATHS, "stall", "stall", "reject", "isolate"] as const)
  const script = [{ atMs: Math.floor(random() * 2000), node: pick(nodes), operation: faultOf(first) }]
  // Most faults hit one node, and closely follow each other, since a wrong eviction needs several.
  const victim = pick(nodes)
  for (
    let atMs = script[0]!.atMs + ALONE_MS;
    script.length < 8;
    atMs += Math.floor(random() * pick([5, 100, 700, 3000]))
  ) {
    const kind = pick([...DEATHS, ...STORE_FAULTS, ...OTHER_FAULTS, ...OTHER_FAULTS])
    script.push({ atMs, node: random() < 0.5 ? victim : pick(nodes), operation: faultOf(kind) })
  }
  return { seed, setup, script }
}
