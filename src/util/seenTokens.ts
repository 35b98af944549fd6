/** The token with which a process has last read or written each of its fenced values. */
import { setRecent } from "./setRecent.ts"

/** Limit of keys that are remembered for a process. */
const MAX_KEYS = 100

export class SeenTokens<Token> {
  readonly #tokens = new Map<string, Token>()
  #isComplete = true

  note(key: string, token: Token): void {
    if (setRecent(this.#tokens, key, token, MAX_KEYS)) this.#isComplete = false
  }

  /** Whether the process has never used the key, or has last seen it with a token that passes the test. */
  isCurrent(key: string, test: (token: Token) => boolean): boolean {
    return this.#tokens.has(key) ? test(this.#tokens.get(key)!) : this.#isComplete
  }
}
