// Nightly only.
// A move tries to store a change that was made outside a turn, but doesn't depend on that write.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Ref } from "effect"
import type { Simulation } from "@sworm/sworm/testing"
import { add, clusterOf, get, register, Stored } from "../ledgers.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

const NAME = "one@b"
/** After this time, every late write has reached the store or failed. */
const SETTLE_MS = 15_000

const CONDITIONS: Record<string, Simulation.StoreCondition> = {
  "rejects requests": { away: "refusing" },
  "doesn't respond": { away: "silent" },
  "loses its responses": { lostAnswers: 1 },
  "gets the write late": { delay: { minMs: 3000, maxMs: 3000 } }
}

const cases = ["move", "leave"].flatMap((event) => Object.keys(CONDITIONS).map((condition) => [event, condition]))

describe.each(["gossip", "strict"])("the last state change that the `run` hook makes (backend: %s)", {
  timeout: TIMEOUT_MS
}, (backend) => {
  it.each(cases)(
    "is applied exactly once when the process changes nodes (by a %s, while the old node's store %s)",
    async (event, condition) => {
      let runs = 0
      const strict = () => backend === "strict" ? {} : undefined
      const settings = { shutdownTimeout: undefined }
      const cluster = await clusterOf(["a", "b", "c"], { database: true, strict, settings }, {
        placement: steer,
        durable: true,
        run: ({ state }) =>
          runs++ > 0 ? Effect.void : Effect.ensuring(Effect.never, Ref.update(state, (ops) => [...ops, "last"]))
      })
      await cluster.get("a", register(Stored, NAME))
      await cluster.get("a", add(Stored, NAME, "before"))
      cluster.world.stores.change(CONDITIONS[condition], { node: "b", store: "snapshots" })
      if (event === "leave") await cluster.leave("b")
      else assert.strictEqual((await cluster.ended(cluster.moving(NAME, "a", "b")))._tag, "Success")
      cluster.world.stores.heal()
      await cluster.get("a", add(Stored, NAME, "after"))
      await cluster.pass(SETTLE_MS)
      assert.deepStrictEqual(await cluster.get("a", get(Stored, NAME)), ["before", "last", "after"])
    }
  )
})
