/** Tracks which edits of a `Y.Doc` the server has not confirmed, and turns them into requests. */
import * as Y from "yjs"
import { PART_BYTES, type SaveRequest, splitIntoParts } from "./protocol.ts"
import { documentOf, encodeIntegrated, MAX_MERGED_UPDATES } from "./updates.ts"

/** The edits that follow a state vector. The document always has them, so `updates` is only a shortcut. */
interface WaitingEdits {
  readonly since: Map<number, number>
  updates: Array<Uint8Array> | undefined
}

interface RunningUpload {
  readonly since: Map<number, number>
  readonly parts: ReadonlyArray<Uint8Array>
  index: number
}

export class UnsavedEdits {
  readonly #doc: Y.Doc
  #waiting: WaitingEdits | undefined
  #upload: RunningUpload | undefined
  #uploadCount = 0
  /** Whether the latest upload may contain content that has been deleted, so that a new attempt could be smaller. */
  mayHaveShrunk = false

  /** All content counts as unsaved until the server has reported which edits it has. */
  constructor(doc: Y.Doc) {
    this.#doc = doc
    this.compareWith(Y.emptySnapshot)
  }

  get isEmpty(): boolean {
    return this.#waiting === undefined && this.#upload === undefined
  }

  add(update: Uint8Array, { beforeState, deleteSet }: Y.Transaction): void {
    this.mayHaveShrunk ||= deleteSet.clients.size > 0
    const waiting = this.#waiting ??= { since: beforeState, updates: [] }
    if (waiting.updates?.length === MAX_MERGED_UPDATES) waiting.updates = undefined
    waiting.updates?.push(update)
  }

  /**
   * Starts over from a snapshot of the stored document, all of whose edits the local document must have. A state vector
   * would not be enough, because it doesn't show deletions.
   */
  compareWith(stored: Y.Snapshot): void {
    this.#upload = undefined
    this.#waiting = Y.equalSnapshots(stored, Y.snapshot(this.#doc))
      ? undefined
      : { since: stored.sv, updates: undefined }
  }

  /** Returns an update that includes all unsaved edits. */
  encode(): Uint8Array | undefined {
    const oldest = this.#upload ?? this.#waiting
    return oldest && encodeIntegrated(this.#doc, oldest.since)
  }

  /** Returns the same request until `confirm` is called. There must be unsaved edits. */
  nextRequest(): Omit<SaveRequest, "user"> {
    const { index, parts } = this.#upload ??= this.#beginUpload(this.#waiting!)
    const bytes = parts[index]!
    return parts.length === 1 ? { bytes } : { bytes, part: { upload: this.#uploadCount, index, count: parts.length } }
  }

  /** Records that the server has stored the latest request, and returns whether that request has completed an update. */
  confirm(): boolean {
    const upload = this.#upload!
    if (++upload.index === upload.parts.length) this.#upload = undefined
    return this.#upload === undefined
  }

  #beginUpload({ since, updates }: WaitingEdits): RunningUpload {
    let update = updates === undefined ? this.encode()! : Y.mergeUpdates(updates)
    // An undo manager keeps deleted content in its document. A copy drops that content, so that deleting an oversized
    // paste makes the update small again.
    if (updates === undefined && update.length > PART_BYTES) {
      update = encodeIntegrated(documentOf([encodeIntegrated(this.#doc)]), since)
    }
    this.#waiting = undefined
    this.#uploadCount++
    this.mayHaveShrunk &&= updates !== undefined
    return { since, parts: splitIntoParts(update), index: 0 }
  }
}
