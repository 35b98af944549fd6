/**
 * A program that keeps things: `keeper.ts write|read files|keyvalue|etcd <place>`. It runs on the released version, which
 * writes, and on this one, which reads. Says what it has on stdout, in a line of JSON; one that has written waits for its end.
 */
import { Effect, Layer, Option, Ref, Schedule, Schema } from "effect"
import { KeyValueStore } from "effect/persistence"
import { Rpc } from "effect/rpc"
import { existsSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import process from "node:process"
import { Membership, Memory, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as Snapshots from "@sworm/sworm/snapshots"
import * as WebSocketTransport from "@sworm/sworm/websocket"

const [mode = "", store = "", place = "", endpoint = ""] = process.argv.slice(2)

/**
 * The delay of the timers. It is longer than a test may take, so they never fire on the writer: 3f20f73 removes a timer
 * before it stores the handler's state, and loses both if it is killed in between.
 */
const DELAY_MS = 600_000

// Only etcd keeps the timers. Its reader's clock is ahead, so that they are due.
if (mode === "read" && store === "etcd") {
  const now = Date.now
  Date.now = () => now() + DELAY_MS
}

const Note = Schema.Struct({ text: Schema.String, at: Schema.Date })
const State = Schema.Struct({
  total: Schema.Int,
  notes: Schema.Array(Note),
  bytes: Schema.Uint8Array,
  large: Schema.BigInt,
  rang: Schema.optionalKey(Schema.String)
})
const Book = Process.make("Book", {
  args: { title: Schema.String },
  state: State,
  protocol: [
    Rpc.make("Note", { payload: { text: Schema.String } }),
    Rpc.make("Wake", { payload: { in: Schema.Int } }),
    Rpc.make("Ring", { payload: { bell: Schema.String } }),
    Rpc.make("Read", { success: Schema.Struct({ title: Schema.String, state: State }) })
  ],
  snapshot: "eachCall"
})
class Books extends Sworm.Service<Books>()("Books", { processes: [Book] }) {}
const titles = new Map<string, string>()
const BookLayer = Books.toLayer(Book, {
  init: ({ args, name }) =>
    Effect.sync(() => {
      titles.set(name, args.title)
      return { total: 0, notes: [], bytes: new Uint8Array([0, 255]), large: 2n ** 70n }
    }),
  handlers: {
    Note: ({ text }, { state }) =>
      Ref.update(state, (before) => ({
        ...before,
        total: before.total + 1,
        notes: [...before.notes, { text, at: new Date(Date.UTC(2026, 0, before.total + 1)) }]
      })),
    Wake: (payload, { timers }) => timers.after("Ring", payload.in, { bell: "small" }),
    Ring: ({ bell }, { state }) => Ref.update(state, (before) => ({ ...before, rang: bell })),
    Read: (_, { name, state }) => Effect.map(Ref.get(state), (now) => ({ title: titles.get(name) ?? "", state: now }))
  }
})

/** Every kind of text that a name may be. */
const NAMES = ["plain", "with space", "sl/ash", "ünïcödé 🔑", "new\nline", "n".repeat(512)]

/** A `KeyValueStore` of one's own, as the docs recommend it: here, one file. */
const OneFile = Layer.sync(KeyValueStore.KeyValueStore)(() => {
  const file = join(place, "values.json")
  const values = new Map<string, string>(existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : [])
  const write = (change: () => void) =>
    Effect.sync(() => {
      change()
      writeFileSync(file, JSON.stringify([...values]))
    })
  return KeyValueStore.makeStringOnly({
    get: (key) => Effect.sync(() => values.get(key)),
    set: (key, value) => write(() => void values.set(key, value)),
    remove: (key) => write(() => void values.delete(key)),
    clear: write(() => values.clear()),
    size: Effect.sync(() => values.size),
    keys: Effect.sync(() => [...values.keys()])
  })
})

const Kept = store === "keyvalue"
  ? Layer.provide(SnapshotStore.layerKeyValueStore(), OneFile)
  : Snapshots.layerFileSystem({ directory: place })

const Backend = store === "etcd"
  ? Etcd.layer({ endpoints: [endpoint], prefix: "released/", leaseTtl: "10 seconds" }).pipe(
    Layer.provide(WebSocketTransport.layer({ id: `${mode}r`, listen: "127.0.0.1:0" }))
  )
  : Memory.layer

const say = (what: unknown): void => void process.stdout.write(JSON.stringify(what) + "\n")

const write = Effect.gen(function* () {
  const books = yield* Books
  for (const [at, name] of NAMES.entries()) {
    yield* books.register(name, Book, { title: `title ${at}` }, { metadata: { shelf: at, tags: ["a", "b"] } })
    yield* books.join(at % 2 === 0 ? "even" : "odd", name)
    const book = books.client(Book, name)
    for (let note = 0; note <= at; note++) yield* book.Note({ text: `${name} ${note}` })
    yield* book.Wake({ in: DELAY_MS })
  }
  yield* books.alias("another name", NAMES[0]!)
  yield* books.putMeta("motto", { text: "read" })
  say({ written: NAMES.length })
  return yield* Effect.never
})

/** etcd keeps the names, too; with a plain snapshot store they have to be registered again */
const read = Effect.gen(function* () {
  const books = yield* Books
  const isNamed = store === "etcd"
  const found = yield* Effect.forEach(NAMES, (name) =>
    Effect.gen(function* () {
      if (!isNamed) yield* books.register(name, Book, { title: "anew" })
      const look = books.client(Book, name, { timeout: "20 seconds" }).Read()
      if (isNamed) {
        // after the timeout, the state is reported as it is, so that the test can name what is missing
        yield* look.pipe(
          Effect.repeat({ until: (seen) => seen.state.rang !== undefined, schedule: Schedule.spaced("100 millis") }),
          Effect.timeoutOption("45 seconds")
        )
      }
      const { state, title } = yield* look
      const { groups, metadata } = Option.getOrThrow(yield* books.entry(name))
      return { name, title, groups, metadata, state: { ...state, bytes: [...state.bytes], large: `${state.large}` } }
    }), { concurrency: "unbounded" })
  const alias = yield* books.whereis("another name")
  const motto = yield* books.meta("motto")
  say({ found, alias: Option.getOrNull(Option.map(alias, ({ name }) => name)), motto: Option.getOrNull(motto) })
})

const App = Books.layer.pipe(Layer.provide(BookLayer), Layer.provideMerge(Backend), Layer.provide(Kept))
const main = Effect.andThen(
  Effect.flatMap(Membership.Membership, ({ awaitSynced }) => awaitSynced),
  mode === "write" ? write : read
)
await Effect.runPromise(Effect.provide(main, App))
process.exit(0)
