/** What a node offers to the adapter for projections, and to operators. `durable/projections` implements it. */
import type { Effect, Stream } from "effect"
import type { ProjectionIdentity } from "../../durable/projections/identityRules.ts"
import type { ProjectionId } from "../../durable/projections/rules.ts"
import type { Unavailable } from "../../SwormError.ts"
import { sharedByCopies } from "../../util/sharedByCopies.ts"

/**
 * A name with its projected row, which is `undefined` if the table should have no row for the name. `isUnregistered` says
 * that the reason is the deletion of the process.
 */
export type NamedRow = readonly [name: string, row: unknown, isUnregistered: boolean]

/** How a SQL table handles the deletions of one write. */
export interface DeletionRules {
  /** A row with this version or a higher one was written by the projection. */
  readonly ownRowsFrom: number
  /** A row with a lower version, or with none, is deleted only if its process was unregistered. */
  readonly keepsRowsBelow: number
  /** Is called with the name of a row that still exists after its deletion. */
  readonly onSurvivor: (name: string) => void
}

/** The user's side of a projection. */
export interface ProjectionTarget {
  /** Names the table, as a part of the projection's identity. */
  readonly table: string
  /** Identifies the table across all databases, or is `null` if the table can't tell. */
  readonly place: Effect.Effect<string | null, unknown>
  /** Computes the row of a state, and throws if that is impossible. */
  readonly rowOf: (state: never) => unknown
  readonly write: (
    rows: ReadonlyArray<NamedRow>,
    version: number,
    rules: DeletionRules
  ) => Effect.Effect<unknown, unknown>
  readonly names: Stream.Stream<string, unknown>
}

export interface ProjectionStatus extends ProjectionId {
  readonly status: "Following" | "Building" | "HostLacksIt" | "Removed"
  /** The number of markers, up to `MAX_COUNTED_MARKERS`. */
  readonly backlog: number
  /** The age of the oldest counted marker. */
  readonly lagMs: number
  /** The number of rows that the last comparison has left in the table, although the store doesn't know their names. */
  readonly unknownRows: number
  /** Says which process blocks the backfill, or that the table can't be compared with the store. */
  readonly failure: string | null
  /** What keeps a rebuild from beginning after a change of the identity, if anything does. */
  readonly waitsFor?: "deploy" | "confirmation"
  /** Another declared projection that writes to the same table, if there is one. */
  readonly sharesTableWith?: ProjectionId
}

export const MAX_COUNTED_MARKERS = 1000

export interface CatchUpRequest {
  readonly timeoutMs: number
  /** The identity of the caller's declaration, which has no table. */
  readonly identity: ProjectionIdentity
  readonly waitsForDeploy: boolean
}

export interface NodeProjections {
  /** Returns the effect that keeps a table up to date, or `undefined` unless this node hosts the projection. */
  writer(id: ProjectionId, target: ProjectionTarget): Effect.Effect<void> | undefined
  caughtUp(id: ProjectionId, request: CatchUpRequest): Effect.Effect<void, Unavailable>
  rebuild(id: ProjectionId, deleteUnknown: boolean): Effect.Effect<void, Unavailable>
  /** Deletes the markers of a projection that no host has. */
  purge(id: ProjectionId): Effect.Effect<void, Unavailable>
  /** Reads the status of each projection that a host has, or that has left markers. */
  list(): Effect.Effect<ReadonlyArray<ProjectionStatus>, Unavailable>
  /** Returns the latest statuses of the projections that this node monitors. One host monitors each projection. */
  monitored(): ReadonlyArray<ProjectionStatus>
}

/** Leads from the client of a sworm to the projections of the client's node. */
export const projectionsByClient: () => WeakMap<object, NodeProjections | undefined> = /* @__PURE__ */ sharedByCopies(
  "projectionsByClient",
  () => new WeakMap()
)
