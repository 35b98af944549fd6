/** The side of a document that runs on the server: the hooks of its room, and the handlers of its messages. */
import { Effect, Ref, Stream } from "effect"
import * as Y from "yjs"
import { Process, type Sworm, SwormError } from "../../mod.ts"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import * as Remote from "../remote/mod.ts"
import * as Room from "../room/mod.ts"
import type { AnyDocument, DocumentRoom } from "./definition.ts"
import { DocumentTooLarge, InvalidUpdate, ReadOnly, UserChanged } from "./errors.ts"
import { type DocumentLimits, LoadedDocument } from "./loadedDocument.ts"
import {
  type DocumentFailure,
  joinParts,
  LOAD_EVENT,
  type LoadHeader,
  PART_BYTES,
  type SaveRequest,
  splitIntoParts,
  type UploadPosition
} from "./protocol.ts"
import { sliceUpdate } from "./sliceUpdate.ts"
import { DocumentCollections, type UpdateDraft } from "./storage.ts"
import { documentOf, probeInternals } from "./updates.ts"

/** What a connection may do with a document. With `"none"`, the client gets `NotAllowed`. */
export type DocumentAccess = "write" | "read" | "none"

/** The options of `Yjs.implement`. */
export interface DocumentOptions<R> {
  /**
   * Decides what a new connection may do with the document of this name. It can use the services that the login's
   * middleware provides. Default: `"write"`.
   */
  readonly access?: ((name: string) => Effect.Effect<DocumentAccess, never, R>) | undefined
  /**
   * The maximum size of a document as one Yjs update, up to 64 MiB. An edit that would exceed this size stays unsaved, with
   * the error `DocumentTooLarge`. Default 16 MiB.
   */
  readonly maxDocumentBytes?: number | undefined
}

/** The result of `Yjs.implement`, with the services that `owner` and `access` need. */
export interface DocumentImplementation<R> {
  readonly init: () => Effect.Effect<number>
  readonly handlers:
    & Room.HiddenHandlers<R, never>
    & Readonly<Record<"Save" | "Edit" | "Compact", () => Effect.Effect<never>>>
    & Readonly<Record<"Load" | "Read", () => Stream.Stream<never>>>
}

const DEFAULT_DOCUMENT_BYTES = 16 * 1024 * 1024
/** With this limit, a compaction can remove all earlier parts within the 10,000 writes of a turn. */
const MAX_DOCUMENT_BYTES = 64 * 1024 * 1024
/** The part of its node's memory that one document may take. */
const MEMORY_SHARE = 2 / 3

type ErasedDocument = DocumentRoom<string, never, never>
type HostSelf = Sworm.SelfOf<ErasedDocument>
type MemberEffect<A> = Effect.Effect<A, DocumentFailure | Room.NotConnected, Room.ConnectionSecret>

/**
 * Streams the elements that a turn returns. A stream runs concurrently with turns, and could otherwise read the document
 * halfway through a change. Each element is a chunk of its own, because a chunk must fit into a frame between nodes.
 */
const streamFromTurn = <A, E, R>(
  self: HostSelf,
  turn: Effect.Effect<ReadonlyArray<A>, E, R>
): Stream.Stream<A, E | SwormError.CallError, R> =>
  Stream.rechunk(Stream.fromIterableEffect(Process.commit(self, turn)), 1)

/** Serves all documents of one type. */
class DocumentHost {
  readonly #type: ErasedDocument
  readonly #collections: DocumentCollections
  readonly #maxDocumentBytes: number
  /** The documents by the `Ref` of their process's state, so that a document leaves the memory with its process. */
  readonly #documents = new WeakMap<object, LoadedDocument>()

  constructor(type: ErasedDocument, maxDocumentBytes: number) {
    this.#type = type
    // A type can be implemented several times, but can declare its collections only once.
    this.#collections = (type["~document"].collections ??= new DocumentCollections(type)) as DocumentCollections
    this.#maxDocumentBytes = maxDocumentBytes
  }

  handlers(access: (name: string) => Effect.Effect<DocumentAccess>): object {
    return {
      ...Room.handlers(this.#type, {
        connect: ({ payload }, { name }) =>
          Effect.flatMap(
            access(name),
            (granted) =>
              granted === "write" || granted === "read"
                ? Effect.succeed({ isBinding: payload !== undefined, isReadOnly: granted === "read" })
                : Effect.fail(new Remote.NotAllowed({ name, tag: "join" }))
          ),
        snapshot: ({ data }, self) => data.isBinding ? Effect.succeed(LOAD_EVENT) : this.#encode(self),
        close: ({ id }, self) => this.#collections.discardDraft(self, id)
      }),
      Load: ({ stateVector }: { readonly stateVector: Uint8Array }, self: HostSelf) =>
        streamFromTurn(self, this.#difference(self, stateVector)),
      Save: (request: SaveRequest, self: HostSelf) => this.#save(self, request),
      Edit: ({ update }: { readonly update: Uint8Array }, self: HostSelf) =>
        Effect.flatMap(this.#writer(self), (writer) => Effect.asVoid(this.#add(self, writer, update))),
      Read: (_: unknown, self: HostSelf) => streamFromTurn(self, Effect.map(this.#encode(self), splitIntoParts)),
      Compact: (_: unknown, self: HostSelf) => this.#compact(self)
    }
  }

  #document(self: HostSelf): Effect.Effect<LoadedDocument> {
    return Effect.suspend(() => {
      const cached = this.#documents.get(self.state)
      if (cached?.isCurrent(self)) return Effect.succeed(cached)
      this.#documents.delete(self.state)
      return Effect.zipWith(Ref.get(self.state), this.#collections.read(self), (version, updates) => {
        const loaded = new LoadedDocument(this.#collections, version, updates)
        this.#documents.set(self.state, loaded)
        return loaded
      })
    })
  }

  #limits(self: HostSelf): DocumentLimits {
    const memory = Process.nodeMemory(self)
    return { bytes: this.#maxDocumentBytes, heapBytes: MEMORY_SHARE * memory.capacityBytes, memory }
  }

  // ---- reading

  #encode(self: HostSelf): Effect.Effect<Uint8Array> {
    return Effect.map(this.#document(self), ({ doc }) => Y.encodeStateAsUpdate(doc))
  }

  /** Returns the response to `Load`: which edits the document has, and those of them that the caller lacks. */
  #difference(self: HostSelf, stateVector: Uint8Array): MemberEffect<ReadonlyArray<LoadHeader | Uint8Array>> {
    return Effect.gen({ self: this }, function* () {
      const { data: { isReadOnly = false } } = yield* this.#type.caller(self)
      const { doc } = yield* this.#document(self)
      const update = yield* Effect.try({
        try: () => Y.encodeStateAsUpdate(doc, stateVector),
        catch: (error) => new InvalidUpdate({ name: self.name, detail: `state vector: ${error}` })
      })
      const snapshot = Y.encodeSnapshot(Y.snapshot(doc))
      const header = { user: yield* this.#type["~document"].owner, isReadOnly, snapshotBytes: snapshot.length }
      return [header, ...splitIntoParts(joinParts([snapshot, update]))]
    })
  }

  // ---- writing

  /** Returns the id of the calling connection, if that connection may write. */
  #writer(self: HostSelf): MemberEffect<number> {
    return Effect.flatMap(
      this.#type.caller(self),
      ({ data, id }) => data.isReadOnly ? Effect.fail(new ReadOnly({ name: self.name })) : Effect.succeed(id)
    )
  }

  #save(self: HostSelf, { bytes, part, user }: SaveRequest): MemberEffect<boolean> {
    return Effect.gen({ self: this }, function* () {
      if (user !== (yield* this.#type["~document"].owner)) return yield* new UserChanged({ name: self.name })
      const writer = yield* this.#writer(self)
      return yield* part === undefined ? this.#add(self, writer, bytes) : this.#addPart(self, writer, bytes, part)
    })
  }

  /** Adds a part to the writer's draft, and the draft to the document if the part is the last one. */
  #addPart(
    self: HostSelf,
    writer: number,
    bytes: Uint8Array,
    { count, index, upload }: UploadPosition
  ): MemberEffect<boolean> {
    return Effect.gen({ self: this }, function* () {
      const [{ name }, collections, maxDocumentBytes] = [self, this.#collections, this.#maxDocumentBytes]
      const isLast = index === count - 1
      if (index < 0 || index >= count || (isLast ? bytes.length > PART_BYTES : bytes.length !== PART_BYTES)) {
        return yield* new InvalidUpdate({ name, detail: `part ${index} of ${count} has ${bytes.length} bytes` })
      }
      if ((count - 1) * PART_BYTES >= maxDocumentBytes) return yield* new DocumentTooLarge({ name, maxDocumentBytes })
      let draft = yield* collections.draftOf(self, writer)
      if (index === 0 && draft?.upload !== upload) {
        yield* collections.discardDraft(self, writer)
        draft = { id: yield* (yield* this.#document(self)).advance(self), count: 0, upload }
      }
      if (draft?.upload !== upload || index > draft.count) return false
      if (index < draft.count) return true
      draft = yield* collections.extendDraft(self, writer, draft, [bytes])
      if (!isLast) return true
      const update = yield* collections.readRun(self, draft)
      return yield* Effect.tapError(
        this.#add(self, writer, update, draft),
        () => collections.discardDraft(self, writer)
      )
    })
  }

  /** Checks, stores and relays an update, and returns whether the document has all edits on which the update depends. */
  #add(self: HostSelf, writer: number, update: Uint8Array, draft?: UpdateDraft): MemberEffect<boolean> {
    return Effect.gen({ self: this }, function* () {
      const document = yield* this.#document(self)
      const { isIntegrated, version } = yield* document.apply(self, update, this.#limits(self))
      if (draft === undefined) yield* this.#collections.add(self, version, update)
      else yield* this.#collections.addDraft(self, version, writer, draft)
      if (update.length <= PART_BYTES) yield* this.#type.emit(self, update)
      else yield* this.#announce(self, writer, update)
      if (document.compactor.count(update)) yield* self.timers.after("Compact", 0)
      return isIntegrated
    })
  }

  /** Relays an update that is too large for an event. */
  #announce(self: HostSelf, writer: number, update: Uint8Array): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      yield* this.#type.emit(self, LOAD_EVENT, { except: [writer] })
      const to = (yield* this.#type.connections(self)).filter(({ data }) => !data.isBinding).map(({ id }) => id)
      if (to.length === 0) return
      const slices = sliceUpdate(update)
      if (slices === undefined) {
        return yield* Effect.logWarning(
          `The document "${asLine(self.name)}" has stored an edit of ${update.length} bytes, which is too large for ` +
            `the ${to.length} open pages that don't use Yjs.bind. Their users must reload to see this edit and those that build on it`
        )
      }
      for (const slice of slices) yield* this.#type.emit(self, slice, { to })
    })
  }

  #compact(self: HostSelf): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const document = yield* this.#document(self)
      const version = yield* document.advance(self)
      if (yield* document.compactor.step(self, document.doc, version)) yield* self.timers.after("Compact", 0)
    })
  }
}

/**
 * Returns the implementation of a document type, for `toLayer`. Provide `Room.layer` and the layer of the login's
 * middleware to that layer. Throws `InvalidInput` if an option is invalid.
 *
 * @example
 * ```ts
 * import { Layer } from "effect"
 * import { Sworm } from "@sworm/sworm"
 * import * as Room from "@sworm/sworm/room"
 * import * as Yjs from "@sworm/sworm/yjs"
 *
 * const Doc = Yjs.room("Doc")
 * class Docs extends Sworm.Service<Docs>()("Docs", {
 *   processes: [Doc],
 *   durable: true
 * }) {}
 *
 * export const DocLayer = Docs.toLayer(Doc, Yjs.implement(Doc)).pipe(
 *   Layer.provide(Room.layer)
 * )
 * ```
 */
export const implement = <ROwner, RAccess = never>(
  type: AnyDocument<ROwner>,
  options: DocumentOptions<RAccess> = {}
): DocumentImplementation<NoInfer<ROwner | RAccess>> => {
  const { access = () => Effect.succeed("write"), maxDocumentBytes = DEFAULT_DOCUMENT_BYTES, ...unknownOptions } =
    options
  const reject = (option: string, detail: string): never => {
    throw new SwormError.InvalidInput({ what: `option ${option} of the document "${type.name}"`, detail })
  }
  for (const option of Object.keys(unknownOptions)) reject(option, "Yjs.implement has no such option")
  if (!(Number.isInteger(maxDocumentBytes) && maxDocumentBytes >= 1 && maxDocumentBytes <= MAX_DOCUMENT_BYTES)) {
    reject("maxDocumentBytes", `give an integer from 1 to ${MAX_DOCUMENT_BYTES}, not ${maxDocumentBytes}`)
  }
  probeInternals()
  const host = new DocumentHost(type as unknown as ErasedDocument, maxDocumentBytes)
  return { init: () => Effect.succeed(0), handlers: host.handlers(access as never) as never }
}

/**
 * Returns a copy of a stored document, on any node and without a login. Changes to the copy are not saved.
 *
 * @param client - The client of the document's process, as in `docs.client(Doc, "notes")`.
 */
export const read = <E, R>(
  client: { readonly Read: () => Stream.Stream<Uint8Array, E, R> }
): Effect.Effect<Y.Doc, E, R> => Effect.map(Stream.runCollect(client.Read()), (parts) => documentOf([joinParts(parts)]))
