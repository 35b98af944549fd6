/**
 * This workload runs up to three nodes on a strict backend, with and without `evictOnSuspicion`. Some nodes share a
 * kernel. Each run has eight faults during steady writes, drawn from kills and exits with restarts, lost or late final
 * frames, prevented exits, one-way link failures, connection resets, rejecting firewalls, stalls, and store failures.
 * The first fault is the only one for five seconds, so that the checkers can judge its cost.
 *
 * The proofs that a node has died are simulated, so this workload doesn't test the proofs of the WebSocket transport.
 *
 *   npm run sim -- --evictions --seeds 2000 --brief
 */
import { Effect } from "effect"
import type { Result } from "../simulate.ts"
import { Tally } from "../tally.ts"
import { type Audit, checkers } from "./checkers.ts"
import { Cluster } from "./cluster.ts"
import { inject } from "./faults.ts"
import type { Plan } from "./plan.ts"
import { add, NAMES, read } from "./program.ts"

const WRITE_EVERY_MS = 500
const CALM_MS = 2000
const PATIENCE_MS = 60_000

export const simulate = async ({ script, seed, setup }: Plan, verbose = false): Promise<Result> => {
  const cluster = new Cluster(seed, setup)
  const { nodes, world } = cluster
  await cluster.form()
  for (const { atMs, node, operation } of script) cluster.after(atMs, () => inject(cluster, node, operation))
  const calmMs = cluster.nowMs + Math.max(0, ...script.map(({ atMs, operation }) => atMs + operation.forMs)) + CALM_MS
  const answered = new Map(NAMES.map((name) => [name, [] as Array<string>]))
  for (let op = 0; cluster.nowMs < calmMs; op++) {
    const [name, node] = [NAMES[op % NAMES.length]!, nodes[(op + Math.floor(op / NAMES.length)) % nodes.length]!]
    world.run(node, Effect.map(add(name, `${op}`), () => answered.get(name)!.push(`${op}`)))
    await cluster.pass(WRITE_EVERY_MS)
  }

  await cluster.pass(PATIENCE_MS, () => world.ready.length === nodes.length)
  const audits: Array<Audit> = []
  for (const [at, name] of NAMES.entries()) {
    const acknowledged = [...answered.get(name)!]
    const running = world.run(nodes[at % nodes.length]!, Effect.eventually(Effect.delay(read(name), 100)))
    await cluster.pass(PATIENCE_MS, () => running?.exit !== undefined)
    audits.push({ name, acknowledged, stored: running?.exit?._tag === "Success" ? running.exit.value : undefined })
  }

  const tally = new Tally()
  return {
    violations: checkers.flatMap(({ check, name, unit }) =>
      check(cluster, audits).flatMap((verdict, id) => tally.judgeOf(name)({ ...verdict, id, unit }))
    ),
    hash: world.trace.hash,
    trace: verbose ? [JSON.stringify(setup), ...world.trace.lines] : [],
    settledMs: Math.round(cluster.nowMs - calmMs),
    counts: tally.counts
  }
}
