/** The token with which a process has last read or written each of its fenced values. */
import { OrderedMap } from "../protocol/table/orderedMap.ts"

/** Limit of keys that are remembered for a process. */
const MAX_KEYS = 100

export class SeenTokens<Token> {
  readonly #tokens = new OrderedMap<string, Token>(MAX_KEYS)
  #isComplete = true

  note(key: string, token: Token): void {
    const isFull = this.#tokens.size === MAX_KEYS
    if (this.#tokens.set(key, token) && isFull) this.#isComplete = false
  }

  /** Whether the process has never used the key, or has last seen it with a token that passes the test. */
  isCurrent(key: string, test: (token: Token) => boolean): boolean {
    return this.#tokens.has(key) ? test(this.#tokens.get(key)!) : this.#isComplete
  }
}
