/**
 * Finds the rows that a projection's table should not have, and marks their names. A host without the projection deletes
 * processes without a marker, and a restored store lacks the processes that were registered after its backup.
 */
import { type Cause, Effect, Stream } from "effect"
import { describeUnknownRows, mayDeleteUnknown, UNKNOWN_ROWS_ADVICE } from "./rules.ts"
import { hostsWith } from "./status.ts"
import { PROJECTION_PAGE_SIZE, type ProjectionRecord } from "./storedProjection.ts"
import {
  MAX_CONCURRENT_STATES,
  readExpectedRow,
  TABLE_TIMEOUT_MS,
  TABLE_TIMEOUT_REASON,
  warnOfProjection,
  type WriterContext
} from "./writerContext.ts"

const COMPARE_EVERY_MS = 24 * 3_600_000
/** A table with unknown rows is compared more often, so that the alert ends after the user has deleted those rows. */
const COMPARE_UNKNOWN_EVERY_MS = 3_600_000

/** Counts the first `limit` rows of the table, and marks the superfluous ones, as far as `marks` allows. */
const scanTable = Effect.fnUntraced(
  function* (writing: WriterContext, marks: "none" | "unregistered" | "known" | "all", limit: number) {
    const { stored: { prefix, rows }, target } = writing
    const counts = { all: 0, unknown: 0, superfluous: 0 }
    const visit = (name: string) =>
      Effect.flatMap(readExpectedRow(writing, name), ({ isKnown, isUnregistered, row }) => {
        counts.all++
        if (!isKnown) counts.unknown++
        const isSuperfluous = row._tag === "Success" && row.success === undefined
        if (isSuperfluous) counts.superfluous++
        const mayMark = { none: false, unregistered: isUnregistered, known: isKnown, all: true }[marks]
        return isSuperfluous && mayMark ? rows.addMarker(prefix, name) : Effect.void
      })
    yield* target.names.pipe(
      Stream.timeoutOrElse({ duration: TABLE_TIMEOUT_MS, orElse: () => Stream.fail(TABLE_TIMEOUT_REASON) }),
      Stream.take(limit),
      Stream.grouped(PROJECTION_PAGE_SIZE),
      Stream.runForEach((names) => Effect.forEach(names, visit, { concurrency: MAX_CONCURRENT_STATES, discard: true }))
    )
    return counts
  }
)

/**
 * Checks the first rows of the table when a writer starts, because a deploy may have exchanged the table or the store.
 * Later, the projection's own rows could outnumber those of a wrong table, which would then pass as a few strays.
 */
export const checkSample = (writing: WriterContext): Effect.Effect<void, unknown> =>
  Effect.gen(function* () {
    const { all, unknown } = yield* scanTable(writing, "none", PROJECTION_PAGE_SIZE)
    const { compared } = yield* writing.stored.record()
    if (unknown === 0 && (compared?.unknownRows ?? 0) === 0) return
    yield* writing.stored.requestComparison((right) => mayDeleteUnknown(right, unknown, all) ? right : "none")
  })

/** Returns how long the result of a comparison remains valid. */
export const remainingValidityMs = ({ compared }: ProjectionRecord, wallMs: number): number =>
  compared === null
    ? 0
    : (compared.unknownRows > 0 ? COMPARE_UNKNOWN_EVERY_MS : COMPARE_EVERY_MS) - Math.abs(wallMs - compared.atMs)

const warnOfUnknownRows = ({ stored }: WriterContext, count: number): void =>
  warnOfProjection(stored, "unknown", `${describeUnknownRows(count)}: ${UNKNOWN_ROWS_ADVICE}`)

/** Checks the table before an automatic rebuild, which would overwrite the rows of a wrong table. */
export const checkIfForeign = Effect.fnUntraced(function* (
  writing: WriterContext
): Effect.fn.Return<"own" | "foreign" | "still foreign", unknown> {
  const { stored } = writing
  const [before, atMs] = [yield* stored.record(), stored.core.parts.wallMs()]
  if ((before.compared?.unknownRows ?? 0) > 0 && remainingValidityMs(before, atMs) > 0) return "still foreign"
  const { all, unknown } = yield* scanTable(writing, "unregistered", Infinity)
  if (mayDeleteUnknown(before.mayDelete, unknown, all)) return "own"
  warnOfUnknownRows(writing, unknown)
  // No build has the generation -1, so the table is compared again after the rebuild.
  const compared = { generation: -1, atMs, unknownRows: unknown }
  yield* stored.update(({ requests }) => requests === before.requests ? { compared, mayDelete: "none" } : {})
  return "foreign"
})

/** Compares the table after each build, on request, and once a day. Returns whether it has done so. */
export const compareIfDue = (
  writing: WriterContext,
  hasAcceptedBuild: (generation: number) => Effect.Effect<boolean, unknown>
): Effect.Effect<boolean, unknown> =>
  Effect.gen(function* () {
    const { stored } = writing
    const before = yield* stored.record()
    const { compared, hasComparisonFailed, mayDelete, requests } = before
    const [{ generation, phase }, atMs] = [yield* stored.build(), stored.core.parts.wallMs()]
    // The builder pauses for long after a build. Whoever has discarded that build may have ended before it could say so.
    if (phase === "void" && hostsWith(stored) === "all") yield* writing.notifyBuilder
    if (phase !== "whole" || (compared?.generation === generation && remainingValidityMs(before, atMs) > 0)) {
      if (hasComparisonFailed) yield* stored.update(() => ({ hasComparisonFailed: false }))
      return false
    }
    // A table that has the right names, but rejects every row, may still be the wrong one.
    if (mayDelete === "none" && !(yield* hasAcceptedBuild(generation))) return false

    const { all, superfluous, unknown } = yield* scanTable(writing, "none", Infinity)
    const isOwnTable = mayDeleteUnknown(mayDelete, unknown, all)
    const right = isOwnTable ? "few" : "none"
    // The right changes before any row is marked, because it decides which of those rows a write deletes. A request during
    // the scan may have withdrawn the right.
    if (right !== mayDelete && mayDelete !== "all") {
      yield* stored.update((record) => record.requests === requests ? { mayDelete: right } : {})
    }
    if ((yield* stored.record()).requests !== requests) return false
    if (!isOwnTable) warnOfUnknownRows(writing, unknown)
    if (superfluous > (isOwnTable ? 0 : unknown)) yield* scanTable(writing, isOwnTable ? "all" : "known", Infinity)
    const result = { generation, atMs, unknownRows: isOwnTable ? 0 : unknown }
    yield* stored.update((record) => ({
      hasComparisonFailed: false,
      ...record.requests === requests && { compared: result, mayDelete: right }
    }))
    return true
  })

/** Logs that a comparison has failed, and stores that fact for the projection's status. */
export const reportFailedComparison = ({ stored }: WriterContext, cause: Cause.Cause<unknown>): Effect.Effect<void> =>
  Effect.ignore(Effect.gen(function* () {
    warnOfProjection(stored, "compare", "can't compare its table with the store, and will try again", cause)
    if (!(yield* stored.record()).hasComparisonFailed) yield* stored.update(() => ({ hasComparisonFailed: true }))
  }))
