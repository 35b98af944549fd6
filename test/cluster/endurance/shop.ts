/**
 * The program of the endurance run. Ledgers live for the whole run, and count the work of carts and workflows, which
 * are deleted. Rooms count their own lines, and documents their own edits. Ledgers and carts each have an inbox and a
 * projection.
 */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Activity, DurableClock, DurableDeferred, Workflow } from "effect/workflow"
import type * as Y from "yjs"
import { Process, Sends, Sworm } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import * as Projection from "@sworm/sworm/projection"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import * as Workflows from "@sworm/sworm/workflow"
import * as Yjs from "@sworm/sworm/yjs"
import { LEDGERS } from "./plan.ts"
import { NO_TALLIES, NONE, one, plus, Tallies, Tally, totalOf, withAdded } from "./tally.ts"

/** How long idempotency keys, ids of messages and finished executions are retained. Clients stop retrying before this time. */
export const RETENTION_MS = 240_000

export const ledgerOf = (number: number): string => LEDGERS[number % LEDGERS.length]!

/** Declares a message whose idempotency key is the operation's number. */
const numbered = <const Tag extends string>(tag: Tag) =>
  Rpc.make(tag, { payload: { number: Schema.Int }, primaryKey: ({ number }) => `${number}` })

export const Ledger = Process.make("Ledger", {
  state: Tallies,
  rememberKeys: RETENTION_MS,
  protocol: [
    numbered("Deposit"),
    numbered("Transfer"),
    numbered("Ship"),
    Rpc.make("Meter", { payload: { number: Schema.Int } }),
    Rpc.make("Book", { payload: { tallies: Tallies } }),
    Rpc.make("Read", { success: Tallies })
  ]
})

export const Cart = Process.make("Cart", {
  state: Tally,
  rememberKeys: RETENTION_MS,
  idleTimeout: "3 seconds",
  protocol: [
    numbered("Add"),
    Rpc.make("Arm", { payload: { number: Schema.Int, afterMs: Schema.Int }, primaryKey: ({ number }) => `${number}` }),
    Rpc.make("Expire", { payload: { number: Schema.Int } })
  ]
})

const Minutes = Schema.Struct({ lines: Tally, connects: Schema.Int, closes: Schema.Int })
export type Minutes = typeof Minutes.Type

export const Chat = Room.from(
  Process.make("Chat", {
    state: Minutes,
    rememberKeys: RETENTION_MS,
    protocol: [
      numbered("Say").middleware(Room.Connected).annotate(Process.KeyPerCaller, false),
      Rpc.make("Read", { success: Minutes })
    ]
  }),
  {
    join: Rpc.make("Join", { success: Tally }),
    event: Schema.Int,
    reduce: (lines, number) => plus(lines, one(number)),
    presence: Schema.Struct({ isTyping: Schema.optionalKey(Schema.Boolean) })
  }
)
export const ChatApi = Remote.expose(Chat, ["Say"], { room: true })

export const Doc = Yjs.room("Doc")
export const DocApi = Yjs.expose(Doc)

/**
 * Each editor keeps overwriting its own tally, so that a document stays the same size. A lost update still shows, because
 * Yjs applies no later update of the same editor without it.
 */
export const talliesIn = (doc: Y.Doc): Y.Map<Tally> => doc.getMap("tallies")
export const editsIn = (doc: Y.Doc): Tally => [...talliesIn(doc).values()].reduce(plus, NONE)

const LedgerReport = Projection.of(Ledger, "ledgers", Tally, totalOf)
const CartReport = Projection.of(Cart, "carts", Tally, (calls) => calls)

export class Shop extends Sworm.Service<Shop>()("Shop", { processes: [Ledger, Cart, Chat, Doc], durable: true }) {}

export const LedgerInbox = Inbox.of(Shop.receiver(Ledger), { rememberIds: RETENTION_MS })
export const CartInbox = Inbox.of(Shop.receiver(Cart), { rememberIds: RETENTION_MS })

export const Order = Workflow.make("Order", {
  payload: { number: Schema.Int },
  success: Schema.Int,
  idempotencyKey: ({ number }) => `${number}`
})
export const Approval = DurableDeferred.make("Approval", { success: Schema.Int })

const book = (state: Ref.Ref<Tallies>, more: Partial<Tallies>): Effect.Effect<void> =>
  Ref.update(state, (tallies) => withAdded(tallies, more))

const LedgerLayer = Shop.toLayer(Sends.from(Ledger, [Ledger]), {
  init: () => Effect.succeed(NO_TALLIES),
  handlers: {
    Deposit: ({ number }, { state }) => book(state, { calls: one(number) }),
    Transfer: ({ number }, self) =>
      self.send(Ledger, ledgerOf(number + 1), "Book", { tallies: { ...NO_TALLIES, sends: one(number) } }),
    Ship: ({ number }, { state }) => book(state, { workflows: one(number) }),
    Meter: ({ number }, { state }) => book(state, { messages: one(number) }),
    Book: ({ tallies }, { state }) => book(state, tallies),
    Read: (_, { state }) => Ref.get(state)
  },
  returned: (_, { state }) => book(state, { returns: one(0) })
})

const CartLayer = Shop.toLayer(Sends.from(Cart, [Ledger]), {
  init: () => Effect.succeed(NONE),
  handlers: {
    Add: ({ number }, { state }) => Ref.update(state, (calls) => plus(calls, one(number))),
    Arm: ({ afterMs, number }, { timers }) => timers.after("Expire", afterMs, { number }),
    Expire: Effect.fnUntraced(function* ({ number }, self) {
      const tallies = { ...NO_TALLIES, calls: yield* Ref.get(self.state), timers: one(number), sends: one(number) }
      yield* self.send(Ledger, ledgerOf(number), "Book", { tallies })
      yield* self.stop
    })
  },
  // The recount misses the cart's operations in this case.
  returned: ({ detail }) => Effect.logError(`The send of a cart was returned: ${detail}`)
})

const ChatLayer = Shop.toLayer(Chat, {
  init: () => Effect.succeed({ lines: NONE, connects: 0, closes: 0 }),
  handlers: {
    ...Room.handlers(Chat, {
      connect: (_, { state }) =>
        Effect.as(Ref.update(state, (minutes) => ({ ...minutes, connects: minutes.connects + 1 })), {}),
      snapshot: (_, { state }) => Effect.map(Ref.get(state), ({ lines }) => lines),
      close: (_, { state }) => Ref.update(state, (minutes) => ({ ...minutes, closes: minutes.closes + 1 }))
    }),
    Say: Effect.fnUntraced(function* ({ number }, self) {
      yield* Ref.update(self.state, (minutes) => ({ ...minutes, lines: plus(minutes.lines, one(number)) }))
      yield* Chat.emit(self, number)
    }),
    Read: (_, { state }) => Ref.get(state)
  }
})

const DocLayer = Shop.toLayer(Doc, Yjs.implement(Doc))

/** An order sleeps for long enough to leave memory, and ships the number with which it is approved. */
const OrderLayer = Order.toLayer(Effect.fnUntraced(function* () {
  const shop = yield* Shop
  yield* DurableClock.sleep({ name: "Pack", duration: "10 seconds", inMemoryThreshold: 0 })
  const number = yield* DurableDeferred.await(Approval)
  const ship = shop.client(Ledger, ledgerOf(number)).Ship({ number })
  yield* Activity.make({ name: "Ship", execute: Effect.eventually(Effect.tapError(ship, () => Effect.sleep(500))) })
  return number
}))

/** The shop needs a `SqlClient` for the tables of its projections. */
export const ShopLayer = Layer.mergeAll(
  OrderLayer,
  LedgerInbox.layer,
  CartInbox.layer,
  Projection.layer(Shop, LedgerReport, Projection.sqlTable(LedgerReport, { table: "ledgers" })),
  Projection.layer(Shop, CartReport, Projection.sqlTable(CartReport, { table: "carts" }))
).pipe(
  Layer.provideMerge(Workflows.layer({ keepFor: RETENTION_MS })),
  Layer.provideMerge(Shop.layer),
  Layer.provide([LedgerLayer, CartLayer, ChatLayer, DocLayer]),
  Layer.provide(Room.layer)
)
