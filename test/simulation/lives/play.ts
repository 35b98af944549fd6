/**
 * This workload continually registers and deletes two durable processes. A life (docs/internals/storage.md#lives) ends
 * through `unregister`, `stop` in a handler or in `run`, an expired lease, or the crash of a temporary process. Each
 * process holds a list, and can have aliases, groups, metadata, timers, sends and a collection.
 *
 * In some runs, a device also adopts a name for each of its sockets. To include adoptions with `replace`, pass
 * `--from 30000`. A run uses a strict backend with the timings of `Setup` on PostgreSQL, gossip, or a single node.
 *
 * In addition to random faults, targeted outages hit the node of a process that is about to be deleted. After the
 * faults, an audit renews and calls each name from every node, kills all nodes, and registers the names again.
 *
 * `checkers.ts` says what must hold. `npm test -- --suite all` runs 120 fixed seeds.
 *
 *   npm run sim -- --lives --seeds 500 --brief
 *   npm run sim -- --lives --from 47 --seeds 1 --kind lost --without reset,adopt
 *
 * In a history, the line `5100..5103 a: append x 2 -> life 1 [1,2]` describes request 2 from node a, with the times of
 * its start and its response. `life 1` means that request 1 registered the responding process. To keep a failure as a
 * test, copy its setup and its shortest script to `play.test.ts`.
 */
import process from "node:process"
import type { Result } from "../simulate.ts"
import { Tally } from "../tally.ts"
import { Audit, PATIENCE_MS } from "./audit.ts"
import { checkers } from "./checkers.ts"
import { Cluster } from "./cluster.ts"
import { Faults, LATE_MS } from "./faults.ts"
import type { Plan, Request } from "./plan.ts"
import { linesOf, storyOf, violationOf } from "./report.ts"

/** The time of a script's first step, by which the cluster has formed. */
const START_MS = 5000
/** The limit of pending requests from one node to one name. More would make the search for an order too long. */
const MAX_PENDING = 2

const hasRoom = ({ pending }: Cluster, node: string, { kind, name }: Request): boolean =>
  kind === "close" ||
  pending.filter(({ request, running }) => running.node === node && request.name === name).length < MAX_PENDING

const runScript = async (cluster: Cluster, { script, setup }: Plan): Promise<void> => {
  const faults = new Faults(cluster)
  for (const node of setup.nodes) cluster.start(node)
  await cluster.pass(START_MS)
  for (const { atMs, node, operation } of script) {
    await cluster.world.timeline.pass(START_MS + atMs)
    if ("forMs" in operation) faults.inject(node, operation)
    else if (hasRoom(cluster, node, operation)) cluster.send(node, operation)
  }
  await cluster.pass(2000)
  cluster.isCalm = true
  faults.calm()
}

/** Waits for late writes, for all nodes, and for the answers to the script's requests. */
const settle = async (cluster: Cluster): Promise<void> => {
  const { faults, setup, world } = cluster
  if (faults.length > 0) await cluster.pass(LATE_MS + 2000)
  await cluster.pass(PATIENCE_MS, () => cluster.pending.length === 0 && world.ready.length === setup.nodes.length)
  for (const sent of cluster.pending) cluster.stuck.add(sent)
}

const playAndJudge = async (plan: Plan, verbose: boolean): Promise<Result> => {
  const cluster = new Cluster(plan)
  await runScript(cluster, plan)
  const calmMs = cluster.nowMs
  await settle(cluster)
  await new Audit(cluster).run()

  const { history, unstarted, world } = cluster
  const tally = new Tally()
  const stories = new Map<string, string>()
  for (const { check, name, unit, units } of checkers) {
    const findings = check(history)
    for (const finding of findings) stories.set(violationOf(finding), storyOf(history, finding))
    for (const id of units(history)) {
      tally.judgeOf(name)({ unit, id, violations: findings.filter(({ at }) => at === id).map(violationOf) })
    }
  }
  return {
    violations: [...stories.keys(), ...[...unstarted].map((node) => `unstarted: ${node} is down after the faults`)],
    stories,
    hash: world.trace.hash,
    trace: verbose ? linesOf(history) : [],
    settledMs: Math.round(cluster.nowMs - calmMs),
    counts: tally.counts
  }
}

/** Sworm throws its internal errors outside the simulation. They count as violations, so that a run of many seeds goes on. */
export const play = async (plan: Plan, verbose = false): Promise<Result> => {
  const errors = new Set<string>()
  const note = ({ message }: Error): void => void errors.add(`internal: ${message}`)
  process.on("uncaughtException", note)
  const result = await playAndJudge(plan, verbose).finally(() => process.off("uncaughtException", note))
  return { ...result, violations: [...errors, ...result.violations] }
}
