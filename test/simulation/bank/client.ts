/** The clients of a bank. They run on its nodes, repeat what has a key, and report what they get to the ledger. */
import { Cause, Effect, Exit, Schedule, Stream } from "effect"
import type { Books } from "./entries.ts"
import type { Audit, Ledger, Showing } from "./ledger.ts"
import { Account, Bank, Statement, type World } from "./nodes.ts"
import type { Operation, Setup } from "./plan.ts"

/** Shorter than any slow handler. */
const IMPATIENT_MS = 150
const repeating = { times: 3, schedule: Schedule.spaced("400 millis") }
const IDLE_MS = 700
/** An audit asks for so long: more than the longest pause of a process that has exceeded its restart limit. */
export const AUDIT_MS = 75_000

export class Clients {
  readonly #world: World
  readonly #ledger: Ledger
  readonly #setup: Setup

  constructor(world: World, ledger: Ledger, setup: Setup) {
    this.#world = world
    this.#ledger = ledger
    this.#setup = setup
  }

  /** Begins an operation on a node, if that runs. */
  ask(node: string, operation: Operation): void {
    const label = `${node}: ${operation._tag} ${operation.account}${"id" in operation ? ` ${operation.id}` : ""}`
    const request = Effect.onExit(this.#perform(node, operation), (exit) =>
      Effect.sync(() => {
        this.#note(`${label} ${Exit.isSuccess(exit) ? "succeeds" : "fails"}`)
        if (Exit.isFailure(exit)) this.#world.trace.remark(this.#nowMs, `  ${Cause.squash(exit.cause)}`)
      }))
    if (this.#world.run(node, Effect.ignore(request)) !== undefined) this.#note(label)
  }

  /** Asks for an account's books until it gets an answer, or `AUDIT_MS` are over. */
  audit(node: string, name: string, when: string): Effect.Effect<void, never, Bank> {
    const sinceMs = this.#nowMs
    const untilMs = sinceMs + AUDIT_MS
    return Effect.flatMap(Bank, (bank) => bank.client(Account, name).Audit()).pipe(
      Effect.tap((books) => Effect.sync(() => this.#show(name, "audit", node, books))),
      Effect.catchIf(({ reason }) => reason === "NotRegistered", () => Effect.succeed("NotRegistered" as const)),
      Effect.retry({ while: () => this.#nowMs < untilMs, schedule: Schedule.spaced("2 seconds") }),
      Effect.catchCause((cause) => Effect.succeed({ failure: `${Cause.squash(cause)}` })),
      Effect.map((found: Audit["found"]) => void this.#ledger.account(name).audits.push({ when, node, sinceMs, found }))
    )
  }

  /** Reads an account, and records nothing. */
  use(name: string): Effect.Effect<void, never, Bank> {
    return Effect.ignore(Effect.flatMap(Bank, (bank) => bank.client(Account, name).Audit()))
  }

  /** Makes a new deposit to an account that the last audit has found: one that answers may still be unable to store. */
  probe(node: string, name: string, id: number): Effect.Effect<void, never, Bank> {
    const record = this.#ledger.account(name)
    if (!Array.isArray(record.audits.at(-1)?.found) || record.isClosing) return Effect.void
    const untilMs = this.#nowMs + AUDIT_MS
    const deposit = { _tag: "Deposit", account: name, id, impatient: false, slowMs: 0, diesOnce: false } as const
    return this.#perform(node, deposit).pipe(
      Effect.retry({ while: () => this.#nowMs < untilMs, schedule: Schedule.spaced("2 seconds") }),
      Effect.catchCause((cause) => Effect.sync(() => void (record.refusal = `${Cause.squash(cause)}`)))
    )
  }

  /** Repeats the acknowledged deposits of an account, to see whether it still knows their keys. */
  repeatDeposits(name: string): Effect.Effect<void, never, Bank> {
    const ids = [...this.#ledger.account(name).deposits].filter(([, one]) => one.acknowledgedMs !== undefined)
    return Effect.ignore(
      Effect.flatMap(
        Bank,
        (bank) => Effect.forEach(ids, ([id]) => bank.client(Account, name).Deposit({ id, slowMs: 0, diesOnce: false }))
      )
    )
  }

  get #nowMs(): number {
    return this.#world.timeline.nowMs
  }

  #note(text: string): void {
    this.#world.trace.note(this.#nowMs, text)
  }

  #show(name: string, by: Showing["by"], node: string, books: Books): Showing {
    const showing = { by, node, atMs: this.#nowMs, books }
    this.#ledger.account(name).showings.push(showing)
    this.#note(`${node} sees ${name} by ${by}: ${books.join("")}`)
    return showing
  }

  #perform(node: string, operation: Operation): Effect.Effect<void, unknown, Bank> {
    return Effect.gen({ self: this }, function* () {
      const bank = yield* Bank
      const name = operation.account
      const record = this.#ledger.account(name)
      const account = bank.client(Account, name)
      switch (operation._tag) {
        case "Open": {
          // not repeated: a registration that comes after the account's end would open it again, and rightly so
          yield* bank.register(name, Account, {}, {
            ...this.#setup.sleeps ? { idleTimeout: IDLE_MS } : {},
            ...this.#setup.givesUp ? {} : { restartLimit: { max: 1000, within: "5 seconds" } }
          })
          record.isOpened = true
          record.openedMs = this.#nowMs
          return
        }
        case "Deposit": {
          const { diesOnce, id, impatient, slowMs } = operation
          const deposit = record.deposits.get(id) ?? { sentMs: this.#nowMs, acknowledgedMs: undefined }
          record.deposits.set(id, deposit)
          const payload = { id, slowMs, diesOnce }
          const patiently = Effect.retry(account.Deposit(payload), repeating)
          const books = yield* impatient
            ? Effect.catch(bank.client(Account, name, { timeout: IMPATIENT_MS }).Deposit(payload), () => patiently)
            : patiently
          deposit.acknowledgedMs ??= this.#nowMs
          return void this.#show(name, "answer", node, books)
        }
        case "Arm": {
          const { afterMs, diesOnce, id, slowMs, turns } = operation
          const timer = { id, afterMs, turns, slowMs, diesOnce }
          record.timers.set(id, { ...timer, isAcknowledged: false })
          const books = yield* Effect.retry(account.Arm(timer), repeating)
          record.timers.set(id, { ...timer, isAcknowledged: true })
          return void this.#show(name, "answer", node, books)
        }
        case "Spoil": {
          const { arms, id, times } = operation
          const timer = { id, afterMs: 0, turns: 1, slowMs: 0, diesOnce: false, isAcknowledged: false }
          if (arms) record.timers.set(id, timer)
          return yield* Effect.replicateEffect(Effect.ignore(account.Spoil({ id, arms })), times, { discard: true })
        }
        case "Transfer": {
          const { diesOnce, id, impatient, payments, slowMs } = operation
          const payload = { id, slowMs, diesOnce, payments }
          const patiently = Effect.retry(account.Transfer(payload), repeating)
          const books = yield* impatient
            ? Effect.catch(bank.client(Account, name, { timeout: IMPATIENT_MS }).Transfer(payload), () => patiently)
            : patiently
          return void this.#show(name, "answer", node, books)
        }
        case "Stream": {
          const { arms, forMs, id, pauseMs, payments } = operation
          const timer = { id, afterMs: 1000, turns: 1, slowMs: 0, diesOnce: false }
          if (arms) record.timers.set(id, { ...timer, isAcknowledged: false })
          const elements = account.Stream({ ...timer, arms, pauseMs, payments: this.#setup.sends ? payments : [] })
          const reading = Stream.runForEach(
            elements,
            (books) => Effect.sync(() => this.#show(name, "stream", node, books))
          )
          return yield* Effect.asVoid(Effect.timeoutOption(reading, forMs))
        }
        case "Read":
          return void this.#show(name, "read", node, yield* account.Read())
        case "Follow": {
          const values: Array<Showing> = []
          record.followers.push(values)
          const following = Stream.runForEach(bank.follow(Statement, name), (books) => {
            return Effect.sync(() => values.push(this.#show(name, "view", node, books)))
          })
          return yield* Effect.asVoid(Effect.timeoutOption(following, operation.forMs))
        }
        case "Close": {
          if (!record.isOpened) return
          record.isClosing = true
          yield* operation.by === "stop" ? account.Close() : bank.unregister(name)
          record.isUnregistered ||= operation.by === "unregister"
          if (record.isUnregistered || !record.isRefunded) record.closedMs ??= this.#nowMs
        }
      }
    })
  }
}
