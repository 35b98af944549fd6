/**
 * Links a fencing token to its process, which provides the state's lineage and can raise the epoch. Users store and
 * compare tokens, so the token's visible fields are only epoch, node and boot, and the process is a private field.
 */
import type { Effect } from "effect"
import { sharedByCopies } from "../../util/sharedByCopies.ts"

export interface TokenHolder {
  /**
   * Identifies the lineage of the process's state, which changes when the process starts again from its args. The value
   * is `undefined` while the process has no claim.
   */
  readonly continuity: number | undefined
  /**
   * Raises the process's epoch above the epoch of a stored fencing token, unless another instance exists. Returns
   * whether the process's epoch is then higher than the token's.
   */
  overtake?(stored: { readonly epoch: number; readonly node: string; readonly boot: number }): Effect.Effect<boolean>
}

/** A constructor that returns the given object: a class that extends it adds its private fields to that object. */
class ReturnOverride {
  constructor(object: object) {
    return object
  }
}

class TokenOfProcess extends ReturnOverride {
  readonly #process: TokenHolder

  constructor(token: object, process: TokenHolder) {
    super(token)
    this.#process = process
  }

  static processOf(token: object): TokenHolder | undefined {
    return #process in token ? token.#process : undefined
  }
}

/** Only the class that has added a private field can read that field, so all copies of Sworm use one class. */
const tokenClass = /* @__PURE__ */ sharedByCopies("tokenClass", () => TokenOfProcess)

export const withContinuityOf = <Token extends object>(process: TokenHolder, token: Token): Token => {
  new (tokenClass())(token, process)
  return token
}

export const continuityOf = (token: object): number | undefined => tokenClass().processOf(token)?.continuity

/** Returns the process that a fencing token belongs to, or `undefined` for a token that was copied or made by hand. */
export const holderOf = (token: object): TokenHolder | undefined => tokenClass().processOf(token)
