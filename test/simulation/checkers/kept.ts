/**
 * If `resolveConflict` merges states, every acknowledged change is in the final state, unless its holder crashed or
 * left, or the process was deleted. With `"eachCall"`, the change also survives the loss of up to two nodes together,
 * under any network faults, unless the holder and all its replicas are lost together, or the holder is evicted.
 */
import { REPLICAS } from "../nodes.ts"
import { type Acknowledged, type Departure, isUnknown, type Oracle, type State } from "../oracle.ts"
import type { Checker } from "./checker.ts"

export const excuses = {
  ended: "the name was unregistered",
  absent: "the name doesn't run in the end",
  unreplicated: "its holder crashed or left, without snapshots",
  all: "its holder and every node that it saw were lost at once",
  many: "its holder and two more nodes were lost at once",
  evicted: "its holder was evicted"
} as const

/** Nodes that have departed at once, and the nodes that could have had the state before. */
interface Outage {
  readonly departures: ReadonlyArray<Departure>
  readonly nodes: ReadonlyArray<string>
}

/** Divides the time since a change was made at the moments when the cluster had recovered. */
const outagesSince = (oracle: Oracle, { handledMs, nodes }: Acknowledged): ReadonlyArray<Outage> => {
  const starts = [{ atMs: handledMs, nodes }, ...oracle.recoveries.filter(({ atMs }) => atMs > handledMs)]
  return starts.map(({ atMs: sinceMs, nodes }, index) => {
    const untilMs = starts[index + 1]?.atMs ?? Infinity
    return { nodes, departures: oracle.departures.filter(({ atMs }) => atMs >= sinceMs && atMs < untilMs) }
  })
}

const excuseOfOutage = ({ departures, nodes }: Outage, name: string): string | undefined => {
  const holders = departures.filter(({ held }) => held.includes(`Cells/${name}`))
  if (holders.some(({ how }) => how === "evicted")) return excuses.evicted
  if (!holders.some(({ how }) => how === "lost")) return undefined
  const gone = new Set(departures.map(({ node }) => node))
  if (nodes.every((node) => gone.has(node))) return excuses.all
  return gone.size > REPLICAS ? excuses.many : undefined
}

/**
 * Whether the registration that made the change may have been ended. The end may come from a side that did not see the
 * change, even before it was made; later registrations are safe from it.
 */
const hasEnded = (oracle: Oracle, { name, registration }: Acknowledged, last: State | undefined): boolean =>
  last?.asked !== registration &&
  oracle.asked.some(({ endedMs, operation, outcome }) =>
    operation.sworm === "Cells" && operation.name === name &&
    (operation._tag === "Unregister" || operation._tag === "Forget") &&
    (isUnknown(outcome) || (outcome?._tag === "Done" && endedMs! >= oracle.asked[registration]!.sinceMs))
  )

const excuseOf = (oracle: Oracle, change: Acknowledged, last: State | undefined): string | undefined => {
  if (hasEnded(oracle, change, last)) return excuses.ended
  // `registrations` decides whether it has to run
  if (last === undefined) return excuses.absent
  if (oracle.keepsEachCall) {
    return outagesSince(oracle, change).map((outage) => excuseOfOutage(outage, change.name)).find(Boolean)
  }
  const isLost = oracle.lost.some(({ atMs, name, sworm }) =>
    sworm === "Cells" && name === change.name && atMs >= change.handledMs
  )
  return isLost ? excuses.unreplicated : undefined
}

/** Tells apart the changes that have had to outlive a node, which are what `"eachCall"` is for. */
const unitOf = (oracle: Oracle, { handledMs, name }: Acknowledged): string => {
  const hasOutlived = oracle.keepsEachCall &&
    oracle.departures.some(({ atMs, held }) => atMs >= handledMs && held.includes(`Cells/${name}`))
  return hasOutlived ? "changes on lost nodes" : "changes"
}

export const kept: Checker = {
  name: "kept",
  end: (_, oracle, judge) =>
    oracle.acknowledged.flatMap((change) => {
      const { message, name } = change
      const living = oracle.living.find((copy) => copy.sworm === "Cells" && copy.name === name)
      const last = living === undefined ? undefined : oracle.stateOf(living)
      const isKept = last?.messages.includes(message) === true
      return judge({
        unit: unitOf(oracle, change),
        id: message,
        violations: isKept ? [] : [`forgotten: ${name} answered ${message}, and has lost it`],
        excuse: excuseOf(oracle, change, last)
      })
    })
}
