import { describe, expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { awaitCastsOfPublisher } from "../../../src/handoff/awaitQueuedCasts.ts"
import type { Core } from "../../../src/node/core.ts"
import { stub, timeParts } from "../../support/stubs.ts"
import { Job, startJobs } from "./jobs.ts"

it.effect("a move waits for its casts for half of the shorter time limit", () =>
  Effect.gen(function* () {
    const { nowMs } = yield* timeParts
    const core = stub<Core>({
      parts: {
        dispatch: { castQueues: { hasCastsOf: () => true } },
        options: { handoffTimeoutMs: 800, standstillMs: 200 }
      }
    })
    const wait = yield* Effect.forkChild(Effect.map(awaitCastsOfPublisher(core, stub({})), nowMs))
    yield* TestClock.adjust(1000)
    expect(yield* Fiber.join(wait)).toEqual(100)
  }))

describe("casts that were published to a member that is still starting", () => {
  const MEMBER = "member@a"

  /** Lets a member of the group "all" sleep. Its next start takes `startMs`. */
  const startGroup = async (ids: string, startMs: number) => {
    const member = { startMs: 0 }
    const closed: Array<string> = []
    const jobs = await startJobs(ids, {
      stop: ({ name }) => Effect.sync(() => void (name === MEMBER || closed.push(name))),
      durable: true,
      init: ({ name }) => Effect.sleep(name === MEMBER ? member.startMs : 0)
    }, { database: true, settings: { shutdownTimeout: 8000 } })
    const { cluster } = jobs
    await cluster.get("a", (client) => client.register(MEMBER, Job, {}, { idleTimeout: 200 }))
    await cluster.get("a", (client) => client.join("all", MEMBER))
    await cluster.until("the member sleeps", () => cluster.running().length === 0 && !cluster.whereis("a", MEMBER))
    member.startMs = startMs
    const publish = (id: string, digit: number) =>
      cluster.get(id, (client) => client.publish(Job, "all", "Append", { digit, padding: "" }))
    return { ...jobs, closed, member, publish }
  }

  it("are delivered before their node leaves", async () => {
    const { cluster, leave, publish, states, warnings } = await startGroup("ab", 3000)
    for (const digit of [1, 2]) await publish("b", digit)
    await leave("b")
    await cluster.pass(100)
    expect([await states([MEMBER]), warnings("b")]).toEqual([[12], []])
  })

  it("are handled before the last host closes the member", async () => {
    const { cluster, leave, member, publish, states } = await startGroup("a", 3000)
    for (const digit of [1, 2, 3]) await publish("a", digit)
    expect(await leave("a")).toBeLessThan(3000)
    member.startMs = 0
    await cluster.form("a")
    expect(await states([MEMBER])).toEqual([123])
  })

  it("delay the last host by at most half of its `shutdownTimeout`, and are reported if they are dropped", async () => {
    const { closed, cluster, leave, publish, register, warnings } = await startGroup("a", 6000)
    await register(["other@a"])
    await publish("a", 1)
    cluster.world.leave("a")
    await cluster.pass(3500)
    expect(closed).toEqual([])
    await cluster.until("the other process has closed", () => closed.length > 0, 1000)
    await leave("a")
    expect(warnings("a").join()).toContain("A cast was dropped")
  })

  it("are not overtaken by later casts of a process that moves", async () => {
    const { cluster, register, states } = await startGroup("ab", 3000)
    await register(["topic@b"])
    for (const digit of [1, 2, 3]) {
      if (digit === 3) cluster.world.leave("b")
      await cluster.get("a", (client) => Effect.delay(client.client(Job, "topic@b").Publish({ digit }), 100))
    }
    await cluster.until("the process has moved", () => cluster.whereis("a", "topic@b") === "a")
    await cluster.pass(200)
    expect(await states([MEMBER])).toEqual([123])
  })
})
