// An overloaded store refuses calls, but must not take an item from a worker that is alive.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { PersistedQueue } from "effect/persistence"
import { vi } from "vitest"
import { StoreQueue } from "../../../src/util/pacing/storeQueue.ts"
import { Cluster } from "./world.ts"

for (const worker of ["host", "client"]) {
  it(`a worker on a ${worker} keeps and settles its item while the store is overloaded`, async ({ onTestFinished }) => {
    const cluster = new Cluster((id) => id === "client" ? id : Layer.empty, { backend: "strict" })
    await cluster.form(...new Set(["host", worker]))
    const queue = await cluster.get(worker, PersistedQueue.make({ name: "mail", schema: Schema.String }))
    await cluster.get(worker, queue.offer("slow"))
    cluster.world.run(worker, queue.take(() => Effect.sleep("35 seconds")))
    await cluster.pass(1000)

    onTestFinished(() => void vi.restoreAllMocks())
    vi.spyOn(StoreQueue.prototype, "isSlow", "get").mockReturnValue(true)
    const refuses = vi.spyOn(StoreQueue.prototype, "whyRejected").mockReturnValue("the store is overloaded")
    await cluster.pass(70_000)
    assert.isNotEmpty(refuses.mock.calls)
    vi.restoreAllMocks()

    await cluster.get(worker, queue.offer("next"))
    assert.strictEqual(await cluster.get(worker, queue.take(Effect.succeed)), "next")
  })
}
