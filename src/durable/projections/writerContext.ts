/** What the tasks of a projection's writer share. */
import { type Cause, Effect, Result } from "effect"
import type { HostedType } from "../../model/hosted/hostedSworm.ts"
import type { ProjectionTarget } from "../../model/hosted/projections.ts"
import type { ProjectionIdentity } from "./identityRules.ts"
import { describeProjection } from "./rules.ts"
import { isEmptyRow } from "../../protocol/rules/rows.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { stateIn } from "../store/storeScan.ts"
import type { StoredProjection } from "./storedProjection.ts"

/** The SQL stores read this many states with one statement. */
export const MAX_CONCURRENT_STATES = 64

export const TABLE_TIMEOUT_MS = 30_000
export const TABLE_TIMEOUT_REASON: string = `the table has not responded within ${TABLE_TIMEOUT_MS / 1000} seconds`

export interface WriterContext {
  readonly stored: StoredProjection
  readonly type: HostedType
  readonly target: ProjectionTarget
  readonly identity: ProjectionIdentity
  readonly notifyBuilder: Effect.Effect<void>
}

export interface ExpectedRow {
  /** Whether the store has a process of the type under this name, or still remembers the name's deletion. */
  readonly isKnown: boolean
  readonly isUnregistered: boolean
  /** The row that the table should have, if any, or the reason why the row can't be computed. */
  readonly row: Result.Result<unknown, unknown>
}

export const readExpectedRow = (
  { stored, target, type }: WriterContext,
  name: string
): Effect.Effect<ExpectedRow, StoreRequestFailure> =>
  stored.rows.peek({ sworm: stored.id.sworm, name }).pipe(
    Effect.map((row): ExpectedRow => {
      const isUnregistered = row !== undefined && isEmptyRow(row)
      if (isUnregistered || row?.type !== type.name) {
        return { isKnown: isUnregistered, isUnregistered, row: Result.succeed(undefined) }
      }
      const project = (state: unknown) => Result.try(() => target.rowOf(state as never))
      return { isKnown: true, isUnregistered, row: Result.flatMap(stateIn(row, type), project) }
    }),
    Effect.catchIf(
      ({ isDamaged }) => isDamaged === true,
      ({ detail }) => Effect.succeed({ isKnown: true, isUnregistered: false, row: Result.fail(detail) })
    )
  )

/** Logs a warning that begins with the projection's name. Repeated warnings of one `kind` are throttled. */
export const warnOfProjection = (
  { core, id, prefix }: StoredProjection,
  kind: string,
  text: string,
  cause?: Cause.Cause<unknown>
): void => core.reports.warn(`The ${describeProjection(id)} ${text}`, `${kind} ${prefix}`, cause)
