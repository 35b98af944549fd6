// A commit that was under way when its process crashed brings no timer of its own.
import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { add, type Call, die, NAME, openLists, type Step, WRITE_MS } from "./lists.ts"

it.each([true, false])(
  "a crash while a stream commits keeps the stream's timer and state change together (strict backend: %s)",
  async (isStrict) => {
    const { burst, cluster, jobOf, List, turn } = await openLists({ snapshot: "eachCall", isStrict })
    const arm: Step = (self, sworm) =>
      Effect.all([add("armed")(self, sworm), self.timers.after("Do", 3000, jobOf(add("fired"))), Effect.never])
    const flow: Call = (sworm) => Stream.runDrain(sworm.client(List, NAME).Flow(jobOf(arm)))
    await burst("a", flow, (sworm) => Effect.delay(turn(die)(sworm), WRITE_MS / 4))
    await cluster.pass(5000)
    assert.deepStrictEqual(await burst("a", turn()), ["armed fired"])
  }
)
