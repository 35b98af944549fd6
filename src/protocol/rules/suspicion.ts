/**
 * Finds a process whose own work kills its node. Sworm retries timers, stored sends and `run` after a failover, so such
 * a process would kill one node after the other. Its claim carries the evidence from node to node, and into the store.
 *
 * 1. The claim of a takeover, which is written anyway, counts the takeovers in quick succession.
 * 2. From the second takeover on, a mark is stored before each attempt, and removed after it.
 * 3. If the next holder finds a mark, the node died during that attempt. Such suspects run in ever smaller groups.
 * 4. After two deaths during the same attempt, while no other suspect ran, the process is quarantined.
 */

/**
 * Takeovers count as successive within this time: Kubernetes waits up to five minutes before it restarts a container.
 */
const SUCCESSIVE_WITHIN_MS = 15 * 60_000
const TAKEOVERS_BEFORE_MARKING = 2
const DEATHS_BEFORE_QUARANTINE = 2
const MIN_TRIAL_MS = 5000
/**
 * Suspects wait for each other's trials, so the time limit of a trial is short for the first takeovers, and doubles
 * with each later takeover.
 */
const SHORT_TRIAL_MS = 15_000
const SHORT_TRIALS = 5
const MAX_TRIAL_MS = 10 * 60_000
const EARLY_RETRY_MS = 5000
const FIRST_PAUSE_MS = 5 * 60_000
const MAX_PAUSE_MS = 24 * 60 * 60_000

export interface AttemptMark {
  /** Names the attempt in a sentence, as in `its timer "Build"`. */
  readonly attempt: string
  /** Whether the attempt runs in isolation, with no other suspect on its node. */
  readonly isApart: boolean
}

export interface Suspicion {
  readonly takeovers: number
  /** The time of the last takeover or mark, in ms since 1970. */
  readonly atMs: number
  /**
   * An attempt counts as harmless once it has run for this long, which is twice as long as the last instance survived.
   */
  readonly trialMs: number
  /**
   * The attempt during which nodes have died. `deaths` counts those nodes, and `deathsApart` counts the nodes that died
   * while the attempt ran in isolation.
   */
  readonly attempt: string
  readonly deaths: number
  readonly deathsApart: number
  /** The end of the process's quarantine in ms since 1970, or 0 if the process is not quarantined. */
  readonly untilMs: number
  /** The attempt that is under way. */
  readonly mark: AttemptMark | undefined
}

const NO_DEATHS = { attempt: "", deaths: 0, deathsApart: 0, untilMs: 0 }

/** Returns the suspicion after a takeover. A mark that is still set counts as a death during the marked attempt. */
export const afterTakeover = (before: Suspicion | undefined, nowMs: number, retriesEarly = false): Suspicion => {
  const isSuccessive = before !== undefined &&
    (before.mark !== undefined || nowMs - Math.max(before.atMs, before.untilMs) < SUCCESSIVE_WITHIN_MS)
  if (!isSuccessive) return { ...NO_DEATHS, takeovers: 1, atMs: nowMs, trialMs: 0, mark: undefined }
  const { mark } = before
  // A suspect without a mark has only waited for its turn, so that time doesn't count as survived.
  const lastedMs = mark === undefined && before.deaths > 0 ? 0 : nowMs - before.atMs
  const limitMs = Math.min(MAX_TRIAL_MS, SHORT_TRIAL_MS * 2 ** Math.max(0, before.takeovers + 1 - SHORT_TRIALS))
  const trialMs = Math.min(limitMs, Math.max(MIN_TRIAL_MS, before.trialMs, 2 * lastedMs))
  const withTakeover = { ...before, takeovers: before.takeovers + 1, atMs: nowMs, trialMs, mark: undefined }
  if (mark === undefined) return withTakeover
  const earlierDeaths = mark.attempt === before.attempt ? before : NO_DEATHS
  const deathsApart = earlierDeaths.deathsApart + (mark.isApart ? 1 : 0)
  const doublings = deathsApart - DEATHS_BEFORE_QUARANTINE - (retriesEarly ? 1 : 0)
  const pauseMs = doublings < 0 ? EARLY_RETRY_MS : Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** doublings)
  const untilMs = deathsApart < DEATHS_BEFORE_QUARANTINE ? 0 : nowMs + pauseMs
  return { ...withTakeover, attempt: mark.attempt, deaths: earlierDeaths.deaths + 1, deathsApart, untilMs }
}

/** Returns the suspicion after the marked attempt has ended, or has survived its trial. */
export const afterPass = (before: Suspicion): Suspicion => ({
  ...before,
  ...before.mark?.attempt === before.attempt ? NO_DEATHS : {},
  mark: undefined
})

export const needsMarks = ({ takeovers }: Suspicion): boolean => takeovers >= TAKEOVERS_BEFORE_MARKING

export const deathsFor = (suspicion: Suspicion, attempt: string): number =>
  attempt === suspicion.attempt ? suspicion.deaths : 0

export const whySuspected = ({ attempt, deaths }: Suspicion): string =>
  `it is suspected, since ${
    deaths === 1 ? "a node has" : `${deaths} nodes in a row have`
  } died or stalled during ${attempt}`
