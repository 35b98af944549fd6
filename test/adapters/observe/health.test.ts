import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { ready } from "../../../adapters/observe/health.ts"
import { Membership } from "../../../src/Membership.ts"
import { internalsKey } from "../../../src/services/inspection/nodeInternals.ts"
import { forkNow } from "../../support/testClock.ts"

it.effect.each<[string, object, object, RegExp]>([
  ["is leaving", { status: "leaving" }, {}, /leaving/],
  ["has left", { status: "left" }, {}, /leaving/],
  ["is cordoned", { cordoned: true }, {}, /cordoned/],
  ["is joining", { synced: false }, {}, /joining/],
  ["can't join", { synced: false }, { outside: () => "no quorum" }, /no quorum/],
  ["starts no process", {}, { whyFailing: () => "secret" }, /see sworm doctor$/],
  ["is unknown to the others", {}, { isReady: () => false }, /do not know/]
])("A node that %s is not ready, and says why", ([, self, internals, why]) =>
  Effect.gen(function* () {
    const fiber = yield* forkNow(Effect.provideService(ready, Membership, {
      self: Effect.succeed({ synced: true, ...self }),
      awaitSynced: Effect.never,
      [internalsKey]: { outside: () => undefined, whyFailing: () => undefined, isReady: () => true, ...internals }
    } as never))
    yield* TestClock.adjust(500)
    expect(yield* Fiber.join(fiber)).toEqual({ isWell: false, why: expect.stringMatching(why) })
  }))
