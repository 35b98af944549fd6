/**
 * The messages that only servers send to a document. Their tags begin with `~`, so `Remote.expose` rejects them, and the type
 * of a document doesn't list them.
 *
 * `Yjs.edit` gets a copy of the document with `~Open`, and sends its update with one `~Write` for each part.
 */
import { Effect, Schema, type Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, type SwormError } from "../../mod.ts"
import { Hidden } from "../../src/services/extensionPoints.ts"
import { DocumentTooLarge, InvalidUpdate } from "./errors.ts"
import { PART_BYTES, type SaveRequest, splitIntoParts } from "./protocol.ts"

/** The errors with which a document rejects an edit of the server. */
export type EditFailure = DocumentTooLarge | InvalidUpdate

export interface OpenRequest {
  /** The idempotency key of an edit. A document stores the key together with the edit. */
  readonly key?: string | undefined
}

export interface WriteRequest extends OpenRequest, Omit<SaveRequest, "user"> {}

export interface ServerCalls {
  /** The response has the parts of the document, or no element if the document already has the key. */
  readonly "~Open": (request: OpenRequest) => Stream.Stream<Uint8Array, DocumentTooLarge | SwormError.CallError>
  /** A retry of this call changes nothing. */
  readonly "~Write": (request: WriteRequest) => Effect.Effect<void, EditFailure | SwormError.CallError>
}

/** The timer that is set while `onChange` has yet to succeed for the latest edit. */
export const NOTIFY = "~Notify"
/** The timer that is set while a server's upload is unfinished. */
export const DISCARD = "~Discard"

export type TimerSelf = Process.Self<number, Rpc.Rpc<typeof NOTIFY> | Rpc.Rpc<typeof DISCARD> | Rpc.Rpc<"Compact">>

/** An update without edits. */
const EMPTY_UPDATE = /* @__PURE__ */ Uint8Array.of(0, 0)

export const serverMessages = (): ReadonlyArray<Rpc.Any> => {
  const [bytes, key] = [Schema.Uint8Array, Schema.optional(Schema.String)]
  const part = Schema.optionalKey(Schema.Struct({ upload: Schema.Int, index: Schema.Int, count: Schema.Int }))
  const error = Schema.Union([DocumentTooLarge, InvalidUpdate])
  const hidden = (operation: string, rpc: Rpc.Any): Rpc.Any =>
    (rpc as Rpc.Rpc<string>).annotate(Hidden, { operation, handlers: "Yjs.implement" })
  return [
    hidden("Yjs.edit", Rpc.make("~Open", { payload: { key }, success: bytes, error, stream: true })),
    hidden("Yjs.edit", Rpc.make("~Write", { payload: { key, bytes, part }, error })),
    hidden("Yjs.edit", Rpc.make(DISCARD)),
    hidden("onChange", Rpc.make(NOTIFY))
  ]
}

/** Writes the parts of an update in order. Without an update, it stores an empty one. */
export const writeInParts = <E>(
  update: Uint8Array | undefined,
  key: string | undefined,
  write: (request: WriteRequest) => Effect.Effect<void, E>
): Effect.Effect<void, E> => {
  if (update === undefined || update.length <= PART_BYTES) return write({ key, bytes: update ?? EMPTY_UPDATE })
  const [high = 0, low = 0] = crypto.getRandomValues(new Uint32Array(2))
  const [parts, upload] = [splitIntoParts(update), 1 + (high >>> 12) * 2 ** 32 + low]
  // The last part ends the upload, so only a key can show that an earlier attempt of that part has succeeded.
  return Effect.forEach(
    parts,
    (bytes, index) => write({ key: key ?? `~${upload}`, bytes, part: { upload, index, count: parts.length } }),
    { discard: true }
  )
}
