/** Remembers the fencing token with which a process has last read or written each of its keys in a fenced store. */
import { OrderedMap } from "../table/orderedMap.ts"

/** Limit of keys that are remembered for a process. */
const MAX_KEYS = 100

/** The fencing tokens that one process has last seen, for a limited number of keys. */
export class SeenFencingTokens<Token> {
  readonly #tokens = new OrderedMap<string, Token>(MAX_KEYS)
  #hasAllKeys = true

  note(key: string, token: Token): void {
    const isFull = this.#tokens.size === MAX_KEYS
    if (this.#tokens.set(key, token) && isFull) this.#hasAllKeys = false
  }

  /**
   * True if the process has never used the key in the fenced store, or has last seen the key with a fencing token that
   * passes `test`.
   */
  isCurrent(key: string, test: (token: Token) => boolean): boolean {
    return this.#tokens.has(key) ? test(this.#tokens.get(key)!) : this.#hasAllKeys
  }
}
