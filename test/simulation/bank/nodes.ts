/** The program of a bank's nodes: durable accounts whose state is a list of what was done to them. */
import { Effect, Layer, Logger, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Node, Process, Sends, Supervisor, Sworm, View } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import type { Simulation } from "@sworm/sworm/testing"
import { FAST_RETRY_COUNT } from "../../../src/process/timers/retries.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { type Books, entryOf, runOf, subjectOf, subjects, turnsOf, withSubject } from "./entries.ts"
import type { Ledger } from "./ledger.ts"
import { Credit, type Manner, manner, type Payment, Till, TILLS, transferOrder } from "./payments.ts"
import { isStubborn, type Setup } from "./plan.ts"
import { FORGETFUL } from "./safes/plan.ts"
import type { safesOn } from "./safes/process.ts"
import { statementOf } from "./statement.ts"

const Entries = Schema.Array(Schema.String)
const timer = { ...manner, afterMs: Schema.Int, turns: Schema.Int }

export const Account = Process.make("Account", {
  state: Entries,
  protocol: [
    Rpc.make("Deposit", { payload: manner, success: Entries, primaryKey: ({ id }) => `${id}` }),
    Rpc.make("Arm", { payload: timer, success: Entries, primaryKey: ({ id }) => `${id}` }),
    Rpc.make("Fire", { payload: timer }),
    Rpc.make("Spoil", { payload: { id: Schema.Int, arms: Schema.Boolean } }),
    Rpc.make("Transfer", { payload: transferOrder, success: Entries, primaryKey: ({ id }) => `${id}` }),
    Credit,
    Rpc.make("Stream", {
      payload: { ...timer, ...transferOrder, arms: Schema.Boolean, pauseMs: Schema.Int },
      success: Entries,
      stream: true
    }),
    Rpc.make("Read", { success: Entries }).annotate(Process.Reads, true),
    Rpc.make("Audit", { success: Entries }),
    Rpc.make("Close")
  ]
})

const viewOf = (type: typeof Account) => View.of(type, "Statement", Entries, (books) => books)
const bankOf = (type: typeof Account) => Sworm.Service<Bank>()("Bank", { processes: [type, Till], durable: true })

export const Statement = viewOf(Account)

export class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account, Till], durable: true }) {}

/** Declares the accounts of one setup. Clients reach them by `Bank` and `Account`, which have the same names. */
const declare = ({ groupCommit, statements }: Setup) => {
  const type: typeof Account = { ...Account, options: { snapshot: { every: "call", groupCommit } }, views: new Map() }
  viewOf(type)
  return { type, Host: bankOf(type), statement: statements ? statementOf(type) : undefined }
}

export type World = Simulation.World<Bank, unknown>
type Self = Pick<Process.Self<Books>, "epoch" | "name" | "state" | "stop">

const Sender = Sends.from(Account, [Account, Till])
type SendingSelf = Self & Sends.SenderOf<typeof Sender, string>

// The faults of a seed are short, so the nodes need fast timings to detect them.
const limits = { callTimeout: "5 seconds", shutdownTimeout: "5 seconds", handoffTimeout: "3 seconds" } as const

/** Returns the program of each node. `trace` is a function, since the world is created with the result. */
export const nodesOf = (
  setup: Setup,
  ledger: Ledger,
  trace: () => Simulation.Trace,
  backendNow: () => Setup["backend"],
  safesOf: (machine: Simulation.Machine) => ReturnType<typeof safesOn> | undefined
): Simulation.WorldOptions<Bank, unknown>["node"] => {
  const { Host, statement, type } = declare(setup)
  let runs = 0
  const diedOnce = new Set<string>()

  return (id, seeds, machine, stores) => {
    const note = (name: string, epoch: number, text: string): void =>
      trace().note(machine.nowMs, `${name} at ${id}@${epoch} ${text}`)
    const compare = (self: Self): Effect.Effect<void> => statement?.compare(self, ledger.mismatches) ?? Effect.void
    const write = (self: Self, subject: string): Effect.Effect<string> =>
      statement === undefined || TILLS.includes(self.name) ? append(self, subject) : Effect.tap(
        append(self, subject),
        Effect.andThen(statement.record(self), runs % 3 === 0 ? compare(self) : Effect.void)
      )
    /** Like `write`, for a stream: other turns may change the statement while that is read. */
    const writeUnchecked = (self: Self, subject: string): Effect.Effect<string> =>
      Effect.tap(append(self, subject), statement?.record(self) ?? Effect.void)
    const append = ({ epoch, name, state }: Self, subject: string): Effect.Effect<string> =>
      Ref.modify(state, (books) => {
        const entry = entryOf(subject, ++runs, machine.nowMs)
        note(name, epoch, `writes ${entry} after ${books.length} entries`)
        return [entry, [...books, entry]]
      })
    const die = ({ epoch, name }: Self, entry: string): Effect.Effect<never> =>
      Effect.suspend(() => {
        ledger.died.add(entry)
        note(name, epoch, `dies after ${entry}`)
        return Effect.die("as the script says")
      })
    const finish = Effect.fnUntraced(function* (self: Self, entry: string, { diesOnce, slowMs }: Manner) {
      if (slowMs > 0) yield* Effect.sleep(slowMs)
      if (!diesOnce || diedOnce.has(subjectOf(entry))) return
      diedOnce.add(subjectOf(entry))
      yield* die(self, entry)
    })

    const pay = Effect.fnUntraced(function* (self: SendingSelf, payment: Payment, debit: typeof write = write) {
      const entry = yield* debit(self, subjects.sent(payment.id))
      const payload = { transfer: runOf(entry), payment }
      ledger.transfers.set(payload.transfer, { ...payment, entry, from: self.name, deliveredMs: undefined })
      note(self.name, self.epoch, `sends ${entry} to ${payment.to}, where it ${payment.ending}`)
      yield* TILLS.includes(payment.to)
        ? self.send(Till, payment.to, "Credit", payload, { start: { opener: payment.id } })
        : self.send(Account, payment.to, "Credit", payload)
      return entry
    })
    const arrive = (self: Self, transfer: number, subject: string): Effect.Effect<string> =>
      Effect.suspend(() => {
        ledger.transfers.get(transfer)!.deliveredMs ??= machine.nowMs
        return write(self, subject)
      })
    const endCredit = Effect.fnUntraced(function* (self: Self, entry: string, payment: Payment) {
      if (payment.ending === "stops") yield* self.stop
      yield* finish(self, entry, payment)
      if (payment.ending === "dies") return yield* die(self, entry)
      if (payment.ending === "fails") return yield* Effect.fail("declined" as const)
    })

    const tills = Bank.toLayer(Till, {
      init: ({ args }) => Effect.sync((): Books => [entryOf(subjects.opened(args.opener), ++runs, machine.nowMs)]),
      handlers: {
        Credit: Effect.fnUntraced(function* ({ payment, transfer }, self) {
          yield* endCredit(self, yield* arrive(self, transfer, subjects.credited(transfer)), payment)
        })
      }
    })

    // without the declaration no client asks for a transfer
    const accounts = Bank.toLayer(setup.sends ? Sends.from(type, [Account, Till]) : type as typeof Sender, {
      init: ({ epoch, handoff, name }) =>
        Effect.sync((): Books => {
          note(name, epoch, `begins with ${handoff?.join("") ?? "its args"}`)
          return []
        }),
      handlers: {
        Deposit: Effect.fnUntraced(function* (deposit, self) {
          yield* finish(self, yield* write(self, subjects.deposit(deposit.id)), deposit)
          return yield* Ref.get(self.state)
        }),
        Arm: Effect.fnUntraced(function* (timer, self) {
          yield* write(self, subjects.armed(timer.id))
          yield* self.timers[timer.turns > 1 ? "every" : "after"]("Fire", timer.afterMs, timer, { id: `${timer.id}` })
          return yield* Ref.get(self.state)
        }),
        Fire: Effect.fnUntraced(function* (timer, self) {
          const turn = turnsOf(yield* Ref.get(self.state), timer.id).length + 1
          const entry = yield* write(self, subjects.fired(timer.id, turn))
          if (timer.turns > 1 && turn >= timer.turns) yield* self.timers.cancel(`${timer.id}`)
          const deaths = [...ledger.died].filter((one) => subjectOf(one) === subjectOf(entry)).length
          if (isStubborn(timer) && deaths > 0 && deaths < FAST_RETRY_COUNT) yield* die(self, entry)
          yield* finish(self, entry, timer)
        }),
        Spoil: Effect.fnUntraced(function* ({ arms, id }, self) {
          const entry = yield* write(self, subjects.spoiled(id))
          const timer = { id, afterMs: 1000, turns: 1, slowMs: 0, diesOnce: false }
          if (arms) yield* self.timers.after("Fire", timer.afterMs, timer, { id: `${id}` })
          return yield* die(self, entry)
        }),
        Transfer: Effect.fnUntraced(function* (order, self) {
          const entries = yield* Effect.forEach(order.payments, (payment) => pay(self, payment))
          yield* finish(self, entries[0]!, order)
          return yield* Ref.get(self.state)
        }),
        Credit: Effect.fnUntraced(function* ({ payment, transfer }, self) {
          const entry = yield* arrive(self, transfer, subjects.credited(transfer))
          const { onward } = payment
          // a handler that doesn't succeed has sent as well, which must be undone with its credit
          if (onward !== null) {
            yield* pay(self, { ...payment, id: transfer, to: onward, ending: "succeeds", onward: null })
          }
          yield* endCredit(self, entry, payment)
        }),
        Read: (_, self) => Effect.andThen(statement?.look(self, ledger.mismatches) ?? Effect.void, Ref.get(self.state)),
        Stream: ({ arms, pauseMs, payments, ...timer }, self) =>
          Stream.mapEffect(
            Stream.make(1, 2, 3),
            Effect.fnUntraced(function* (step) {
              yield* Effect.sleep(pauseMs)
              yield* writeUnchecked(self, subjects.streamed(timer.id, step))
              // a stream has no key, and may run again after a failover
              if (arms && withSubject(yield* Ref.get(self.state), subjects.armed(timer.id)).length === 0) {
                yield* writeUnchecked(self, subjects.armed(timer.id))
                yield* self.timers.after("Fire", timer.afterMs, timer, { id: `${timer.id}` })
              }
              if (step === 2) yield* Effect.forEach(payments, (payment) => pay(self, payment, writeUnchecked))
              // the books may have half of a turn: if that is undone, they must not be shown
              return yield* Effect.tap(Ref.get(self.state), Effect.sleep(pauseMs))
            })
          ),
        Audit: (_, self) => Effect.andThen(compare(self), Ref.get(self.state)),
        Close: (_, { stop }) => stop
      },
      returned: Effect.fnUntraced(function* (send, self) {
        if (send.tag !== "Credit") return
        const { payment, transfer } = send.payload
        const entry = yield* arrive(self, transfer, subjects.returned(transfer))
        ledger.reasons.set(entry, send.reason)
        const record = ledger.accounts.get(self.name)
        if (send.isEnding && record !== undefined && !record.isUnregistered) {
          record.isRefunded = true
          record.closedMs = undefined
        }
        note(self.name, self.epoch, `has ${entry} back as ${send.reason}: ${send.detail}`)
        yield* finish(self, entry, payment)
      }),
      stop: (why, { epoch, name }) => Effect.sync(() => note(name, epoch, `stops: ${why}`))
    })

    const noteDrops = Effect.flatMap(
      Supervisor.Supervisor,
      ({ events }) =>
        Effect.forkScoped(
          Stream.runForEach(events, (event) =>
            Effect.sync(() => void (event._tag === "SendsDropped" && ledger.dropped.add(event.ref.name))))
        )
    )

    const backend = backendNow() === "gossip"
      ? Memory.layerNode({
        id,
        seeds,
        preset: "lan",
        redialInterval: "2 seconds",
        ...setup.safes?.forgets ? FORGETFUL : {},
        ...limits
      })
      : Engine.layerOnStore(stores.strict, { leaseTtl: "5 seconds", ...limits }).pipe(
        Layer.provide(VirtualNetwork.layerTransport),
        Layer.provideMerge(Node.layer({ id }))
      )
    const logger = Logger.make(({ logLevel, message }) => {
      if (logLevel === "Warn") machine.warnings.push(String(message))
      if (trace().isVerbose) trace().remark(machine.nowMs, `${id} logs ${logLevel}: ${message}`)
    })
    const safes = safesOf(machine)
    return (safes === undefined ? Host.layer : Layer.merge(Host.layer, safes)).pipe(
      Layer.provide([accounts, tills, ...setup.sends ? [Layer.effectDiscard(noteDrops)] : []]),
      Layer.provide(backend),
      Layer.provide([stores.layer, Logger.layer([logger])])
    )
  }
}
