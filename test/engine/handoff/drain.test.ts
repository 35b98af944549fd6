/** Tests what a drain moves, when it ends, and what it reports. */
import { describe, expect, it } from "@effect/vitest"
import { Handoff, Membership } from "@sworm/sworm"
import { Effect, Stream } from "effect"
import { Method } from "../../../src/messaging/requests/table.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { Job, type JobsOptions, namesAt, startJobs } from "./jobs.ts"

const startDrainable = async (ids: string, options?: JobsOptions) => {
  const jobs = await startJobs(ids, options, { settings: { concurrentMoves: 32 } })
  /** Begins to drain the node "a". `ended` returns the final report, and the time that the drain has taken. */
  const drain = (deadline = 30_000) => {
    const reports: Array<Handoff.DrainProgress> = []
    const running = jobs.cluster.begin(
      "a",
      () =>
        Handoff.Handoff.use(({ drain }) =>
          Stream.runForEach(drain({ deadline }), (report) => Effect.sync(() => reports.push(report)))
        )
    )
    const ended = async () => {
      await jobs.cluster.ended(running)
      const { stays, ...last } = reports.at(-1)!
      const tookMs = running.endedMs! - running.sinceMs
      return { ...last, stays: stays.map(({ detail, name }) => `${name}: ${detail}`), tookMs }
    }
    return { reports, ended }
  }
  return { ...jobs, drain }
}

describe("a drain", () => {
  it("moves the processes with their states in batches, and ends as soon as it has passed its vote on", async () => {
    const { cluster, drain, register, states } = await startDrainable("ab")
    const names = namesAt("a", 35)
    await register(names)
    let offerCount = 0
    cluster.world.network.trace(({ body, channel, from }) => {
      if (channel !== Channel.request || from !== "a") return
      const requests = (msgpack.decode(body) as ReadonlyArray<ReadonlyArray<unknown>>).slice(1)
      offerCount += requests.filter(([, , method]) =>
        method === Method.offer.number || method === Method.offerAll.number
      ).length
    })
    const { tookMs, ...last } = await drain().ended()
    const duties = [expect.objectContaining({ kind: "replicas", isPassing: false })]
    expect(last).toEqual({ node: "a", moved: 35, left: 0, failed: 0, stays: [], duties, isFinal: true })
    expect([offerCount, tookMs < 150]).toEqual([2, true])
    expect([cluster.running("a"), await states(names)]).toEqual([[], names.map(() => 1)])
  })

  it("ends immediately without another node, and lists 100 of the processes that stay", async () => {
    const { cluster, drain } = await startDrainable("a")
    await cluster.get("a", (jobs) => jobs.registerAll(Job, namesAt("a", 101).map((name) => ({ name, args: {} }))))
    const { failed, left, stays, tookMs } = await drain().ended()
    expect([failed, left, stays.length, tookMs]).toEqual([101, 101, 100, 0])
    expect(stays[0]).toMatch(/: placement accepts no other node for it$/)
  })

  it.each<[string, JobsOptions]>([
    ["its process type answered ignore", { beginHandoff: () => Effect.succeed(Handoff.ignore) }],
    [`"b" has no room for it`, { maxChildren: 1 }]
  ])("ends before its deadline, and leaves a process running if %s", async (detail, options) => {
    const { cluster, drain, register, states } = await startDrainable("ab", options)
    await register(["x@a", "y@b"])
    await cluster.pass(1100)
    const last = await drain().ended()
    expect(last).toMatchObject({ moved: 0, left: 1, failed: 1, stays: [`x@a: ${detail}`] })
    expect(last.tookMs).toBeLessThan(1000)
    expect(await states(["x@a"])).toEqual([1])
  })

  it("reports its progress until the deadline, which a second request doesn't extend", async () => {
    const { cluster, drain, register, states, work } = await startDrainable("ab")
    await register(["busy@a", "idle@a"])
    await work("busy@a", 2000)
    const first = drain(1000)
    await cluster.pass(500)
    expect(first.reports.at(-1)).toEqual({
      node: "a",
      moved: 1,
      left: 1,
      failed: 0,
      stays: [],
      duties: [],
      isFinal: false
    })
    expect(await drain().ended()).toMatchObject({
      moved: 1,
      failed: 0,
      stays: ["busy@a: no time was left for it"],
      tookMs: expect.closeTo(500)
    })
    expect([await states(["busy@a"]), cluster.running("a")]).toEqual([[101], ["busy@a on a"]])
  })

  it("ends when the node is uncordoned, and abandons the move in progress", async () => {
    const { cluster, drain, handoff, register, starts, work } = await startDrainable("ab")
    await register(["x@a"])
    await work("x@a", 500)
    const { ended } = drain()
    await cluster.pass(100)
    await handoff("a", ({ uncordon }) => uncordon())
    expect(await ended()).toMatchObject({ stays: ["x@a: the node was uncordoned"], tookMs: expect.closeTo(100) })
    await cluster.pass(600)
    expect(starts).toEqual(["x@a on a"])
  })

  it("waits for a process that is still starting", async () => {
    const { cluster, drain } = await startDrainable("ab", { init: ({ node }) => Effect.sleep(node === "a" ? 300 : 0) })
    cluster.begin("a", (jobs) => jobs.register("x@a", Job, {}))
    await cluster.pass(50)
    expect(await drain().ended()).toMatchObject({ moved: 1, left: 0 })
  })

  it("retries a rejected move with growing pauses, reports the rejection, and ends when the node leaves", async () => {
    const { cluster, drain, register, starts } = await startDrainable("ab", {
      init: ({ node }) => node === "b" ? Effect.fail("no route to the service") : Effect.void
    })
    await register(["x@a"])
    const { ended, reports } = drain()
    await cluster.pass(3000)
    expect(reports.at(-1)).toMatchObject({
      failed: 1,
      stays: [{ sworm: "Jobs", name: "x@a", detail: expect.stringContaining("no route to the service") }]
    })
    expect(starts.length).toSatisfy((count) => count > 4 && count < 10)
    cluster.begin("a", () => Membership.Membership.use(({ leave }) => leave))
    expect((await ended()).tookMs).toBeLessThan(4500)
  })
})
