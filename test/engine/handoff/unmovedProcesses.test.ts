/** Tests what a leaving node does first, and what becomes of the processes that it can't move. */
import { describe, expect, it } from "@effect/vitest"
import { Handoff, Membership, type Supervisor } from "@sworm/sworm"
import { Effect, Stream } from "effect"
import { clientOf, clusterOf, type Kind, register, state } from "../versions.ts"
import { Job, type JobsOptions, namesAt, startJobs } from "./jobs.ts"

const lossesOf = (events: ReadonlyArray<Supervisor.SupervisorEvent>): Array<string> =>
  events.flatMap((event) =>
    event._tag === "StateLost" || event._tag === "StateDropped"
      ? `${event._tag} ${event.ref.name}: ${event.detail}`
      : []
  )

describe("a leaving node", () => {
  it("first moves the states that exist only in its memory, and then those with periodic snapshots", async () => {
    const cluster = clusterOf()
    await cluster.form("old1", "old2")
    for (const kind of ["Member", "Guest", "User"] as const) await register(cluster, "old1", kind, kind)
    const moves = cluster.begin(
      "old1",
      () => Handoff.Handoff.use(({ moves }) => Stream.runCollect(Stream.take(moves, 3)))
    )
    await cluster.pass(100)
    await cluster.leave("old1")
    expect(Effect.runSync(await cluster.ended(moves)).map(({ name }) => name)).toEqual(["User", "Guest", "Member"])
  })

  it("doesn't wait for processes that decline or fail to encode, and says why each state is gone", async () => {
    const beginHandoff: JobsOptions["beginHandoff"] = ({ name }) =>
      Effect.succeed(name === "declining@a" ? Handoff.ignore : Handoff.resume(name === "invalid@a" ? 0.5 : 1))
    const { cluster, events, register, states, warnings } = await startJobs("ab", { beginHandoff, snapshot: false })
    const names = ["declining@a", "invalid@a", "willing@a"]
    await register(names)
    const seen = await events("a")
    const sinceMs = cluster.nowMs
    await cluster.get("a", () => Membership.Membership.use(({ leave }) => leave))
    expect(cluster.nowMs - sinceMs).toBeLessThan(500)
    expect(await states(["willing@a"], "b")).toEqual([1])
    expect(lossesOf(seen).sort()).toEqual([
      expect.stringMatching(/^StateDropped declining@a: .*beginHandoff answered ignore/),
      expect.stringMatching(/^StateLost invalid@a: its state does not encode/)
    ])
    expect(warnings("a").join()).not.toContain("could not be handed over")
  })

  it("retries a rejected move until `shutdownTimeout`, and then stores the state for the next node", async () => {
    const init: JobsOptions["init"] = ({ handoff, node }) =>
      node === "b" && handoff !== undefined && isBroken ? Effect.fail("not now") : Effect.void
    let isBroken = true
    const { leave, register, starts, states, warnings } = await startJobs("ab", {
      durable: true,
      init
    }, { database: true, settings: { shutdownTimeout: 500 } })
    await register(["x@a"])
    expect(await leave("a")).toSatisfy((tookMs) => tookMs >= 500 && tookMs < 1000)
    isBroken = false
    expect(starts.length).toSatisfy((count) => count > 4 && count < 20)
    expect(warnings("a")).toEqual([expect.stringMatching(/^1 processes could not be handed over: other nodes start/)])
    expect(await states(["x@a"])).toEqual([1])
  })

  it.each([["raises", 0, 70], ["doesn't raise, if its memory is nearly full,", 0.8e9, 64]])(
    "%s the number of concurrent moves after a quarter of its time",
    async (_, usedBytes, count) => {
      const { cluster, starts } = await startJobs("ab", {
        init: ({ node }) => node === "b" ? Effect.never : Effect.void
      }, {
        settings: { shutdownTimeout: 2000, concurrentMoves: 1 },
        memory: (id) => () => id === "a" ? [{ of: "heap", usedBytes, limitBytes: 1e9 }] : []
      })
      await cluster.get("a", (jobs) => jobs.registerAll(Job, namesAt("a", 70).map((name) => ({ name, args: {} }))))
      cluster.world.leave("a")
      await cluster.pass(400)
      expect(starts.length - 70).toBe(64)
      await cluster.pass(200)
      expect(starts.length - 70).toBe(count)
    }
  )

  it("passes on a process that is still moving to it", async () => {
    const stop: JobsOptions["stop"] = ({ node }) => Effect.sleep(node === "a" ? 300 : 0)
    const { cluster, leave, move, register, starts, states, warnings } = await startJobs("ab", { stop })
    await register(["x@a"])
    await move("x@a", "b", () => cluster.world.leave("b"))
    await leave("b")
    expect([await states(["x@a"]), starts, warnings("b")]).toEqual([[1], ["x@a on a", "x@a on b", "x@a on a"], []])
  })
})

describe("the last node", () => {
  it("closes the newest processes first, and linked processes one by one, the dependent ones first", async () => {
    const steps: Array<string> = []
    const { cluster, leave, register } = await startJobs("a", {
      stop: ({ name }) =>
        Effect.suspend(() => {
          steps.push(`stops ${name}`)
          return Effect.map(Effect.sleep(name === "new" ? 150 : 100), () => void steps.push(`stopped ${name}`))
        })
    })
    await register(["cache", "web", "db", "new"])
    await cluster.get("a", (jobs) => jobs.link({ strategy: "rest_for_one", names: ["db", "cache", "web"] }))
    await leave("a")
    expect(steps.join(", ")).toBe(
      "stops new, stops web, stopped web, stops cache, stopped new, stopped cache, stops db, stopped db"
    )
  })

  it("reports the states of linked processes that had no time to close", async () => {
    const { cluster, leave, register, warnings } = await startJobs("a", {
      stop: () => Effect.sleep(2000)
    }, { settings: { shutdownTimeout: 300 } })
    await register(["db", "web"])
    await cluster.get("a", (jobs) => jobs.link({ strategy: "rest_for_one", names: ["db", "web"] }))
    await leave("a")
    expect(warnings("a").join()).toMatch(/2 states are lost: "\w+" of "Jobs", "\w+" of "Jobs"\. If other nodes run/)
  })

  it.each([
    [undefined, [expect.stringMatching(/1 state is lost: "x" of "Jobs"/)]],
    [false, []]
  ])(
    "warns that it loses a state with snapshots unless that loss is declared (durable: %s)",
    async (durable, lines) => {
      const { add, cluster, leave, register, warnings } = await startJobs("a", { durable, snapshot: { every: 500 } })
      await register(["x"])
      await cluster.pass(700)
      await add("x", 1)
      await leave("a")
      expect(warnings("a")).toEqual(lines)
    }
  )

  it("doesn't warn about a process that is still starting", async () => {
    const { cluster, leave, warnings } = await startJobs("a", { durable: false, init: () => Effect.sleep(300) })
    cluster.begin("a", (jobs) => jobs.register("x", Job, {}))
    await cluster.pass(50)
    await leave("a")
    expect(warnings("a")).toEqual([])
  })

  it("lets a linked process in memory finish its message while a dependent process closes", async () => {
    const { cluster, leave, register, work } = await startJobs("a", { stop: () => Effect.sleep(300), snapshot: false })
    await register(["db", "web"])
    await cluster.get("a", (jobs) => jobs.link({ strategy: "rest_for_one", names: ["db", "web"] }))
    const call = await work("db", 200)
    await leave("a")
    expect(call.exit?._tag).toBe("Success")
  })

  it("rolls back the running turns of linked processes, and stores their earlier changes", async () => {
    const { cluster, leave, register, states, work } = await startJobs("a", {
      durable: true,
      stop: () => Effect.sleep(300)
    }, { database: true })
    const names = ["db", "web"]
    await register(names)
    await cluster.get("a", (jobs) => jobs.link({ strategy: "rest_for_one", names }))
    for (const name of names) await work(name, 200)
    await leave("a")
    await cluster.form("a")
    expect(await states(names)).toEqual([1, 1])
  })
})

describe.each<Kind>(["User", "Member"])("a state that no remaining node can decode (%s)", (kind) => {
  it("survives the leave of its node, until a node joins that can decode it", async () => {
    const cluster = clusterOf()
    const name = "ada@old1"
    await cluster.form("old1", "new1", "new2")
    await register(cluster, "old1", name, kind)
    await cluster.get("old1", (users) => clientOf(users, name, kind).Visit())
    const sinceMs = cluster.nowMs
    await cluster.leave("old1")
    expect(cluster.nowMs - sinceMs).toBeLessThan(3000)
    expect(cluster.world.nodes.get("old1")!.machine.warnings.join()).not.toMatch(/states are lost|from its args/)
    await cluster.until("the reason is known", () => cluster.why("new1", name).includes("plan"))
    await cluster.form("old2")
    expect(await state(cluster, "old2", name, kind)).toBe(`{"visits":1}`)
  })
})
