/** Reads and edits a stored document from any node. */
import { Effect, Schedule, Stream } from "effect"
import * as Y from "yjs"
import { SwormError } from "../../mod.ts"
import { checkedOptions } from "../../src/services/extensionPoints.ts"
import { type DocumentCallback, recordEdits } from "./callbacks.ts"
import { joinParts } from "./protocol.ts"
import { type EditFailure, type ServerCalls, writeInParts } from "./serverProtocol.ts"
import { documentOf } from "./updates.ts"

/** The options of `Yjs.edit`. */
export interface EditOptions {
  /**
   * An idempotency key of up to 512 bytes. The document ignores each later edit with the same key, for as long as the document
   * exists. Default: none.
   *
   * A rejected edit doesn't use up its key.
   */
  readonly key?: string | undefined
}

/**
 * Returns a copy of a stored document, on any node and without a login. Changes to the copy are not saved.
 *
 * @param client - The client of the document's process, as in `docs.client(Doc, "notes")`.
 */
export const read = <E, R>(
  client: { readonly Read: () => Stream.Stream<Uint8Array, E, R> }
): Effect.Effect<Y.Doc, E, R> => Effect.map(Stream.runCollect(client.Read()), (parts) => documentOf([joinParts(parts)]))

// ---- client ids

const MAX_IDLE_CLIENTS = 10_000
/**
 * The Yjs clients of this program's finished edits, with their clocks. A document keeps each of its clients forever, and each
 * client slows down all later edits, so an edit continues as an earlier client if its copy has all edits of that client.
 */
const idleClients = new Map<number, number>()

const takeIdleClient = (doc: Y.Doc): void => {
  const clocks = Y.decodeStateVector(Y.encodeStateVector(doc))
  for (const [client, clock] of clocks) {
    if (idleClients.get(client) !== clock) continue
    idleClients.delete(client)
    doc.clientID = client
    return
  }
}

const addIdleClient = (client: number, clock: number): void => {
  if (clock > 0) idleClients.set(client, clock)
  if (idleClients.size > MAX_IDLE_CLIENTS) idleClients.delete(idleClients.keys().next().value!)
}

// ---- edits

const RETRY_COUNT = 8
const LOST_CALL_CODES: ReadonlyArray<SwormError.CallCode> = ["OutcomeUnknown", "Stopped", "Timeout", "StoreUnavailable"]

const isLostCall = (error: unknown): error is SwormError.CallError =>
  error instanceof SwormError.CallError && error.mayHaveRun && LOST_CALL_CODES.includes(error.code)

/** Retries a call that does no harm if it runs twice. If an attempt may have run, the final `CallError` says so. */
const withRetries = <A, E>(call: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Effect.suspend(() => {
    let lostCall: E | undefined
    return call.pipe(
      Effect.tapError((error) => Effect.sync(() => isLostCall(error) && (lostCall = error))),
      Effect.retry({
        schedule: Schedule.jittered(Schedule.min([Schedule.exponential("100 millis"), Schedule.spaced("5 seconds")])),
        times: RETRY_COUNT,
        while: (error) => isLostCall(error) || SwormError.isRetryable(error)
      }),
      Effect.mapError((error) => error instanceof SwormError.CallError ? lostCall ?? error : error)
    )
  })

/** The edits of a copy, the Yjs client that has made them, and that client's new clock. */
interface EditedCopy {
  readonly update: Uint8Array | undefined
  readonly client: number
  readonly clock: number
}

/** Runs a function on a copy of the document. The result doesn't refer to the copy, whose memory the upload may need. */
const editCopy = <E, R>(
  parts: ReadonlyArray<Uint8Array>,
  change: DocumentCallback<[doc: Y.Doc], E, R>
): Effect.Effect<EditedCopy, E, R> => {
  const doc = documentOf([joinParts(parts)])
  takeIdleClient(doc)
  return Effect.map(
    recordEdits(doc, change),
    (update) => ({ update, client: doc.clientID, clock: Y.getState(doc.store, doc.clientID) })
  )
}

/**
 * Edits a stored document, on any node and without a login. `change` runs once, on a copy of the document, and its edits are
 * merged with concurrent ones like those of a page. When the effect succeeds, the edits are stored, and are on their way to the
 * open pages. If `change` fails, nothing is stored.
 *
 * `change` may return an effect or a promise. Two concurrent edits can both find that a paragraph is missing, and both insert
 * it, unless they have the same `key`. Each edit copies the whole document, so make related changes in one edit.
 *
 * The effect retries each of its calls up to eight times. If it still fails with a `CallError` whose `mayHaveRun` is `true`,
 * the edit may be stored. `SwormError.retrySafely` repeats such an edit only if the edit has a key. If you may repeat the whole
 * edit, for example in a job that is retried, pass a `key`.
 *
 * @param client - The client of the document's process, as in `docs.client(Doc, "notes")`.
 *
 * @example
 * ```ts
 * import { Sworm } from "@sworm/sworm"
 * import * as Yjs from "@sworm/sworm/yjs"
 *
 * const Doc = Yjs.room("Doc")
 * class Docs extends Sworm.Service<Docs>()("Docs", {
 *   processes: [Doc],
 *   durable: true
 * }) {}
 *
 * export const approve = (name: string) =>
 *   Docs.use((docs) =>
 *     Yjs.edit(docs.client(Doc, name), (doc) => doc.getMap().set("done", true))
 *   )
 * ```
 */
export const edit = <EClient, RClient, E = never, R = never>(
  client: { readonly Read: () => Stream.Stream<Uint8Array, EClient, RClient> },
  change: DocumentCallback<[doc: Y.Doc], E, R>,
  options: EditOptions = {}
): Effect.Effect<void, E | EClient | EditFailure | SwormError.CallError, R | RClient> => {
  const { key } = checkedOptions("Yjs.edit", { key: {} }, options)
  const calls = client as unknown as ServerCalls
  // With a key, `SwormError.retrySafely` may repeat the whole edit.
  const call = <A, ECall>(attempt: Effect.Effect<A, ECall>): Effect.Effect<A, ECall | SwormError.CallError> =>
    Effect.mapError(
      withRetries(attempt),
      (error) =>
        key !== undefined && isLostCall(error) ? new SwormError.CallError({ ...error, isRepeatable: true }) : error
    )
  return Effect.gen(function* () {
    const parts = yield* call(Stream.runCollect(calls["~Open"]({ key })))
    if (parts.length === 0) return
    const { client, clock, update } = yield* editCopy(parts, change)
    if (update !== undefined || key !== undefined) {
      yield* writeInParts(update, key, (request) => call(calls["~Write"](request)))
    }
    addIdleClient(client, clock)
  })
}
