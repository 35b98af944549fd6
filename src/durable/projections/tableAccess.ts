/**
 * A writer's access to its table. Before each write, the stored identity must name this table, and the deletions are
 * limited to the rows that are the projection's to delete.
 */
import { Effect } from "effect"
import type { NamedRow } from "../../model/hosted/projections.ts"
import { admitWriter, firstOwnVersion, isOtherTable, recordAcceptedRow, type WriterIdentity } from "./identityRules.ts"
import type { ProjectionId } from "./rules.ts"
import { isEmptyRow } from "../../protocol/rules/rows.ts"
import { upgradeProjection } from "../migrations/upgradeProjection.ts"
import { makeMarkerCheck, type MarkerCheck } from "./markerCheck.ts"
import { observed, readIdentity, type StoredIdentity, updateIdentity } from "./storedIdentity.ts"
import { checkSample } from "./tableComparison.ts"
import {
  MAX_CONCURRENT_STATES,
  TABLE_TIMEOUT_MS,
  TABLE_TIMEOUT_REASON,
  warnOfProjection,
  type WriterContext
} from "./writerContext.ts"

export class TableAccess {
  readonly #writing: WriterContext
  readonly #startedMs: number
  readonly #onStarted: () => void
  #identity: WriterIdentity | undefined
  /** Whether the table has accepted a row of this writer. */
  #hasAcceptedRow = false
  /** The build whose markers the next comparison waits for. */
  #awaitedBuild: { readonly generation: number; readonly check: MarkerCheck } | undefined

  constructor(writing: WriterContext, onStarted: () => void) {
    this.#writing = writing
    this.#onStarted = onStarted
    this.#startedMs = Math.floor(writing.stored.core.parts.wallMs())
  }

  /** Returns the writer's identity. The first run looks at the table, and must succeed before any write. */
  readonly identity: Effect.Effect<WriterIdentity, unknown> = Effect.gen({ self: this }, function* () {
    if (this.#identity !== undefined) return this.#identity
    const { identity, stored, target } = this.#writing
    const readPlace = Effect.timeoutOrElse(target.place, {
      duration: TABLE_TIMEOUT_MS,
      orElse: () => Effect.fail(TABLE_TIMEOUT_REASON)
    })
    const [{ record }, progress] = [yield* readIdentity(stored), yield* stored.record()]
    const writer = { ...identity, place: yield* readPlace, sinceVersion: Math.max(1, this.#startedMs) }
    if (upgradeProjection(record, progress, writer) !== record) {
      yield* updateIdentity(stored, (latest) => upgradeProjection(latest, progress, writer))
    }
    yield* this.#admit(writer)
    yield* checkSample(this.#writing)
    yield* stored.update(() => ({ writerBoot: stored.core.parts.node.boot }))
    this.#onStarted()
    return this.#identity = writer
  })

  /**
   * Makes this writer start over if another writer has started since, for example across a network partition. The store
   * names only the latest writer, and `caughtUp` would wait forever once that writer's node has ended.
   */
  readonly restartIfSuperseded: Effect.Effect<void, unknown> = Effect.gen({ self: this }, function* () {
    if (this.#identity === undefined) return
    const { stored } = this.#writing
    const { writerBoot } = yield* stored.record()
    if (writerBoot !== stored.core.parts.node.boot) this.#identity = undefined
  })

  /** Whether the table has accepted any row, or else all changes of a finished build, which may contain no row. */
  readonly hasAcceptedBuild = Effect.fnUntraced({ self: this }, function* (this: TableAccess, generation: number) {
    if (this.#hasAcceptedRow) return true
    if (this.#awaitedBuild?.generation !== generation) {
      this.#awaitedBuild = { generation, check: makeMarkerCheck(this.#writing.stored) }
    }
    if ((yield* this.#awaitedBuild.check) !== undefined) return false
    this.#awaitedBuild = undefined
    return true
  })

  /** Brings the stored identity up to date with this writer and with the hosts, and returns it. */
  readonly admit: Effect.Effect<StoredIdentity, unknown> = Effect.flatMap(
    this.identity,
    (writer) => this.#admit(writer)
  )

  readonly #admit = Effect.fnUntraced({ self: this }, function* (this: TableAccess, writer: WriterIdentity) {
    const { stored } = this.#writing
    // The right to delete must end before the identity names another table, so a move takes a second update.
    let hasMoved = false
    const admitted = yield* updateIdentity(stored, (record) => {
      hasMoved = isOtherTable(record, writer)
      return hasMoved ? record : observed(stored, admitWriter(record, writer))
    })
    if (!hasMoved) return admitted
    yield* stored.requestComparison((right) => right === "all" ? right : "none")
    return yield* updateIdentity(stored, (record) => observed(stored, admitWriter(record, writer)))
  })

  readonly write = Effect.fnUntraced(
    { self: this },
    function* (this: TableAccess, changes: ReadonlyArray<NamedRow>, version: number) {
      const { stored, target } = this.#writing
      const { record, sharers } = yield* this.admit
      const rows = sharers.length === 0 ? changes : yield* this.#withoutSharedDeletions(changes, sharers)
      if (rows.length === 0) return
      // Until a comparison has shown that the table belongs to the projection, the table counts as foreign.
      const keepsOlderRows = rows.some(([, row, isUnregistered]) => row === undefined && !isUnregistered) &&
        (yield* stored.record()).mayDelete === "none"
      const onSurvivor = (name: string): void =>
        warnOfProjection(
          stored,
          "survivor",
          `has deleted the row of "${name}", but the row is still in the table. Unless a trigger keeps it on purpose, ` +
            "check that row-level security permits DELETE, and then rebuild the projection"
        )
      const keepsRowsBelow = keepsOlderRows ? record.sinceVersion : 0
      yield* target.write(rows, version, { ownRowsFrom: firstOwnVersion(record), keepsRowsBelow, onSurvivor })
      if (rows.every(([, row]) => row === undefined)) return
      this.#hasAcceptedRow = true
      if (record.hasAcceptedRow) return
      const writer = yield* this.identity
      yield* updateIdentity(stored, (latest) => recordAcceptedRow(latest, writer))
    }
  )

  /** In a shared table, a row is deleted only if none of the projections has a process with that name. */
  readonly #withoutSharedDeletions = Effect.fnUntraced({ self: this }, function* (
    this: TableAccess,
    changes: ReadonlyArray<NamedRow>,
    sharers: ReadonlyArray<ProjectionId>
  ) {
    const { stored } = this.#writing
    const isUnused = (name: string) =>
      Effect.map(
        Effect.forEach(sharers, ({ sworm }) => stored.rows.peek({ sworm, name })),
        (found) => found.every((row) => row === undefined || isEmptyRow(row))
      )
    const permitted = yield* Effect.filter(
      changes,
      ([name, row, isUnregistered]) =>
        row === undefined && isUnregistered ? isUnused(name) : Effect.succeed(row !== undefined),
      { concurrency: MAX_CONCURRENT_STATES }
    )
    // The next comparison deletes the remaining rows. It runs when the table is no longer shared.
    if (permitted.length < changes.length) yield* stored.requestComparison((right) => right)
    return permitted
  })
}
