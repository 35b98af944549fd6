/**
 * Finds a process whose own work kills its node. Sworm repeats timers, stored sends and `run` after a failover, so such a
 * process would kill one node after the other. Its claim carries the evidence from node to node, and into the store.
 *
 * 1. The claim of a takeover, which is written anyway, counts the takeovers in quick succession.
 * 2. From the second on, a mark is stored before each attempt, and removed after it.
 * 3. A mark that the next holder finds is a death during that attempt. Such suspects run in ever smaller groups.
 * 4. Two deaths during the same attempt, while no other suspect ran, make a culprit. It is put into quarantine.
 */

/** Takeovers count as successive within this time: Kubernetes waits up to five minutes before it restarts a container. */
const SUCCESSION_MS = 15 * 60_000
const MARKED_FROM = 2
const DEATHS_OF_CULPRIT = 2
const MIN_TRIAL_MS = 5000
/** Suspects wait for each other's trials, so these are short for the first takeovers, and double from then on. */
const SHORT_TRIAL_MS = 15_000
const SHORT_TRIALS = 5
const MAX_TRIAL_MS = 10 * 60_000
const EARLY_RETRY_MS = 5000
const FIRST_PAUSE_MS = 5 * 60_000
const MAX_PAUSE_MS = 24 * 60 * 60_000

export interface AttemptMark {
  /** Names the attempt in a sentence, as in `its timer "Build"`. */
  readonly attempt: string
  /** Whether no other suspect runs on its node. */
  readonly isApart: boolean
}

export interface Suspicion {
  readonly takeovers: number
  /** The last takeover or mark, in ms since 1970. */
  readonly atMs: number
  /** An attempt has passed once it has run for this long: twice the time that the last copy has lasted. */
  readonly trialMs: number
  /** The attempt during which nodes have died; how many, and how many of them while it ran apart. */
  readonly attempt: string
  readonly deaths: number
  readonly deathsApart: number
  /** The end of its quarantine in ms since 1970, or 0. */
  readonly untilMs: number
  /** The attempt that is under way. */
  readonly mark: AttemptMark | undefined
}

const NO_DEATHS = { attempt: "", deaths: 0, deathsApart: 0, untilMs: 0 }

export const afterTakeover = (before: Suspicion | undefined, nowMs: number, retriesEarly = false): Suspicion => {
  const isSuccessive = before !== undefined &&
    (before.mark !== undefined || nowMs - Math.max(before.atMs, before.untilMs) < SUCCESSION_MS)
  if (!isSuccessive) return { ...NO_DEATHS, takeovers: 1, atMs: nowMs, trialMs: 0, mark: undefined }
  const { mark } = before
  // a suspect without a mark has only waited for its turn
  const lastedMs = mark === undefined && before.deaths > 0 ? 0 : nowMs - before.atMs
  const limitMs = Math.min(MAX_TRIAL_MS, SHORT_TRIAL_MS * 2 ** Math.max(0, before.takeovers + 1 - SHORT_TRIALS))
  const trialMs = Math.min(limitMs, Math.max(MIN_TRIAL_MS, before.trialMs, 2 * lastedMs))
  const counted = { ...before, takeovers: before.takeovers + 1, atMs: nowMs, trialMs, mark: undefined }
  if (mark === undefined) return counted
  const earlier = mark.attempt === before.attempt ? before : NO_DEATHS
  const deathsApart = earlier.deathsApart + (mark.isApart ? 1 : 0)
  const doublings = deathsApart - DEATHS_OF_CULPRIT - (retriesEarly ? 1 : 0)
  const pauseMs = doublings < 0 ? EARLY_RETRY_MS : Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** doublings)
  const untilMs = deathsApart < DEATHS_OF_CULPRIT ? 0 : nowMs + pauseMs
  return { ...counted, attempt: mark.attempt, deaths: earlier.deaths + 1, deathsApart, untilMs }
}

/** After the marked attempt has ended, or has lasted for its trial. */
export const afterPass = (before: Suspicion): Suspicion => ({
  ...before,
  ...before.mark?.attempt === before.attempt ? NO_DEATHS : {},
  mark: undefined
})

export const needsMarks = ({ takeovers }: Suspicion): boolean => takeovers >= MARKED_FROM

export const deathsFor = (suspicion: Suspicion, attempt: string): number =>
  attempt === suspicion.attempt ? suspicion.deaths : 0

export const whySuspected = ({ attempt, deaths }: Suspicion): string =>
  `it is suspected, since ${
    deaths === 1 ? "a node has" : `${deaths} nodes in a row have`
  } died or stalled during ${attempt}`
