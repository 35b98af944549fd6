/** The stored runs in `bench/results`: the lines of each in NAME.jsonl, and its command and machine in NAME.json. */
import { existsSync, readFileSync, writeFileSync } from "node:fs"
import { availableParallelism, cpus, totalmem } from "node:os"
import type { Runtime, RuntimeName } from "../scripts/runtimes.ts"
import { readRun } from "./compare.ts"
import type { Line } from "./measure.ts"

/** `quoted.ts` has the figures of each. */
export const RUN_NAMES = [
  "core",
  "reference",
  "entities",
  "wakes",
  "comparisons",
  "rooms",
  "editing",
  "tables",
  "others"
] as const

export type RunName = typeof RUN_NAMES[number]

export const isRunName = (name: string | undefined): name is RunName => RUN_NAMES.some((one) => one === name)

export interface About {
  readonly date: string
  readonly command: string
  readonly minutes: number
  readonly machine: string
  readonly versions: Partial<Readonly<Record<RuntimeName, string>>>
}

export interface Run extends About {
  readonly lines: ReadonlyArray<Line>
}

const fileOf = (name: RunName, extension: string): URL => new URL(`results/${name}.${extension}`, import.meta.url)

export const machine = (): string => {
  const isVirtual = existsSync("/proc/cpuinfo") && /\bhypervisor\b/.test(readFileSync("/proc/cpuinfo", "utf8"))
  const model = cpus()[0]?.model.replaceAll(/\((R|TM)\)/g, "").trim() ?? "unknown"
  const memory = Math.round(totalmem() / 2 ** 30)
  return `a ${isVirtual ? "virtual " : ""}machine with ${availableParallelism()} cores (${model}) and ${memory} GiB`
}

/** Describes a run that has just ended on this machine. */
export const aboutRun = (args: ReadonlyArray<string>, runtimes: ReadonlyArray<Runtime>, minutes: number): About => ({
  date: new Date().toISOString().slice(0, 10),
  command: ["npm run bench", ...args.length > 0 ? ["--", ...args] : []].join(" "),
  minutes: Number(minutes.toFixed(1)),
  machine: machine(),
  versions: Object.fromEntries(runtimes.map(({ name, version }) => [name, version]))
})

export const saveRun = (name: RunName, { lines, ...about }: Run): void => {
  writeFileSync(fileOf(name, "jsonl"), lines.map((line) => `${JSON.stringify(line)}\n`).join(""))
  writeFileSync(fileOf(name, "json"), `${JSON.stringify(about, null, 2)}\n`)
}

export const loadRun = (name: RunName): Run => ({
  ...JSON.parse(readFileSync(fileOf(name, "json"), "utf8")) as About,
  lines: readRun(readFileSync(fileOf(name, "jsonl"), "utf8"))
})
