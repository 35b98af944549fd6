/**
 * What the clients of a bank order. Busy accounts never rest; sleepy ones become passive between their calls. A new account
 * gets a deposit and a timer, may make a transfer, and is then closed or never called again, so that only its timer and its
 * sends can wake it. Transfers go to busy and sleepy accounts, and to new ones shortly before and after their end.
 */
import { Effect, Fiber } from "effect"
import { mannerOf, paymentsOf } from "../../simulation/bank/payments.ts"
import type { Dice } from "../../support/faultScripts.ts"
import { named } from "../load.ts"
import type { Clients } from "./clients.ts"
import { NEW } from "./commands.ts"
import type { Order } from "./log.ts"
import type { Pace } from "./pace.ts"

export const ORDERS_PER_SECOND = 25
/** While this many customers wait for an answer, no new one comes. */
const MAX_WAITING = 100
const ATTEMPTS = 4
/** Enough for an account to be opened or closed in spite of an outage. */
const MANY_ATTEMPTS = 200

/** The number of closing accounts, the latest ones, to which transfers go. */
const CLOSING = 3

const BUSY = named("busy", 10)
const SLEEPY = named("sleepy", 60)

export class Workload {
  readonly #clients: Clients
  readonly #dice: Dice
  readonly #pace: Pace
  /** The deposits, timers and transfers of the accounts that stay open. */
  readonly #earlier: Array<Order> = []
  /** The new accounts that are closed, or about to be. */
  readonly #closing: Array<string> = []
  #lastId = 0

  constructor(clients: Clients, dice: Dice, pace: Pace) {
    this.#clients = clients
    this.#dice = dice
    this.#pace = pace
  }

  get open(): Effect.Effect<void> {
    return Effect.forEach(
      [...BUSY, ...SLEEPY],
      (account) => this.#clients.order({ what: "open", account }, MANY_ATTEMPTS),
      { concurrency: 16, discard: true }
    )
  }

  /** Sends orders while `work` runs, and then waits for their outcomes. */
  during<A, E>(work: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.scoped(Effect.gen({ self: this }, function* () {
      const scope = yield* Effect.scope
      const waiting = new Set<Fiber.Fiber<unknown>>()
      const arrive = Effect.gen({ self: this }, function* () {
        yield* Effect.sleep(1000 / ORDERS_PER_SECOND)
        if (waiting.size >= MAX_WAITING) return
        const customer = yield* Effect.forkIn(this.#customer(), scope)
        waiting.add(customer)
        customer.addObserver(() => waiting.delete(customer))
      })
      const result = yield* Effect.raceFirst(work, Effect.forever(arrive))
      yield* Fiber.joinAll([...waiting])
      return result
    }))
  }

  /** Returns a deposit with a new key. */
  deposit(account: string): Order {
    return { what: "deposit", account, ...this.#amount() }
  }

  #timer(account: string): Order {
    return { what: "arm", account, ...this.#amount(), afterMs: Math.round(this.#dice.between(...this.#pace.timerMs)) }
  }

  #transfer(account: string): Order {
    const dice = this.#dice
    const receivers = [...BUSY, dice.pick(SLEEPY), dice.pick(SLEEPY), ...this.#closing.slice(-CLOSING)]
    const payments = paymentsOf(dice, receivers, () => ++this.#lastId, () => true)
    return { what: "transfer", account, id: ++this.#lastId, payments, ...mannerOf(dice, () => true) }
  }

  #amount(): { readonly id: number; readonly cents: number } {
    return { id: ++this.#lastId, cents: 1 + this.#dice.below(10_000) }
  }

  #customer(): Effect.Effect<unknown> {
    const dice = this.#dice
    if (dice.chance(0.03)) return this.#newAccount()
    if (dice.chance(0.1) && this.#earlier.length > 0) return this.#clients.order(dice.pick(this.#earlier), 1)
    const account = dice.pick(dice.chance(0.8) ? BUSY : SLEEPY)
    const order = dice.chance(0.15)
      ? this.#timer(account)
      : dice.chance(0.15)
      ? this.#transfer(account)
      : this.deposit(account)
    this.#earlier.push(order)
    return this.#clients.order(order, ATTEMPTS)
  }

  #newAccount(): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const clients = this.#clients
      const account = `${NEW}${++this.#lastId}`
      // an attempt with an unknown outcome may be executed after the account's end, and would rightly open it again
      if ((yield* clients.order({ what: "open", account }, 1)).is !== "acknowledged") return
      yield* clients.order(this.deposit(account), ATTEMPTS)
      yield* clients.order(this.#timer(account), ATTEMPTS)
      if (this.#dice.chance(0.5)) yield* clients.order(this.#transfer(account), ATTEMPTS)
      if (this.#dice.chance(0.5)) return
      this.#closing.push(account)
      // some accounts are asleep by then
      yield* Effect.sleep(this.#dice.between(0, this.#pace.timerMs[1] / 10))
      // others end with pending sends
      if (this.#dice.chance(0.5)) yield* clients.order(this.#transfer(account), ATTEMPTS)
      yield* clients.order({ what: "close", account, by: this.#dice.pick(["stop", "unregister"] as const) }, ATTEMPTS)
      yield* clients.order(this.deposit(account), 1)
    })
  }
}
