// The declaration and the page of the Yjs room that the manual of Sworm 0.4.0 has listed. Users run this code, so
// change it only by the changelog's upgrade steps.
import { Result, Schema } from "effect"
import { Rpc } from "effect/rpc"
import * as Y from "yjs"
import { Process } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"

// An update that Yjs can't read would break all later snapshots.
const update = Schema.Uint8Array.check(
  Schema.makeFilter((bytes) => Result.isSuccess(Result.try(() => Y.decodeUpdate(bytes))))
)

export const Doc = Room.from(
  Process.make("Doc", {
    state: Schema.Int, // the number of edits
    protocol: [Rpc.make("Edit", { payload: { update } }).middleware(Room.Connected)],
    snapshot: { every: "call", groupCommit: true }
  }),
  {
    join: Rpc.make("Join", { success: Schema.Uint8Array }),
    event: Schema.Uint8Array
  }
)
export const DocApi = Remote.expose(Doc, ["Edit"], { room: true, create: true })

/** Keeps a new, empty document in sync with a room. */
export const bind = (
  docs: Remote.PromiseClient<typeof DocApi>,
  name: string,
  doc: Y.Doc
): () => void => {
  const room = docs.join(name)
  // Yjs ignores duplicates, so an edit with an unknown outcome can be repeated.
  const push = async (update: Uint8Array): Promise<void> => {
    const { error } = await room.call.Edit({ update }).result()
    if (error === undefined) return
    const mayHaveRun = "mayHaveRun" in error && error.mayHaveRun
    if (mayHaveRun || Remote.isRetryable(error)) setTimeout(push, 1000, update)
    else console.error("An edit was not saved", error)
  }
  doc.on("update", (update, origin) => origin === room || push(update))
  const apply = (update: Uint8Array) => Y.applyUpdate(doc, update, room)
  return room.listen({ snapshot: apply, event: apply })
}
