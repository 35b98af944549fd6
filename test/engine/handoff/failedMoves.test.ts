/** Tests that a failed move says why, and leaves one instance that has the state. */
import { describe, expect, it } from "@effect/vitest"
import { Handoff, Placement } from "@sworm/sworm"
import { Effect, Ref, Stream } from "effect"
import type { EngineClusterOptions } from "../engineCluster.ts"
import { steer, steerOnAllSides } from "../support.ts"
import { clientOf, clusterOf, register as registerUser } from "../versions.ts"
import { Job, type JobsOptions, namesAt, startJobs } from "./jobs.ts"

const NAME = "x@a"

/** Starts a cluster in which "a" runs one process. */
const startOne = async (options: JobsOptions = {}, clusterOptions: EngineClusterOptions = {}, ids = "ab") => {
  const jobs = await startJobs(ids, { redistribution: "passive", ...options }, {
    settings: { handoffTimeout: 500 },
    ...clusterOptions
  })
  await jobs.register([NAME])
  return jobs
}

const slowOnTarget: JobsOptions = { init: ({ node }) => node === "a" ? Effect.void : Effect.sleep(300) }

describe("a process stays with its state", () => {
  const fullMemory = () => [{ of: "heap", usedBytes: 1e9, limitBytes: 1e9 } as const]

  it.each<[string, RegExp, JobsOptions, EngineClusterOptions?]>([
    ["`beginHandoff` dies", /^Died: beginHandoff died: .*boom/, {
      beginHandoff: () => Effect.die("boom"),
      run: () => Effect.never
    }],
    ["`beginHandoff` returns an invalid state", /^Encoding: its state does not encode/, {
      beginHandoff: () => Effect.succeed(Handoff.resume(0.5))
    }],
    ["`run` doesn't end in time", /^Busy: the end of its run took too long/, {
      run: () => Effect.onInterrupt(Effect.never, () => Effect.sleep(1500))
    }],
    ["the state is above `maxStateBytes`", /^StateTooLarge: .* more than maxStateBytes \(1\)/, {
      beginHandoff: () => Effect.succeed(Handoff.resume(1_000_000)),
      snapshot: false
    }, {
      settings: { maxStateBytes: 1 }
    }],
    ["the target has little memory", /^Refused: that node has little memory left/, { snapshot: false }, {
      memory: (id) => id === "b" ? fullMemory : () => []
    }]
  ])("if %s", async (_, failure, options, clusterOptions) => {
    const { cluster, move, starts, states } = await startOne(options, clusterOptions)
    expect(await move(NAME, "b")).toMatch(failure)
    expect([await states([NAME]), cluster.running()]).toEqual([[1], ["x@a on a"]])
    expect(starts).not.toContain("x@a on b")
  })

  it("if the target is unknown or full, or the current message takes too long", async () => {
    const { cluster, move, register, states, work } = await startOne({ maxChildren: 1 })
    await register(["y@b"])
    expect(await move(NAME, "nobody")).toMatch(/^UnknownNode/)
    expect(await move(NAME, "b")).toBe("Refused: it has no room: it runs 1")
    await work(NAME, 1000)
    expect(await move(NAME, "b")).toBe("Busy: its current message took too long")
    expect([await states([NAME]), cluster.whereis("a", NAME)]).toEqual([[101], "a"])
  })

  it("if the target begins to leave while the new instance starts", async () => {
    const closed: Array<string> = []
    const { cluster, move, states } = await startOne({
      init: ({ node }) =>
        Effect.andThen(
          Effect.addFinalizer(() => Effect.sync(() => closed.push(node))),
          Effect.sleep(node === "a" ? 0 : 300)
        )
    })
    expect(await move(NAME, "b", () => cluster.world.leave("b"))).toBe("Refused: that node is leaving")
    expect([closed, await states([NAME])]).toEqual([["b"], [1]])
  })

  it.each([
    ["above the offered epoch", steerOnAllSides, 2],
    ["at its epoch in a sworm with the default majority", steer, 0],
    ["at its epoch in a sworm with a quorum", Placement.quorum(1, steer), 0]
  ])("and resumes %s if the target rejects it", async (_, placement, increase) => {
    const init: JobsOptions["init"] = ({ node }) => node === "b" ? Effect.fail("not here") : Effect.void
    const { cluster, move, states } = await startOne({ init, placement })
    const before = cluster.epoch("a", NAME)!
    expect(await move(NAME, "b")).toMatch(/^Refused: .*not here/)
    expect([await states([NAME]), cluster.epoch("a", NAME)]).toEqual([[1], before + increase])
  })

  it("if a strict backend is unavailable when the state is to be saved", async () => {
    const { cluster, move, states } = await startOne(slowOnTarget, {
      strict: () => ({ handoffTimeout: 1000, leaseTtl: 60_000 })
    })
    const outage = () => cluster.world.stores.change({ away: "refusing" }, { node: "a" })
    expect(await move(NAME, "b", outage)).toMatch(/^Unreachable/)
    cluster.world.stores.heal()
    expect([await states([NAME]), cluster.running()]).toEqual([[1], ["x@a on a"]])
  })
})

describe("a move", () => {
  it.each([[true, 1], [false, 0]])("reports where and how the process went (handoff: %s)", async (withState, state) => {
    const { cluster, handoff, moves, states } = await startOne({ ...slowOnTarget, handoff: withState })
    const reports = await moves("a")
    const epoch = cluster.epoch("a", NAME)! + 1
    expect(await handoff("a", ({ move }) => move("Jobs", NAME, "b")))
      .toEqual({ sworm: "Jobs", name: NAME, node: "b", epoch })
    expect(await states([NAME])).toEqual([state])
    expect(reports).toMatchObject([{ name: NAME, from: "a", to: "b", epoch, withState }])
    expect([reports[0]!.bytes! > 0, reports[0]!.tookMs]).toEqual([withState, expect.closeTo(300, -2)])
  })

  it("fails if the process crashes with its current message", async () => {
    const { cluster, move, starts } = await startOne({ restart: "temporary" })
    await cluster.get("a", (jobs) => jobs.cast(Job, NAME, "Crash", { afterMs: 100 }))
    await cluster.pass(10)
    expect(await move(NAME, "b")).toMatch(/^NotRunning/)
    await cluster.pass(100)
    expect([cluster.running(), starts]).toEqual([[], ["x@a on a"]])
  })

  it("waits for a `stop` hook that outlasts `handoffTimeout`, unless the node is leaving", async () => {
    const { cluster, move, states } = await startOne({
      stop: () => Effect.sleep(1800),
      shutdownTimeout: 5000
    })
    const sinceMs = cluster.nowMs
    expect([await move(NAME, "b"), cluster.nowMs - sinceMs > 1800]).toEqual(["moved", true])
    cluster.world.leave("b")
    await cluster.until("the process has moved back", () => cluster.running("a").length === 1, 1000)
    expect(await states([NAME])).toEqual([1])
  })

  it("carries the state that `beginHandoff` has set, although the hook was first called during `run`", async () => {
    const { move, states } = await startOne({
      run: () => Effect.never,
      beginHandoff: ({ state }) => Effect.map(Ref.updateAndGet(state, (count) => count + 10), Handoff.resume)
    })
    expect([await move(NAME, "b"), await states([NAME])]).toEqual(["moved", [11]])
  })

  it("calls `beginHandoff` only on nodes where `acquire` has succeeded", async () => {
    const { cluster, move, states } = await startOne({
      acquire: ({ node }) => node === "b" ? Effect.fail("no device") : Effect.void,
      beginHandoff: ({ state }) => Effect.map(Ref.get(state), (count) => Handoff.resume(count + 10))
    })
    expect([await move(NAME, "b"), await states([NAME]), cluster.running()]).toEqual(["moved", [11], ["x@a on a"]])
  })

  it("lets the target store a change outside a turn that the source could not store", async () => {
    const { cluster, leave, move, states } = await startOne({
      durable: true,
      run: ({ node, state }) => Effect.onInterrupt(Effect.never, () => node === "a" ? Ref.set(state, 7) : Effect.void)
    }, { database: true, settings: {} })
    cluster.world.stores.change({ away: "refusing" }, { node: "a", store: "snapshots" })
    expect(await move(NAME, "b")).toBe("moved")
    await leave("a")
    await leave("b")
    await cluster.form("c")
    expect(await states([NAME])).toEqual([7])
  })

  it.each<[string, Effect.Effect<void, string>]>([
    ["didn't respond", Effect.sleep(600)],
    ["has rejected it", Effect.fail("not yet")]
  ])("from a leaving node returns to a target that %s, if the other node is full", async (_, firstStart) => {
    let attempts = 0
    const { cluster, leave, register, states } = await startOne(
      {
        maxChildren: 1,
        init: ({ node }) => node === "b" && attempts++ === 0 ? firstStart : Effect.void
      },
      {},
      "abc"
    )
    await register(["y@c"])
    await cluster.pass(1100)
    expect(await leave("a")).toBeLessThan(1000)
    expect(await states([NAME])).toEqual([1])
  })

  it("keeps the age of a state, which therefore wins against an instance that has started during a partition", async () => {
    const { cluster, move, starts, states } = await startOne({ placement: steerOnAllSides }, {}, "abc")
    await cluster.part(["a", "b"], ["c"])
    await cluster.until("the other side has started the process", () => starts.includes("x@a on c"))
    await cluster.pass(100)
    expect(await move(NAME, "b")).toBe("moved")
    await cluster.heal()
    await cluster.until("one instance is left", () => cluster.running().length === 1)
    expect(await states([NAME])).toEqual([1])
  })

  it("lets a stream emit only the changes that move, although `beginHandoff` is slow", async () => {
    const { cluster, move, states } = await startOne({
      snapshot: { every: "1 hour" },
      beginHandoff: ({ state }) => Effect.tap(Effect.map(Ref.get(state), Handoff.resume), Effect.sleep(200))
    })
    let lastShown = 0
    const show = (count: number) => Effect.sync(() => lastShown = count)
    cluster.begin("a", (jobs) => Stream.runForEach(jobs.client(Job, NAME).Count(), show))
    await cluster.until("the stream has begun", () => lastShown > 3)
    expect([await move(NAME, "b"), await states([NAME])]).toEqual(["moved", [lastShown]])
  })

  it("of a batch goes to another node after one timeout if the target doesn't respond", async () => {
    const { cluster, leave, register, states } = await startOne({}, {}, "abc")
    await register(namesAt("a", 3))
    cluster.world.hold("b", true)
    cluster.world.leave("a")
    await cluster.until("all have moved", () => cluster.running("c").length === 4, 700)
    cluster.world.hold("b", false)
    await leave("a")
    expect([await states([NAME, ...namesAt("a", 3)]), cluster.running("b")]).toEqual([[1, 1, 1, 1], []])
  })

  it("of a batch forwards the waiting messages in order, even if they need several requests", async () => {
    const { cluster, leave, register, states } = await startOne(slowOnTarget)
    await register(["y@a", "z@a"])
    const cast = (name: string, digits: ReadonlyArray<number>, padding: string) =>
      cluster.get("b", (jobs) => Effect.forEach(digits, (digit) => jobs.cast(Job, name, "Append", { digit, padding })))
    cluster.world.leave("a")
    await cluster.pass(100)
    await cast(NAME, [2, 3], "")
    await cast("y@a", [4, 5, 6], "x".repeat(150_000))
    await cast("z@a", [7], "")
    await leave("a")
    expect(await states([NAME, "y@a", "z@a"])).toEqual([123, 1456, 17])
  })
})

it("a batch that is too large for the target moves one by one, and only a state that is too large alone stays", async () => {
  const cluster = clusterOf({ settings: (id) => ({ maxStateBytes: id === "old2" ? 150_000 : undefined }) })
  await cluster.form("old1", "old2")
  for (const [name, bytes] of [["large", 600_000], ["one", 140_000], ["two", 140_000], ["three", 140_000]] as const) {
    await registerUser(cluster, "old1", name)
    await cluster.get("old1", (users) => clientOf(users, name).Note({ bytes }))
  }
  const reports = await cluster.get("old1", () => Handoff.Handoff.use(({ drain }) => Stream.runCollect(drain())))
  expect(reports.at(-1)).toMatchObject({ moved: 3, stays: [{ name: "large", detail: "it exceeds that node's limit" }] })
  expect(cluster.running("old1")).toEqual(["large on old1"])
})
