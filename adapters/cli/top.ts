/**
 * The output of `sworm top`: the load of the nodes, and the processes with the most waiting messages and the slowest
 * calls.
 */
import type { Conditions } from "../../src/services/inspection/conditions.ts"
import { inMs } from "../observe/slowCalls.ts"
import { bad, table } from "./output.ts"

/** Control sequence that clears the terminal. */
export const CLEAR = "\u001b[H\u001b[J"
const MIB = 1024 * 1024
const BUSIEST = 10
const SLOWEST = 5

export interface LoadSample {
  readonly atMs: number
  readonly nodes: Conditions
}

/** A node's use of one processor between two samples. */
const cpuOf = (node: string, now: LoadSample, before: LoadSample): string => {
  const find = ({ nodes }: LoadSample): number | undefined => {
    const one = nodes.find((one) => one.node === node)
    return one === undefined || "error" in one ? undefined : one.cpuMs
  }
  const [since, until] = [find(before), find(now)]
  // the counter of a restarted node starts at 0 again
  if (since === undefined || until === undefined || until < since) return "-"
  return `${Math.round(100 * (until - since) / (now.atMs - before.atMs))} %`
}

/** The messages or processes with the slowest calls on average, and the part that takes most of that time. */
const slowest = ({ nodes }: LoadSample, which: "messages" | "processes"): ReadonlyArray<string> => {
  const rows = nodes.flatMap((one) =>
    "error" in one ? [] : (one.times?.[which] ?? []).map((times) => ({ ...times, node: one.node }))
  ).sort((a, b) => b.ms - a.ms).slice(0, SLOWEST).map((
    { calls, longestMs, message, mostly, ms, name, node, sworm }
  ) => [
    message ?? name,
    sworm,
    node,
    calls,
    inMs(ms),
    inMs(longestMs),
    mostly
  ])
  const first = which === "messages" ? "SLOWEST MESSAGES" : "SLOWEST PROCESSES"
  return rows.length === 0 ? [] : ["", table([first, "SWORM", "NODE", "CALLS", "TAKE", "AT MOST", "MOSTLY"], rows)]
}

export const loads = (now: LoadSample, before: LoadSample): string => {
  const head = ["NODE", "PROCESSOR", "MEMORY", "PROCESSES", "WAITING", "ANSWERS IN"]
  const rows = now.nodes.flatMap((one) =>
    "error" in one ? [] : [[
      one.node,
      cpuOf(one.node, now, before),
      `${Math.round(one.memoryBytes / MIB)} MiB`,
      one.processes,
      one.waiting,
      `${one.answeredInMs} ms`
    ]]
  )
  const silent = now.nodes.flatMap((one) => "error" in one ? [bad(table([one.node, one.error], []))] : [])
  const busiest = now.nodes.flatMap((one) =>
    "error" in one ? [] : one.busiest.map(({ name, sworm, waiting }) => [name, sworm, one.node, waiting] as const)
  ).sort((a, b) => b[3] - a[3]).slice(0, BUSIEST)
  return [
    table(head, rows),
    ...silent,
    ...busiest.length === 0 ? [] : ["", table(["PROCESS", "SWORM", "NODE", "WAITING"], busiest)],
    ...slowest(now, "messages"),
    ...slowest(now, "processes")
  ].join("\n")
}
