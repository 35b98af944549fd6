/** Keeps the last stored books of each name in a ledger: they are all that is left of a name that has ended. */
import type { Books } from "./entries.ts"
import type { Ledger } from "./ledger.ts"
import { TILLS } from "./payments.ts"

export class LastBooks {
  readonly #books: Ledger["storedBooks"]
  /** Accounts whose state was removed. A copy behind a split may store an empty one before it learns of the end. */
  readonly #ended = new Set<string>()

  constructor({ storedBooks }: Ledger) {
    this.#books = storedBooks
  }

  onEnd(name: string): void {
    if (!TILLS.includes(name) && this.#books.has(name)) this.#ended.add(name)
  }

  onStored(name: string, books: Books): void {
    if (this.#ended.has(name) && books.length === 0) return
    const lives = this.#books.get(name) ?? new Map<string, Books>()
    const life = TILLS.includes(name) ? books[0]! : ""
    // the life that was written last comes last
    lives.delete(life)
    this.#books.set(name, lives.set(life, books))
  }
}
