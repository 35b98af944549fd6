// The store deletes a durable process before its node learns of that, so the instance must not run calls in the meantime.
import { expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Process, Sworm } from "@sworm/sworm"
import { counter, counting } from "../../../support/counter.ts"
import { EngineCluster } from "../../engineCluster.ts"

const Counter = Process.make("Counter", counter)
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: true }) {}

it.each([["gossip", undefined], ["a strict backend", {}]] as const)(
  "on %s, a call that arrives while the store deletes its process fails without running",
  async (_, strict) => {
    let handledCount = 0
    const handlers = { ...counting.handlers, Get: () => Effect.sync(() => ++handledCount) }
    const layer = Layer.provide(Counters.layer, Counters.toLayer(Counter, { ...counting, handlers }))
    const cluster = new EngineCluster({ service: Counters, layer }, { database: true, strict: () => strict })
    const { stores } = cluster.world
    await cluster.form("a")
    await cluster.get("a", (counters) => counters.ensure(Counter, "one", {}).Add())

    let isDeleted = false
    stores.change({ delay: { minMs: 200, maxMs: 200 } })
    stores.observe(({ method }) => void (isDeleted ||= method === "commit"))
    const deletion = cluster.begin("a", (counters) => counters.unregister("one"))
    await cluster.until("the store has deleted the process", () => isDeleted)
    expect(deletion.exit).toBeUndefined()
    const call = await cluster.get("a", (counters) => Effect.result(counters.client(Counter, "one").Get()))
    expect(handledCount).toBe(0)
    expect(call).toMatchObject({ failure: { reason: expect.stringMatching(/^(Stopped|NotRegistered)$/) } })
    expect((await cluster.ended(deletion))._tag).toBe("Success")
  }
)
