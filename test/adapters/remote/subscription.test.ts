import { expect, it } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { TestClock } from "effect/testing"
import { keepSubscribed } from "../../../adapters/remote/subscription.ts"
import { Random } from "effect"
import type { SubscriptionAttempt } from "../../../adapters/remote/requests.ts"
import { stub, times } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

type Outcome = Partial<SubscriptionAttempt> & { readonly afterMs?: number }

/** Ends one stream with each outcome, and leaves the next stream open. Each pause is the shortest that its jitter allows. */
const subscribe = Effect.fnUntraced(function* (outcomes: Array<Outcome>, isStore = true) {
  const clock = yield* Clock.Clock
  const nowMs = () => clock.currentTimeMillisUnsafe()
  const seen = { openedAt: [] as Array<number>, breaks: [] as Array<string>, renewals: 0, hasEnded: false }
  const logins = { add: () => () => seen.hasEnded = true, renew: () => seen.renewals++ }
  yield* keepSubscribed(stub({ closed: Effect.never, connectMs: 1000, logins, nowMs }), {
    name: "a",
    isStore,
    isTransient: (error) => error === "broken",
    onBreak: (_, hasEnded) => seen.breaks.push(hasEnded ? "ended" : "reconnecting"),
    read: (attempt) => {
      const outcome = outcomes[seen.openedAt.push(nowMs()) - 1]
      Object.assign(attempt, outcome)
      return outcome === undefined
        ? Effect.never
        : Effect.delay(Effect.succeed(outcome.denial ?? "broken"), outcome.afterMs ?? 10)
    }
  }).pipe(Effect.provideService(Random.Random, stub({ nextDoubleUnsafe: () => 0 })), forkNow)
  yield* TestClock.adjust(60_000)
  return seen
})

it.effect("The pause between failed streams doubles, and a live stream resets the pause", () =>
  Effect.gen(function* () {
    expect((yield* subscribe([{}, {}, {}, { isLive: true }])).openedAt).toEqual([0, 60, 170, 380, 440])
  }))

it.effect("The denial of a fresh login is final", () =>
  Effect.gen(function* () {
    expect(yield* subscribe([{ denial: "denied", afterMs: 1000 }])).toMatchObject({ renewals: 0, hasEnded: true })
  }))

it.effect("A slow denial is blamed on an old login only twice", () =>
  Effect.gen(function* () {
    expect(yield* subscribe(times(9, () => ({ denial: "denied", afterMs: 1001 })))).toMatchObject({
      renewals: 2,
      hasEnded: true
    })
  }))

it.effect("The denial of a live stream renews the login, and a slow renewal is reported", () =>
  Effect.gen(function* () {
    expect(yield* subscribe([{ denial: "denied", isLive: true }])).toEqual({
      openedAt: [0, 10],
      renewals: 1,
      breaks: ["reconnecting"],
      hasEnded: false
    })
  }))

it.effect("A failing check of the login is reported once, and only a store keeps asking", () =>
  Effect.gen(function* () {
    const outcomes = times(3, (): Outcome => ({ denial: "undecided" }))
    expect(yield* subscribe(outcomes)).toMatchObject({ breaks: ["ended"], hasEnded: false })
    expect(yield* subscribe(outcomes, false)).toMatchObject({ breaks: [], hasEnded: true })
  }))
