// Nightly only.
// Each admission control stops rejecting calls once the cause of an overload is gone, also if latencies stay noisy.
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import type { Simulation } from "@sworm/sworm/testing"
import { addStored, atOnce, computes, namesOf, Plant } from "./plant.ts"

const RECOVERY_SECONDS = 10

/** Sends a burst of calls every `everyMs`. Returns their errors, to which calls that are still open add theirs later. */
const offerBursts = async (plant: Plant, nextName: () => string, size: number, everyMs: number, seconds: number) => {
  const errors: Array<string> = []
  for (let passedMs = 0; passedMs < 1000 * seconds; passedMs += everyMs) {
    for (let n = 0; n < size; n++) {
      plant.world.run("a", Effect.catch(addStored(nextName()), (error) => Effect.sync(() => errors.push(`${error}`))))
    }
    await plant.pass(everyMs)
  }
  return errors
}

/** Opens a node with running processes, and returns a function that names them in turn. */
const open = async (count: number) => {
  const plant = await Plant.open("strict", "a")
  const names = namesOf(count)
  await plant.get(Effect.forEach(names, addStored, atOnce))
  let calls = 0
  return { plant, running: () => names[calls++ % count]!, fresh: () => `fresh-${calls++}` }
}

const noises: ReadonlyArray<Simulation.StoreCondition> = [
  { outliers: { share: 0.02, extraMs: 150 } },
  { outliers: { share: 0.2, extraMs: 400 } },
  { outliers: { share: 0.05, extraMs: 1500 } },
  { delay: { minMs: 10, maxMs: 90 } },
  { delay: { minMs: 90, maxMs: 110 }, outliers: { share: 0.05, extraMs: 1500 } }
]

describe.each(noises)("after the store has been slow for a while (%j)", (noise) => {
  it.each([[1, 20, "running"], [5, 100, "running"], [50, 1000, "running"], [10, 1000, "fresh"]] as const)(
    "no call is rejected as overload from 10 seconds after its recovery (%i calls every %i ms to %s names)",
    async (size, everyMs, kind) => {
      const { plant, [kind]: nextName } = await open(kind === "running" ? 200 : 1)
      const rejections = async (seconds: number) =>
        (await offerBursts(plant, nextName, size, everyMs, seconds)).filter((error) => error.includes("overloaded"))
      plant.world.stores.change({ ...noise, capacity: { requests: kind === "fresh" ? 8 : 12 } }, { store: "snapshots" })
      expect(await rejections(15)).not.toEqual([])
      plant.world.stores.change(noise, { store: "snapshots" })
      await rejections(RECOVERY_SECONDS)
      expect(await rejections(20)).toHaveLength(0)
    }
  )
})

const queues = [["mailbox", 1], ["mailbox", 150], ["node", 1], ["node", 150]] as const

it.each(queues)(
  "a queue of calls (of a %s) recovers from overload if one handler in fifty takes %i ms",
  async (queue, outlierMs) => {
    const { plant, running } = await open(queue === "node" ? 200 : 1)
    const taking = (ms: number): Plant["onAdd"] => queue === "node" ? computes(ms) : () => Effect.sleep(ms)
    const offer = (seconds: number) => offerBursts(plant, running, 20, 500, seconds)
    plant.onAdd = taking(200)
    expect((await offer(15)).join()).toContain("messages are queued")
    let handled = 0
    plant.onAdd = (...args) => taking(++handled % 50 === 0 ? outlierMs : 1)(...args)
    await offer(RECOVERY_SECONDS)
    expect(await offer(20)).toHaveLength(0)
  }
)
