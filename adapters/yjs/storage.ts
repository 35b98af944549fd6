/**
 * The stored updates of a document. The document is the union of three collections:
 *
 * - `pieces` has the parts of one compacted update.
 * - `updates` has each later update that fits into one part.
 * - `largeUpdates` refers to runs of `parts`, for all other updates.
 *
 * A turn can't write a large update at once, so the update begins as a _draft_, which is no part of the document. The keys
 * of updates and the ids of runs are _versions_: values of the counter that is the process's state.
 */
import { Effect, Option, Schema } from "effect"
import { Collection, type Process } from "../../mod.ts"
import { joinParts, PART_BYTES, splitIntoParts } from "./protocol.ts"

export type DocumentSelf = Collection.CollectionOwner<number>

/** A sequence of entries of `parts`. Invariant: its keys are `id * MAX_RUN_PARTS + index`, for `0 <= index < count`. */
export interface PartRun {
  readonly id: number
  readonly count: number
}

/**
 * An unfinished run. Each writer has at most one draft, and numbers its attempts with `upload`. The id of a writer is positive
 * for a connection, 0 for a compaction, and negative for an upload of a server.
 */
export interface UpdateDraft extends PartRun {
  readonly upload: number
}

const MAX_RUN_PARTS = 4096

type NumberedCollection<Value> = Collection.Collection<number, number, Value>

const readAll = Effect.fnUntraced(
  function* <Value>(
    collection: NumberedCollection<Value>,
    self: DocumentSelf,
    range: Collection.KeyBounds<number> = {}
  ) {
    const entries: Array<Collection.CollectionEntry<number, Value>> = []
    let next: Collection.ListOptions<number> | undefined = { ...range, limit: 1000 }
    while (next !== undefined) {
      const page: Collection.CollectionPage<number, Value> = yield* collection.list(self, next)
      entries.push(...page.entries)
      next = page.next
    }
    return entries
  }
)

const joinEntries = (entries: ReadonlyArray<{ readonly value: Uint8Array }>): Uint8Array =>
  joinParts(entries.map(({ value }) => value))

/** Reads and writes the collections of all documents of one type. */
export class DocumentCollections {
  readonly #pieces: NumberedCollection<Uint8Array>
  readonly #updates: NumberedCollection<Uint8Array>
  readonly #largeUpdates: NumberedCollection<PartRun>
  readonly #drafts: NumberedCollection<UpdateDraft>
  readonly #parts: NumberedCollection<Uint8Array>
  /** The idempotency keys of the servers' edits. */
  readonly #editKeys: Collection.Collection<number, string, boolean>

  constructor(type: Process.Any & { readonly state: Schema.Int }) {
    const keys = "integer"
    const run = { id: Schema.Int, count: Schema.Int }
    this.#pieces = Collection.of(type, "pieces", Schema.Uint8Array, { keys })
    this.#updates = Collection.of(type, "updates", Schema.Uint8Array, { keys })
    this.#largeUpdates = Collection.of(type, "largeUpdates", Schema.Struct(run), { keys })
    this.#drafts = Collection.of(type, "drafts", Schema.Struct({ ...run, upload: Schema.Int }), { keys })
    this.#parts = Collection.of(type, "parts", Schema.Uint8Array, { keys })
    this.#editKeys = Collection.of(type, "editKeys", Schema.Boolean)
  }

  /** Returns all updates of the document, the oldest first. */
  read(self: DocumentSelf): Effect.Effect<ReadonlyArray<Uint8Array>> {
    return Effect.gen({ self: this }, function* () {
      const compacted = joinEntries(yield* readAll(this.#pieces, self))
      const entries = yield* readAll(this.#updates, self)
      for (const { key, value } of yield* readAll(this.#largeUpdates, self)) {
        entries.push({ key, value: yield* this.readRun(self, value) })
      }
      const updates = entries.sort((a, b) => a.key - b.key).map(({ value }) => value)
      return compacted.length === 0 ? updates : [compacted, ...updates]
    })
  }

  /** Adds an update that one turn can write. */
  add(self: DocumentSelf, version: number, update: Uint8Array): Effect.Effect<void> {
    if (update.length <= PART_BYTES) return this.#updates.set(self, version, update)
    return Effect.flatMap(
      this.#extendRun(self, { id: version, count: 0 }, splitIntoParts(update)),
      (run) => this.#largeUpdates.set(self, version, run)
    )
  }

  /** Removes all updates that precede a version, and stores `pieces` in their place. */
  replaceBefore(self: DocumentSelf, version: number, pieces: ReadonlyArray<Uint8Array>): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      // Clearing takes one write, whereas removing the updates one by one could exceed the limit of a turn.
      const laterUpdates = yield* readAll(this.#updates, self, { after: version })
      yield* this.#updates.clear(self)
      for (const { key, value } of laterUpdates) yield* this.#updates.set(self, key, value)
      yield* this.#pieces.clear(self)
      for (const [index, piece] of pieces.entries()) yield* this.#pieces.set(self, index * PART_BYTES, piece)
      for (const { key, value } of yield* readAll(this.#largeUpdates, self, { before: version })) {
        yield* this.#largeUpdates.remove(self, key)
        yield* this.#removeRun(self, value)
      }
    })
  }

  // ---- keys

  hasEditKey(self: DocumentSelf, key: string | undefined): Effect.Effect<boolean> {
    return key === undefined ? Effect.succeed(false) : Effect.map(this.#editKeys.get(self, key), Option.isSome)
  }

  addEditKey(self: DocumentSelf, key: string): Effect.Effect<void> {
    return this.#editKeys.set(self, key, true)
  }

  // ---- drafts

  /** Returns the writer of one of the servers' drafts, if there is any. */
  anyServerWriter(self: DocumentSelf): Effect.Effect<number | undefined> {
    return Effect.map(this.#drafts.list(self, { before: 0, limit: 1 }), ({ entries }) => entries[0]?.key)
  }

  draftOf(self: DocumentSelf, writer: number): Effect.Effect<UpdateDraft | undefined> {
    return Effect.map(this.#drafts.get(self, writer), Option.getOrUndefined)
  }

  extendDraft(
    self: DocumentSelf,
    writer: number,
    draft: UpdateDraft,
    parts: ReadonlyArray<Uint8Array>
  ): Effect.Effect<UpdateDraft> {
    return Effect.tap(this.#extendRun(self, draft, parts), (extended) => this.#drafts.set(self, writer, extended))
  }

  /** Makes a writer's draft an update of the document. */
  addDraft(self: DocumentSelf, version: number, writer: number, { count, id }: PartRun): Effect.Effect<void> {
    return Effect.andThen(this.#drafts.remove(self, writer), this.#largeUpdates.set(self, version, { id, count }))
  }

  discardDraft(self: DocumentSelf, writer: number): Effect.Effect<void> {
    return Effect.flatMap(
      this.draftOf(self, writer),
      (draft) => draft ? Effect.andThen(this.#drafts.remove(self, writer), this.#removeRun(self, draft)) : Effect.void
    )
  }

  // ---- runs

  readRun(self: DocumentSelf, { count, id }: PartRun): Effect.Effect<Uint8Array> {
    const firstKey = id * MAX_RUN_PARTS
    return Effect.map(readAll(this.#parts, self, { after: firstKey - 1, before: firstKey + count }), joinEntries)
  }

  #extendRun<Run extends PartRun>(self: DocumentSelf, run: Run, parts: ReadonlyArray<Uint8Array>): Effect.Effect<Run> {
    const nextKey = run.id * MAX_RUN_PARTS + run.count
    const writes = Effect.forEach(parts, (part, index) => this.#parts.set(self, nextKey + index, part))
    return Effect.as(writes, { ...run, count: run.count + parts.length })
  }

  #removeRun(self: DocumentSelf, { count, id }: PartRun): Effect.Effect<void> {
    const keys = Array.from({ length: count }, (_, index) => id * MAX_RUN_PARTS + index)
    return Effect.forEach(keys, (key) => this.#parts.remove(self, key), { discard: true })
  }
}
