/** The fixtures that the quick and long tests of large snapshots share. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { EngineCluster, type EngineClusterOptions } from "../../engineCluster.ts"
import { steer } from "../../support.ts"

export const Book = Process.make("Book", {
  state: Schema.Array(Schema.String),
  protocol: [
    Rpc.make("Fill", { payload: { lines: Schema.Int } }),
    Rpc.make("Write", { payload: { at: Schema.Int, line: Schema.String } }),
    Rpc.make("Sum", { success: Schema.String })
  ],
  snapshot: "eachCall"
})
class Books extends Sworm.Service<Books>()("Books", { processes: [Book], placement: steer }) {}
const layer = Books.layer.pipe(Layer.provide(Books.toLayer(Book, {
  init: () => Effect.succeed([]),
  handlers: {
    Fill: ({ lines }, { state }) => Ref.set(state, Array.from({ length: lines }, (_, at) => `line ${at} `.repeat(20))),
    Write: ({ at, line }, { state }) => Ref.update(state, (lines) => lines.toSpliced(at, 1, line)),
    Sum: (_, { state }) =>
      Effect.map(Ref.get(state), (lines) => `${lines.length} ${lines.join("").length} ${lines.at(-1)}`)
  }
})))

export const NAME = "diary@a"

export const filled = async (
  lines: number,
  others: ReadonlyArray<string> = ["b"],
  options: EngineClusterOptions = {}
) => {
  const cluster = new EngineCluster({ service: Books, layer }, options)
  await cluster.form("a", ...others)
  await cluster.get("a", (books) => books.register(NAME, Book, {}))
  await cluster.get("a", (books) => books.client(Book, NAME, { timeout: "30 seconds" }).Fill({ lines }))
  return cluster
}
export type Shop = Awaited<ReturnType<typeof filled>>
export const sum = (cluster: Shop, id: string) => cluster.get(id, (books) => books.client(Book, NAME).Sum())
