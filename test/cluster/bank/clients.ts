/** The clients of a bank. They send orders through any node that is ready, repeat them, and log each attempt. */
import { Effect } from "effect"
import type { Remains } from "../../simulation/bank/ledger.ts"
import type { Dice } from "../../support/faultScripts.ts"
import { CommandFailed, type NodeGone } from "../harness.ts"
import type { BankCommands } from "./commands.ts"
import type { Journal } from "./journal.ts"
import type { Attempt, Order, Outcome, Statement } from "./log.ts"
import type { Nodes } from "./nodes.ts"

/** Longer than a call's timeout: only a node that is frozen or waits for its database takes so long. */
const PATIENCE = "8 seconds"
const PAUSE = "500 millis"

type Failure = Exclude<Outcome, { readonly is: "acknowledged" }>

const unknown = (why: string): Failure => ({ is: "unknown", why })

const failureOf = (failure: CommandFailed | NodeGone): Failure => {
  if (!(failure instanceof CommandFailed)) return unknown("the node has ended")
  const { message, reason, tag } = failure.error
  return (reason ?? tag) === "NotRegistered" ? { is: "NotRegistered" } : unknown(message)
}

export class Clients {
  readonly log: Array<Attempt> = []
  readonly #nodes: Nodes
  readonly #dice: Dice
  readonly #journal: Journal

  constructor(nodes: Nodes, dice: Dice, journal: Journal) {
    this.#nodes = nodes
    this.#dice = dice
    this.#journal = journal
  }

  /** Repeats an order while its outcome is unknown, up to this number of attempts. Returns the last outcome. */
  order(order: Order, attempts: number): Effect.Effect<Outcome> {
    return Effect.flatMap(
      this.#attempt(order),
      (outcome) =>
        outcome.is === "unknown" && attempts > 1
          ? Effect.andThen(Effect.sleep(PAUSE), this.order(order, attempts - 1))
          : Effect.succeed(outcome)
    )
  }

  read(account: string): Effect.Effect<Statement, Failure> {
    return Effect.suspend(() => this.#ask(this.#anyNode(), "read", { account }))
  }

  remains(names: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<Remains>, Failure> {
    return Effect.suspend(() => this.#ask(this.#anyNode(), "remains", { names }))
  }

  /** The accounts of all orders so far. */
  get accounts(): ReadonlyArray<string> {
    return [...new Set(this.log.map(({ order }) => order.account))]
  }

  #anyNode(): string {
    return this.#dice.pick(this.#nodes.ready())?.id ?? "none"
  }

  #ask<C extends keyof BankCommands>(
    id: string,
    command: C,
    takes: BankCommands[C]["takes"]
  ): Effect.Effect<BankCommands[C]["answers"], Failure> {
    const node = this.#nodes.ready().find((node) => node.id === id)
    if (node === undefined) return Effect.fail(unknown("no node is ready"))
    return node.ask(command, takes).pipe(
      Effect.mapError(failureOf),
      Effect.timeoutOrElse({ duration: PATIENCE, orElse: () => Effect.fail(unknown("the node is silent")) })
    )
  }

  #attempt(order: Order): Effect.Effect<Outcome> {
    return Effect.gen({ self: this }, function* () {
      const node = this.#anyNode()
      const sentMs = Date.now()
      const outcome = yield* Effect.match(this.#ask(node, "execute", order), {
        onFailure: (failure): Outcome => failure,
        onSuccess: (position): Outcome => ({ is: "acknowledged", position })
      })
      const attempt = { order, node, sentMs, endedMs: Date.now(), outcome }
      this.log.push(attempt)
      this.#journal.note(JSON.stringify(attempt))
      return outcome
    })
  }
}
