/**
 * The load of the endurance run. Visits begin at fixed rates and all of them end, so the live data stays the same size
 * while the names keep changing.
 */
import { Cause, Effect, FiberSet, type Scope, Semaphore } from "effect"
import { isDeepStrictEqual } from "node:util"
import { type Clients, type Editor, type Guest, settled } from "./clients.ts"
import {
  CALLS_PER_CART,
  EDITORS_PER_DOCUMENT,
  EDITS_PER_DRAFT,
  EVERY_MS,
  GUESTS_PER_MEETING,
  HANDBOOK,
  LEDGERS,
  LINES_PER_GUEST,
  LOBBY
} from "./plan.ts"
import { RETENTION_MS } from "./shop.ts"
import type { ReportRows } from "./tables.ts"
import {
  isSame,
  type Kind,
  NO_TALLIES,
  NONE,
  one,
  plus,
  type Tallies,
  type Tally,
  totalOf,
  withAdded
} from "./tally.ts"

/**
 * A visit is skipped while as many of its kind are in progress as begin in this time, so that a slow machine gets less
 * load instead of a growing backlog. The longest visit takes 20 seconds.
 */
const MAX_BACKLOG_MS = 30_000

/** A process stays in memory if its timer is due within 30 seconds, so only the longer delay lets a cart sleep. */
const TIMER_DELAYS_MS = [1000, 45_000, 45_000]
const MESSAGE_DELAYS_MS = [0, 0, 1000, 45_000]

/** Each reading of the projections starts a program, so only a few carts wait for their rows. */
const CARTS_PER_CHECKED_ROW = 10
/** Each inbox of a cart is one more process that has to be deleted. */
const CARTS_PER_INBOX = 4

export class Workload {
  /** The operations that the clients have begun. Each must take effect exactly once. */
  ordered: Tallies = NO_TALLIES
  /** The number of processes that the clients have created, all of which must be deleted. */
  created = 0
  /** Describes each visit that got no response, or a wrong one. */
  readonly failures: Array<string> = []
  readonly #clients: Clients
  readonly #reportRows: Effect.Effect<ReportRows>
  #lastNumber = 0
  #carts = 0
  #editedInHandbook: Tally = NONE
  #saidInLobby: Tally = NONE
  /** The lines that rooms had stored when they were read for the last time. */
  #storedLines: Tally = NONE
  /** The edits that documents had stored when they were read for the last time. */
  #storedEdits: Tally = NONE

  constructor(clients: Clients, reportRows: Effect.Effect<ReportRows>) {
    this.#clients = clients
    this.#reportRows = reportRows
  }

  /** Offers the load for as long as `during` runs, and then waits until all visits have ended. */
  offer<E>(during: Effect.Effect<void, E>): Effect.Effect<void, E | Error> {
    return Effect.gen({ self: this }, function* () {
      for (const name of LEDGERS) yield* this.#clients.ask("openLedger", { name })
      yield* this.#clients.ask("openRoom", { name: LOBBY })
      yield* Effect.scoped(Effect.gen({ self: this }, function* () {
        const resident = yield* this.#clients.join(LOBBY)
        const editors = yield* this.#openDocument(HANDBOOK)
        const visits = yield* FiberSet.make()
        yield* Effect.raceFirst(during, this.#beginVisits(visits, editors))
        yield* FiberSet.awaitEmpty(visits)
        yield* this.#noting(this.#expectReceived(`a guest of ${LOBBY}`, resident.heard, this.#saidInLobby))
        yield* this.#noting(this.#readDocument(HANDBOOK, editors, this.#editedInHandbook))
      }))
      yield* this.#noting(this.#readEmptyRoom(LOBBY))
    })
  }

  /** Returns what the processes have stored, and checks that the projections have a row for each ledger and no others. */
  get recount(): Effect.Effect<Tallies, Error> {
    return Effect.gen({ self: this }, function* () {
      const ledgers = yield* Effect.forEach(LEDGERS, (name) => this.#clients.ask("readLedger", { name }))
      const expected = Object.fromEntries(LEDGERS.map((name, at) => [name, totalOf(ledgers[at]!)]))
      yield* this.#noting(this.#expectRows((rows) => rows, expected))
      return ledgers.reduce(withAdded, { ...NO_TALLIES, lines: this.#storedLines, edits: this.#storedEdits })
    })
  }

  #beginVisits(running: FiberSet.FiberSet, editors: ReadonlyArray<Editor>): Effect.Effect<void> {
    const visits: Record<keyof typeof EVERY_MS, () => Effect.Effect<unknown, Error, Scope.Scope>> = {
      deposit: () => this.#clients.ask("deposit", { number: this.#order("calls") }),
      transfer: () => this.#clients.ask("transfer", { number: this.#order("sends") }),
      message: () => this.#storeMessage(),
      cancellation: () => this.#cancelMessage(),
      cart: () => this.#fillCart(),
      order: () => this.#placeOrder(),
      lobby: () => this.#visitLobby(),
      meeting: () => this.#holdMeeting(),
      handbook: () => Effect.sync(() => this.#editedInHandbook = this.#edit(editors, this.#editedInHandbook)),
      draft: () => this.#writeDraft()
    }
    return Effect.forEach(Object.keys(visits) as Array<keyof typeof visits>, (kind) => {
      const permits = Semaphore.makeUnsafe(Math.ceil(MAX_BACKLOG_MS / EVERY_MS[kind]))
      const visit = this.#noting(Effect.scoped(Effect.suspend(visits[kind])))
      const begin = FiberSet.run(running, permits.withPermitsIfAvailable(1)(visit))
      return Effect.forever(Effect.delay(begin, EVERY_MS[kind]))
    }, { concurrency: "unbounded", discard: true })
  }

  #noting(visit: Effect.Effect<unknown, Error>): Effect.Effect<unknown> {
    return Effect.catchCause(visit, (cause) => Effect.sync(() => this.failures.push(String(Cause.squash(cause)))))
  }

  /** Returns the number of a new operation, which counts once for each of these kinds. */
  #order(...kinds: ReadonlyArray<Kind>): number {
    const number = ++this.#lastNumber
    for (const kind of kinds) this.ordered = withAdded(this.ordered, { [kind]: one(number) })
    return number
  }

  #storeMessage(): Effect.Effect<unknown, Error> {
    const afterMs = MESSAGE_DELAYS_MS[this.ordered.messages.count % MESSAGE_DELAYS_MS.length]!
    return this.#clients.ask("meter", { number: this.#order("messages"), afterMs })
  }

  /** The message counts for no kind, so its delivery would show in the recount. */
  #cancelMessage(): Effect.Effect<void, Error> {
    return Effect.gen({ self: this }, function* () {
      const number = this.#order()
      yield* this.#clients.ask("meter", { number, afterMs: RETENTION_MS })
      yield* Effect.sleep("5 seconds")
      const status = yield* this.#clients.ask("cancelMeter", { number })
      if (status !== "Cancelled") return yield* Effect.fail(new Error(`message ${number} is ${status} too early`))
    })
  }

  /** A cart gets no call after its timer is set, so only the timer can wake the cart, book its calls and delete it. */
  #fillCart(): Effect.Effect<void, Error> {
    return Effect.gen({ self: this }, function* () {
      const [name, serial] = [`cart-${++this.created}`, ++this.#carts]
      const numbers = Array.from({ length: CALLS_PER_CART }, () => this.#order("calls"))
      for (const number of numbers) yield* this.#clients.ask("addToCart", { name, number })
      if (serial % CARTS_PER_CHECKED_ROW === 0) {
        yield* this.#expectRows((rows) => ({ [name]: rows[name] }), { [name]: numbers.map(one).reduce(plus) })
      }
      const hasInbox = serial % CARTS_PER_INBOX === 0
      if (hasInbox) this.created++
      const afterMs = TIMER_DELAYS_MS[this.ordered.timers.count % TIMER_DELAYS_MS.length]!
      yield* this.#clients.ask(hasInbox ? "armCartByInbox" : "armCart", {
        name,
        number: this.#order("timers", "sends"),
        afterMs
      })
    })
  }

  #expectRows(select: (rows: ReportRows) => object, expected: ReportRows): Effect.Effect<unknown, Error> {
    const fits = (rows: object): boolean => isDeepStrictEqual(rows, expected)
    return Effect.filterOrFail(
      settled(Effect.map(this.#reportRows, select), fits),
      fits,
      (rows) => new Error(`the projections have ${JSON.stringify(rows)} instead of ${JSON.stringify(expected)}`)
    )
  }

  #placeOrder(): Effect.Effect<void, Error> {
    return Effect.gen({ self: this }, function* () {
      this.created++
      const number = this.#order("workflows")
      yield* this.#clients.ask("startOrder", { number })
      yield* Effect.sleep("20 seconds")
      const result = yield* this.#clients.ask("finishOrder", { number })
      if (result !== number) return yield* Effect.fail(new Error(`order ${number} has the result ${result}`))
    })
  }

  #visitLobby(): Effect.Effect<void, Error, Scope.Scope> {
    return Effect.flatMap(
      this.#clients.join(LOBBY),
      (guest) => Effect.map(this.#talk(guest), (said) => void (this.#saidInLobby = plus(this.#saidInLobby, said)))
    )
  }

  /** Creates a room in which each guest must receive all lines, and deletes the room after the guests have left. */
  #holdMeeting(): Effect.Effect<void, Error> {
    return Effect.gen({ self: this }, function* () {
      const name = `meeting-${++this.created}`
      yield* this.#clients.ask("openRoom", { name })
      yield* Effect.scoped(Effect.gen({ self: this }, function* () {
        const guests = yield* Effect.replicateEffect(this.#clients.join(name), GUESTS_PER_MEETING)
        const said = yield* Effect.forEach(guests, (guest) => this.#talk(guest), { concurrency: "unbounded" })
        for (const guest of guests) yield* this.#expectReceived(`a guest of ${name}`, guest.heard, said.reduce(plus))
      }))
      yield* this.#readEmptyRoom(name)
      yield* this.#clients.ask("unregister", { name })
    })
  }

  #talk(guest: Guest): Effect.Effect<Tally, Error> {
    const line = Effect.suspend(() => {
      const number = this.#order("lines")
      return Effect.as(guest.say(number), one(number))
    })
    return Effect.map(
      Effect.replicateEffect(Effect.delay(line, "3 seconds"), LINES_PER_GUEST),
      (all) => all.reduce(plus)
    )
  }

  #expectReceived(client: string, read: Effect.Effect<Tally>, sent: Tally): Effect.Effect<unknown, Error> {
    return Effect.filterOrFail(
      settled(read, ({ count }) => count >= sent.count),
      (received) => isSame(received, sent),
      (received) => new Error(`${client} has received ${JSON.stringify(received)} of ${JSON.stringify(sent)}`)
    )
  }

  /** Waits until the room has closed each connection exactly once, and adds its lines to the recount. */
  #readEmptyRoom(name: string): Effect.Effect<void, Error> {
    return Effect.gen({ self: this }, function* () {
      const read = this.#clients.ask("readRoom", { name })
      const { closes, connects, lines } = yield* settled(read, ({ closes, connects }) => closes >= connects)
      this.#storedLines = plus(this.#storedLines, lines)
      if (closes !== connects) {
        return yield* Effect.fail(new Error(`${name} has ${connects} connects, ${closes} closes`))
      }
    })
  }

  /** Creates a document that its editors change in turn, and deletes the document after they have closed it. */
  #writeDraft(): Effect.Effect<void, Error> {
    return Effect.gen({ self: this }, function* () {
      const name = `draft-${++this.created}`
      yield* Effect.scoped(Effect.gen({ self: this }, function* () {
        const editors = yield* this.#openDocument(name)
        let edited = NONE
        while (edited.count < EDITS_PER_DRAFT) {
          yield* Effect.sleep("2 seconds")
          edited = this.#edit(editors, edited)
        }
        yield* this.#readDocument(name, editors, edited)
      }))
      yield* this.#clients.ask("unregister", { name })
    })
  }

  #openDocument(name: string): Effect.Effect<ReadonlyArray<Editor>, Error, Scope.Scope> {
    return Effect.andThen(
      this.#clients.ask("openDocument", { name }),
      Effect.replicateEffect(this.#clients.open(name), EDITORS_PER_DOCUMENT)
    )
  }

  /** Lets the next editor make an edit, and returns the document's edits with that one. */
  #edit(editors: ReadonlyArray<Editor>, edited: Tally): Tally {
    const number = this.#order("edits")
    editors[edited.count % editors.length]!.edit(number)
    return plus(edited, one(number))
  }

  /** Waits until each editor has all edits, and adds the edits of the stored document to the recount. */
  #readDocument(name: string, editors: ReadonlyArray<Editor>, edited: Tally): Effect.Effect<void, Error> {
    return Effect.gen({ self: this }, function* () {
      for (const { seen } of editors) yield* this.#expectReceived(`an editor of ${name}`, seen, edited)
      const stored = yield* this.#clients.ask("readDocument", { name })
      this.#storedEdits = plus(this.#storedEdits, stored)
    })
  }
}
