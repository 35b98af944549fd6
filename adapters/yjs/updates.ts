/** Checks, encodes and applies Yjs updates. */
import * as Y from "yjs"

/** Beyond this many updates, encoding their result from the document is cheaper than merging them. */
export const MAX_MERGED_UPDATES = 100

export interface UpdateSummary {
  /** For each client, the clock that follows its last insertion in the update. */
  readonly ends: ReadonlyMap<number, number>
  readonly hasDeletions: boolean
}

const isValidRange = (clock: number, length: number): boolean => length > 0 && Number.isSafeInteger(clock + length)

/**
 * Summarizes an update, and throws if no Yjs client can have produced the update. Applying an update is no sufficient check:
 * Yjs holds back an item whose predecessors are missing, and would throw only when a valid update supplies them.
 */
export const summarizeValidUpdate = (update: Uint8Array): UpdateSummary => {
  const [decoded, ends] = [Y.decodeUpdate(update), new Map<number, number>()]
  let previous: Y.AbstractStruct | undefined
  for (const struct of decoded.structs) {
    const { client, clock } = struct.id
    if (!Number.isSafeInteger(client) || !isValidRange(clock, struct.length)) {
      throw new Error("an item has an invalid range")
    }
    // Yjs writes the clients in descending order, and the items of each client without gaps.
    const isInOrder = previous === undefined || client < previous.id.client ||
      (client === previous.id.client && clock === previous.id.clock + previous.length)
    if (!isInOrder) throw new Error("the items are out of order")
    previous = struct
    ends.set(client, clock + struct.length)
    if (!(struct instanceof Y.Item)) continue
    for (const id of [struct.origin, struct.rightOrigin, struct.parent]) {
      if (id instanceof Y.ID && id.client === client && id.clock >= clock) {
        throw new Error("an item depends on a later item")
      }
    }
  }
  for (const ranges of decoded.ds.clients.values()) {
    let end = 0
    for (const { clock, len } of ranges) {
      if (clock < end || !isValidRange(clock, len)) throw new Error("a deletion has an invalid range")
      end = clock + len
    }
  }
  return { ends, hasDeletions: decoded.ds.clients.size > 0 }
}

/** Whether a document has integrated all insertions of an update, rather than lacking them or holding them back. */
export const hasInsertions = (doc: Y.Doc, { ends }: UpdateSummary): boolean =>
  [...ends].every(([client, end]) => end <= Y.getState(doc.store, client))

/** Returns a function that tells whether the insertions and deletions that Yjs holds back have changed since this call. */
export const watchHeldBack = ({ store }: Y.Doc): () => boolean => {
  const [insertions, deletions] = [store.pendingStructs?.update, store.pendingDs]
  // Yjs encodes the deletions again for each update.
  return () =>
    (insertions !== undefined && insertions !== store.pendingStructs?.update) ||
    (deletions instanceof Uint8Array && deletions.join() !== store.pendingDs?.join())
}

/** Warns if the installed Yjs lacks one of the undocumented fields that this file uses. */
export const probeInternals = (): void => {
  const doc = new Y.Doc()
  const hasStoreFields = "pendingStructs" in doc.store && "pendingDs" in doc.store
  if (hasStoreFields && doc.transact((transaction) => "_needFormattingCleanup" in transaction)) return
  console.warn(
    'This version of Yjs has failed the probe "Yjs fields". Edits are still saved, but the formatting of rich text can ' +
      "differ between pages. Upgrade Sworm, or use Yjs 13.6.33"
  )
}

/**
 * Encodes the edits that follow a state vector, without the items that Yjs holds back. Such items come from other clients,
 * and may lack their predecessors forever, so the server would never confirm an upload that includes them.
 */
export const encodeIntegrated = (doc: Y.Doc, since: Map<number, number> = new Map()): Uint8Array => {
  const { pendingStructs } = doc.store
  doc.store.pendingStructs = null
  try {
    return Y.encodeStateAsUpdate(doc, Y.encodeStateVector(since))
  } finally {
    doc.store.pendingStructs = pendingStructs
  }
}

/**
 * Runs a transaction that applies updates, and changes nothing else. Yjs would also delete the formatting marks of rich text
 * that look redundant. That deletion is an edit, so a copy that can't share it would differ from all other copies.
 */
const transactExactly = (doc: Y.Doc, apply: () => void, origin?: unknown): void => {
  const skipCleanup = (transaction: Y.Transaction): void => void (transaction._needFormattingCleanup = false)
  doc.on("afterTransaction", skipCleanup)
  try {
    Y.transact(doc, apply, origin, false)
  } finally {
    doc.off("afterTransaction", skipCleanup)
  }
}

/** Applies an update without the cleanup of formatting marks. */
export const applyExactly = (doc: Y.Doc, update: Uint8Array, origin?: unknown): void =>
  transactExactly(doc, () => Y.applyUpdate(doc, update), origin)

/**
 * Updates of this total size share a transaction. Each transaction copies the clocks of all clients that have ever edited the
 * document, whereas a single transaction would keep all deleted content in memory until its end.
 */
const TRANSACTION_BYTES = 256 * 1024

/** Returns a new document with these updates. The document discards the content that the updates delete. */
export const documentOf = (updates: ReadonlyArray<Uint8Array>): Y.Doc => {
  const doc = new Y.Doc()
  for (let next = 0; next < updates.length;) {
    transactExactly(doc, () => {
      for (let bytes = 0; bytes < TRANSACTION_BYTES && next < updates.length; bytes += updates[next++]!.length) {
        Y.applyUpdate(doc, updates[next]!)
      }
    })
  }
  return doc
}
