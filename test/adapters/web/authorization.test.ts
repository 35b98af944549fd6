import { expect, it, vi } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { failWhenRevoked } from "../../../adapters/web/authorization.ts"
import { Duration } from "effect"
import { LOGIN_CHECK_FAILED } from "../../../adapters/remote/frames.ts"
import { Headers } from "effect/http"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

const denial = { _tag: "NotAllowed", name: "a", tag: "Watch" }

it.effect.each<[string, Effect.Effect<boolean>, object, number, number]>([
  ["denies access", Effect.succeed(false), denial, 2000, 0],
  ["has a bug", Effect.die("bug"), { ...denial, [LOGIN_CHECK_FAILED]: true }, 2000, 1],
  ["hangs", Effect.never, expect.objectContaining({ reason: "MailboxFull", mayHaveRun: true }), 32_000, 1]
])("A stream ends if a later check %s", ([, decision, error, atMs, warnings]) =>
  Effect.gen(function* () {
    const rules = { allow: vi.fn(() => decision).mockReturnValueOnce(Effect.succeed(true)), warnOfAllow: vi.fn() }
    const watch = failWhenRevoked(
      stub(rules),
      stub({ name: "a", tag: "Watch", headers: Headers.empty }),
      Duration.seconds(1)
    )
    const fiber = yield* forkNow(Effect.zip(Effect.flip(watch), Clock.currentTimeMillis))
    yield* TestClock.adjust(60_000)
    expect(yield* Fiber.join(fiber)).toEqual([error, atMs])
    expect(rules.warnOfAllow).toHaveBeenCalledTimes(warnings)
  }))
