/**
 * Runs six nodes on PostgreSQL under a steady load, with deploys and kills in turn. Afterwards, nobody calls until all
 * carts, their inboxes and all executions have been deleted, and then the ledgers and their projection are recounted.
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
