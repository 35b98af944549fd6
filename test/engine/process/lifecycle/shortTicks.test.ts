// The ticks of a timer with a short period are not written to the claim of a process in memory.
import { describe, expect, it } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { type Init, NAME, openDiaries } from "./diaries.ts"

const PERIOD_MS = 500

const openTicking = async (snapshot: false | undefined) => {
  const ticksMs: Array<number> = []
  const init: Init = ({ timers }) => timers.every("Work", PERIOD_MS)
  const work = () => Effect.map(Clock.currentTimeMillis, (nowMs) => ticksMs.push(nowMs))
  const { cluster } = await openDiaries({ durable: false, snapshot, nodes: ["a", "b"], init, work })
  const tick = async (count: number): Promise<void> => {
    const total = ticksMs.length + count
    await cluster.until(`${total} ticks are handled`, () => ticksMs.length >= total)
  }
  /** Returns the number of the period in which each tick was handled. */
  const periods = (): ReadonlyArray<number> => ticksMs.map((atMs) => Math.round((atMs - ticksMs[0]!) / PERIOD_MS))
  return { cluster, periods, tick }
}

describe.each([undefined, false] as const)("a timer with a short period (snapshot: %s)", (snapshot) => {
  it("doesn't write to the registry for each tick", async () => {
    const { cluster, tick } = await openTicking(snapshot)
    let requests = 0
    cluster.world.stores.observe(() => void requests++)
    await tick(20)
    // The nodes also make requests of their own, for example to renew their leases.
    expect(requests).toBeLessThan(20)
  })

  it("handles each tick once across a move", async () => {
    const { cluster, periods, tick } = await openTicking(snapshot)
    await tick(5)
    await cluster.ended(cluster.moving(NAME, "b", "a"))
    await tick(5)
    expect(periods()).toEqual(periods().map((_, at) => at))
  })

  it("continues after a failover, without catching up", async () => {
    const { cluster, periods, tick } = await openTicking(snapshot)
    await tick(5)
    await cluster.pass(PERIOD_MS / 2)
    cluster.world.crash("a")
    await tick(5)
    expect(periods().at(-1)! - periods().at(-4)!).toBe(3)
  })
})
