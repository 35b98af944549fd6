// Nightly only.
// A send costs about the same among ten times as many senders, or receivers.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { type MeterOptions, namesOf, openMeters } from "./meters.ts"

/** Each sender sends to each receiver. The costs include the starts of the names, and the clean-up at both ends. */
const costOfEach = async (options: Omit<MeterOptions, "tripMs">, senders: number, receivers: number) => {
  const { counts, meter, reset, run, cluster } = await openMeters({ ...options, tripMs: 4 })
  const [to, sends] = [namesOf("receiver", receivers), senders * receivers]
  reset()
  await run(Effect.forEach(namesOf("sender", senders), (name) => meter(name).Post({ to }), { concurrency: 1000 }))
  await cluster.until("all have arrived", () => counts.taken >= sends)
  await cluster.pass(15_000)
  assert.deepStrictEqual([counts.taken, await run(meter(to[0]!).Get())], [sends, senders])
  return { writes: counts.writes / sends, bytes: counts.bytes / sends }
}

describe.each([["gossip", false], ["strict", true]] as const)(
  "on the %s backend, with groupCommit: %s",
  (backend, groupCommit) => {
    const options = { backend, groupCommit }

    it("a send costs less than twice as much with ten times as many senders, more than a receiver remembers", async () => {
      const [few, many] = [await costOfEach(options, 120, 1), await costOfEach(options, 1200, 1)]
      assert.isBelow(many.writes, 1.3 * few.writes)
      assert.isBelow(many.bytes, 2 * few.bytes)
    })

    it("a send costs less than twice as much with ten times as many receivers", async () => {
      const [few, many] = [await costOfEach(options, 1, 30), await costOfEach(options, 1, 300)]
      assert.isBelow(many.writes, 1.3 * few.writes)
      assert.isBelow(many.bytes, 2 * few.bytes)
    })
  }
)
