/**
 * How long the table of names holds the event loop while it grows, while names are deleted, and while it is compacted:
 * `node bench/nameTable.ts [NAMES]`. A step is 100 names, or one call that a node makes in the background.
 */
import { PerformanceObserver } from "node:perf_hooks"
import process from "node:process"
import type { NameEntry } from "../src/protocol/rules/claims.ts"
import { nameKey } from "../src/protocol/wire/entries.ts"
import { type ClaimShape, plainEntry } from "../src/protocol/wire/plainClaims.ts"
import { Replica } from "../src/protocol/rules/replica.ts"
import { pause } from "./cluster/nodes.ts"

const NAMES = Number(process.argv[2] ?? 10_000_000)
const STEP = 100
const LIMIT_MS = 10
/** Marks of erased keys are swept after this many steps, as if all nodes had seen them. */
const SWEPT_AFTER = 2000
const REPORTED_MS = 100

const own = `${Date.now()}/a`
const shape: ClaimShape = { sworm: "Counters", type: "Counter", restart: "permanent", registrant: own }
const replica = new Replica(own, () => {})

const entryOf = (seq: number): NameEntry =>
  plainEntry(shape, { version: 0, epoch: 1, start: seq, continuity: seq, seq }, { start: 0 }, undefined)

/** Pauses of the garbage collector, which are reported after the turn in which they happen. */
const pauses: Array<{ readonly startTime: number; readonly duration: number }> = []
new PerformanceObserver((list) => pauses.push(...list.getEntries())).observe({ entryTypes: ["gc"] })

/** Runs steps until one returns `false`, and prints their durations without the pauses. */
const measure = async (what: string, step: (at: number) => boolean): Promise<void> => {
  const beganMs = [performance.now()]
  for (let isMore = true; isMore; beganMs.push(performance.now())) isMore = step(beganMs.length - 1)
  await pause(REPORTED_MS)
  const took = Float64Array.from(beganMs.slice(1), (endMs, at) => endMs - beganMs[at]!)
  const during = pauses.splice(0).filter(({ startTime }) => startTime >= beganMs[0]! && startTime < beganMs.at(-1)!)
  for (const { duration, startTime } of during) took[beganMs.findLastIndex((ms) => ms <= startTime)]! -= duration
  took.sort()
  const ms = (share: number): number => Number(took[Math.ceil(share * took.length) - 1]!.toFixed(1))
  const tooLong = took.filter((one) => one > LIMIT_MS).length
  const longestPauseMs = Math.round(Math.max(0, ...during.map(({ duration }) => duration)))
  console.log(
    JSON.stringify({ what, steps: took.length, p999Ms: ms(0.999), longestMs: ms(1), tooLong, longestPauseMs })
  )
}

/** Acts on the names of a step; returns whether more follow. */
const forNames = (step: number, act: (at: number) => void): boolean => {
  for (let at = STEP * step; at < STEP * (step + 1); at++) act(at)
  return STEP * (step + 1) < NAMES
}

await measure("growth", (step) => forNames(step, (at) => replica.writeCold(shape.sworm, `name-${at}`, entryOf(at))))

await measure("deletion", (step) => {
  if (step % SWEPT_AFTER === 0) replica.sweep(replica.version(own))
  else replica.runCleanupBatch()
  // two of three names, so that each chunk is worth compacting and has much to copy
  return forNames(step, (at) => at % 3 !== 0 && replica.write(nameKey(shape.sworm, `name-${at}`), undefined))
})

await measure("compaction", () => replica.compactCold())
