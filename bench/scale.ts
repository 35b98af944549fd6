/**
 * Measures growth: with names, processes and nodes. Writes `bench/results/scale.json`; `bench/plot.ts` draws it.
 * `--only names,processes,nodes,rest,moves,calls,asleep,asleepOnPostgres,spread`
 * measures some and keeps the other results; `--to N`
 * limits the size, and `--missing` measures only points that have no result yet. `spread` registers names for at most `--seconds`.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { availableParallelism, cpus } from "node:os"
import process from "node:process"
import { parseArgs } from "node:util"
import { currentRuntimeName, findRuntime } from "../scripts/runtimes.ts"
import { cluster } from "./cluster/commands.ts"
import { failOver } from "./cluster/failover.ts"
import { leave } from "./cluster/leaving.ts"
import { hoard } from "./cluster/memory.ts"
import { threeAtRest } from "./cluster/rest.ts"
import { callSleeping, callSleepingOnPostgres } from "./cluster/sleeping.ts"
import { type Rates, SimulatedCluster } from "./cluster/simulatedCluster.ts"
import { callsWhileJoining, spreadOverThree } from "./cluster/wide.ts"

const { values: flags } = parseArgs({
  options: {
    only: { type: "string" },
    to: { type: "string", default: "Infinity" },
    missing: { type: "boolean", default: false },
    seconds: { type: "string", default: "1200" }
  }
})

/** A measurement of a curve: first the value that was varied, then the results. */
export type Point = Readonly<Record<string, number>>

export interface Scale {
  readonly date: string
  readonly machine: string
  readonly runtime: string
  readonly curves: Readonly<Record<string, ReadonlyArray<Point>>>
}

const file = new URL("./results/scale.json", import.meta.url)

const START_LIMIT_MS = 300_000

/** Measures how soon a joining node knows the names of another one, and their memory there. */
const joinWith = async (names: number): Promise<Point> => {
  await using round = cluster()
  const a = round.spawn(["--id", "a"])
  const { address } = await a.heard<{ readonly address: string }>("ready")
  await a.ask("register", { names, callers: 1 }, START_LIMIT_MS)
  const b = round.spawn(["--id", "b", "--client", "--wait", "--seeds", address], true)
  await b.heard("started")
  const before = await b.ask("usage", null)
  const beganMs = await b.ask("boot", null)
  const knowsMs = await b.ask("known", { names }) - beganMs
  const after = await b.ask("usage", null)
  // fails if one of them is missing
  await b.ask("visible", { names })
  const heldBy = ({ bufferBytes, heapBytes }: typeof after): number => bufferBytes + heapBytes
  return {
    names,
    ms: knowsMs,
    heldEach: (heldBy(after) - heldBy(before)) / names,
    cpuMs: after.cpuMs - before.cpuMs,
    rssBytes: after.rssBytes,
    bytesEach: (after.rssBytes - before.rssBytes) / names,
    heapEach: (after.heapBytes - before.heapBytes) / names
  }
}

const processesOf = async (names: number): Promise<Point> => {
  const { bytesEach, heapEach, rssBytes, startCpuMs, startMs } = await hoard(names)
  return { names, startMs, startCpuMs, rssBytes, bytesEach, heapEach }
}

const REST_SECONDS = 20

const atRest = ({ bytesPerSecond, cpuMsPerSecond, framesPerSecond }: Rates): Point => ({
  bytesPerSecond,
  framesPerSecond,
  cpuMsPerSecond
})

/**
 * Starts this many nodes in one program; measures their traffic at rest, and how soon all know of one change, and of a
 * thousand.
 */
const manyNodes = async (nodes: number): Promise<Point> => {
  const simulated = new SimulatedCluster(nodes)
  await simulated.form()
  const oneMs = await simulated.register(1)
  const before = process.cpuUsage()
  const thousandMs = await simulated.register(1000)
  const { system, user } = process.cpuUsage(before)
  // until updates about new members are no longer sent
  await simulated.pass(60 + nodes)
  return {
    nodes,
    oneMs,
    thousandMs,
    thousandCpuMs: (system + user) / 1000 / nodes,
    ...atRest(await simulated.rest(REST_SECONDS))
  }
}

const restWith = async (names: number): Promise<Point> => ({ names, ...atRest(await threeAtRest(names, REST_SECONDS)) })

const movesOf = async (names: number): Promise<Point> => {
  const failed = await failOver(names)
  const left = await leave(names)
  return {
    names,
    failoverNames: failed.names,
    failoverMs: failed.ms,
    failoverLost: failed.lost,
    leaveNames: left.names,
    leaveMs: left.ms,
    leaveLost: left.lost
  }
}

const callsOf = async (names: number): Promise<Point> => {
  const { joining, old } = await callsWhileJoining(names)
  return {
    names,
    oldP99Ms: old.p99Ms,
    oldStallMs: old.longestStallMs,
    joiningP99Ms: joining.p99Ms,
    joiningStallMs: joining.longestStallMs
  }
}

const sleepingOf = (names: number): Promise<Point> => Promise.resolve({ names, ...callSleeping(names) })

const sleepingOnPostgres = async (names: number): Promise<Point> => ({ names, ...await callSleepingOnPostgres(names) })

const spreadOf = async (names: number): Promise<Point> => ({
  ...await spreadOverThree(names, Number(flags.seconds) * 1000)
})

const curves: Readonly<Record<string, readonly [(value: number) => Promise<Point>, ReadonlyArray<number>]>> = {
  names: [joinWith, [1000, 3000, 10_000, 30_000, 100_000, 300_000, 1_000_000]],
  processes: [processesOf, [1000, 3000, 10_000, 30_000, 100_000, 300_000, 1_000_000]],
  nodes: [manyNodes, [3, 5, 10, 20, 50, 100, 200]],
  rest: [restWith, [100, 1000, 10_000, 100_000, 300_000]],
  moves: [movesOf, [300, 1000, 3000, 10_000, 30_000, 100_000]],
  calls: [callsOf, [100_000, 1_000_000]],
  asleep: [sleepingOf, [10_000, 1_000_000]],
  asleepOnPostgres: [sleepingOnPostgres, [10_000, 1_000_000]],
  spread: [spreadOf, [1_000_000, 3_000_000, 10_000_000]]
}
/** Takes long, and 15 GB of memory: measured only if it is named. */
const onRequest = ["spread"]

const measure = async (): Promise<void> => {
  const kept = existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as Scale).curves : {}
  const wanted = flags.only?.split(",") ?? Object.keys(curves).filter((name) => !onRequest.includes(name))
  const measured: Record<string, ReadonlyArray<Point>> = { ...kept }
  for (const [name, [measureAt, values]] of Object.entries(curves)) {
    if (!wanted.includes(name)) continue
    const points = flags.missing ? [...kept[name] ?? []] : []
    for (const value of values.filter((value) => value <= Number(flags.to))) {
      if (points.some((point) => Object.values(point)[0] === value)) continue
      const point = await measureAt(value)
      points.push(Object.fromEntries(Object.entries(point).map(([key, n]) => [key, Number(n.toPrecision(4))])))
      process.stderr.write(`${name}: ${JSON.stringify(points.at(-1))}\n`)
      measured[name] = points.sort((a, b) => Object.values(a)[0]! - Object.values(b)[0]!)
      write(measured)
    }
  }
}

const write = (measured: Scale["curves"]): void => {
  const scale: Scale = {
    date: new Date().toISOString().slice(0, 10),
    machine: `${availableParallelism()} cores, ${cpus()[0]?.model ?? "unknown"}`,
    runtime: `${currentRuntimeName} ${findRuntime(currentRuntimeName)?.version ?? ""}`,
    curves: measured
  }
  mkdirSync(new URL("./", file), { recursive: true })
  writeFileSync(file, `${JSON.stringify(scale, null, 2)}\n`)
}

await measure()
process.exit(0)
