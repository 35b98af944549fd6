/** Tests how processes stop when their sworm loses its quorum, and which of their changes are stored. */
import { describe, expect, it } from "@effect/vitest"
import { Placement } from "@sworm/sworm"
import { Effect, Ref } from "effect"
import { steer } from "../support.ts"
import { type JobsOptions, startJobs } from "./jobs.ts"

const NAMES = ["x@a", "y@a"]

/** Starts two durable processes on "a" that need two hosts. `open` lists their instances. */
const startWithQuorum = async (options: JobsOptions = {}, ids = "ab") => {
  const open: Array<string> = []
  const jobs = await startJobs(ids, {
    durable: true,
    placement: Placement.quorum(ids.length, steer),
    init: ({ name }) =>
      Effect.acquireRelease(
        Effect.sync(() => open.push(name)),
        () => Effect.sync(() => open.splice(open.indexOf(name), 1))
      ),
    ...options
  }, { database: true })
  await jobs.register(NAMES)
  return { ...jobs, open }
}

/** A `run` that takes some time to end, and then makes a last change. */
const endsAfter = (millis: number): JobsOptions["run"] => ({ state }) =>
  Effect.onInterrupt(Effect.never, () => Effect.delay(Ref.set(state, 7), millis))

describe("if the quorum is lost because a node has left,", () => {
  it("processes store their last changes, and close", async () => {
    const { cluster, leave, open, states } = await startWithQuorum({ run: endsAfter(200) })
    await leave("b")
    await cluster.until("the processes have closed", () => open.length === 0, 500)
    await cluster.pass(100)
    cluster.world.crash("a")
    await cluster.form("a", "b")
    expect(await states(NAMES)).toEqual([7, 7])
  })

  it("a running turn is rolled back", async () => {
    const { cluster, leave, open, states, work } = await startWithQuorum()
    await work("x@a", 1000)
    await leave("b")
    await cluster.until("the processes have closed", () => open.length === 0, 300)
    await cluster.form("b")
    expect(await states(NAMES)).toEqual([1, 1])
  })

  it("the last changes are stored although the quorum returns meanwhile", async () => {
    const { cluster, leave, open, starts, states } = await startWithQuorum({ run: endsAfter(1500) })
    await leave("b")
    await cluster.pass(100)
    await cluster.form("b")
    await cluster.pass(1000)
    expect(open).toHaveLength(2)
    await cluster.until("the processes have restarted", () => starts.length === 4)
    expect(await states(NAMES)).toEqual([7, 7])
  })

  it("a process with an unstored turn waits for the store only until the quorum returns", async () => {
    const { cluster, leave, open, work } = await startWithQuorum()
    cluster.world.stores.change({ away: "silent" }, { node: "a", store: "snapshots" })
    await work("x@a", 0)
    await leave("b")
    await cluster.pass(500)
    expect(open).toEqual(["x@a"])
    cluster.start("b")
    await cluster.until("the process has closed", () => !open.includes("x@a"), 1000)
  })

  it("processes stop waiting for the store once a further node is cut off, and may form another side", async () => {
    const { cluster, leave, open } = await startWithQuorum({ run: endsAfter(0) }, "abc")
    cluster.world.stores.change({ away: "silent" }, { node: "a", store: "snapshots" })
    await leave("c")
    await cluster.pass(200)
    expect(open).toHaveLength(2)
    cluster.world.network.partition(["a"], ["b"])
    await cluster.until("the node counts as dead", () => cluster.status("a", "b") === "dead")
    expect(open).toHaveLength(2)
    await cluster.until("the processes have closed", () => open.length === 0, 300)
  })

  it("a process that is moving serves on its target, stores its last change there, and closes", async () => {
    const { cluster, move, open, states } = await startWithQuorum({
      run: (self) => self.node === "a" ? endsAfter(0)!(self) : Effect.never,
      stop: () => Effect.sleep(300)
    }, "abc")
    await move("x@a", "b", () => cluster.world.leave("c"))
    await cluster.until("the processes have closed", () => open.length === 0, 1000)
    await cluster.form("c")
    expect(await states(NAMES)).toEqual([7, 7])
  })
})

it("a process stores no last change if a network partition has ended the quorum", async () => {
  const { cluster, open, states } = await startWithQuorum({ run: endsAfter(0) })
  await cluster.part(["a"], ["b"])
  await cluster.until("the processes have closed", () => open.length === 0)
  cluster.world.crash("a")
  cluster.world.network.heal()
  await cluster.form("a")
  expect(await states(NAMES)).toEqual([1, 1])
})
