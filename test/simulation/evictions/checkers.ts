/**
 * The checkers of early eviction require that no two nodes run a process at the same time, that no living node is
 * evicted, and that each acknowledged write is stored once. A stall of up to 4 s must restart nothing, and a failover
 * must follow within 1 s of the evidence of a death. Two cases are excused:
 *
 * - Instances may overlap if a node is suspended beyond its lease or after its last frame.
 * - With `evictOnSuspicion`, a living node may be evicted if a firewall rejects connections to it while the node stalls
 *   or its store has a fault. Instances may then overlap, too.
 */
import type { Verdict } from "../tally.ts"
import { type Cluster, type Holding, LEASE_MS, type Run } from "./cluster.ts"
import { SLOW_EXIT_MS } from "./faults.ts"
import { allSuspect, ALONE_MS, DEATHS, type Fault, hasOption, isOneOf, type Step, STORE_FAULTS } from "./plan.ts"
import { NAMES } from "./program.ts"

/** The writes to a name that were acknowledged, and those that it has in the end, if it answers. */
export interface Audit {
  readonly name: string
  readonly acknowledged: ReadonlyArray<string>
  readonly stored: ReadonlyArray<string> | undefined
}

type Check = (cluster: Cluster, audits: ReadonlyArray<Audit>) => ReadonlyArray<Omit<Verdict, "id" | "unit">>

/** The limit from the first evidence of a death to the start of all successors. */
const FAILOVER_MS = 1000
/** After a fault of the store, a node's watch may back off for this long. */
const RECOVERY_MS = 3000
/** A request to a silent store fails after this long. */
const SILENCE_MS = 10_000

const unless = (holds: boolean, violation: string): ReadonlyArray<string> => holds ? [] : [violation]

/** Whether a node had one of these faults at a time, or within `beforeMs` before it. */
const suffered = (
  { faults }: Cluster,
  { node }: Run,
  kinds: ReadonlyArray<Fault["kind"]>,
  atMs: number,
  beforeMs: number
): boolean =>
  faults.some((fault) => {
    const { forMs, hitsAll, kind } = fault.operation
    const endMs = fault.atMs + forMs + (kind === "slowExit" ? SLOW_EXIT_MS : 0) +
      (kind === "storeSilent" ? SILENCE_MS : 0)
    return kinds.includes(kind) && (hitsAll || fault.node === node) && fault.atMs <= atMs && atMs <= endMs + beforeMs
  })

/** Whether a node has the option, and each node without it may have been no member at a time. */
const maySuspect = (cluster: Cluster, suspect: Run, atMs: number): boolean => {
  const absences = [...DEATHS, ...STORE_FAULTS, "preventedExit", "isolate", "stall"] as const
  return hasOption(cluster.setup, suspect.node) &&
    cluster.runs.every((run) =>
      hasOption(cluster.setup, run.node) || suffered(cluster, run, absences, atMs, RECOVERY_MS)
    )
}

const excuseOfOverlap = (cluster: Cluster, { atMs, rivals, run }: Holding): string | undefined => {
  if (rivals.length === 0) return undefined
  const evictionOf = (one: Run) =>
    cluster.evictions.findLast((it) => it.run === one && it.atMs <= atMs && atMs < it.atMs + LEASE_MS)
  if ([run, ...rivals].some((one) => hasOption(cluster.setup, one.node) && evictionOf(one)?.wasAlive)) {
    return "a living suspect was evicted"
  }
  if (!rivals.every((one) => suffered(cluster, one, ["stall", "slowExit"], atMs, 1))) return undefined
  return rivals.some(evictionOf)
    ? "the holder is blocked after its last frame"
    : "the holder is stalled beyond its lease"
}

const exclusive: Check = (cluster) =>
  cluster.holdings.map((holding) => {
    const { atMs, name, rivals, run, use } = holding
    return {
      violations: rivals.map(({ node }) =>
        `overlap: ${run.node} begins a ${use} of ${name} at ${atMs} ms, while ${node} holds it`
      ),
      excuse: excuseOfOverlap(cluster, holding)
    }
  })

const living: Check = (cluster) =>
  cluster.evictions.map(({ atMs, run, wasAlive }) => {
    const isRefused = cluster.runs.some((one) => suffered(cluster, one, ["reject", "isolate"], atMs, RECOVERY_MS))
    const isMute = suffered(cluster, run, [...STORE_FAULTS, "isolate", "stall"], atMs, RECOVERY_MS)
    return {
      violations: unless(!wasAlive, `evicted: ${run.node} lives at ${atMs} ms`),
      excuse: wasAlive && maySuspect(cluster, run, atMs) && isRefused && isMute
        ? "a suspect could not answer"
        : undefined
    }
  })

/** The first fault, unless another one follows closely. */
const loneFault = ({ faults: [first, second] }: Cluster): Step | undefined =>
  second === undefined || second.atMs - first!.atMs >= ALONE_MS ? first : undefined

const startsWithin = ({ holdings }: Cluster, fromMs: number, forMs: number): ReadonlyArray<Holding> =>
  holdings.filter(({ atMs, use }) => use === "resource" && fromMs <= atMs && atMs < fromMs + forMs)

const stalls: Check = (cluster) => {
  const fault = loneFault(cluster)
  if (fault?.operation.kind !== "stall" || fault.operation.forMs > 4000) return []
  return [{
    violations: startsWithin(cluster, fault.atMs, ALONE_MS).map(({ name }) => `restarted: ${name}, by a short stall`)
  }]
}

/** The time after a death at which some node has evidence of it. */
const evidenceMs = (cluster: Cluster, { node, operation: { forMs, kind, lateMs = 0 } }: Step): number => {
  const isHeard = kind === "exit" || kind === "slowExit"
  const hasWitness = cluster.kernelOf(node).length > 1 ||
    (cluster.nodes.length > 1 && (isHeard || allSuspect(cluster.setup)))
  return (kind === "slowExit" ? SLOW_EXIT_MS : lateMs) + (hasWitness ? 0 : forMs)
}

const failovers: Check = (cluster) => {
  const fault = loneFault(cluster)
  if (fault === undefined || !isOneOf(DEATHS, fault)) return []
  const limitMs = evidenceMs(cluster, fault) + FAILOVER_MS
  if (limitMs > ALONE_MS) return []
  const [before, after] = [startsWithin(cluster, 0, fault.atMs), startsWithin(cluster, fault.atMs, limitMs)]
  return NAMES.filter((name) => before.findLast((one) => one.name === name)?.run.node === fault.node).map((name) => ({
    violations: unless(after.some((one) => one.name === name), `slow: ${name} has not started within ${limitMs} ms`)
  }))
}

const writes: Check = (_, audits) =>
  audits.map(({ acknowledged, name, stored }) => ({
    violations: stored === undefined ? [`stuck: ${name} doesn't answer after the faults`] : [
      ...acknowledged.filter((op) => !stored.includes(op)).map((op) => `lost: write ${op} to ${name}`),
      ...stored.filter((op, at) => stored.indexOf(op) !== at).map((op) => `doubled: write ${op} to ${name}`)
    ]
  }))

export const checkers = [
  { name: "exclusive", unit: "uses of names", check: exclusive },
  { name: "living", unit: "evictions", check: living },
  { name: "stalls", unit: "short stalls", check: stalls },
  { name: "failovers", unit: "names of dead nodes", check: failovers },
  { name: "writes", unit: "accounts", check: writes }
] as const
