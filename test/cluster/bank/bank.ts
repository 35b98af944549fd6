/**
 * A run of the bank on three operating-system processes. Clients make deposits and transfers, set timers and close accounts
 * under faults. Then nobody calls: timers have to fire and sends have to be settled by themselves. Then all accounts are
 * audited, and again after all nodes were killed.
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
