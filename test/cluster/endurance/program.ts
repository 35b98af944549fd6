/** A node of the endurance run. It speaks the JSON lines of `../protocol.ts`, and serves its rooms and documents on a free port. */
import { Effect, Layer } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { DurableDeferred, type WorkflowEngine } from "effect/workflow"
import { appendFileSync, readdirSync } from "node:fs"
import process from "node:process"
import { createInterface } from "node:readline"
import { format, parseArgs } from "node:util"
import { writeHeapSnapshot } from "node:v8"
import type * as Inbox from "@sworm/sworm/inbox"
import * as Postgres from "@sworm/sworm/postgres"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import * as Yjs from "@sworm/sworm/yjs"
import { usedBytes } from "../../support/heap.ts"
import type { Said } from "../protocol.ts"
import type { ShopCommands } from "./commands.ts"
import {
  Approval,
  Cart,
  CartInbox,
  Chat,
  ChatApi,
  Doc,
  DocApi,
  editsIn,
  Ledger,
  LedgerInbox,
  ledgerOf,
  Order,
  Shop,
  ShopLayer
} from "./shop.ts"

const text = { type: "string", default: "" } as const
const { database, id, log } = parseArgs({ options: { id: text, database: text, log: text } }).values

const say = (line: Said): void => void process.stdout.write(JSON.stringify(line) + "\n")

// The default logger writes to the console, whose stdout is needed for the responses.
console.log = (...words) => appendFileSync(log, `${Date.now()} ${id} ${format(...words)}\n`)

// Two snapshots of a node show what a growing heap contains.
process.on("SIGUSR2", () => writeHeapSnapshot(`${log}.${id}.${Date.now()}.heapsnapshot`))

const url = `${database}?application_name=${id}`
const allow = () => Effect.succeed(true)
const Routes = Layer.merge(
  Web.layer(Shop, ChatApi, { path: "/chats", allow }),
  Web.layer(Shop, DocApi, { path: "/docs", allow })
)
const App = HttpRouter.serve(Routes, { disableLogger: true }).pipe(
  Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0" })),
  Layer.provideMerge(ShopLayer),
  Layer.provide(Postgres.layerSqlClient({ url }))
)
const node = await Setup.start(App, { id, database: url, signals: true })
const shop = await node.run(Shop.use(Effect.succeed))

type Handlers = {
  readonly [C in keyof ShopCommands]: (
    takes: ShopCommands[C]["takes"]
  ) => Effect.Effect<
    ShopCommands[C]["answers"],
    unknown,
    WorkflowEngine.WorkflowEngine | Inbox.InboxOf<"Ledger"> | Inbox.InboxOf<"Cart">
  >
}

/** A retry finds no process if an earlier attempt has led to its deletion. Any other cause shows in the recount. */
const unlessDeleted = <E extends { readonly _tag: string }>(effect: Effect.Effect<unknown, E>) =>
  Effect.catchIf(
    effect,
    (error) => ("reason" in error ? error.reason : error._tag) === "NotRegistered",
    () => Effect.void
  )

const handlers: Handlers = {
  openLedger: ({ name }) => Effect.asVoid(shop.whereisOrRegister(name, Ledger, {})),
  deposit: ({ number }) => shop.client(Ledger, ledgerOf(number)).Deposit({ number }),
  transfer: ({ number }) => shop.client(Ledger, ledgerOf(number)).Transfer({ number }),
  meter: ({ afterMs, number }) =>
    LedgerInbox.send(ledgerOf(number), "Meter", { number }, { id: `${number}`, at: Date.now() + afterMs }),
  cancelMeter: ({ number }) => LedgerInbox.cancel(ledgerOf(number), `${number}`),
  readLedger: ({ name }) => shop.client(Ledger, name).Read(),
  addToCart: ({ name, number }) => shop.ensure(Cart, name, {}).Add({ number }),
  armCart: ({ afterMs, name, number }) => unlessDeleted(shop.client(Cart, name).Arm({ number, afterMs })),
  armCartByInbox: ({ afterMs, name, number }) => CartInbox.send(name, "Arm", { number, afterMs }, { id: `${number}` }),
  startOrder: (order) => Order.execute(order, { discard: true }),
  finishOrder: Effect.fnUntraced(function* (order) {
    const executionId = yield* Order.executionId(order)
    const token = DurableDeferred.tokenFromExecutionId(Approval, { workflow: Order, executionId })
    yield* DurableDeferred.succeed(Approval, { token, value: order.number })
    return yield* Order.execute(order)
  }),
  openRoom: ({ name }) => Effect.asVoid(shop.whereisOrRegister(name, Chat, {})),
  readRoom: ({ name }) => shop.client(Chat, name).Read(),
  openDocument: ({ name }) => Effect.asVoid(shop.whereisOrRegister(name, Doc, {})),
  readDocument: ({ name }) => Effect.map(Yjs.read(shop.client(Doc, name)), editsIn),
  unregister: ({ name }) => unlessDeleted(shop.unregister(name)),
  usage: () =>
    Effect.sync(() => ({
      heapBytes: usedBytes(),
      residentBytes: process.memoryUsage().rss,
      descriptors: readdirSync("/dev/fd").length
    }))
}

createInterface({ input: process.stdin }).on("line", (line) => {
  const command = JSON.parse(line) as { readonly id: number; readonly do: keyof Handlers; readonly takes: never }
  node.run<unknown, unknown>(handlers[command.do](command.takes)).then(
    (ok) => say({ id: command.id, ok: ok ?? null }),
    (error) => say({ id: command.id, error: { tag: "Failure", reason: null, message: String(error) } })
  )
}).on("close", () => process.kill(process.pid, "SIGTERM"))
say({ ready: true, id, address: await node.run(HttpServer.addressFormattedWith(Effect.succeed)) })
