/** A suspicion is written as a timer that is never due: earlier releases refuse further fields of a claim, but keep that. */
import type { Extras, Timer } from "../rules/claims.ts"
import type { Suspicion } from "../rules/suspicion.ts"
import { count, fields, flag, maybe, millis, text } from "./formats.ts"

const ID = "\nsuspicion"
/** The year 9000. */
const NEVER_MS = 221_845_392_000_000

const flatSuspicion = fields({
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
  const payload = flatSuspicion.encode({ ...rest, marked: mark?.attempt, isApart: mark?.isApart === true })
  return { id: ID, atMs: NEVER_MS, everyMs: undefined, tag: "", payload }
}

const fromTimer = ({ payload }: Timer): Suspicion => {
  const { isApart, marked, ...rest } = flatSuspicion.decode(payload)
  return { ...rest, mark: marked === undefined ? undefined : { attempt: marked, isApart } }
}

/** Drops the entry from a list of timers. An earlier release may have copied it into an image. */
export const ownTimers = (timers: ReadonlyArray<Timer>): ReadonlyArray<Timer> => timers.filter(({ id }) => id !== ID)

export const withSuspicion = (timers: ReadonlyArray<Timer>, suspicion: Suspicion | undefined): ReadonlyArray<Timer> =>
  suspicion === undefined ? timers : [...timers, asTimer(suspicion)]

export const splitSuspicion = (timers: ReadonlyArray<Timer>): Pick<Extras, "suspicion" | "timers"> => {
  const entry = timers.find(({ id }) => id === ID)
  return entry === undefined ? { timers } : { timers: ownTimers(timers), suspicion: fromTimer(entry) }
}
