/** The fixtures that the quick and long tests of stored documents share. */
import { Effect, Schema, Stream } from "effect"
import { Collection, Process, States, Sworm } from "@sworm/sworm"
import { type Editor, NAME, Site } from "./site.ts"

/** Returns the number of entries that a collection of bytes has in the database. */
export const countEntries = (site: Site, name: "parts" | "pieces" | "updates"): Promise<number> => {
  const Doc = Process.make("Doc", { state: Schema.Int, protocol: [] })
  class Docs extends Sworm.Service<Docs>()("Docs", { processes: [Doc], durable: true }) {}
  const entries = States.entries(Docs, Collection.of(Doc, name, Schema.Uint8Array, { keys: "integer" }), NAME)
  const { id, machine } = site.cluster.world.ready[0]!
  return site.cluster.get(
    id,
    () => Effect.provide(Stream.runCount(entries), site.cluster.world.stores.of(machine).layer)
  )
}

/** Opens a connection without a binding, and returns a function that calls `Save` and returns the response or the error's tag. */
export const rawSaver = (site: Site, { client }: Editor) => {
  const room = client.join(NAME, { binding: "raw" })
  room.listen({})
  return async (request: Omit<Parameters<typeof room.call.Save>[0], "user">, user = "ada") => {
    const { error, value } = await site.settle(room.call.Save({ user, ...request }).result())
    return error?._tag ?? value
  }
}
