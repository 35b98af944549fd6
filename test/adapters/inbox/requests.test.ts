import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Stream } from "effect"
import { TestClock } from "effect/testing"
import { SwormError } from "@sworm/sworm"
import { deadLettersOf, reschedule, resolveDeadLetter, status } from "../../../adapters/inbox/requests.ts"

const failure = (reason: SwormError.CallError["reason"]) =>
  Effect.fail(new SwormError.CallError({ name: "a", reason, detail: "" }))
/** Returns an inbox whose process gives these responses in order, and then repeats the last one. */
const responding = (...responses: Array<Effect.Effect<unknown, unknown>>): never => {
  const respond = () => Effect.suspend(() => responses.length > 1 ? responses.shift()! : responses[0]!)
  const client = () => ({ Retry: respond, Discard: respond, Status: respond, Reschedule: respond, ListDead: respond })
  return { sworm: { use: (run: (inboxes: object) => unknown) => run({ client }) } } as never
}
const run = <A, E, R>(request: Effect.Effect<A, E, R>): Effect.Effect<A, E> =>
  Effect.forkChild(request as Effect.Effect<A, E>).pipe(Effect.tap(TestClock.adjust(6000)), Effect.flatMap(Fiber.join))

it.effect("An absent inbox behaves like an empty inbox", () =>
  Effect.gen(function* () {
    const inbox = responding(failure("NotRegistered"))
    expect(yield* run(resolveDeadLetter(inbox, "a", "1", "Retry"))).toBe(false)
    expect(yield* run(resolveDeadLetter(inbox, "a", "1", "Discard"))).toBe(false)
    expect(yield* run(status(inbox, "a", "1"))).toEqual({ state: "Unknown" })
    expect(yield* run(reschedule(inbox, "a", { id: "1", atMs: 0, message: undefined }))).toBe("Unknown")
    expect(yield* run(Stream.runCollect(deadLettersOf(inbox, "a")))).toEqual([])
  }))

it.effect.each(
  [
    { reason: "Stopped", count: 9, outcome: "Success" },
    { reason: "Stopped", count: 10, outcome: "Failure" },
    { reason: "Timeout", count: 1, outcome: "Failure" }
  ] as const
)(
  "Only a deletion is retried, within a limit: $count times $reason is a $outcome",
  ({ count, outcome, reason }) =>
    Effect.gen(function* () {
      const inbox = responding(...Array(count).fill(failure(reason)), Effect.succeed(true))
      expect((yield* Effect.exit(run(resolveDeadLetter(inbox, "a", "1", "Retry"))))._tag).toBe(outcome)
    })
)

it.effect("Dead letters are read from all pages", () =>
  Effect.gen(function* () {
    const inbox = responding(
      Effect.succeed({ letters: [{ id: "1" }], next: {} }),
      Effect.succeed({ letters: [{ id: "2" }], next: null })
    )
    expect(yield* run(Stream.runCollect(deadLettersOf(inbox, "a")))).toEqual([{ id: "1", name: "a" }, {
      id: "2",
      name: "a"
    }])
  }))
