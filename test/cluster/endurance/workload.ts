/**
 * The load of the endurance run. Visits begin at fixed rates and all of them end, so the live data stays the same size
 * while the names keep changing.
 */
import { Cause, Effect, FiberSet, type Scope, Semaphore } from "effect"
import { type Clients, type Guest, settled } from "./clients.ts"
import { CALLS_PER_CART, EVERY_MS, GUESTS_PER_MEETING, LEDGERS, LINES_PER_GUEST, LOBBY } from "./plan.ts"
import { isSame, type Kind, NO_TALLIES, NONE, one, plus, type Tallies, type Tally, withAdded } from "./tally.ts"

/**
 * A visit is skipped while as many of its kind are in progress as begin in this time, so that a slow machine gets less
 * load instead of a growing backlog. The longest visit takes 20 seconds.
 */
const MAX_BACKLOG_MS = 30_000

/** A process stays in memory if its timer is due within 30 seconds, so only the longer delay lets a cart sleep. */
const TIMER_DELAYS_MS = [1000, 45_000, 45_000]

export class Workload {
  /** The operations that the clients have begun. Each must take effect exactly once. */
  ordered: Tallies = NO_TALLIES
  /** The number of processes that the clients have created, all of which must be deleted. */
  created = 0
  /** Describes each visit that got no response, or a wrong one. */
  readonly failures: Array<string> = []
  readonly #clients: Clients
  #lastNumber = 0
  #saidInLobby: Tally = NONE
  /** The lines that rooms had stored when they were read for the last time. */
  #storedLines: Tally = NONE

  constructor(clients: Clients) {
    this.#clients = clients
  }

  /** Offers the load for as long as `during` runs, and then waits until all visits have ended. */
  offer<E>(during: Effect.Effect<void, E>): Effect.Effect<void, E | Error> {
    return Effect.gen({ self: this }, function* () {
      for (const name of LEDGERS) yield* this.#clients.ask("openLedger", { name })
      yield* this.#clients.ask("openRoom", { name: LOBBY })
      yield* Effect.scoped(Effect.gen({ self: this }, function* () {
        const resident = yield* this.#clients.join(LOBBY)
        const visits = yield* FiberSet.make()
        yield* Effect.raceFirst(during, this.#beginVisits(visits))
        yield* FiberSet.awaitEmpty(visits)
        yield* this.#noting(this.#expectHeard(LOBBY, resident, this.#saidInLobby))
      }))
      yield* this.#noting(this.#readEmptyRoom(LOBBY))
    })
  }

  /** Returns what the processes have stored. */
  get recount(): Effect.Effect<Tallies, Error> {
    const ledgers = Effect.forEach(LEDGERS, (name) => this.#clients.ask("readLedger", { name }))
    return Effect.map(ledgers, (all) => all.reduce(withAdded, { ...NO_TALLIES, lines: this.#storedLines }))
  }

  #beginVisits(running: FiberSet.FiberSet): Effect.Effect<void> {
    const visits: Record<keyof typeof EVERY_MS, () => Effect.Effect<unknown, Error, Scope.Scope>> = {
      deposit: () => this.#clients.ask("deposit", { number: this.#order("calls") }),
      transfer: () => this.#clients.ask("transfer", { number: this.#order("sends") }),
      cart: () => this.#fillCart(),
      order: () => this.#placeOrder(),
      lobby: () => this.#visitLobby(),
      meeting: () => this.#holdMeeting()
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

  /** A cart gets no call after its timer is set, so only the timer can wake the cart, book its calls and delete it. */
  #fillCart(): Effect.Effect<void, Error> {
    return Effect.gen({ self: this }, function* () {
      const name = `cart-${++this.created}`
      for (let count = 0; count < CALLS_PER_CART; count++) {
        yield* this.#clients.ask("addToCart", { name, number: this.#order("calls") })
      }
      const afterMs = TIMER_DELAYS_MS[this.ordered.timers.count % TIMER_DELAYS_MS.length]!
      yield* this.#clients.ask("armCart", { name, number: this.#order("timers", "sends"), afterMs })
    })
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
        for (const guest of guests) yield* this.#expectHeard(name, guest, said.reduce(plus))
      }))
      yield* this.#readEmptyRoom(name)
      yield* this.#clients.ask("deleteRoom", { name })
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

  #expectHeard(name: string, guest: Guest, said: Tally): Effect.Effect<unknown, Error> {
    return Effect.filterOrFail(
      settled(guest.heard, ({ count }) => count >= said.count),
      (heard) => isSame(heard, said),
      (heard) => new Error(`a guest of ${name} has received ${JSON.stringify(heard)} of ${JSON.stringify(said)}`)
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
}
