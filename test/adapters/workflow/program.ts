/**
 * A node that runs orders on a SQLite file. It appends each step to a history, places the orders that it is given, and prints
 * their ends. `--kill-at N` makes it kill itself after its Nth write.
 */
import { Discovery, Membership, Memory, SnapshotStore } from "@sworm/sworm"
import { Effect, Layer, Logger } from "effect"
import { appendFileSync } from "node:fs"
import { parseArgs } from "node:util"
import { type Fate, layerOrders, place, pollEnd } from "./orders.ts"
import process from "node:process"
import * as Gossip from "@sworm/sworm/gossip"
import * as Sql from "@sworm/sworm/sql"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import * as Workflows from "@sworm/sworm/workflow"

const text = { type: "string" } as const
const { values: flags } = parseArgs({
  options: {
    ...{ folder: text, id: text, listen: text, advertise: text, "kill-at": text, "step-ms": text },
    ...{ join: { ...text, multiple: true }, order: { ...text, multiple: true } }
  }
})
const stepMs = Number(flags["step-ms"] ?? 10)

let writes = 0
const counted =
  <Args extends ReadonlyArray<unknown>, A, E>(write: (...args: Args) => Effect.Effect<A, E>) => (...args: Args) =>
    Effect.tap(
      write(...args),
      () => Effect.sync(() => ++writes === Number(flags["kill-at"]) && process.kill(process.pid, "SIGKILL"))
    )

const stores = Layer.effect(SnapshotStore.SnapshotStore)(SnapshotStore.SnapshotStore.useSync((store) => ({
  ...store,
  put: counted(store.put),
  commit: counted(store.commit),
  names: { ...store.names, write: counted(store.names.write) }
}))).pipe(Layer.provide(Sql.layerSqlite({ file: `${flags.folder}/store.db` })))

const { advertise, id, join = [], listen } = flags
const backend: Layer.Layer<Gossip.Services, unknown> = listen === undefined ? Memory.layer : Layer.provide(
  Gossip.layer({ redialInterval: "1 second" }),
  WebSocketTransport.layer({
    id,
    listen,
    advertise,
    secret: "the secret of the orders' test",
    discovery: Discovery.seeds(join)
  })
)

let runs = 0
const orders = layerOrders((step) => {
  const run = `${process.pid}/${++runs}`
  appendFileSync(`${flags.folder}/history.jsonl`, `${JSON.stringify({ ...step, run })}\n`)
  return run
}, stepMs)

const follow = Effect.fnUntraced(function* (given: string, at: number) {
  const [order = "", fate] = given.split(":")
  yield* Effect.delay(place(order, fate as Fate, 30 * stepMs), at * 5 * stepMs)
  while (true) {
    const end = yield* pollEnd(order)
    if (end !== undefined) return console.log(JSON.stringify([order, end]))
    yield* Effect.sleep(5 * stepMs)
  }
})

const logDead = Effect.gen(function* () {
  const dead = (yield* (yield* Membership.Membership).members).filter(({ status }) => status === "dead")
  if (dead.length > 0) yield* Effect.log(`dead: ${dead.map((member) => member.id).sort().join()}`)
})

const app = orders.pipe(
  Layer.provideMerge([Workflows.layer(), Workflows.layerQueues]),
  Layer.provideMerge(Layer.provide(backend, stores)),
  Layer.provideMerge(Layer.succeed(Logger.LogToStderr)(true))
)
// a test that has ended leaves no node behind
process.stdin.on("end", () => process.exit()).resume()
const program = Effect.andThen(Effect.forEach(flags.order ?? [], follow, { concurrency: "unbounded" }), Effect.never)
  .pipe(
    Effect.raceFirst(Effect.forever(Effect.delay(logDead, 500)))
  )
await Effect.runPromise(Effect.provide(program, app))
