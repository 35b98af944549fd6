/**
 * The seeded faults of a bank. Those of nodes, of the network and of the database each have a sequence of their own, so
 * that they overlap: a node is killed during a split, or all restart while the database is away. The seed gives the order
 * and the durations; when a fault begins also depends on how long the nodes take to recover.
 */
import { Effect } from "effect"
import { diceOf } from "../../linearizability/support.ts"
import type { Dice } from "../../support/faultScripts.ts"
import type { NeverCame } from "../harness.ts"
import { isolate } from "../proxy.ts"
import type { Database } from "./database.ts"
import type { Journal } from "./journal.ts"
import { IDS, type Nodes } from "./nodes.ts"
import type { Pace } from "./pace.ts"

type Fault = (dice: Dice) => Effect.Effect<void, NeverCame>

interface Sequence {
  readonly faults: Readonly<Record<string, Fault>>
  readonly pauseMs: Pace["nodePauseMs"]
}

const sequencesOf = (nodes: Nodes, database: Database, pace: Pace, journal: Journal): ReadonlyArray<Sequence> => {
  const duration = (dice: Dice): number => dice.between(...pace.faultMs)
  const victim = (dice: Dice): string => {
    const id = dice.pick(IDS)
    journal.note(`the fault hits ${id}`)
    return id
  }
  const ofNodes: Sequence["faults"] = {
    nodeKilled: (dice) => nodes.kill([victim(dice)], duration(dice)),
    allKilled: (dice) => nodes.kill(IDS, duration(dice) / 4),
    nodeFrozen: (dice) => nodes.freeze(victim(dice), duration(dice)),
    rollingRestart: (dice) => Effect.forEach(dice.shuffled(IDS), nodes.replace, { discard: true })
  }
  const split: Fault = (dice) => {
    const id = victim(dice)
    const flow = dice.pick(["drop", "hold"] as const)
    isolate(nodes.network, id, IDS.filter((other) => other !== id), { says: flow, hears: flow })
    return Effect.ensuring(Effect.sleep(duration(dice) * 2), Effect.sync(nodes.network.heal))
  }
  const { faults, restart } = database
  const ofDatabase: Record<string, Fault> = restart === undefined ? {} : { databaseRestarted: () => restart }
  for (const [kind, fault] of Object.entries(faults)) {
    ofDatabase[kind] = () => Effect.scoped(Effect.andThen(fault, Effect.sleep(pace.awayMs)))
  }
  return [
    { faults: ofNodes, pauseMs: pace.nodePauseMs },
    { faults: { split }, pauseMs: pace.splitPauseMs },
    { faults: ofDatabase, pauseMs: pace.databasePauseMs }
  ]
}

export interface FaultOptions {
  readonly seed: number
  /** No fault begins after this time, unless its kind has not happened yet. */
  readonly untilMs: number
  readonly pace: Pace
  readonly journal: Journal
}

/** Causes faults and repairs each. Returns how often each kind has happened. */
export const causeFaults = Effect.fnUntraced(function* (
  nodes: Nodes,
  database: Database,
  { journal, pace, seed, untilMs }: FaultOptions
): Effect.fn.Return<Readonly<Record<string, number>>, NeverCame> {
  const sequences = sequencesOf(nodes, database, pace, journal)
  const counts = Object.fromEntries(sequences.flatMap(({ faults }) => Object.keys(faults).map((kind) => [kind, 0])))

  const follow = Effect.fnUntraced(function* ({ faults, pauseMs }: Sequence, at: number) {
    const dice = diceOf(seed * 10 + at + 1)
    while (true) {
      // each round has each kind once
      for (const kind of dice.shuffled(Object.keys(faults))) {
        const pause = dice.between(...pauseMs)
        if (counts[kind]! > 0 && Date.now() + pause > untilMs) return
        yield* Effect.sleep(pause)
        journal.note(`fault ${kind} begins`)
        yield* faults[kind]!(dice)
        journal.note(`fault ${kind} ends`)
        counts[kind]!++
      }
    }
  })
  yield* Effect.forEach(sequences, follow, { concurrency: "unbounded" })
  return counts
})
