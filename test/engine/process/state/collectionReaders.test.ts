import { expect, it } from "@effect/vitest"
import { Deferred, Effect } from "effect"
import { CurrentReader, runReadOnlyHandler } from "../../../../src/process/state/collectionReaders.ts"
import { CallError } from "../../../../src/SwormError.ts"

it.effect.each(
  [
    { reason: "Stopped", runs: 11 },
    { reason: "Encoding", runs: 1 }
  ] as const
)(
  "a handler whose reads fail as $reason runs $runs times, and fails",
  ({ reason, runs }) =>
    Effect.gen(function* () {
      const error = new CallError({ name: "p", reason, detail: "" })
      let count = 0
      const handler = Effect.gen(function* () {
        count++
        yield* Deferred.fail((yield* CurrentReader)!, error)
      })
      expect([yield* Effect.flip(runReadOnlyHandler(() => handler)), count]).toEqual([error, runs])
    })
)
