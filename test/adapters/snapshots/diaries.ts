/** A sworm whose processes have a row and items, and old stores with its data. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Log, Memory, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import type * as Sql from "@sworm/sworm/sql"

type Key = readonly [sworm: string, name: string]

export const Diary = Process.make("Diary", {
  state: Schema.Struct({ count: Schema.Int, lines: Log.schema }),
  protocol: [
    Rpc.make("Add", {
      payload: { line: Schema.String },
      success: Schema.Int,
      primaryKey: ({ line }) => line.slice(0, 9)
    }),
    Rpc.make("All", { success: Schema.Array(Schema.String) })
  ]
})
const Lines = Log.of(Diary, "lines")
export class Diaries extends Sworm.Service<Diaries>()("Diaries", { processes: [Diary], durable: true }) {}

export const DiariesLive = Layer.provide(
  Diaries.layer,
  Diaries.toLayer(Diary, {
    init: () => Effect.succeed({ count: 0, lines: Log.empty }),
    handlers: {
      Add: ({ line }, self) =>
        Effect.andThen(
          Lines.append(self, [line]),
          Ref.modify(self.state, (state) => [state.count + 1, { ...state, count: state.count + 1 }])
        ),
      All: (_, self) => Effect.orDie(Lines.read(self))
    }
  })
)

/** Each line is long enough to become an item. */
export const LINES: ReadonlyArray<string> = ["first", "second"].map((word) => word.padEnd(20_000, "."))
export const NAMES: ReadonlyArray<string> = ["ada", "b/ö b"]

export const diary = (name: string) => Diaries.useSync((diaries) => diaries.ensure(Diary, name, {}))
export const linesOf = (name: string) => Effect.flatMap(diary(name), (client) => client.All())

/** Runs an effect on a node that exists only for that time. */
export const onNode = <A, E>(
  options: Setup.SetupOptions,
  effect: Effect.Effect<A, E, Diaries | SnapshotStore.SnapshotStore>
) => Effect.provide(effect, Layer.provideMerge(DiariesLive, Setup.layer(options)), { local: true })

/** A custom store in memory. */
export interface OldStore extends Required<Pick<Sql.OldSnapshotStore, "get" | "remove">> {
  /** Returns the values that are left. */
  readonly entries: () => ReadonlyArray<readonly [Key, Uint8Array]>
  readonly listing: Stream.Stream<Key>
  readonly names: Sql.OldNameStore
}

const written = Effect.runSync(Effect.cached(Effect.gen(function* () {
  const store = SnapshotStore.makeMemory()
  const node = Layer.provide(Memory.layer, Layer.succeed(SnapshotStore.SnapshotStore)(store))
  const write = (name: string) =>
    Effect.flatMap(diary(name), (client) => Effect.forEach(LINES, (line) => client.Add({ line })))
  yield* Effect.provide(Effect.forEach(NAMES, write), Layer.provide(DiariesLive, node), { local: true })
  const entries: Array<readonly [string, Uint8Array]> = []
  for (const sworm of ["Diaries", ""]) {
    for (const [name, data] of yield* store.range({ sworm, from: "", to: undefined, limit: 100 })) {
      if (sworm !== "" || name.startsWith("log ")) entries.push([JSON.stringify([sworm, name]), data])
    }
  }
  return { entries, names: store.names }
})))

/** Creates an old store in which each of `NAMES` has `LINES`. */
export const makeOldStore: Effect.Effect<OldStore, unknown> = Effect.map(written, ({ entries, names }) => {
  const values = new Map(entries)
  return {
    get: (...key) => Effect.sync(() => values.get(JSON.stringify(key))),
    remove: (...key) => Effect.sync(() => void values.delete(JSON.stringify(key))),
    entries: () => Array.from(values, ([key, data]) => [JSON.parse(key), data]),
    listing: Stream.suspend(() => Stream.fromIterable(Array.from(values.keys(), (key): Key => JSON.parse(key)))),
    names: { list: names.list }
  }
})
