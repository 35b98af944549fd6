/** Makes the entries of transfers on one node, records them as facts, and ends their handlers as the payments say. */
import { Effect } from "effect"
import { entryOf, subjects } from "../../simulation/bank/entries.ts"
import type { Manner, Payment } from "../../simulation/bank/payments.ts"
import type { Witness } from "./facts.ts"

const die: Effect.Effect<never> = Effect.die("as the payment says")

export class Clerk {
  readonly #witness: Witness
  readonly #diedOnce = new Set<string>()

  constructor(witness: Witness) {
    this.#witness = witness
  }

  entry(subject: string): string {
    return entryOf(subject, this.#witness.nextNumber(), Date.now())
  }

  debit(from: string, payment: Payment): string {
    const entry = this.entry(subjects.sent(payment.id))
    this.#witness.record({ is: "sent", entry, from, payment })
    return entry
  }

  credit(transfer: number): string {
    this.#witness.record({ is: "arrived", transfer, atMs: Date.now() })
    return this.entry(subjects.credited(transfer))
  }

  takeBack(transfer: number, reason: string): string {
    const entry = this.entry(subjects.returned(transfer))
    this.#witness.record({ is: "arrived", transfer, atMs: Date.now() })
    this.#witness.record({ is: "returned", entry, reason })
    return entry
  }

  /** Waits, and may die in the first run on this node of the handler that `subject` names. */
  finish(subject: string, { diesOnce, slowMs }: Manner): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      if (slowMs > 0) yield* Effect.sleep(slowMs)
      if (!diesOnce || this.#diedOnce.has(subject)) return
      this.#diedOnce.add(subject)
      yield* die
    })
  }

  endCredit(transfer: number, payment: Payment): Effect.Effect<void, "declined"> {
    const { ending } = payment
    const end = ending === "dies" ? die : ending === "fails" ? Effect.fail("declined" as const) : Effect.void
    return Effect.andThen(this.finish(subjects.credited(transfer), payment), end)
  }
}
