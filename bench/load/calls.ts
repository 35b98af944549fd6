/** Answers a second against offered load. The clients are in this program, so a busy node doesn't slow their arrival. */
import { Effect } from "effect"
import { TIMINGS } from "../../src/util/time/defaultTimings.ts"
import { freePort } from "../../test/cluster/proxy.ts"
import { type Child, pause, until } from "../cluster/nodes.ts"
import { concurrently, median, rounded } from "../measure.ts"
import type { Point } from "../scale.ts"
import { type Commands, HANDLER_MS, newRound, STATE_BYTES, TIMEOUT_MS } from "./commands.ts"
import { startLink } from "./link.ts"

const NODES = 3
const RETRIES = 3
const PROBE_MS = 3000
const LINK_BYTES_PER_SECOND = 400_000

interface Trial {
  /** A prime, so that each name is called through each node. */
  readonly names: number
  /** In calls a second. */
  readonly capacity: number
  readonly timeoutMs: number
  readonly burstMs: number
  /** Answers are counted in this last part of a burst. */
  readonly countedMs: number
  readonly recoveryMs: number
}

const PROCESSORS: Trial = {
  names: 151,
  capacity: NODES * 1000 / HANDLER_MS,
  timeoutMs: TIMEOUT_MS,
  burstMs: 25_000,
  countedMs: 15_000,
  recoveryMs: 5000
}

/** One write of each name takes longer than the timeout, so mailboxes alone can't limit the queue. */
const LINK: Trial = {
  names: 503,
  capacity: LINK_BYTES_PER_SECOND / STATE_BYTES,
  timeoutMs: TIMINGS.callTimeout,
  burstMs: 90_000,
  countedMs: 75_000,
  recoveryMs: 30_000
}

/** Each call wakes its name. The state crosses the link three times: for the wake, the call and the sleep. */
const SLEEPERS: Trial = { ...LINK, capacity: LINK.capacity / 3 }
const IDLE_MS = 5000
const HOUR_MS = 3_600_000

type Nodes = ReadonlyArray<Child<Commands>>

interface Attempt {
  readonly startMs: number
  readonly endMs: number
  readonly outcome: string
}

const call = (nodes: Nodes, { names }: Trial, n: number): Promise<string> =>
  nodes[n % NODES]!.ask("call", `sheet-${n % names}`)

/** Offers a burst, and then half the capacity. Returns all attempts, with times since the burst began. */
const offer = async (nodes: Nodes, trial: Trial, perSecond: number): Promise<Array<Attempt>> => {
  const { burstMs, capacity, recoveryMs, timeoutMs } = trial
  const attempts: Array<Attempt> = []
  const since = performance.now()
  const now = (): number => performance.now() - since
  const client = async (n: number): Promise<void> => {
    for (let retry = 0;; retry++) {
      const [startMs, outcome, endMs] = [now(), await call(nodes, trial, n), now()]
      attempts.push({ startMs, endMs, outcome: endMs - startMs > timeoutMs ? "Timeout" : outcome })
      if (outcome === "Answered" || retry === RETRIES) return
      await pause(200 * 2 ** retry * (0.8 + 0.4 * Math.random()))
    }
  }
  const clients: Array<Promise<void>> = []
  for (let at = 0; at < burstMs + recoveryMs + PROBE_MS; at += 1000 / (at < burstMs ? perSecond : capacity / 2)) {
    const aheadMs = at - now()
    if (aheadMs > 0) await pause(aheadMs)
    clients.push(client(clients.length))
  }
  await Promise.all(clients)
  return attempts
}

const isAnswered = ({ outcome }: Attempt): boolean => outcome === "Answered"
const medianMs = (attempts: ReadonlyArray<Attempt>): number =>
  Math.round(median(attempts.map(({ endMs, startMs }) => endMs - startMs)))
const reportsOf = (nodes: Nodes) => Promise.all(nodes.map((node) => node.ask("report", null)))

const measureAt = async (nodes: Nodes, trial: Trial, offered: number): Promise<Point> => {
  const { burstMs, countedMs, recoveryMs } = trial
  await reportsOf(nodes)
  const attempts = await offer(nodes, trial, offered)
  const reports = await reportsOf(nodes)
  const counted = attempts.filter(({ endMs }) => endMs >= burstMs - countedMs && endMs < burstMs)
  const answered = counted.filter(isAnswered)
  const refused = counted.filter(({ outcome }) => outcome === "Overloaded")
  const after = attempts.filter(({ startMs }) => startMs >= burstMs + recoveryMs)
  const rate = (count: number): number => rounded(count * 1000 / countedMs)
  return {
    offered,
    answered: rate(answered.length),
    refused: rate(refused.length),
    failed: rate(counted.length - answered.length - refused.length),
    answerMs: medianMs(answered),
    refusalMs: medianMs(refused),
    leasesLost: reports.reduce((sum, { leasesLost }) => sum + leasesLost, 0),
    restarts: reports.reduce((sum, { starts }) => sum + starts, 0),
    heapMB: Math.max(...reports.map(({ heapMB }) => heapMB)),
    failedAfter: after.filter((attempt) => !isAnswered(attempt)).length,
    answerAfterMs: medianMs(after.filter(isAnswered))
  }
}

/** Waits until the nodes have met, and starts all names. */
const prepare = async (nodes: Nodes, trial: Trial): Promise<void> => {
  for (const node of nodes) {
    const metMs = await until(async () => await node.ask("members", null) === NODES, 30_000, 100)
    if (metMs === undefined) throw new Error("The nodes have not met")
  }
  let next = 0
  await concurrently(10, trial.names, () => call(nodes, trial, next++))
}

export const callsOn = async (backend: "gossip" | "postgres", database: string): Promise<Array<Point>> => {
  const round = newRound()
  try {
    const peers = (await Effect.runPromise(Effect.replicateEffect(freePort, NODES))).map((port) => `127.0.0.1:${port}`)
    await Promise.all(
      peers.map((listen) =>
        round.spawn([]).ask("hostSheets", { database, listen, ...backend === "gossip" && { peers } })
      )
    )
    await prepare(round.children, PROCESSORS)
    const points: Array<Point> = []
    for (const load of [0.5, 1, 2, 3]) {
      points.push(await measureAt(round.children, PROCESSORS, load * PROCESSORS.capacity))
    }
    return points
  } finally {
    await round.end()
  }
}

/** Three times what the link to PostgreSQL can carry. */
export const callsOverLink = async (names: "awake" | "asleep", database: string): Promise<Array<Point>> => {
  const [trial, idleMs] = names === "awake" ? [LINK, HOUR_MS] : [SLEEPERS, IDLE_MS]
  const [round, link] = [newRound(), await startLink(database)]
  try {
    await concurrently(NODES, NODES, () => round.spawn([`${idleMs}`]).ask("hostLargeSheets", { database: link.url }))
    await prepare(round.children, trial)
    if (names === "asleep") await pause(2 * IDLE_MS)
    link.narrow(LINK_BYTES_PER_SECOND)
    return [{ capacity: rounded(trial.capacity), ...await measureAt(round.children, trial, 3 * trial.capacity) }]
  } finally {
    await round.end()
    link.close()
  }
}
