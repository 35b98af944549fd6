/**
 * When two instances meet after a network partition, the one with the higher epoch stays. If the epochs are equal and
 * one instance was registered well before the other, the earlier one stays.
 */
import type { Oracle, Settled } from "../oracle.ts"
import type { Checker } from "./checker.ts"

/** Registrations this far apart have timestamps in the same order, unless a clock is wrong. */
const APART_MS = 5000

/** Why the other should have stayed, if it should. */
const objection = (oracle: Oracle, { loser, winner }: Settled): string | undefined => {
  if (loser.epoch !== winner.epoch) return loser.epoch > winner.epoch ? "its epoch is lower" : undefined
  const [mine, theirs] = [oracle.asked[winner.asked], oracle.asked[loser.asked]]
  if (mine === undefined || theirs === undefined) return undefined
  return theirs.endedMs !== undefined && theirs.endedMs + APART_MS < mine.sinceMs ? "it is younger" : undefined
}

/** Why the oracle doesn't know the order of two copies with the same epoch. */
const excuseOf = (oracle: Oracle, { loser, winner }: Settled): string | undefined => {
  if (loser.epoch !== winner.epoch) return undefined
  if (oracle.forgetful === "register") return "evicted nodes register again, with new timestamps"
  // two copies of one registration have two timestamps, unless it was started once and taken over, which the oracle
  // can't see
  if (loser.asked === winner.asked) return "both copies have one registration and one epoch"
  return oracle.faults.has("Jump") || oracle.faults.has("Drift") ? "clocks are wrong" : undefined
}

export const winners: Checker = {
  name: "winners",
  end: (_, oracle, judge) =>
    oracle.settled.flatMap((settled) => {
      const { loser, name, sworm, winner } = settled
      const why = objection(oracle, settled)
      const violations = why === undefined ? [] : [
        `winner: ${sworm}/${name} stayed at ${winner.node}@${winner.epoch}, not at ${loser.node}@${loser.epoch}: ${why}`
      ]
      return judge({ unit: "conflicts", id: settled, violations, excuse: excuseOf(oracle, settled) })
    })
}
