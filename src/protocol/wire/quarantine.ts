/** A `Suspicion` is encoded among the timers of its claim, as a timer that is never due. */
import type { Extras, Timer } from "../rules/claims.ts"
import type { Suspicion } from "../rules/quarantine.ts"
import { count, fields, flag, maybe, millis, text } from "./formats.ts"

const SUSPICION_TIMER_ID = "\nsuspicion"
/** The due time of the pseudo-timer that carries a `Suspicion`. The time is in the year 9000. */
const NEVER_MS = 221_845_392_000_000

const suspicionFormat = fields({
  takeovers: count,
  atMs: millis,
  trialMs: millis,
  attempt: text,
  deaths: count,
  deathsApart: count,
  untilMs: millis,
  marked: maybe(text),
  isApart: flag
})

const asTimer = ({ mark, ...rest }: Suspicion): Timer => {
  const payload = suspicionFormat.encode({ ...rest, marked: mark?.attempt, isApart: mark?.isApart === true })
  return { id: SUSPICION_TIMER_ID, atMs: NEVER_MS, everyMs: undefined, tag: "", payload }
}

const fromTimer = ({ payload }: Timer): Suspicion => {
  const { isApart, marked, ...rest } = suspicionFormat.decode(payload)
  return { ...rest, mark: marked === undefined ? undefined : { attempt: marked, isApart } }
}

/**
 * Removes the pseudo-timer that carries a `Suspicion` from a list of timers. The timers in a stored snapshot may
 * include a copy of it.
 */
export const ownTimers = (timers: ReadonlyArray<Timer>): ReadonlyArray<Timer> =>
  timers.filter(({ id }) => id !== SUSPICION_TIMER_ID)

export const withSuspicion = (timers: ReadonlyArray<Timer>, suspicion: Suspicion | undefined): ReadonlyArray<Timer> =>
  suspicion === undefined ? timers : [...timers, asTimer(suspicion)]

export const splitSuspicion = (timers: ReadonlyArray<Timer>): Pick<Extras, "suspicion" | "timers"> => {
  const entry = timers.find(({ id }) => id === SUSPICION_TIMER_ID)
  return entry === undefined ? { timers } : { timers: ownTimers(timers), suspicion: fromTimer(entry) }
}
