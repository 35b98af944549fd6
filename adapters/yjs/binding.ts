/** Synchronizes a `Y.Doc` with a stored document, one request at a time, and reports the status. */
import type { Awareness } from "y-protocols/awareness"
import type * as Y from "yjs"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import { checkedOptions } from "../../src/services/extensionPoints.ts"
import { loginsOf } from "../remote/logins.ts"
import type * as Remote from "../remote/mod.ts"
import * as Room from "../room/mod.ts"
import { shareAwareness } from "./awareness.ts"
import { Downloads } from "./downloads.ts"
import { DocumentReplaced, DocumentTooLarge, InvalidUpdate, ReadOnly, UserChanged } from "./errors.ts"
import { type DocumentClient, type DocumentFailure, type DocumentStore, newJoinPayload } from "./protocol.ts"
import { UnsavedEdits } from "./unsavedEdits.ts"

/** The options of `Yjs.bind`. */
export interface BindOptions {
  /**
   * The awareness whose states, such as cursors, the editors of the document share. Default: none.
   *
   * An awareness state must fit `maxPresenceBytes` as Base64. A larger state is not sent, and the page logs a warning.
   */
  readonly awareness?: Awareness | undefined
  /**
   * The user whose edits the `Y.Doc` has, as the document's `owner` names that user.
   *
   * If the server sees another user, the binding ends with `UserChanged`, and uploads nothing. Default: the `user` of the
   * client, or else the user who is logged in when the document first loads.
   */
  readonly user?: string | undefined
}

/** The value of a binding's store. */
export interface DocumentStatus {
  /** Whether the `Y.Doc` has edits that the server has not confirmed. */
  readonly hasUnsavedEdits: boolean
  /** Whether the server rejects the edits of this connection. It is `false` until the document has loaded. */
  readonly isReadOnly: boolean
}

/** The status of a binding at one moment. */
export interface BindingSnapshot<out E> {
  readonly value: DocumentStatus
  /** Why the binding can't load the document or save its edits. A `"live"` binding can have an error, too. */
  readonly error: E | undefined
  /**
   * `"connecting"` until the document has loaded, and then `"live"` or `"reconnecting"`. A binding is `"ended"` only after
   * `UserChanged` or `DocumentReplaced`, or after you have closed the binding or its client. An ended binding never continues.
   */
  readonly connection: Remote.ViewSnapshot<never, never>["connection"]
}

/** The result of `Yjs.bind`. It works with `useView`, and is the origin of the Yjs transactions that apply remote edits. */
export interface Binding<out E> {
  /** Calls the listener immediately, and after each change of the status. Returns a function that unsubscribes. */
  readonly subscribe: (listener: (snapshot: BindingSnapshot<E>) => void) => () => void
  /** Returns the same object until the status changes. */
  readonly getSnapshot: () => BindingSnapshot<E>
  /** Joins again with the current headers, and retries the unsaved edits without waiting for the next attempt. */
  readonly retry: () => void
  /** Returns a Yjs update that includes all unsaved edits, if there are any. It also works after the binding has ended. */
  readonly unsavedUpdate: () => Uint8Array | undefined
  /**
   * Waits up to 20 seconds for unsaved edits, and then ends the binding. Resolves to whether all edits are saved, and
   * logs a warning if they aren't. Destroying the `Y.Doc` closes its binding, too.
   */
  readonly close: () => Promise<boolean>
}

const FIRST_RETRY_MS = 250
const MAX_RETRY_MS = 5000
/** A client that the server has rejected, for example for an expired token, asks less often. */
const MAX_REJOIN_MS = 30_000
/** An edit for which the server had no memory is uploaded again rarely, because it is large and may never fit. */
const FIRST_MEMORY_RETRY_MS = 5000
const MAX_MEMORY_RETRY_MS = 300_000
const CLOSE_TIMEOUT_MS = 20_000

class DocumentBinding {
  readonly store: Binding<unknown> = {
    subscribe: (listener) => this.#subscribe(listener),
    getSnapshot: () => this.#snapshot,
    retry: () => this.#rejoin(),
    unsavedUpdate: () => this.#edits.encode(),
    close: () => this.#closing ??= this.#close()
  }
  readonly #name: string
  readonly #doc: Y.Doc
  readonly #room: DocumentStore<unknown>
  readonly #edits: UnsavedEdits
  readonly #downloads: Downloads
  readonly #readOnlyError: ReadOnly
  readonly #subscribers = new Set<(snapshot: BindingSnapshot<unknown>) => void>()
  /** This controller is aborted when the binding ends. */
  readonly #lifetime = new AbortController()
  readonly #stopSharingAwareness: (() => void) | undefined
  #snapshot: BindingSnapshot<unknown>
  /** The latest failure, until an update is saved or none is left. In an ended binding, it is the cause of the end. */
  #error: unknown
  /** Whether the server would reject the unsaved edits again. A deletion, a new snapshot or `retry` may change that. */
  #isRejected = false
  #memoryRetryMs = FIRST_MEMORY_RETRY_MS
  #memoryRetryTimer: ReturnType<typeof setTimeout> | undefined
  #closing: Promise<boolean> | undefined
  /** These functions end the current wait of `#run`, for work and for the next attempt. */
  #wake: (() => void) | undefined
  #skipPause: (() => void) | undefined

  constructor(
    room: DocumentStore<unknown>,
    name: string,
    doc: Y.Doc,
    { awareness, user }: BindOptions,
    userOfClient?: string
  ) {
    this.#name = name
    this.#doc = doc
    this.#room = room
    this.#edits = new UnsavedEdits(doc)
    this.#downloads = new Downloads(name, doc, this.store, user, userOfClient)
    this.#readOnlyError = new ReadOnly({ name })
    this.#snapshot = this.#currentSnapshot()
    doc.on("update", this.#onUpdate)
    doc.on("destroy", this.store.close)
    const subscriptions = [
      room.listen({
        snapshot: () => this.#startOver(),
        event: (event) => this.#downloads.receive(event),
        // A store ends without an error when its client is closed.
        ended: (error) => error === undefined && this.#end(undefined),
        reset: () => this.#end(new UserChanged({ name }))
      }),
      room.subscribe(() => this.#onChange()),
      this.#stopSharingAwareness = awareness && shareAwareness(room, awareness)
    ]
    this.#lifetime.signal.addEventListener("abort", () => subscriptions.forEach((unsubscribe) => unsubscribe?.()))
    void this.#run()
  }

  get #hasEnded(): boolean {
    return this.#lifetime.signal.aborted
  }

  readonly #onUpdate = (update: Uint8Array, origin: unknown, _doc: Y.Doc, transaction: Y.Transaction): void => {
    if (origin !== this.store) this.#edits.add(update, transaction)
    else if (this.#downloads.mayHaveReleasedEdits) {
      // The edits count as unsaved until a load shows whether the server has them.
      this.#edits.add(update, transaction)
      this.#downloads.isLoadDue = true
    }
    if (this.#isRejected && transaction.deleteSet.clients.size > 0) {
      this.#isRejected = false
      this.#downloads.isLoadDue = true
    }
    this.#onChange()
  }

  // ---- requests

  async #run(): Promise<void> {
    let failures = 0
    while (!this.#hasEnded) {
      const { connection } = this.#room.getSnapshot()
      if (connection === "ended") {
        await this.#pause(failures++, MAX_REJOIN_MS)
        if (this.#room.getSnapshot().connection === "ended") this.#rejoin()
      } else if (connection !== "live" || !(this.#downloads.isLoadDue || this.#canSave)) {
        await new Promise<void>((resolve) => this.#wake = resolve)
      } else {
        const hasSucceeded = await this.#synchronize().catch((error) => this.#onFailure(error))
        this.#onChange()
        if (hasSucceeded) failures = 0
        else await this.#pause(failures++, MAX_RETRY_MS)
      }
    }
  }

  get #canSave(): boolean {
    return !this.#edits.isEmpty && !this.#isRejected && !this.#hasEnded && this.#downloads.header?.isReadOnly === false
  }

  /** Loads the document if that is due, and saves one update. Returns `false` if the server lacks earlier parts or edits. */
  async #synchronize(): Promise<boolean> {
    const [{ call }, downloads, edits] = [this.#room, this.#downloads, this.#edits]
    if (downloads.isLoadDue) {
      await downloads.load(call, this.#lifetime.signal, (stored) => edits.compareWith(stored))
      this.#isRejected = false
      this.#onChange()
    }
    while (this.#canSave) {
      if (!await call.Save({ user: downloads.header!.user, lineage: downloads.lineage, ...edits.nextRequest() })) {
        downloads.isLoadDue = true
        return false
      }
      if (edits.confirm()) break
    }
    if (!this.#hasEnded) this.#error = undefined
    this.#memoryRetryMs = FIRST_MEMORY_RETRY_MS
    return true
  }

  #onFailure(error: unknown): false {
    if (this.#hasEnded) return false
    this.#error = error
    if (error instanceof UserChanged || error instanceof DocumentReplaced) this.#end(error)
    else if (error instanceof Room.NotConnected) this.#room.retry()
    // An update can conflict with stored items that use its ids. The difference after a load leaves those ids out.
    else if (error instanceof InvalidUpdate) this.#downloads.isLoadDue = true
    else if (error instanceof DocumentTooLarge) {
      // The user may have deleted the cause of the rejection while the request was running.
      if (this.#edits.mayHaveShrunk) this.#downloads.isLoadDue = true
      else this.#isRejected = true
      if (error.isOutOfMemory === true) this.#retryWhenMemoryMayBeFree()
    }
    return false
  }

  /** Unlike `maxDocumentBytes`, a lack of memory can pass without any change of the document. */
  #retryWhenMemoryMayBeFree(): void {
    this.#memoryRetryTimer ??= setTimeout(() => {
      this.#memoryRetryTimer = undefined
      this.#memoryRetryMs = Math.min(MAX_MEMORY_RETRY_MS, 2 * this.#memoryRetryMs)
      this.#isRejected = false
      this.#wake?.()
    }, this.#memoryRetryMs)
  }

  #pause(failures: number, maxMs: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#hasEnded) return resolve()
      const timer = setTimeout(resolve, Math.min(maxMs, FIRST_RETRY_MS * 2 ** failures) * (1 + Math.random()) / 2)
      this.#skipPause = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  /** Compares the whole document with the server's, since a snapshot means that events were missed, or that a backup was restored. */
  #startOver(): void {
    this.#downloads.isLoadDue = true
    // After `NotConnected`, the binding itself has asked for this snapshot, and must not repeat that without a pause.
    if (!(this.#error instanceof Room.NotConnected)) this.#skipPause?.()
  }

  /** Joins the room again. The binding keeps reporting the room's error until an attempt succeeds. */
  #rejoin(): void {
    if (this.#hasEnded) return
    this.#error = this.#room.getSnapshot().error ?? this.#error
    this.#room.retry()
  }

  // ---- the status

  #currentSnapshot(): BindingSnapshot<unknown> {
    const [{ header }, room] = [this.#downloads, this.#room.getSnapshot()]
    const value = { hasUnsavedEdits: !this.#edits.isEmpty, isReadOnly: header?.isReadOnly ?? false }
    if (this.#hasEnded) return { value, error: this.#error, connection: "ended" }
    const error = room.error ?? this.#error ??
      (value.hasUnsavedEdits && value.isReadOnly ? this.#readOnlyError : undefined)
    if (header === undefined) return { value, error, connection: "connecting" }
    return { value, error, connection: room.connection === "live" ? "live" : "reconnecting" }
  }

  #onChange(): void {
    this.#wake?.()
    const [before, after] = [this.#snapshot, this.#currentSnapshot()]
    const isUnchanged = before.connection === after.connection && before.error === after.error &&
      before.value.hasUnsavedEdits === after.value.hasUnsavedEdits && before.value.isReadOnly === after.value.isReadOnly
    if (isUnchanged) return
    this.#snapshot = after
    // Each subscriber runs in its own microtask. It can then update an editor whose transaction has caused the change, and
    // its exception doesn't stop the binding.
    for (const subscriber of this.#subscribers) {
      queueMicrotask(() => this.#subscribers.has(subscriber) && subscriber(this.#snapshot))
    }
  }

  #subscribe(listener: (snapshot: BindingSnapshot<unknown>) => void): () => void {
    const subscriber: typeof listener = (snapshot) => listener(snapshot)
    subscriber(this.#snapshot)
    this.#subscribers.add(subscriber)
    return () => void this.#subscribers.delete(subscriber)
  }

  // ---- the end

  /** Stops all requests. The binding keeps observing the document until it is closed, so that later edits count as unsaved. */
  #end(error: unknown): void {
    if (this.#hasEnded) return
    this.#error = error
    this.#lifetime.abort()
    clearTimeout(this.#memoryRetryTimer)
    this.#skipPause?.()
    this.#onChange()
  }

  async #close(): Promise<boolean> {
    // The next binding may use the same awareness while this one is still saving.
    this.#stopSharingAwareness?.()
    const end = (): void => this.#end(this.#snapshot.error)
    const timer = setTimeout(end, CLOSE_TIMEOUT_MS)
    await new Promise<void>((resolve) =>
      this.#subscribe(({ value }) => {
        if (!value.hasUnsavedEdits || value.isReadOnly || this.#isRejected) end()
        if (this.#hasEnded) resolve()
      })
    )
    clearTimeout(timer)
    this.#doc.off("update", this.#onUpdate)
    this.#doc.off("destroy", this.store.close)
    if (this.#edits.isEmpty) return true
    console.warn(
      `The document "${asLine(this.#name)}" was closed with unsaved edits, which unsavedUpdate() returns`
    )
    return false
  }
}

/**
 * Keeps a `Y.Doc` in sync with the stored document of this name, which must exist. The `Y.Doc` may already have content,
 * for example from IndexedDB. The binding uploads all content that the server lacks as the current user. If the document has a
 * login, give the client its `user`, so that one user's content is never uploaded as another user.
 *
 * Unlike a room's store, a binding retries at least every 30 seconds, and is not `"ended"`, after `NotAllowed`,
 * `NotRegistered` or a middleware's error. A large update travels in parts, and arrives as one change.
 *
 * Because open pages and local copies upload whatever the server lacks, they repair a document after you have restored
 * a backup. If the backup lacks the document, and it is created again, its bindings end with `DocumentReplaced`
 * instead.
 *
 * @example
 * ```ts
 * import * as Y from "yjs"
 * import * as Remote from "@sworm/sworm/remote"
 * import * as Yjs from "@sworm/sworm/yjs"
 *
 * const docs = Remote.client(Yjs.expose(Yjs.room("Doc")), { url: "/docs" })
 *
 * export const open = (name: string, doc: Y.Doc) =>
 *   Yjs.bind(docs, name, doc).subscribe(({ connection, value }) =>
 *     console.log(connection, value.hasUnsavedEdits ? "with unsaved edits" : "")
 *   )
 * ```
 */
export const bind = <E>(
  client: DocumentClient<E>,
  name: string,
  doc: Y.Doc,
  options: BindOptions = {}
): Binding<E | DocumentFailure> => {
  checkedOptions("Yjs.bind", { awareness: {}, user: {} }, options)
  const room = client.join(name, newJoinPayload())
  return new DocumentBinding(room, name, doc, options, loginsOf(client)?.user()).store as Binding<E | DocumentFailure>
}
