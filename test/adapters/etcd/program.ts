/**
 * A node on etcd or PostgreSQL that a test freezes: `program.ts <id> <address>`. The process "ant" continuously writes into
 * the store with its epoch, and every node calls it. Events are printed as JSON lines. Ends with its stdin.
 */
import { PgClient } from "@effect/sql-pg"
import { Effect, Layer, Redacted } from "effect"
import process from "node:process"
import * as Etcd from "@sworm/sworm/etcd"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { asEtcd } from "../postgres/asEtcd.ts"
import { makeStore } from "../postgres/makeStore.ts"
import { KEY, LEASE, pad, type Told, Writer, Writers } from "./told.ts"

const [id = "", address = ""] = process.argv.slice(2)

const tell = (what: Told["what"], epoch: number, atMs = Date.now()): void =>
  void process.stdout.write(JSON.stringify({ what, epoch, atMs } satisfies Told) + "\n")

/** Stands only if no later copy has written. */
const write = (epoch: number) =>
  Effect.gen(function* () {
    const etcd = yield* Etcd.EtcdClient
    const begunMs = Date.now()
    const { succeeded } = yield* etcd.txn({
      when: [{ key: KEY, value: pad(epoch + 1), is: "<" }],
      then: [{ put: KEY, value: pad(epoch) }]
    })
    tell(succeeded ? "wrote" : "was refused", epoch, begunMs)
  }).pipe(Effect.ignore)

const WriterLayer = Writers.toLayer(Writer, {
  init: () => Effect.void,
  handlers: {
    Write: (_, { epoch, name }) =>
      name !== "ant" ? Effect.void : Effect.andThen(Effect.sync(() => tell("handled", epoch)), write(epoch))
  },
  run: (self) =>
    self.name !== "ant"
      ? Effect.never
      : Effect.forever(Effect.andThen(Effect.suspend(() => write(self.epoch)), Effect.sleep("20 millis")))
})

const main = Effect.gen(function* () {
  const writers = yield* Writers
  yield* writers.whereisOrRegister("ant", Writer, {})
  const ant = writers.client(Writer, "ant", { timeout: "2 seconds" })
  yield* Effect.forever(
    Effect.gen(function* () {
      yield* ant.Write()
      tell("was answered", 0)
    }).pipe(Effect.ignore, Effect.andThen(Effect.sleep("20 millis")))
  )
})

const requestTimeout = "500 millis"
const client = address.startsWith("postgres:")
  ? Layer.effect(Etcd.EtcdClient)(Effect.map(makeStore({ requestTimeout }), asEtcd)).pipe(
    Layer.provide(PgClient.layer({ url: Redacted.make(address) }))
  )
  : Etcd.layerEtcdClient({ endpoints: [address], requestTimeout })
const App = Writers.layer.pipe(
  Layer.provide(WriterLayer),
  Layer.provide(Etcd.layerClient({ leaseTtl: LEASE })),
  Layer.provide([client, WebSocketTransport.layer({ id, cluster: "frozen", listen: "127.0.0.1:0" })])
)
const fiber = Effect.runFork(main.pipe(Effect.provide(App), Effect.tapError(Effect.logError)))
process.stdin.on("end", () => fiber.interruptUnsafe()).resume()
