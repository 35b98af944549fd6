/** Waits until the sends of a bank are settled, without a call that could wake a sender or a receiver. */
import { Effect } from "effect"
import type { Remains } from "../../simulation/bank/ledger.ts"
import { TILLS } from "../../simulation/bank/payments.ts"
import { SETTLE_MS } from "../../simulation/bank/storedSends.ts"
import type { Clients } from "./clients.ts"

const PAUSE = "2 seconds"

/** Returns what the stores still have of sends: nothing, unless `SETTLE_MS` have passed since `calmMs`. */
export const settle = Effect.fnUntraced(
  function* (clients: Clients, calmMs: number): Effect.fn.Return<ReadonlyArray<Remains>> {
    const look = Effect.catch(
      clients.remains([...clients.accounts, ...TILLS]),
      (failure) => Effect.succeed([{ name: "the bank", what: `stores that can't be read: ${JSON.stringify(failure)}` }])
    )
    while (true) {
      const remains = yield* look
      if (remains.length === 0 || Date.now() >= calmMs + SETTLE_MS) return remains
      yield* Effect.sleep(PAUSE)
    }
  }
)
