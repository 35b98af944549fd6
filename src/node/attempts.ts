/**
 * Retries of cluster-wide changes: until nodes agree, and until the change is replicated. Also the limits of names and
 * metadata.
 */
import { Effect, Exit, Random } from "effect"
import { whyNotPlain } from "../protocol/wire/plain.ts"
import { weigh } from "../protocol/wire/weigh.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { NoAnswer } from "../messaging/requests/requests.ts"
import type { RequestKind } from "../messaging/requests/table.ts"
import { attempted, isDone } from "../util/done.ts"
import { InvalidInput, Unavailable } from "../SwormError.ts"
import { within } from "../util/timeLimit.ts"
import type { Core } from "./core.ts"

/** The result of an attempt that is to be retried: nodes disagree for the moment, or one could not be reached. */
export const AGAIN = "again" as const

export const again: Effect.Effect<typeof AGAIN> = Effect.succeed(AGAIN)

/** Timeout of a request that runs no user code. */
export const ASK_TIMEOUT_MS = 3000

/** Total time for which a change is retried. */
export const CHANGE_TIMEOUT_MS = 10_000

/** Sends a request that runs no user code; `undefined` if it is not answered. */
export const tryAsk = <Body, Reply>(
  { parts }: Core,
  node: string,
  kind: RequestKind<Body, Reply>,
  body: NoInfer<Body>
): Effect.Effect<Reply | undefined> =>
  Effect.orElseSucceed(parts.requests.ask(node, kind, body, ASK_TIMEOUT_MS), () => undefined)

const isAway = ({ parts: { members } }: Core, section: SectionId): boolean =>
  members.isGone(section) || members.member(nodeOf(section))?.status === "suspect"

/**
 * Sends a request that may wait for user code. After each `ASK_TIMEOUT_MS`, the wait ends if the node is dead or suspected, so that a
 * retry can reach its successor, or if `knowsOutcome` says that the caller needs no response.
 */
export const askWhileAlive = <Body, Reply>(
  core: Core,
  section: SectionId,
  kind: RequestKind<Body, Reply>,
  body: NoInfer<Body>,
  timeoutMs: number,
  knowsOutcome: () => boolean
): Effect.Effect<Reply, NoAnswer> => {
  const node = nodeOf(section)
  const givenUp = Effect.repeat(Effect.sleep(ASK_TIMEOUT_MS), { until: () => isAway(core, section) || knowsOutcome() })
  return Effect.raceFirst(
    core.parts.requests.ask(node, kind, body, timeoutMs),
    Effect.flatMap(givenUp, () => Exit.fail(new NoAnswer(node, "it has not responded")))
  )
}

const JITTER_MS = 40
const MAX_PAUSE_MS = 500
const SOON_STEP_MS = 20

/** Polls until the condition holds, for at most `ASK_TIMEOUT_MS`. */
export const soon = (isSo: () => boolean): Effect.Effect<void> =>
  isSo() ? Exit.void : Effect.raceFirst(
    Effect.repeat(Effect.sleep(SOON_STEP_MS), { until: isSo }),
    Effect.sleep(ASK_TIMEOUT_MS)
  )

/**
 * Waits, for at most the longest pause between two attempts, until a durable process that is being woken runs. An operation that has
 * woken a process uses this function instead of a pause, which would never end in a test whose clock stands still.
 */
export const untilAwake = (
  { operations, parts: { directory } }: Core,
  sworm: string,
  name: string
): Effect.Effect<void> => {
  const nextStep = (): Effect.Effect<void> | undefined => {
    const at = directory.find(sworm, name)
    if (at === undefined) return directory.isClaimed(sworm, name) ? directory.changed(sworm, name) : undefined
    return operations.isUnderWay(sworm, at.name) ? operations.unlocked(sworm, at.name) : undefined
  }
  // Each wait ends in the middle of the start, which has to finish its step first.
  const awake: Effect.Effect<void> = Effect.suspend(() =>
    nextStep()?.pipe(Effect.andThen(Effect.yieldNow), Effect.andThen(awake)) ?? Exit.void
  )
  return directory.isStored(sworm) ? Effect.asVoid(Effect.timeoutOption(awake, MAX_PAUSE_MS)) : Exit.void
}

/**
 * Retries an operation with backoff and jitter, until it succeeds, fails for good or times out. The first attempt
 * begins synchronously, and most need no other. If `hasLimit` says that it has a time limit of its own, `timeoutMs`
 * applies only to the attempts after it. `why` returns the reason of a timeout, for its error.
 */
export const retrying = <A, E>(
  core: Core,
  operation: string,
  timeoutMs: number,
  attempt: () => Effect.Effect<A | typeof AGAIN, E>,
  hasLimit: () => boolean = () => false,
  why: () => string | undefined = () => undefined
): Effect.Effect<A, E | Unavailable> => {
  const first = attempted(attempt)
  if (isDone(first) && first.value !== AGAIN) return first as Exit.Success<A>
  const { authority, members, nowMs } = core.parts
  const unavailable = (detail: string) => Effect.fail(new Unavailable({ operation, detail }))
  const repeat = (next: typeof first, waitMs: number): Effect.Effect<A, E | Unavailable> =>
    Effect.flatMap(next, (result) => {
      if (result !== AGAIN) return Exit.succeed(result)
      // retrying cannot succeed: the other members ignore a node that has left
      if (members.self().status === "left") return unavailable("this node has left the cluster")
      const pause = Effect.flatMap(Random.nextIntBetween(0, JITTER_MS), (ms) => Effect.sleep(waitMs + ms))
      return repeat(Effect.flatMap(pause, attempt), Math.min(waitMs * 2, MAX_PAUSE_MS))
    })
  const late = () => unavailable(why() ?? `the nodes did not agree on it within ${timeoutMs} ms`)
  const retryAfter = (begun: typeof first, spentMs: number): Effect.Effect<A, E | Unavailable> => {
    const limitMs = Math.max(0, timeoutMs - spentMs)
    // On a strict backend every change waits for the store, so a timer for each would be a notable part of its cost.
    return authority?.deadlines === undefined || limitMs === 0
      ? Effect.timeoutOrElse(repeat(begun, 10), { duration: limitMs, orElse: late })
      : within(authority.deadlines, limitMs, repeat(begun, 10), Effect.suspend(late))
  }
  if (!hasLimit()) return retryAfter(first, 0)
  const sinceMs = nowMs()
  return Effect.flatMap(
    first,
    (result) => result !== AGAIN ? Exit.succeed(result) : retryAfter(again, nowMs() - sinceMs)
  )
}

/** Position of a write: the section, and its version there. */
export interface WritePosition {
  readonly section: SectionId
  readonly version: number
}

/**
 * Like `retrying`, and also waits until the change is replicated. If its writer dies before another node has the
 * change, it is made again, within what is left of `timeoutMs`. The wait for the replication has a limit of its own.
 */
export const retryingUntilReplicated = <A extends WritePosition, E>(
  core: Core,
  operation: string,
  timeoutMs: number,
  attempt: () => Effect.Effect<A | typeof AGAIN, E>,
  hasLimit?: () => boolean,
  why?: () => string | undefined
): Effect.Effect<A, E | Unavailable> => {
  const made = (): Effect.Effect<A | typeof AGAIN, E | Unavailable> =>
    Effect.flatMapEager(
      retrying(core, operation, timeoutMs, attempt, hasLimit, why),
      (written) => replicatedUnlessLost(core, written, operation)
    )
  return retrying(core, operation, timeoutMs, made, () => true, why)
}

/**
 * Waits until a second node has a write: another one if it was made here, else this one. Returns `AGAIN` if that fails and
 * the writer is dead or suspected.
 */
export const replicatedUnlessLost = <A extends WritePosition>(
  core: Core,
  written: A,
  operation: string
): Effect.Effect<A | typeof AGAIN, Unavailable> => {
  const { node, sections } = core.parts
  const { section, version } = written
  const stored = section === node.section
    ? sections.stored(version, operation)
    : sections.have(section, version, operation)
  if (isDone(stored)) return Exit.succeed(written)
  return Effect.catchIf(Effect.as(stored, written), () => isAway(core, section), () => again)
}

/** Metadata is replicated to every node, so it must be plain data of limited size. */
export const checkMetadata = (name: string, metadata: unknown, maxBytes: number): InvalidInput | undefined => {
  const reason = whyNotPlain(metadata)
  const detail = reason ?? (weigh(metadata) <= maxBytes ? undefined : `it takes more than ${maxBytes} bytes`)
  return detail === undefined ? undefined : new InvalidInput({ what: `metadata of "${name}"`, detail })
}

/** Groups and aliases of a process are replicated as whole lists, so each list has a size limit. */
export const checkAll = (
  what: string,
  known: ReadonlyArray<string>,
  more: string,
  maxBytes: number
): InvalidInput | undefined =>
  weigh(known) + weigh(more) <= maxBytes ? undefined : new InvalidInput({
    what,
    detail: `the process has ${known.length} already: all together may take ${maxBytes} bytes`
  })

const encoder = new TextEncoder()
const MAX_NAME_BYTES = 512

/** Names and groups are 1 to 512 bytes of UTF-8. */
export const checkName = (what: string, name: string): InvalidInput | undefined => {
  if (typeof name !== "string") return new InvalidInput({ what, detail: "it is not a string" })
  if (!name.isWellFormed()) return new InvalidInput({ what, detail: "it is not well-formed Unicode" })
  // a UTF-16 unit takes at most three bytes
  const bytes = name.length > MAX_NAME_BYTES || name.length * 3 <= MAX_NAME_BYTES
    ? name.length
    : encoder.encode(name).length
  return bytes >= 1 && bytes <= MAX_NAME_BYTES
    ? undefined
    : new InvalidInput({ what, detail: `${bytes} bytes of UTF-8; 1 to ${MAX_NAME_BYTES} are allowed` })
}
