/**
 * A node with durable rooms in a shared SQLite file, which works on them until it is killed. It writes each operation into
 * a log: before it begins, and once it is acknowledged.
 */
import { Effect, Layer, Ref, Schema } from "effect"
import { appendFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import process from "node:process"
import { Rpc } from "effect/rpc"
import { Discovery, Process, Sworm, Transport } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Sql from "@sworm/sworm/sql"
import * as WebSocketTransport from "@sworm/sworm/websocket"

export const Room = Process.make("Room", {
  state: Schema.Array(Schema.String),
  protocol: [
    Rpc.make("Say", { payload: { line: Schema.String }, success: Schema.Int }),
    Rpc.make("Lines", { success: Schema.Array(Schema.String) }),
    /** Says this line in half a second. */
    Rpc.make("SayLater", { payload: { line: Schema.String } })
  ],
  snapshot: "eachCall",
  idleTimeout: "500 millis"
})
export class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room], durable: true }) {}
export const RoomsLayer = Rooms.layer.pipe(
  Layer.provide(Rooms.toLayer(Room, {
    init: () => Effect.succeed([]),
    handlers: {
      Say: ({ line }, { state }) => Ref.modify(state, (lines) => [lines.length + 1, [...lines, line]]),
      Lines: (_, { state }) => Ref.get(state),
      SayLater: ({ line }, { timers }) => timers.after("Say", "500 millis", { line }, { id: line })
    }
  }))
)

/** An operation on a room. Each room has one writer, so its operations are in order. */
export interface Logged {
  readonly name: string
  readonly what: "register" | "say" | "later" | "unregister"
  readonly line: string
  /** `"begun"`, `"done"`, or why it has failed. */
  readonly is: string
}

interface Failure {
  readonly _tag: string
  readonly reason?: string
}

const WRITERS = 6

const main = (folder: string, file: string, id: string, round: string): void => {
  const addresses = join(folder, `addresses-${round}`)
  const discovery: Discovery.Discovery = {
    addresses: Effect.sync(() => readdirSync(addresses).map((name) => readFileSync(join(addresses, name), "utf8")))
  }
  const log = join(folder, `log-${round}-${id}`)
  const note = (entry: Logged): void => appendFileSync(log, `${JSON.stringify(entry)}\n`)
  const transport = WebSocketTransport.layer({
    id,
    listen: "127.0.0.1:0",
    discovery,
    secret: "the secret of these tests"
  })
  // all nodes die together, so none needs to be detected; a stall that is taken for a death would be a split
  const backend = Gossip.layer({ preset: "wan", expect: 3 }).pipe(
    Layer.provideMerge(transport),
    Layer.provide(Sql.layerSqlite({ file }))
  )
  const program = Effect.gen(function* () {
    const { address } = yield* Transport.Transport
    writeFileSync(join(addresses, id), address)
    const rooms = yield* Rooms
    let lines = 0
    const write = (writer: number) =>
      Effect.gen(function* () {
        const name = `room ${id} ${writer}`
        const line = `${round} ${id} ${++lines}`
        const what = (["register", "say", "say", "later", "say", "say", "register", "unregister"] as const)[lines % 8]!
        const room = rooms.client(Room, name)
        note({ name, what, line, is: "begun" })
        const operations = {
          register: () => rooms.register(name, Room, {}),
          say: () => room.Say({ line }),
          later: () => room.SayLater({ line }),
          unregister: () => rooms.unregister(name)
        }
        const operation: Effect.Effect<unknown, Failure> = operations[what]()
        const failure = yield* Effect.match(operation, {
          onFailure: (error) => error._tag === "CallError" ? error.reason ?? "" : error._tag,
          onSuccess: () => undefined
        })
        note({ name, what, line, is: failure ?? "done" })
      })
    const all = Array.from({ length: WRITERS }, (_, writer) => Effect.forever(write(writer)))
    yield* Effect.all(all, { concurrency: "unbounded" })
  })
  const app = RoomsLayer.pipe(Layer.provideMerge(backend))
  Effect.runFork(Effect.provide(program, app)).addObserver((exit) => {
    console.error(String(exit))
    process.exit(1)
  })
}

const [, , marker, folder = "", file = "", id = "", round = ""] = process.argv
// the test imports this file as well
if (marker === "rooms") main(folder, file, id, round)
