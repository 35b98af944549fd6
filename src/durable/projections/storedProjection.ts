/** Reads and writes the items of one projection: its markers (`durable/projections/rules.ts`), and its record. */
import { Array, Effect, Schema } from "effect"
import { ITEMS, type ItemWrite } from "../../model/rows/transactions.ts"
import type { Core } from "../../node/core.ts"
import { type Build, NO_BUILD } from "../../protocol/rules/builds.ts"
import { endOfPrefix, keyAfter } from "../collections/rules.ts"
import {
  type ChangeMarker,
  decodeMarker,
  type DeletionRight,
  describeProjection,
  itemOfMarker,
  MARKERS,
  type ProjectionId,
  projectionPrefix
} from "./rules.ts"
import { invalidateBuild, readBuilds, readItems } from "../indexes/buildProgress.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"

/** The number of markers or names that are handled together, which also limits the changes in one `write`. */
export const PROJECTION_PAGE_SIZE = 500
/** One transaction changes at most this many markers, so that the commits of processes don't wait for long. */
const MARKERS_PER_UPDATE = 1000
export const MAX_UPDATE_ATTEMPTS = 5
const RECORD_KEY_PREFIX = "progress of "

export interface ProjectionRecord {
  /**
   * Rises with each update, and serves as the version of the table's rows. It is at least the time in milliseconds, so
   * that it also rises past the table's versions after the store was restored.
   */
  readonly version: number
  /**
   * The version that the record had before markers were last merged. A write with a higher version has seen the changes
   * of all merged markers.
   */
  readonly mergedAfter: number
  /** Counts the requests to compare the table again. A comparison that began before the latest request doesn't count. */
  readonly requests: number
  readonly mayDelete: DeletionRight
  /** The result of the last comparison, with the generation of the build that preceded it. */
  readonly compared: { readonly generation: number; readonly atMs: number; readonly unknownRows: number } | null
  /** Whether the writer's last attempt to check the table's names has failed. The monitor may run on another node. */
  readonly hasComparisonFailed: boolean
  /** The boot of the last node whose writer has checked the table's identity. */
  readonly writerBoot?: number
}

const RecordJson = Schema.fromJsonString(Schema.Struct({
  version: Schema.Int,
  mergedAfter: Schema.Int,
  requests: Schema.Int,
  mayDelete: Schema.Literals(["none", "few", "all"]),
  compared: Schema.NullOr(Schema.Struct({ generation: Schema.Int, atMs: Schema.Finite, unknownRows: Schema.Int })),
  hasComparisonFailed: Schema.Boolean,
  writerBoot: Schema.optionalKey(Schema.Finite)
}))

const NO_RECORD: ProjectionRecord = {
  version: 0,
  mergedAfter: 0,
  requests: 0,
  mayDelete: "none",
  compared: null,
  hasComparisonFailed: false
}

type FromStore<A> = Effect.Effect<A, StoreRequestFailure>

const removalOf = ({ key }: ChangeMarker): ItemWrite => [key, undefined]

export class StoredProjection {
  readonly core: Core
  readonly rows: RowStore
  readonly id: ProjectionId
  readonly prefix: string

  constructor(core: Core, rows: RowStore, id: ProjectionId) {
    this.core = core
    this.rows = rows
    this.id = id
    this.prefix = projectionPrefix(id)
  }

  build(): FromStore<Build> {
    return Effect.map(readBuilds(this.rows, this.id.sworm), (builds) => builds.get(this.prefix) ?? NO_BUILD)
  }

  /** Reads the markers that follow `after`, or the first markers. */
  markers(after?: ChangeMarker, limit: number = PROJECTION_PAGE_SIZE): FromStore<ReadonlyArray<ChangeMarker>> {
    const first = MARKERS + this.prefix
    return Effect.map(
      readItems(this.rows, after === undefined ? first : keyAfter(after.key), endOfPrefix(first), limit),
      (items) => items.map((item) => decodeMarker(this.prefix, item))
    )
  }

  /** Returns those of `markers` that are still stored. */
  remaining(markers: ReadonlyArray<ChangeMarker>): FromStore<ReadonlyArray<ChangeMarker>> {
    const read = () => this.rows.store.items(ITEMS, this.#recordKey, { keys: markers.map(({ key }) => key) })
    return Effect.map(
      this.rows.requests.run("read a projection", read),
      ({ items }) => items.map((item) => decodeMarker(this.prefix, item))
    )
  }

  get #recordKey(): string {
    return RECORD_KEY_PREFIX + this.prefix
  }

  record(): FromStore<ProjectionRecord> {
    return Effect.flatMap(this.rows.item(this.#recordKey), (bytes) =>
      this.rows.requests.decoded(
        `the progress of the ${describeProjection(this.id)}`,
        () => bytes === undefined ? NO_RECORD : Schema.decodeSync(RecordJson)(new TextDecoder().decode(bytes))
      ))
  }

  /** Changes the record and the markers in one transaction. Returns a version above all that were returned before. */
  update(
    change: (record: ProjectionRecord) => Partial<ProjectionRecord> = () => ({}),
    itemsFor: (record: ProjectionRecord) => ReadonlyArray<ItemWrite> = () => []
  ): FromStore<number> {
    const { core, rows } = this
    return Effect.gen({ self: this }, function* () {
      for (let attempts = 0; attempts < MAX_UPDATE_ATTEMPTS; attempts++) {
        const before = yield* this.record()
        const version = Math.max(before.version + 1, Math.floor(core.parts.wallMs()))
        const data = new TextEncoder().encode(JSON.stringify({ ...before, ...change(before), version }))
        // Competing updates derive the same condition from the record that they have read, so only one is stored.
        const place = { sworm: ITEMS, name: this.#recordKey, version: before.version + 1, id: rows.newId() }
        const items = itemsFor(before)
        const commit = () => rows.store.commit({ ...place, over: undefined, data, items })
        if (yield* rows.requests.run("update a projection", commit)) return version
      }
      return yield* Effect.fail({ detail: "another node keeps updating the projection" })
    })
  }

  /**
   * Removes the markers of rows that were written with `version` or higher. The markers stay if another writer has merged
   * markers since then, because they may now stand for later changes as well.
   */
  removeMarkers(markers: ReadonlyArray<ChangeMarker>, version: number): FromStore<unknown> {
    return Effect.forEach(
      Array.chunksOf(markers, MARKERS_PER_UPDATE),
      (part) => this.update(undefined, ({ mergedAfter }) => mergedAfter < version ? part.map(removalOf) : [])
    )
  }

  /**
   * Replaces each list of markers by its first marker. That marker is stored again, because another writer may have
   * removed it without having seen the other changes.
   */
  mergeMarkers(lists: ReadonlyArray<ReadonlyArray<ChangeMarker>>): FromStore<unknown> {
    const items = lists.flatMap(([first, ...later]) => [itemOfMarker(first!), ...later.map(removalOf)])
    return Effect.forEach(
      Array.chunksOf(items, MARKERS_PER_UPDATE),
      (part) => this.update(({ version }) => ({ mergedAfter: version }), () => part)
    )
  }

  /** Makes the builder mark all processes again, and the writer compare the table afterwards. */
  restartBuild(rightAfter: (right: DeletionRight) => DeletionRight): FromStore<unknown> {
    const discardBuild = Effect.flatMap(this.build(), (build) => invalidateBuild(this.rows, this.prefix, build))
    // The steps of a running build compete for the build's item.
    return Effect.andThen(
      Effect.retry(discardBuild, { times: MAX_UPDATE_ATTEMPTS }),
      this.requestComparison(rightAfter)
    )
  }

  /** Makes the writer compare the table again. `rightAfter` changes the projection's right to delete unknown rows. */
  requestComparison(rightAfter: (right: DeletionRight) => DeletionRight): FromStore<unknown> {
    return this.update((record) => ({
      requests: record.requests + 1,
      compared: null,
      mayDelete: rightAfter(record.mayDelete)
    }))
  }
}
