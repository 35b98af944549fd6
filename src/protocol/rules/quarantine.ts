/**
 * Finds a process whose own work kills its node. Sworm retries timers, stored sends and `run` after a failover, so such
 * a process would kill one node after the other. The process's claim carries the evidence from node to node, and into
 * the store.
 *
 * 1. The claim of a takeover, which is written anyway, counts the takeovers in quick succession.
 * 2. From the second takeover on, a mark is stored before each attempt, and removed after it.
 * 3. If the next holder finds a mark, the node died during that attempt. Such suspects run in ever smaller groups.
 * 4. After two deaths during the same attempt, while no other suspect ran, the process is quarantined.
 *
 * Only deaths of different nodes say anything about the process. From its second takeover on, a process therefore keeps
 * away from the node that has just died, which may be crashing for a reason of its own.
 */

/**
 * Failovers of a process count as successive within this time. The time is long because Kubernetes waits up to five
 * minutes before it restarts a container.
 */
const SUCCESSIVE_WITHIN_MS = 15 * 60_000
const TAKEOVERS_BEFORE_MARKING = 2
/** The uptime after which a restarted node gets back the processes that have failed over twice. */
const MIN_PROVEN_UPTIME_MS = 30_000
const DEATHS_BEFORE_QUARANTINE = 2
const MIN_TRIAL_MS = 5000
/**
 * A suspected process runs its work in a trial, while other suspected processes wait. The time limit of a trial is
 * therefore short for the first failovers, and doubles with each later failover.
 */
const SHORT_TRIAL_MS = 15_000
/** The number of failovers after which the time limit for observing a suspected process begins to double. */
const SHORT_TRIALS = 5
/** The longest time for which a suspected process runs under observation. */
const MAX_TRIAL_MS = 10 * 60_000
/** The sender of a send retries within this time, which covers the timeout of a delivery and the longest pause. */
const RETRIED_WITHIN_MS = 20_000
const EARLY_RETRY_MS = 5000
const FIRST_PAUSE_MS = 5 * 60_000
/** The longest time for which a suspected process stays in quarantine before it is tried again. */
const MAX_PAUSE_MS = 24 * 60 * 60_000

/**
 * The stored note that a suspected process has begun some work. If the next instance finds the note, the node died
 * during that work.
 */
export interface AttemptMark {
  /** Describes the attempted work for use in a sentence, as in `its timer "Build"`. */
  readonly attempt: string
  /** Whether the work runs in isolation, with no other suspected process on its node. */
  readonly isApart: boolean
}

/** The evidence that a process's own work kills its nodes. */
export interface Suspicion {
  readonly takeovers: number
  /** The time of the process's last failover, or at which it last began a suspected attempt, in ms since 1970. */
  readonly atMs: number
  /**
   * The suspected work counts as harmless once it has run for this long, which is twice as long as the last instance
   * survived.
   */
  readonly trialMs: number
  /**
   * Describes the work during which nodes have died. `deaths` counts those nodes, and `deathsApart` counts the nodes
   * that died while the work ran in isolation.
   */
  readonly attempt: string
  readonly deaths: number
  readonly deathsApart: number
  /** The end of the process's quarantine in ms since 1970, or 0 if the process is not quarantined. */
  readonly untilMs: number
  /** The suspected work that is under way, if any. */
  readonly mark: AttemptMark | undefined
}

const NO_DEATHS = { attempt: "", deaths: 0, deathsApart: 0, untilMs: 0 }

/**
 * Returns the evidence against a process after a failover. If `mark` is still set, the node died during the work that
 * `mark` describes, and that death is counted.
 */
export const afterTakeover = (before: Suspicion | undefined, nowMs: number, retriesEarly = false): Suspicion => {
  const isSuccessive = before !== undefined &&
    (before.mark !== undefined || nowMs - Math.max(before.atMs, before.untilMs) < SUCCESSIVE_WITHIN_MS)
  if (!isSuccessive) return { ...NO_DEATHS, takeovers: 1, atMs: nowMs, trialMs: 0, mark: undefined }
  const { mark } = before
  // If a suspected process had not begun its work (it has no `mark`), it has only waited for other suspects, so that
  // time doesn't count as survived.
  const survivedMs = mark === undefined && before.deaths > 0 ? 0 : nowMs - before.atMs
  const limitMs = Math.min(MAX_TRIAL_MS, SHORT_TRIAL_MS * 2 ** Math.max(0, before.takeovers + 1 - SHORT_TRIALS))
  const trialMs = Math.min(limitMs, Math.max(MIN_TRIAL_MS, before.trialMs, 2 * survivedMs))
  const withTakeover = { ...before, takeovers: before.takeovers + 1, atMs: nowMs, trialMs, mark: undefined }
  if (mark === undefined) return withTakeover
  const earlierDeaths = mark.attempt === before.attempt ? before : NO_DEATHS
  const deathsApart = earlierDeaths.deathsApart + (mark.isApart ? 1 : 0)
  const doublings = deathsApart - DEATHS_BEFORE_QUARANTINE - (retriesEarly ? 1 : 0)
  const pauseMs = doublings < 0 ? EARLY_RETRY_MS : Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** doublings)
  const untilMs = deathsApart < DEATHS_BEFORE_QUARANTINE ? 0 : nowMs + pauseMs
  return { ...withTakeover, attempt: mark.attempt, deaths: earlierDeaths.deaths + 1, deathsApart, untilMs }
}

/**
 * Returns the evidence against a process after its suspected work has finished, or has run for `trialMs` without
 * killing the node.
 */
export const suspicionAfterPassedTrial = (before: Suspicion): Suspicion => ({
  ...before,
  ...before.mark?.attempt === before.attempt ? NO_DEATHS : {},
  mark: undefined
})

export const needsMarks = ({ takeovers }: Suspicion): boolean => takeovers >= TAKEOVERS_BEFORE_MARKING

/** Whether a failover at this time follows an earlier one, and should therefore avoid the node that has just died. */
export const avoidsLastNode = (before: Suspicion | undefined, nowMs: number): boolean =>
  before !== undefined && nowMs - before.atMs < SUCCESSIVE_WITHIN_MS

/**
 * Returns how much longer rebalancing leaves a process where it is after successive failovers. The youngest member may be
 * in a crash loop, so it has to survive for a time that doubles with each failover.
 */
export const remainingStayMs = (
  suspicion: Suspicion | undefined,
  members: ReadonlyArray<{ readonly boot: number }>,
  nowMs: number
): number => {
  if (suspicion === undefined || !needsMarks(suspicion)) return 0
  const youngestBootMs = Math.max(...members.map(({ boot }) => boot))
  const provenAtMs = youngestBootMs + MIN_PROVEN_UPTIME_MS * 2 ** (suspicion.takeovers - TAKEOVERS_BEFORE_MARKING)
  const endMs = Math.min(provenAtMs, Math.min(suspicion.atMs, nowMs) + SUCCESSIVE_WITHIN_MS)
  return Math.max(0, endMs - nowMs)
}

/**
 * Whether the suspected work may be about to run again, so that the evidence must be kept. A send comes back only with
 * its sender's next retry, which can be seconds after a failover or after the end of a quarantine. If the sender is
 * suspected too, its retry may wait for minutes, so counted deaths are kept for as long as they can still add up.
 */
export const isEvidenceNeeded = (suspicion: Suspicion | undefined, nowMs: number): boolean =>
  suspicion !== undefined && needsMarks(suspicion) &&
  nowMs <
    Math.max(suspicion.atMs, suspicion.untilMs) + (suspicion.deaths > 0 ? SUCCESSIVE_WITHIN_MS : RETRIED_WITHIN_MS)

/** Returns the evidence after an operator has removed the work that killed the nodes. */
export const withoutDeaths = (suspicion: Suspicion): Suspicion => ({ ...suspicion, ...NO_DEATHS })

export const deathCountOfAttempt = (suspicion: Suspicion, attempt: string): number =>
  attempt === suspicion.attempt ? suspicion.deaths : 0

export const whySuspected = ({ attempt, deaths }: Suspicion): string =>
  `it is suspected, since ${
    deaths === 1 ? "a node has" : `${deaths} nodes in a row have`
  } died or stalled during ${attempt}`
