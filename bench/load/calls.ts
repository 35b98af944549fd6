/** Answers a second against offered load. The clients are in this program, so a busy node doesn't slow their arrival. */
import { Effect } from "effect"
import { freePort } from "../../test/cluster/proxy.ts"
import { type Child, pause, until } from "../cluster/nodes.ts"
import { concurrently, median, rounded } from "../measure.ts"
import type { Point } from "../scale.ts"
import { type Commands, HANDLER_MS, newRound, TIMEOUT_MS } from "./commands.ts"

const NODES = 3
/** A prime, so that each name is called through each node. */
const NAMES = 151
const CAPACITY = NODES * 1000 / HANDLER_MS
const LOADS = [0.5, 1, 2, 3]
const RETRIES = 3
const BURST_MS = 25_000
/** Answers are counted in this last part of a burst. */
const COUNTED_MS = 15_000
const RECOVERY_MS = 5000
const PROBE_MS = 3000

type Nodes = ReadonlyArray<Child<Commands>>

interface Attempt {
  readonly startMs: number
  readonly endMs: number
  readonly outcome: string
}

const call = (nodes: Nodes, n: number): Promise<string> => nodes[n % NODES]!.ask("call", `sheet-${n % NAMES}`)

/** Offers a burst, and then half the capacity. Returns all attempts, with times since the burst began. */
const offer = async (nodes: Nodes, perSecond: number): Promise<Array<Attempt>> => {
  const attempts: Array<Attempt> = []
  const since = performance.now()
  const now = (): number => performance.now() - since
  const client = async (n: number): Promise<void> => {
    for (let retry = 0;; retry++) {
      const [startMs, outcome, endMs] = [now(), await call(nodes, n), now()]
      attempts.push({ startMs, endMs, outcome: endMs - startMs > TIMEOUT_MS ? "Timeout" : outcome })
      if (outcome === "Answered" || retry === RETRIES) return
      await pause(200 * 2 ** retry * (0.8 + 0.4 * Math.random()))
    }
  }
  const clients: Array<Promise<void>> = []
  for (let at = 0; at < BURST_MS + RECOVERY_MS + PROBE_MS; at += 1000 / (at < BURST_MS ? perSecond : CAPACITY / 2)) {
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

const measureAt = async (nodes: Nodes, offered: number): Promise<Point> => {
  await reportsOf(nodes)
  const attempts = await offer(nodes, offered)
  const reports = await reportsOf(nodes)
  const counted = attempts.filter(({ endMs }) => endMs >= BURST_MS - COUNTED_MS && endMs < BURST_MS)
  const answered = counted.filter(isAnswered)
  const refused = counted.filter(({ outcome }) => outcome === "Overloaded")
  const after = attempts.filter(({ startMs }) => startMs >= BURST_MS + RECOVERY_MS)
  const rate = (count: number): number => rounded(count * 1000 / COUNTED_MS)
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

export const callsOn = async (backend: "gossip" | "postgres", database: string): Promise<Array<Point>> => {
  const round = newRound()
  try {
    const peers = (await Effect.runPromise(Effect.replicateEffect(freePort, NODES))).map((port) => `127.0.0.1:${port}`)
    await Promise.all(
      peers.map((listen) =>
        round.spawn([]).ask("hostSheets", { database, listen, ...backend === "gossip" && { peers } })
      )
    )
    const nodes = round.children
    for (const node of nodes) {
      const metMs = await until(async () => await node.ask("members", null) === NODES, 30_000, 100)
      if (metMs === undefined) throw new Error(`The nodes on ${backend} have not met`)
    }
    let next = 0
    await concurrently(10, NAMES, () => call(nodes, next++))
    const points: Array<Point> = []
    for (const load of LOADS) points.push(await measureAt(nodes, load * CAPACITY))
    return points
  } finally {
    await round.end()
  }
}
