/** Tests that rebalancing risks only one process of a type at a time, if the old instances have to close first. */
import { describe, expect, it } from "@effect/vitest"
import * as Observe from "@sworm/sworm/observe"
import { Effect, Latch } from "effect"
import { type Instance, type JobsOptions, namesAt, startJobs } from "./jobs.ts"

type Start = (instance: Instance) => Effect.Effect<unknown, unknown>

interface Options extends JobsOptions {
  /** The hook that runs `start`. */
  readonly hook?: "acquire" | "init"
  readonly redistributeAfter?: number
}

const NAMES = namesAt("b", 5)
const fails = Effect.delay(Effect.fail("the service is down"), 5)

/** Starts five processes on "a". Their later starts run `service.start`, and their home "b" joins. */
const addNode = async (start: Start, { hook = "acquire", redistributeAfter, ...options }: Options = {}) => {
  const service = { start: (() => Effect.void) as Start, runs: 0 }
  /** The processes whose first instance has closed. */
  const closed = new Set<string>()
  const jobs = await startJobs("a", {
    [hook]: (instance: Instance) => service.start(instance),
    handoff: hook === "acquire",
    run: () => (service.runs++, Effect.never),
    stop: ({ name }) => Effect.sync(() => void closed.add(name)),
    ...options
  }, { settings: { handoffTimeout: 1000, callTimeout: 2000, redistributeAfter } })
  const { cluster } = jobs
  await jobs.register(NAMES)
  service.start = start
  await cluster.form("b")
  await cluster.until("the first process has closed", () => closed.size > 0)
  const countMoved = () => NAMES.filter((name) => cluster.whereis("a", name) === "b").length
  return {
    ...jobs,
    closed,
    service,
    isReady: async () => (await cluster.get("b", () => Observe.ready)).isWell,
    /** Waits until all processes have left "a" once, and `count` of them are on "b". */
    untilMoved: (count: number, withinMs: number) =>
      cluster.until(
        `${count} processes have moved`,
        () => closed.size === NAMES.length && countMoved() >= count,
        withinMs
      ),
    countMoved
  }
}

describe("rebalancing to a new node", () => {
  it("moves the other processes only after the first has started, and interrupts only one of them meanwhile", async () => {
    const { closed, cluster, isReady, service, states, untilMoved } = await addNode(() => Effect.sleep(300), {
      redistributeAfter: 2000
    })
    await cluster.pass(250)
    expect([closed.size, await isReady()]).toEqual([1, true])
    await untilMoved(5, 1500)
    expect(await states(NAMES)).toEqual([1, 1, 1, 1, 1])
    expect(service.runs).toBeLessThanOrEqual(12)
  })

  it("doesn't delay `Handoff.move` or a leaving node", async () => {
    const { closed, countMoved, leave, move } = await addNode(() => Effect.sleep(900))
    expect(await move(NAMES.find((name) => !closed.has(name))!, "b")).toBe("moved")
    expect(countMoved()).toBe(2)
    expect(await leave("a")).toBeLessThan(200)
    expect(closed.size).toBe(5)
  })

  it("takes down only two processes in an outage, reports the node as not ready, and continues afterwards", async () => {
    const { closed, cluster, isReady, service, untilMoved, warnings } = await addNode(() => fails)
    await cluster.pass(9000)
    expect(closed.size).toBe(2)
    // Each round interrupts one `run`, and the pauses between the rounds grow.
    expect(service.runs).toBeLessThanOrEqual(NAMES.length + 6)
    expect(await isReady()).toBe(false)
    expect(warnings("b").join()).toMatch(/rebalancing leaves the other processes of the type "Job" where they are/)
    expect(warnings("b").join()).toMatch(/This node is not ready: .*the service is down/)
    service.start = () => Effect.void
    await untilMoved(3, 60_000)
  })

  it("keeps trying other processes if each failed process runs again on its old node", async () => {
    const { closed, cluster, states } = await addNode(({ node }) => node === "b" ? fails : Effect.void)
    await cluster.pass(1500)
    expect([closed.size, await states(NAMES)]).toEqual([1, [1, 1, 1, 1, 1]])
    await cluster.until("a third process has closed", () => closed.size === 3, 25_000)
    expect(await states(NAMES)).toEqual([1, 1, 1, 1, 1])
  })

  it("tries another process soon if the processes that failed are deleted", async () => {
    const { closed, cluster, service, untilMoved } = await addNode(() => fails)
    await cluster.until("the second process has closed", () => closed.size === 2)
    await cluster.pass(500)
    for (const name of closed) await cluster.get("a", (jobs) => jobs.unregister(name))
    service.start = () => Effect.void
    await untilMoved(3, 20_000)
  })

  it("reports a start that hangs, and continues if that process is deleted", async () => {
    const { closed, cluster, isReady, service, untilMoved, warnings } = await addNode(() => Effect.never)
    await cluster.pass(2500)
    expect([closed.size, await isReady()]).toEqual([1, false])
    expect(warnings("b").join()).toMatch(/"0@b" of "Jobs": its start takes much longer/)
    service.start = () => Effect.void
    await cluster.get("a", (jobs) => jobs.unregister([...closed][0]!))
    await untilMoved(4, 5000)
  })

  it("counts a start that can't be interrupted as failed after `startTimeout`", async () => {
    const device = Latch.makeUnsafe()
    const connect = () => Effect.uninterruptible(device.await)
    const { cluster, service, untilMoved, warnings } = await addNode(connect, { startTimeout: 2000 })
    await cluster.pass(1500)
    service.start = () => Effect.void
    expect(warnings("b")).not.toContainEqual(expect.stringContaining("has not ended"))
    await untilMoved(5, 20_000)
    expect(warnings("b").join()).toContain("has not ended within 2000 ms")
  })

  it("returns a process to its old node long before `startTimeout` if `init` hangs", async () => {
    const { closed, cluster, service } = await addNode(({ node }) => node === "b" ? Effect.never : Effect.void, {
      hook: "init"
    })
    await cluster.pass(1500)
    expect([closed.size, cluster.running("a").length]).toEqual([1, 5])
    expect(service.runs).toBeLessThanOrEqual(NAMES.length + 4)
  })

  it.each([["succeeded", 3], ["failed", 1]])(
    "of three later processes, after the latest start has %s, moves %i before the first has started",
    async (outcome, count) => {
      const start: Start = ({ name, node }) =>
        outcome === "failed" && name === NAMES[4] && node === "b" ? Effect.delay(fails, 100) : Effect.void
      const { closed, cluster, handoff, register, service } = await addNode(start)
      await cluster.pass(2000)
      await handoff("b", ({ cordon }) => cordon())
      await cluster.pass(100)
      await register(["x@b", "y@b", "z@b"])
      closed.clear()
      service.start = () => Effect.sleep(900)
      await handoff("b", ({ uncordon }) => uncordon())
      await cluster.pass(500)
      expect(closed.size).toBe(count)
    }
  )
})
