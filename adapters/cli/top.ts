/**
 * The output of `sworm top`: the load of the nodes, and the processes with the most waiting messages and the slowest
 * calls.
 */
import type { Conditions } from "../../src/services/inspection/conditions.ts"
import { formatMillis } from "../observe/slowCalls.ts"
import { red, table } from "./output.ts"

/** The control sequence that clears the terminal. */
export const CLEAR_SCREEN = "\u001b[H\u001b[J"
const MIB = 1024 * 1024
const MAX_BUSIEST = 10
const MAX_SLOWEST = 5

export interface LoadSample {
  readonly atMs: number
  readonly nodes: Conditions
}

/** Formats a node's CPU usage between two samples, as a percentage of one core. */
const formatCpuUsage = (node: string, now: LoadSample, before: LoadSample): string => {
  const cpuMsIn = ({ nodes }: LoadSample): number | undefined => {
    const report = nodes.find((report) => report.node === node)
    return report === undefined || "error" in report ? undefined : report.cpuMs
  }
  const [cpuMsBefore, cpuMsNow] = [cpuMsIn(before), cpuMsIn(now)]
  // No usage is shown if a sample is missing, or if the CPU time has decreased, which means that the node has
  // restarted.
  if (cpuMsBefore === undefined || cpuMsNow === undefined || cpuMsNow < cpuMsBefore) return "-"
  return `${Math.round(100 * (cpuMsNow - cpuMsBefore) / (now.atMs - before.atMs))} %`
}

/** Formats the messages or processes with the slowest calls on average, with the phase that takes most of that time. */
const formatSlowest = ({ nodes }: LoadSample, which: "messages" | "processes"): ReadonlyArray<string> => {
  const rows = nodes.flatMap((report) =>
    "error" in report ? [] : (report.times?.[which] ?? []).map((times) => ({ ...times, node: report.node }))
  ).sort((a, b) => b.ms - a.ms).slice(0, MAX_SLOWEST).map((
    { calls, longestMs, message, mostly, ms, name, node, sworm }
  ) => [
    message ?? name,
    sworm,
    node,
    calls,
    formatMillis(ms),
    formatMillis(longestMs),
    mostly
  ])
  const heading = which === "messages" ? "SLOWEST MESSAGES" : "SLOWEST PROCESSES"
  return rows.length === 0 ? [] : ["", table([heading, "SWORM", "NODE", "CALLS", "TAKE", "AT MOST", "MOSTLY"], rows)]
}

export const formatLoad = (now: LoadSample, before: LoadSample): string => {
  const head = ["NODE", "PROCESSOR", "MEMORY", "PROCESSES", "WAITING", "ANSWERS IN"]
  const rows = now.nodes.flatMap((report) =>
    "error" in report ? [] : [[
      report.node,
      formatCpuUsage(report.node, now, before),
      `${Math.round(report.memoryBytes / MIB)} MiB`,
      report.processes,
      report.waiting,
      `${report.answeredInMs} ms`
    ]]
  )
  const errorLines = now.nodes.flatMap((report) =>
    "error" in report ? [red(table([report.node, report.error], []))] : []
  )
  const busiestRows = now.nodes.flatMap((report) =>
    "error" in report
      ? []
      : report.busiest.map(({ name, sworm, waiting }) => [name, sworm, report.node, waiting] as const)
  ).sort((a, b) => b[3] - a[3]).slice(0, MAX_BUSIEST)
  return [
    table(head, rows),
    ...errorLines,
    ...busiestRows.length === 0 ? [] : ["", table(["PROCESS", "SWORM", "NODE", "WAITING"], busiestRows)],
    ...formatSlowest(now, "messages"),
    ...formatSlowest(now, "processes")
  ].join("\n")
}
