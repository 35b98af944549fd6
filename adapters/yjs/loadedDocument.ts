/** A document in the memory of its process, against which each update is checked before the update is stored. */
import { Effect, Ref } from "effect"
import * as Y from "yjs"
import { Compactor } from "./compaction.ts"
import { DocumentTooLarge, InvalidUpdate } from "./errors.ts"
import type { DocumentCollections, DocumentSelf } from "./storage.ts"
import { applyExactly, type DecodedUpdate, decodeValidUpdate, documentOf, hasInsertions } from "./updates.ts"

export interface AppliedUpdate {
  readonly version: number
  /** This flag is `false` if Yjs holds a part of the update back, because an earlier update is missing. */
  readonly isIntegrated: boolean
}

export class LoadedDocument {
  readonly doc: Y.Doc
  readonly compactor: Compactor
  /**
   * Invariant: this object matches the collections if `version` equals the process's state. A turn advances both before it
   * changes anything, and a rollback restores only the state, so the next turn loads the document again.
   */
  #version: number
  /** The size of the encoded document when it was last measured, and the size of all updates since then. */
  #measuredBytes = 0
  #addedBytes: number

  constructor(collections: DocumentCollections, version: number, updates: ReadonlyArray<Uint8Array>) {
    this.doc = documentOf(updates)
    this.compactor = new Compactor(collections, updates)
    this.#version = version
    this.#addedBytes = updates.reduce((sum, { length }) => sum + length, 0)
  }

  isCurrent(self: DocumentSelf): boolean {
    return this.#version === Ref.getUnsafe(self.state)
  }

  /** Begins a change, and returns its version. */
  advance(self: DocumentSelf): Effect.Effect<number> {
    return Ref.updateAndGet(self.state, () => ++this.#version)
  }

  /** Applies an update, which the caller must store in the same turn. */
  apply(
    self: DocumentSelf,
    update: Uint8Array,
    maxDocumentBytes: number
  ): Effect.Effect<AppliedUpdate, InvalidUpdate | DocumentTooLarge> {
    return Effect.suspend((): ReturnType<LoadedDocument["apply"]> => {
      try {
        const decoded = decodeValidUpdate(update)
        if (!this.#fits(update, decoded, maxDocumentBytes)) {
          return Effect.fail(new DocumentTooLarge({ name: self.name, maxDocumentBytes }))
        }
        // If Yjs throws halfway through the update, the state stays behind, as it does after a rollback.
        const version = ++this.#version
        applyExactly(this.doc, update)
        this.#addedBytes += update.length
        return Effect.as(Ref.set(self.state, version), { version, isIntegrated: hasInsertions(this.doc, decoded) })
      } catch (error) {
        return Effect.fail(new InvalidUpdate({ name: self.name, detail: String(error).slice(0, 200) }))
      }
    })
  }

  /** Whether an update keeps the document within a limit, or at least doesn't enlarge it. The cheap checks come first. */
  #fits(update: Uint8Array, decoded: DecodedUpdate, maxBytes: number): boolean {
    if (this.#measuredBytes + this.#addedBytes + update.length <= maxBytes) return true
    if (this.#addedBytes > 0) this.#measuredBytes = Y.encodeStateAsUpdate(this.doc).length
    this.#addedBytes = 0
    if (this.#measuredBytes + update.length <= maxBytes) return true
    if (decoded.ds.clients.size === 0) return hasInsertions(this.doc, decoded)
    const trial = documentOf([Y.encodeStateAsUpdate(this.doc), update])
    return Y.encodeStateAsUpdate(trial).length <= Math.max(maxBytes, this.#measuredBytes)
  }
}
