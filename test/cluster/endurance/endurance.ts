/**
 * Six nodes use `Setup` on one PostgreSQL server. Deno, Bun and Node each have one node that is replaced, and one
 * _steady_ node that is never restarted. Every ten minutes, there is either a rolling deploy of the three replaceable
 * nodes, or a kill of one of them. Without a current Node, Deno runs the test and one more replaceable node, and there
 * are two steady nodes.
 *
 * Clients offer about 500 operations a minute, and retry with idempotency keys. The operations use calls, sends,
 * timers, inboxes, workflows, rooms and Yjs documents, and two projections write to SQL tables. The names keep
 * changing, but the live data stays the same size.
 *
 * Each minute, the test measures the steady nodes after a garbage collection, and all tables. The steady nodes differ
 * from the others in two ways, because two kinds of bounded growth look like a leak:
 *
 * - They run without JIT compilers, which keep adding machine code.
 * - Five of their histories and caches are smaller (`smallBuffers.ts`). At their usual sizes, these buffers would take
 *   an hour or more to fill.
 *
 * Afterwards, nobody calls until all carts, their inboxes and all executions have been deleted, and then the ledgers
 * and their projection are recounted. `judge.ts` says what must hold, and `soak.ts` says how to run the test.
 */
import { Effect } from "effect"
import { diceOf } from "../../linearizability/support.ts"
import { startServer } from "../../adapters/postgres/servers.ts"
import type { Journal } from "../bank/journal.ts"
import { Clients, settled } from "./clients.ts"
import { faultCount, faultEveryMs, type Run, type Sample, SAMPLE_EVERY_MS } from "./judge.ts"
import { startNodes } from "./nodes.ts"
import { PERMANENT } from "./plan.ts"
import { measure } from "./samples.ts"
import { RETENTION_MS } from "./shop.ts"
import { createReports, livingNames, reportRows } from "./tables.ts"
import { kinds } from "./tally.ts"
import { Workload } from "./workload.ts"

/**
 * An inbox remembers an id for up to twice the retention time. A due process that the scanner has missed is found within a
 * minute, and a second minute is for a slow machine.
 */
const DELETED_WITHIN_SECONDS = 2 * RETENTION_MS / 1000 + 120

export const runEndurance = (minutes: number, journal: Journal): Effect.Effect<Run, unknown> =>
  Effect.scoped(Effect.gen(function* () {
    const { url } = yield* startServer()
    journal.note(`the database is ${url}`)
    createReports(url)
    const nodes = yield* startNodes(url, journal)
    const clients = new Clients(nodes, diceOf(1), journal)
    const workload = new Workload(clients, Effect.sync(() => reportRows(url)))
    const samples: Array<Sample> = []
    const faults: Array<Run["faults"][number]> = []

    const beganMs = Date.now()
    const sleepUntil = (atMs: number) => Effect.suspend(() => Effect.sleep(Math.max(0, beganMs + atMs - Date.now())))
    const takeSample = Effect.map(measure(nodes.steady, url), (measurements) => {
      const operations = kinds.reduce((sum, kind) => sum + workload.ordered[kind].count, 0)
      samples.push({ atMs: Date.now() - beganMs, operations, created: workload.created, ...measurements })
      journal.note(`sample ${JSON.stringify(samples.at(-1))}`)
    })
    const causeFaults = Effect.gen(function* () {
      for (let at = 0; at < faultCount(minutes); at++) {
        const fault = at % 2 === 0 ? "deploy" : "kill"
        yield* sleepUntil((at + 0.5) * faultEveryMs(minutes))
        journal.note(`a ${fault} begins`)
        yield* nodes[fault]
        faults.push(fault)
      }
      yield* sleepUntil(minutes * 60_000)
    })
    yield* workload.offer(Effect.raceFirst(causeFaults, Effect.forever(Effect.delay(takeSample, SAMPLE_EVERY_MS))))

    journal.note("nobody calls")
    const living = yield* settled(
      Effect.sync(() => livingNames(url)),
      (names) => names.every((name) => PERMANENT.includes(name)),
      DELETED_WITHIN_SECONDS
    )
    const recounted = yield* workload.recount
    yield* takeSample
    const { failures, ordered } = workload
    const crashes = [...nodes.crashes]
    const [runtimes, { retries }] = [nodes.steady.map(({ runtime }) => runtime.name), clients]
    return { minutes, runtimes, ordered, recounted, retries, faults, failures, crashes, living, samples }
  }))
