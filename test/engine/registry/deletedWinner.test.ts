// A registration that loses its name doesn't wait for the claim of a winner that has been deleted meanwhile.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { openWorkers, SECOND_MS } from "../process/lifetimes/workers.ts"

it("concurrent registrations on a strict backend return promptly if the process stops right after its start", async () => {
  let livesMs = 0
  const { cluster, Worker } = await openWorkers(() => ({ run: (self) => Effect.delay(self.stop, livesMs) }), {
    nodes: ["a"]
  })
  for (; livesMs < 5; livesMs++) {
    const sinceMs = cluster.nowMs
    await cluster.get("a", (workers) => {
      const register = Effect.exit(workers.register(`brief-${livesMs}`, Worker, {}))
      return Effect.all([register, register], { concurrency: 2 })
    })
    expect(cluster.nowMs - sinceMs).toBeLessThan(SECOND_MS)
  }
})
