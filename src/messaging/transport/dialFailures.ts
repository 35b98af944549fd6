/** Logs the addresses that a node can't reach: one line for each address and kind of failure, until a dial succeeds. */
import { Effect } from "effect"
import type { TransportError } from "../../SwormError.ts"
import { warn } from "../../util/log.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"

const MAX_ADDRESSES = 1000

/**
 * How long the connection attempts to a member must fail before the failure is logged. A member that has simply died is
 * usually removed from the cluster by then.
 */
export const MEMBER_LOG_DELAY_MS = 10_000

interface FailingAddress {
  readonly sinceMs: number
  readonly loggedReasons: Set<string>
}

/** Logs failed connection attempts, once for each address and reason. */
export class DialFailures {
  readonly #nowMs: () => number
  readonly #failures = new OrderedMap<string, FailingAddress>(MAX_ADDRESSES)

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Records a failed dial, and logs it if the address has been failing for `patienceMs`. */
  failed({ address, detail, reason }: TransportError, patienceMs: number, consequence: string): Effect.Effect<void> {
    return Effect.suspend(() => {
      const failure = this.#failures.get(address) ?? { sinceMs: this.#nowMs(), loggedReasons: new Set() }
      this.#failures.set(address, failure)
      if (failure.loggedReasons.has(reason) || this.#nowMs() - failure.sinceMs < patienceMs) return Effect.void
      failure.loggedReasons.add(reason)
      return warn(`Cannot reach "${address}" (${reason}): ${detail}. ${consequence}`)
    })
  }

  reached(address: string): void {
    this.#failures.delete(address)
  }
}

export const CHECK_ADDRESS = "check firewalls, and the address that the node advertises"
