/**
 * Logging that can't fail: a logger may throw (a full disk, a user's own logger), and that must not fail the code that
 * logs. Names and errors are escaped, so that each call writes one line, followed at most by a stack trace.
 */
import { Cause, Effect, type Scope } from "effect"
import { asLine } from "../protocol/wire/sanitizeText.ts"
import { forkInScope } from "./effect/forkInScope.ts"
import { variable } from "./environment.ts"
import { sharedByCopies } from "./sharedByCopies.ts"
import { RateLimit } from "./time/rateLimit.ts"

export interface Warning {
  readonly atMs: number
  readonly text: string
}

const MAX_WARNINGS = 100
const warnings: () => Array<Warning> = /* @__PURE__ */ sharedByCopies("warnings", () => [])

/** The latest warnings of this program, oldest first, for the dashboard and the command-line tool. */
export const lastWarnings = (): ReadonlyArray<Warning> => warnings()

/**
 * Escapes an error for the log. Returns the error itself if nothing needs escaping, and otherwise a copy in which only
 * the frames of the stack begin new lines.
 */
const escapeError = (error: Error): Error => {
  const { message, name, stack = "" } = error
  const title = `${name}: ${message}`
  const lines = stack.startsWith(title) ? stack.slice(title.length).split("\n") : ["", ...stack.split("\n")]
  const escaped = [asLine(title), ...lines.filter((line) => /^ +at /.test(line)).map(asLine)].join("\n")
  const cause = error.cause instanceof Error ? escapeError(error.cause) : undefined
  if (escaped === stack && cause === error.cause) return error
  return Object.assign(new Error(asLine(message), cause && { cause }), { name: asLine(name), stack: escaped })
}

/**
 * Escapes the errors of a cause, because loggers print their messages verbatim, and a message may quote a user's input.
 * A cause in which nothing needs escaping is returned as it is.
 */
const escapeCause = (cause: Cause.Cause<unknown>): Cause.Cause<unknown> => {
  const errors = Cause.prettyErrors(cause)
  const escaped = errors.map(escapeError)
  return escaped.every((error, at) => error === errors[at])
    ? cause
    : Cause.fromReasons(escaped.map(Cause.makeDieReason))
}

/**
 * Logs a warning without adding it to `lastWarnings`. Use it for problems that `sworm doctor` checks by itself, so that
 * the doctor stops showing them once they are fixed.
 */
export const logWarning = (text: string, cause?: Cause.Cause<unknown>): Effect.Effect<void> =>
  Effect.catchCause(
    Effect.suspend(() => Effect.logWarning(asLine(text), ...cause === undefined ? [] : [escapeCause(cause)])),
    () => Effect.void
  )

export const warn = (text: string, cause?: Cause.Cause<unknown>): Effect.Effect<void> =>
  Effect.clockWith((clock) => {
    warnings().push({ atMs: clock.currentTimeMillisUnsafe(), text: asLine(text) })
    if (warnings().length > MAX_WARNINGS) warnings().shift()
    return logWarning(text, cause)
  })

/** The process that a log line is about, and the node that logs the line. */
export interface LogSubject {
  readonly sworm: string
  readonly name: string
  /** A web server doesn't know its node if the program provides only a sworm to it. */
  readonly node: string | undefined
}

/** Adds the annotations `sworm`, `name` and `node` to a line, so that operators can filter by them. */
export const withLogSubject = (subject: LogSubject | undefined, line: Effect.Effect<void>): Effect.Effect<void> => {
  if (subject === undefined) return line
  const { name, node, sworm } = subject
  return Effect.annotateLogs(line, {
    sworm: asLine(sworm),
    name: asLine(name),
    ...node !== undefined && { node: asLine(node) }
  })
}

/** A fact about the setup of this program, which `sworm doctor` shows for as long as it holds. */
export interface Notice {
  readonly text: string
  readonly advice: string
}

const notices = /* @__PURE__ */ sharedByCopies("notices", () => new Set<Notice>())

export const currentNotices = (): ReadonlyArray<
  Notice
> => [...new Map(Array.from(notices(), (notice) => [notice.text, notice])).values()]

/** Shows a notice until the scope closes. */
export const showNoticeInScope = (notice: Notice): Effect.Effect<void, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => void notices().add(notice)),
    () => Effect.sync(() => notices().delete(notice))
  )

/**
 * Logs an internal error that the program survives. In tests (with `SWORM_STRICT`), the error is thrown and fails the
 * test, even if a caller catches it.
 */
export const fault = (text: string): Effect.Effect<void> => {
  if (variable("SWORM_STRICT") === undefined) return warn(text)
  const error = new Error(text)
  queueMicrotask(() => {
    throw error
  })
  throw error
}

export const info = (text: string): Effect.Effect<void> =>
  Effect.catchCause(Effect.logInfo(asLine(text)), () => Effect.void)

export const debug = (text: string): Effect.Effect<void> =>
  Effect.catchCause(Effect.logDebug(asLine(text)), () => Effect.void)

const WARN_EVERY_MS = 10_000

/**
 * The most kinds of warnings whose suppressed lines are counted separately, since other nodes may choose the kinds.
 * Further kinds share one counter.
 */
const MAX_SUPPRESSED_KINDS = 1000

/** The number of log lines of one kind that the rate limit has suppressed, and the last of those lines. */
interface SuppressedLines {
  count: number
  text: string
  cause: Cause.Cause<unknown> | undefined
  subject: LogSubject | undefined
}

/** Appends the number of similar lines that were suppressed before this line. */
export const withSuppressedCount = (text: string, count: number): string =>
  count === 0 ? text : `${text} (and ${count} more like this, not logged)`

/**
 * Creates a rate-limited `warn`, which logs at most one warning of each kind in `everyMs`. When that time is over, the
 * last suppressed line is logged with the number of the others. `fork` runs the effect that waits for that time, and
 * interrupting the effect logs the line early.
 */
export const throttledWarnings = (
  nowMs: () => number,
  fork: (effect: Effect.Effect<void>) => void,
  everyMs: number = WARN_EVERY_MS
): (kind: string, text: string, cause?: Cause.Cause<unknown>, subject?: LogSubject) => void => {
  const limit = new RateLimit(everyMs, nowMs)
  const suppressedByKind = new Map<string, SuppressedLines>()
  const logLater = (kind: string, lines: SuppressedLines, inMs: number): void => {
    suppressedByKind.set(kind, lines)
    const log = Effect.suspend(() => {
      suppressedByKind.delete(kind)
      limit.take(kind)
      return withLogSubject(lines.subject, warn(withSuppressedCount(lines.text, lines.count - 1), lines.cause))
    })
    fork(Effect.ensuring(Effect.sleep(inMs), log))
  }
  return (kind, text, cause, subject) => {
    if (!suppressedByKind.has(kind) && limit.take(kind)) return fork(withLogSubject(subject, warn(text, cause)))
    const countedKind = suppressedByKind.has(kind) || suppressedByKind.size < MAX_SUPPRESSED_KINDS ? kind : ""
    const lines = suppressedByKind.get(countedKind)
    if (lines === undefined) logLater(countedKind, { count: 1, text, cause, subject }, limit.dueInMs(kind))
    else Object.assign(lines, { count: lines.count + 1, text, cause, subject })
  }
}

/** The number of lines that are logged without a delay after their scope has closed. */
const MAX_PROMPT_LATE_LINES = 100
/** How long further lines are held back. The wait is short, because it delays the exit of the program. */
const LATE_LINE_MS = 1000

/**
 * Returns a `fork` for `throttledWarnings` that still logs after the scope has closed. The program may exit at any
 * moment then, so a line is held back only until the next turn of the event loop, unless the lines keep coming.
 */
export const forkLogInScope: Effect.Effect<(effect: Effect.Effect<void>) => void, never, Scope.Scope> =
  /* @__PURE__ */ Effect.gen(
    function* () {
      const scope = yield* Effect.scope
      const fork = yield* forkInScope
      const run = Effect.runForkWith(yield* Effect.context<never>())
      let lateLines = 0
      return (effect) => {
        if (scope.state._tag !== "Closed") return fork(effect)
        run(Effect.timeoutOption(effect, lateLines++ < MAX_PROMPT_LATE_LINES ? 0 : LATE_LINE_MS))
      }
    }
  )
