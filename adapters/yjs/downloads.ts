/** Brings the stored edits of a document into a `Y.Doc`, from events and from the responses to `Load`. */
import * as Y from "yjs"
import { DocumentReplaced, UserChanged } from "./errors.ts"
import { areDifferentDocuments, type DocumentCalls, isLoadEvent, joinParts, type LoadHeader } from "./protocol.ts"
import { applyExactly, watchHeldBack } from "./updates.ts"

/** A state vector with this many clients fits into a message. The edits of further clients are downloaded again. */
const MAX_VECTOR_CLIENTS = 5000
/** If more events than this arrive during a load, another load takes their place. */
const MAX_HELD_EVENTS = 10_000

const stateVectorOf = (doc: Y.Doc): Uint8Array => {
  const clocks = [...Y.decodeStateVector(Y.encodeStateVector(doc))]
  return Y.encodeStateVector(new Map(clocks.sort(([, a], [, b]) => b - a).slice(0, MAX_VECTOR_CLIENTS)))
}

export class Downloads {
  /** Whether the document may lack stored edits that no event will bring. */
  isLoadDue = true
  /** The header of the latest load, or `undefined` before the first load has finished. */
  header: LoadHeader | undefined
  /** The lineage of the stored document to which the `Y.Doc` belongs. The first load decides. */
  lineage: number | undefined
  readonly #name: string
  readonly #doc: Y.Doc
  readonly #origin: object
  /** The events that arrive during a load. They wait, because they would look like unsaved edits next to the load's snapshot. */
  #heldEvents: Array<Uint8Array> | undefined
  /** The user to whom the document belongs. Without a `user` of the binding or its client, the first load decides. */
  #user: string | undefined
  readonly #userOfClient: string | undefined
  /** This function is set while an event is applied. */
  #hasReleasedEdits: (() => boolean) | undefined

  constructor(name: string, doc: Y.Doc, origin: object, user: string | undefined, userOfClient?: string) {
    this.#name = name
    this.#doc = doc
    this.#origin = origin
    this.#user = user
    this.#userOfClient = userOfClient
  }

  /**
   * Whether the event that is being applied may have released edits that Yjs has held back for lack of their predecessors.
   * Such edits share the event's origin, but may come from another source, such as a channel between tabs.
   */
  get mayHaveReleasedEdits(): boolean {
    return this.#hasReleasedEdits?.() ?? false
  }

  receive(event: Uint8Array): void {
    if (isLoadEvent(event) || this.#heldEvents?.length === MAX_HELD_EVENTS) this.isLoadDue = true
    // The next load includes this event's update.
    if (this.isLoadDue) return
    if (this.#heldEvents === undefined) this.#applyEvent(event)
    else this.#heldEvents.push(event)
  }

  /** Applies the stored edits that the document lacks, and passes a snapshot of the stored document to `onLoaded`. */
  async load(calls: DocumentCalls, signal: AbortSignal, onLoaded: (stored: Y.Snapshot) => void): Promise<void> {
    const heldEvents: Array<Uint8Array> = this.#heldEvents = []
    this.isLoadDue = false
    try {
      const elements: Array<LoadHeader | Uint8Array> = []
      for await (const element of calls.Load({ stateVector: stateVectorOf(this.#doc) }, { signal })) {
        elements.push(element)
      }
      signal.throwIfAborted()
      const [header, ...parts] = elements as [LoadHeader, ...Array<Uint8Array>]
      this.#user ??= (header.hasOwner ? this.#userOfClient : undefined) ?? header.user
      if (header.user !== this.#user) throw new UserChanged({ name: this.#name })
      if (areDifferentDocuments(this.lineage, header.lineage)) throw new DocumentReplaced({ name: this.#name })
      this.lineage ??= header.lineage
      const bytes = joinParts(parts)
      this.#apply(bytes.subarray(header.snapshotBytes), header)
      this.header = header
      onLoaded(Y.decodeSnapshot(bytes.subarray(0, header.snapshotBytes)))
      for (const event of heldEvents) this.#applyEvent(event)
    } catch (error) {
      this.isLoadDue = true
      throw error
    } finally {
      this.#heldEvents = undefined
    }
  }

  #applyEvent(event: Uint8Array): void {
    this.#hasReleasedEdits = watchHeldBack(this.#doc)
    try {
      this.#apply(event, this.header!)
    } finally {
      this.#hasReleasedEdits = undefined
    }
  }

  /** Only a writer lets Yjs clean up formatting, because a reader could never save that cleanup. */
  #apply(update: Uint8Array, { isReadOnly }: LoadHeader): void {
    if (isReadOnly) applyExactly(this.#doc, update, this.#origin)
    else Y.applyUpdate(this.#doc, update, this.#origin)
  }
}
