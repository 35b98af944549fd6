/** A suspicion is written as a timer that is never due: earlier releases refuse further fields of a claim, but keep that. */
import type { Extras, Timer } from "../rules/claims.ts"
import type { Suspicion } from "../rules/suspicion.ts"
import { asArray, asCount, asFlag, asMillis, asText } from "./reading.ts"

const ID = "\nsuspicion"
/** The year 9000. */
const NEVER_MS = 221_845_392_000_000

const asTimer = ({ atMs, attempt, deaths, deathsApart, mark, takeovers, trialMs, untilMs }: Suspicion): Timer => ({
  id: ID,
  atMs: NEVER_MS,
  everyMs: undefined,
  tag: "",
  payload: [
    takeovers,
    atMs,
    trialMs,
    attempt,
    deaths,
    deathsApart,
    untilMs,
    mark?.attempt ?? null,
    mark?.isApart === true
  ]
})

const fromTimer = ({ payload }: Timer): Suspicion => {
  const [takeovers, atMs, trialMs, attempt, deaths, deathsApart, untilMs, marked, isApart] = asArray(payload)
  return {
    takeovers: asCount(takeovers),
    atMs: asMillis(atMs),
    trialMs: asMillis(trialMs),
    attempt: asText(attempt),
    deaths: asCount(deaths),
    deathsApart: asCount(deathsApart),
    untilMs: asMillis(untilMs),
    mark: marked === null ? undefined : { attempt: asText(marked), isApart: asFlag(isApart) }
  }
}

/** Drops the entry from a list of timers. An earlier release may have copied it into an image. */
export const ownTimers = (timers: ReadonlyArray<Timer>): ReadonlyArray<Timer> => timers.filter(({ id }) => id !== ID)

export const withSuspicion = (timers: ReadonlyArray<Timer>, suspicion: Suspicion | undefined): ReadonlyArray<Timer> =>
  suspicion === undefined ? timers : [...timers, asTimer(suspicion)]

export const splitSuspicion = (timers: ReadonlyArray<Timer>): Pick<Extras, "suspicion" | "timers"> => {
  const entry = timers.find(({ id }) => id === ID)
  return entry === undefined ? { timers } : { timers: ownTimers(timers), suspicion: fromTimer(entry) }
}
