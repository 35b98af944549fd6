import { expect, it } from "@effect/vitest"
import { Context, Effect } from "effect"
import { TestClock } from "effect/testing"
import { inInterruptibleTransaction } from "../../../adapters/projection/transaction.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

const run = Effect.fnUntraced(function* (body: Effect.Effect<void, string>, unanswered: ReadonlyArray<string> = []) {
  const log: Array<string> = []
  const executeUnprepared = (text: string) =>
    Effect.suspend(() => (log.push(text), unanswered.includes(text) ? Effect.never : Effect.void))
  yield* forkNow(Effect.timeout(
    inInterruptibleTransaction(
      stub({
        onDialectOrElse: ({ pg }: { pg: () => boolean }) => pg(),
        transactionService: Context.Service("test/Transaction"),
        reserve: Effect.acquireRelease(
          Effect.succeed({ executeUnprepared }),
          () => Effect.sync(() => log.push("release"))
        )
      }),
      body
    ),
    1000
  ))
  yield* TestClock.adjust(3000)
  return log
})

it.effect("A transaction commits after a success, and rolls back after a failure", () =>
  Effect.gen(function* () {
    expect(yield* run(Effect.void)).toEqual(["BEGIN", "COMMIT", "release"])
    expect(yield* run(Effect.fail("no"))).toEqual(["BEGIN", "ROLLBACK", "release"])
  }))

it.effect("An interrupted transaction releases a connection that has fallen silent", () =>
  Effect.gen(function* () {
    expect(yield* run(Effect.void, ["COMMIT", "ROLLBACK"])).toEqual(["BEGIN", "COMMIT", "ROLLBACK", "release"])
  }))
