/** The final read of a bank: each account has to take one more deposit, and to show its statement. */
import { Effect, Result } from "effect"
import type { Clients } from "./clients.ts"
import type { Audit, Statement } from "./log.ts"
import type { Workload } from "./workload.ts"

/** How long an audit waits for accounts and their timers: more than the longest pause between two starts of a process. */
const AUDIT_MS = 90_000
const PAUSE = "1 second"

type Found = Audit["accounts"][string]

const hasTimersToFire = ({ entries }: Statement): boolean =>
  entries.filter(([what]) => what === "arm").length > entries.filter(([what]) => what === "fire").length

export const audit = Effect.fnUntraced(function* (
  clients: Clients,
  workload: Workload,
  when: string
): Effect.fn.Return<Audit> {
  const sinceMs = Date.now()

  const auditOne = Effect.fnUntraced(function* (account: string): Effect.fn.Return<readonly [string, Found]> {
    // an account that answers reads may still be unable to store
    const deposit = workload.deposit(account)
    const look = Effect.flatMap(
      clients.order(deposit, 1),
      (outcome) => outcome.is === "acknowledged" ? clients.read(account) : Effect.fail(outcome)
    )
    while (true) {
      const seen = yield* Effect.result(look)
      const isOver = Date.now() > sinceMs + AUDIT_MS
      if (Result.isSuccess(seen)) {
        if (isOver || !hasTimersToFire(seen.success)) return [account, seen.success]
      } else if (seen.failure.is === "NotRegistered") return [account, "NotRegistered"]
      else if (isOver) return [account, { failure: seen.failure.why }]
      yield* Effect.sleep(PAUSE)
    }
  })

  const found = yield* Effect.forEach(clients.accounts, auditOne, { concurrency: 32 })
  return { when, sinceMs, accounts: Object.fromEntries(found) }
})
