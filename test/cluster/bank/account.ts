/** The accounts of the bank: durable names whose state lists each turn, so that a loss or a repetition can be seen. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Process, Sends, Supervisor, Sworm } from "@sworm/sworm"
import { type Books, runOf, subjects } from "../../simulation/bank/entries.ts"
import { Credit, type Payment, Till, TILLS, transferOrder } from "../../simulation/bank/payments.ts"
import { Clerk } from "./clerk.ts"
import type { Witness } from "./facts.ts"
import type { Entry, Statement } from "./log.ts"

const State = Schema.Struct({
  balance: Schema.Int,
  entries: Schema.Array(Schema.Union([
    Schema.Tuple([Schema.Literals(["deposit", "arm", "transfer"]), Schema.Int]),
    Schema.Tuple([Schema.Literal("fire"), Schema.Int, Schema.Int])
  ])),
  books: Schema.Array(Schema.String)
})
const amount = { id: Schema.Int, cents: Schema.Int }

export const Account = Process.make("Account", {
  state: State,
  idleTimeout: "2 seconds",
  // longer than a run, since clients repeat deposits of any age
  rememberKeys: "24 hours",
  protocol: [
    Rpc.make("Deposit", { payload: amount, success: Schema.Int, primaryKey: ({ id }) => `${id}` }),
    Rpc.make("Arm", {
      payload: { ...amount, afterMs: Schema.Int },
      success: Schema.Int,
      primaryKey: ({ id }) => `${id}`
    }),
    Rpc.make("Fire", { payload: amount }),
    Rpc.make("Transfer", { payload: transferOrder, success: Schema.Int, primaryKey: ({ id }) => `${id}` }),
    Credit,
    Rpc.make("Read", { success: State }).annotate(Process.Reads, true),
    Rpc.make("Check"),
    Rpc.make("Close")
  ]
})

/** The cents of each entry and of each line of the books, in their order. */
const statement = Collection.of(Account, "statement", Schema.Int, { keys: "integer" })

const optionsOf = (groupCommit: boolean) =>
  ({ processes: [Account, Till], durable: true, snapshot: { every: "call", groupCommit } }) as const

export class Bank extends Sworm.Service<Bank>()("Bank", optionsOf(false)) {}
const GroupingBank = Sworm.Service<Bank>()("Bank", optionsOf(true))

const Sender = Sends.from(Account, [Account, Till])

type Self = Process.Self<Statement, typeof Account["protocol"][number]> & Sends.SenderOf<typeof Sender, string>

/** Every tenth turn waits after its change, so that faults also hit handlers that run. */
const SLOW_EVERY = 10
const SLOW = "100 millis"
/** Every seventh deposit checks the statement, as each audit does. */
const CHECK_EVERY = 7

const lengthOf = ({ books, entries }: Statement): number => books.length + entries.length

const addToStatement = (self: Self, cents: number): Effect.Effect<void> =>
  Effect.flatMap(Ref.get(self.state), (state) => statement.set(self, lengthOf(state), cents))

/** Records a fact if the statement doesn't add up to the balance. */
const checkStatement = Effect.fnUntraced(function* ({ record }: Witness, self: Self) {
  const state = yield* Ref.get(self.state)
  let page = yield* statement.list(self, { limit: 1000 })
  const all = [...page.entries]
  while (page.next !== undefined) all.push(...(page = yield* statement.list(self, page.next)).entries)
  const sum = all.reduce((sum, { value }) => sum + value, 0)
  const [found, expected] = [`${sum} in ${all.length} lines`, `${state.balance} in ${lengthOf(state)} lines`]
  if (found !== expected) record({ is: "misstated", name: self.name, detail: `${found} instead of ${expected}` })
})

/** Adds an entry, and returns its position. */
const book = Effect.fnUntraced(function* (self: Self, entry: Entry, cents: number) {
  const { epoch, name, state } = self
  yield* addToStatement(self, cents)
  const position = yield* Ref.modify(
    state,
    ({ balance, books, entries }) => [entries.length, { balance: balance + cents, books, entries: [...entries, entry] }]
  )
  yield* Effect.logInfo(`${name}@${epoch} books ${entry[0]} ${entry[1]} at ${position}`)
  if (entry[1] % SLOW_EVERY === 0) yield* Effect.sleep(SLOW)
  return position
})

/** Adds an entry of a transfer to the books. */
const post = (self: Self, entry: string, cents: number): Effect.Effect<void> =>
  Effect.andThen(
    addToStatement(self, cents),
    Ref.update(self.state, (state) => ({ ...state, balance: state.balance + cents, books: [...state.books, entry] }))
  )

const pay = Effect.fnUntraced(function* (clerk: Clerk, self: Self, payment: Payment) {
  const entry = clerk.debit(self.name, payment)
  const payload = { transfer: runOf(entry), payment }
  yield* post(self, entry, -payment.cents)
  yield* TILLS.includes(payment.to)
    ? self.send(Till, payment.to, "Credit", payload, { start: { opener: payment.id } })
    : self.send(Account, payment.to, "Credit", payload)
})

const accountsOf = (clerk: Clerk, witness: Witness) =>
  Bank.toLayer(Sender, {
    init: ({ epoch, handoff, name }) =>
      Effect.as(
        Effect.logInfo(`${name}@${epoch} begins with ${handoff?.entries.length ?? "no"} entries`),
        { balance: 0, entries: [], books: [] }
      ),
    handlers: {
      Deposit: ({ cents, id }, self) =>
        Effect.tap(
          book(self, ["deposit", id], cents),
          id % CHECK_EVERY === 0 ? checkStatement(witness, self) : Effect.void
        ),
      Arm: ({ afterMs, cents, id }, self) =>
        Effect.andThen(self.timers.after("Fire", afterMs, { id, cents }, { id: `${id}` }), book(self, ["arm", id], 0)),
      Fire: ({ cents, id }, self) => Effect.asVoid(book(self, ["fire", id, Date.now()], cents)),
      Transfer: Effect.fnUntraced(function* (order, self) {
        for (const payment of order.payments) yield* pay(clerk, self, payment)
        yield* clerk.finish(`order${order.id}`, order)
        return yield* book(self, ["transfer", order.id], 0)
      }),
      Credit: Effect.fnUntraced(function* ({ payment, transfer }, self) {
        const { cents, onward } = payment
        yield* post(self, clerk.credit(transfer), cents)
        // a handler that doesn't succeed has sent as well, which must be undone with its credit
        if (onward !== null) {
          yield* pay(clerk, self, { ...payment, id: transfer, to: onward, ending: "succeeds", onward: null })
        }
        yield* clerk.endCredit(transfer, payment)
      }),
      Read: (_, { state }) => Ref.get(state),
      Check: (_, self) => checkStatement(witness, self),
      Close: (_, { stop }) => stop
    },
    returned: Effect.fnUntraced(function* (send, self) {
      if (send.tag !== "Credit") return
      const { payment, transfer } = send.payload
      yield* Effect.logInfo(`${self.name}@${self.epoch} has ${transfer} back as ${send.reason}: ${send.detail}`)
      yield* post(self, clerk.takeBack(transfer, send.reason), send.reason === "OutcomeUnknown" ? 0 : payment.cents)
      yield* clerk.finish(subjects.returned(transfer), payment)
    }),
    stop: (why, { epoch, name }) => Effect.logInfo(`${name}@${epoch} stops: ${why}`)
  })

const tillsOf = (clerk: Clerk) =>
  Bank.toLayer(Till, {
    init: ({ args }) => Effect.sync((): Books => [clerk.entry(subjects.opened(args.opener))]),
    handlers: {
      Credit: Effect.fnUntraced(function* ({ payment, transfer }, { state, stop }) {
        yield* Ref.update(state, (books) => [...books, clerk.credit(transfer)])
        if (payment.ending === "stops") yield* stop
        yield* clerk.endCredit(transfer, payment)
      })
    },
    stop: (why, { epoch, name }) => Effect.logInfo(`${name}@${epoch} stops: ${why}`)
  })

const recordDrops = Effect.fnUntraced(function* ({ record }: Witness) {
  const { events } = yield* Supervisor.Supervisor
  yield* Effect.forkScoped(Stream.runForEach(events, (event) =>
    Effect.sync(() => {
      if (event._tag === "SendsDropped") record({ is: "dropped", name: event.ref.name })
    })))
})

export const bankLayer = (witness: Witness, groupCommit: boolean) => {
  const clerk = new Clerk(witness)
  return Layer.provide((groupCommit ? GroupingBank : Bank).layer, [
    accountsOf(clerk, witness),
    tillsOf(clerk),
    Layer.effectDiscard(recordDrops(witness))
  ])
}
