// Nightly only.
// A page overloads its connection for a long time.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { itVirtual } from "../../../support/virtualTime.ts"
import { burst, officeWithPage } from "./callConcurrencyFixtures.ts"
import { until } from "./wire.ts"

itVirtual(
  "if a page keeps sending more calls than can finish in time, over 90 percent of those that run still succeed",
  () =>
    Effect.gen(function* () {
      const { handled, remote } = yield* officeWithPage({ timeout: 2000 })
      let successes = 0
      yield* burst(200, (text) =>
        Effect.matchEffect(remote("a").Note({ text, ms: 20 }), {
          onFailure: () => Effect.sleep(500),
          onSuccess: () => Effect.sync(() => successes++)
        }).pipe(Effect.forever, Effect.delay(7 * Number(text))))
      yield* until(() => handled.length >= 500)
      assert.isAbove(successes, 0.9 * handled.length)
    })
)
