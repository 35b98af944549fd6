/** The texts of the demo: what it is about to do, and what its result shows. */
import type { Runtime } from "../../scripts/runtimes.ts"
import { formatCount } from "./display.ts"

export interface Result {
  readonly records: number
  readonly processes: number
  readonly nodes: number
  readonly joined: number
  readonly killed: number
  readonly moved: number
  readonly failedCalls: number
  readonly wrongTotals: number
  readonly lostState: number
  readonly notAlive: number
  readonly repeatedCalls: number
  /** Records per second, of the replay alone. */
  readonly perSecond: number
  readonly snapshots: number
  readonly snapshotBytes: number
  readonly seconds: number
}

export interface NodeRow {
  readonly id: string
  readonly runtime: Pick<Runtime, "name" | "version">
  readonly processes: number
  readonly moved: number
}

export const isGood = ({ failedCalls, notAlive, wrongTotals }: Result): boolean =>
  notAlive === 0 && failedCalls === 0 && wrongTotals === 0

export const introduction = (flights: number, processes: number): string =>
  [
    `This demo counts ${formatCount(flights)} real flights on a gossip cluster of three nodes.`,
    `Each of the ${formatCount(processes)} airports and routes is a process with its totals in memory.`,
    "While the calls arrive, a fourth node joins, and then the first node is killed with kill -9.",
    "At the end, the demo compares every total with a plain recount."
  ].join("\n")

const tableRow = (node: string, runtime: string, processes: string, moved: string): string =>
  node.padEnd(8) + runtime.padEnd(14) + processes.padStart(13) + moved.padStart(13)

const failoverLines = ({ repeatedCalls, snapshotBytes, snapshots }: Result): ReadonlyArray<string> => [
  "To survive the kill, each process copied its changes to a second node.",
  `That took ${formatCount(snapshots)} snapshots, or ${(snapshotBytes / 1e6).toFixed(1)} MB.`,
  `The demo retried ${formatCount(repeatedCalls)} calls whose outcome was unknown.`
]

const verdict = (result: Result): string =>
  isGood(result)
    ? `No call failed, and all ${formatCount(result.processes)} totals are exact: nothing was lost or counted twice.`
    : `The demo has failed. Failed calls: ${result.failedCalls}. Processes that don't respond: ${result.notAlive}. ` +
      `Wrong totals: ${result.wrongTotals}, of which ${result.lostState} are too low.`

export const asText = (result: Result, rows: ReadonlyArray<NodeRow>): string =>
  [
    tableRow("node", "runtime", "processes now", "handed over"),
    ...rows.map(({ id, moved, processes, runtime }) =>
      tableRow(id, `${runtime.name} ${runtime.version}`, formatCount(processes), formatCount(moved))
    ),
    "",
    `The cluster counted ${formatCount(result.perSecond)} flights a second, with three calls for each flight.`,
    `Sworm moved a running process to another node ${formatCount(result.moved)} times, with its state.`,
    ...failoverLines(result),
    verdict(result)
  ].join("\n")
