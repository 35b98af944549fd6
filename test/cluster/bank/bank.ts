/**
 * Three nodes on Deno, Bun and Node run durable accounts. For
 * ten minutes, up to 25 orders arrive each second: deposits with idempotency keys, timers, transfers, retries, and
 * orders to open and close accounts. The transfers are generated as in the simulated bank (`test/simulation/bank`).
 *
 * The seed determines the faults, which overlap. Nodes are killed, frozen for up to 12 s, disconnected for up to 24 s,
 * restarted in turn, and killed all together. The database is locked, down or frozen for a minute, or killed.
 * Afterwards, no client calls for at least 80 s, and until the stores have no pending sends, so timers must fire and
 * sends must settle by themselves. The accounts are then audited, and audited again after all nodes were killed.
 *
 * Each account also keeps its amounts in a collection, which must add up to the balance at every seventh deposit and in
 * each audit. Every second start of a node uses `groupCommit`.
 *
 * The judge (`judge.ts`) compares the clients' log with the audits, and defines the violations and the counts of the
 * summary. It also fails a run in which too little has happened.
 *
 * The journals are in `.reports/bank`. `soak.ts` runs one setup with any seed.
 */
import { Effect } from "effect"
import { diceOf } from "../../linearizability/support.ts"
import type { NeverCame } from "../harness.ts"
import { audit } from "./audit.ts"
import { Clients } from "./clients.ts"
import type { Setup } from "./commands.ts"
import { startDatabase } from "./database.ts"
import { factsIn } from "./facts.ts"
import { causeFaults } from "./faults.ts"
import { openJournal } from "./journal.ts"
import type { Run } from "./log.ts"
import { IDS, startNodes } from "./nodes.ts"
import type { Pace } from "./pace.ts"
import { settle } from "./settle.ts"
import { Workload } from "./workload.ts"

export interface BankOptions {
  readonly setup: Setup
  readonly seed: number
  /** How long clients send orders, at least. */
  readonly forMs: number
  readonly pace: Pace
}

/** Returns what the judge needs, and the file of the run's journal. */
export const runBank = (
  { forMs, pace, seed, setup }: BankOptions
): Effect.Effect<Run & { readonly journal: string }, NeverCame> =>
  Effect.scoped(Effect.gen(function* () {
    const journal = openJournal("bank", `${setup}-${seed}`)
    const database = yield* startDatabase(setup)
    const nodes = yield* startNodes(setup, database.address, journal)
    const dice = diceOf(seed * 10)
    const clients = new Clients(nodes, dice, journal)
    const workload = new Workload(clients, dice, pace)

    yield* workload.open
    const storm = causeFaults(nodes, database, { seed, pace, journal, untilMs: Date.now() + forMs })
    const [faults] = yield* workload.during(Effect.all([storm, Effect.sleep(forMs)], { concurrency: "unbounded" }))
    yield* nodes.allReady

    journal.note("nobody calls")
    const calmMs = Date.now()
    yield* Effect.sleep(pace.timerMs[1] + pace.quietMs)
    const remains = yield* settle(clients, calmMs)
    journal.note("the first audit begins")
    const first = yield* audit(clients, workload, "after the faults")
    yield* nodes.kill(IDS, 0)
    yield* nodes.allReady
    journal.note("the second audit begins")
    const second = yield* audit(clients, workload, "after a last kill of all nodes")
    const facts = factsIn(journal.read())
    const { crashes } = nodes
    return { log: clients.log, audits: [first, second], faults, crashes, facts, remains, journal: journal.file }
  }))
