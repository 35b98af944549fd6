/**
 * Replaces the stored updates of a document by a single update, which also discards deleted content. A compaction is due
 * when the later updates weigh as much as the compacted one, so its cost per edit doesn't grow with the document.
 */
import { Effect } from "effect"
import * as Y from "yjs"
import { PART_BYTES, splitIntoParts } from "./protocol.ts"
import type { DocumentCollections, DocumentSelf, UpdateDraft } from "./storage.ts"

/** The weight of an update in addition to its bytes, for the time that reading and applying one more entry takes. */
const ENTRY_WEIGHT = 256
/** A small document is compacted after about 500 keystrokes. */
const MIN_DUE_WEIGHT = 128 * 1024
/** As Base64, this many parts stay below the 4 MiB that a turn may write. */
const PARTS_PER_TURN = 32
/** The last turn rewrites the small updates that have arrived since the first turn. If they weigh more, the compaction starts over. */
const MAX_REWRITTEN_WEIGHT = 1024 * 1024
/** The writer of a compaction's draft. */
const COMPACTION_WRITER_ID = 0

interface RunningCompaction {
  readonly parts: ReadonlyArray<Uint8Array>
  draft: UpdateDraft
  rewrittenWeight: number
}

/** The compactions of one document in memory. If the document is loaded again, an unfinished compaction starts over. */
export class Compactor {
  readonly #collections: DocumentCollections
  #compactedBytes: number
  /** The weight of the updates since the latest compaction began. */
  #laterWeight = 0
  #running: RunningCompaction | undefined
  #isScheduled = false

  constructor(collections: DocumentCollections, [first, ...later]: ReadonlyArray<Uint8Array>) {
    this.#collections = collections
    this.#compactedBytes = first?.length ?? 0
    for (const { length } of later) this.#laterWeight += length + ENTRY_WEIGHT
  }

  /** Counts a new update, and returns whether the caller must schedule a `step`. */
  count({ length }: Uint8Array): boolean {
    this.#laterWeight += length + ENTRY_WEIGHT
    if (this.#running !== undefined && length <= PART_BYTES) this.#running.rewrittenWeight += length + ENTRY_WEIGHT
    if (this.#isScheduled) return false
    return this.#isScheduled = this.#laterWeight >= Math.max(MIN_DUE_WEIGHT, this.#compactedBytes)
  }

  /** Does the work of one turn, and returns whether the caller must schedule another step. */
  step(self: DocumentSelf, doc: Y.Doc, version: number): Effect.Effect<boolean> {
    return Effect.gen({ self: this }, function* () {
      const collections = this.#collections
      if (this.#running === undefined || this.#running.rewrittenWeight > MAX_REWRITTEN_WEIGHT) {
        const update = Y.encodeStateAsUpdate(doc)
        this.#running = {
          parts: splitIntoParts(update),
          draft: { id: version, count: 0, upload: 0 },
          rewrittenWeight: 0
        }
        this.#compactedBytes = update.length
        this.#laterWeight = 0
        yield* collections.discardDraft(self, COMPACTION_WRITER_ID)
      }
      const { draft, parts } = this.#running
      if (parts.length <= PARTS_PER_TURN) {
        yield* collections.replaceBefore(self, draft.id, parts)
      } else if (draft.count === parts.length) {
        yield* collections.replaceBefore(self, draft.id, [])
        yield* collections.addDraft(self, draft.id, COMPACTION_WRITER_ID, draft)
      } else {
        const nextParts = parts.slice(draft.count, draft.count + PARTS_PER_TURN)
        this.#running.draft = yield* collections.extendDraft(self, COMPACTION_WRITER_ID, draft, nextParts)
        return this.#isScheduled = true
      }
      this.#running = undefined
      return this.#isScheduled = false
    })
  }
}
