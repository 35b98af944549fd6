// In a move without a state, the old instance cleans up before `init` runs, and no failed start after a move ends a name.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Ref } from "effect"
import { Handoff } from "@sworm/sworm"
import { type Hooks, MINUTE_MS, NAME, type Note, openWorkers, resource, SECOND_MS } from "./workers.ts"

const init = (note: Note, fails = () => false): NonNullable<Hooks["init"]> =>
  Effect.suspend(() => fails() ? Effect.andThen(note("failed"), Effect.fail("no setting")) : Effect.as(note("init"), 0))

const slowStop = (note: Note): Hooks => ({ stop: () => Effect.delay(note("stop"), 100) })

describe.each(["strict", "gossip"] as const)("a move that doesn't carry the state (%s)", (backend) => {
  it.each(["a move", "a leave"])("lets init load what the stop hook has saved: %s", async (event) => {
    let saved = 0
    const { call, cluster, move } = await openWorkers(() => ({
      init: Effect.sync(() => saved),
      stop: ({ state }) => Effect.delay(Effect.map(Ref.get(state), (count) => saved = count), 100)
    }), { backend, handoff: false })
    await call("Add")
    await (event === "a move" ? move() : cluster.leave("a"))
    expect([await call("Where"), await call("Add")]).toEqual(["b", 2])
  })

  it.each(["init", "run"])(
    "runs the old instance's finalizers (of %s) before the new instance's init",
    async (hook) => {
      const { call, log, move } = await openWorkers(
        (note) =>
          hook === "init"
            ? { init: Effect.tap(init(note), resource(note, 100)) }
            : { init: init(note), run: () => resource(note, 100) },
        { backend, handoff: false }
      )
      await move()
      await call("Where")
      expect(log).toEqual(["init on a", "open on a", "closed on a", "init on b", "open on b"])
    }
  )

  it("leaves the old instance running if the new init fails and there is no stop hook or finalizer", async () => {
    const run = openWorkers((note, node) => ({ init: init(note, () => node === "b") }), { backend, handoff: false })
    const { call, log, move } = await run
    expect([await call("Add"), await move(), await call("Add")]).toEqual([1, "Failure", 2])
    expect(log).toEqual(["init on a", "failed on b"])
  })

  it("returns the process to its old node if init fails after the stop hook", async () => {
    const { call, log, move } = await openWorkers(
      (note, node) => ({ init: init(note, () => node === "b"), ...slowStop(note) }),
      { backend, handoff: false }
    )
    expect([await move(), await call("Where")]).toEqual(["Success", "a"])
    expect(log).toEqual(["init on a", "stop on a", "failed on b", "init on a"])
  })
})

describe("a move", () => {
  it("runs the new instance's init before the old instance's stop hook if it carries the state", async () => {
    const { log, move } = await openWorkers((note) => ({ init: init(note), ...slowStop(note) }))
    await move()
    expect(log).toEqual(["init on a", "init on b", "stop on a"])
  })

  it("runs the stop hook first if beginHandoff drops the state of a durable process", async () => {
    const { call, log, move } = await openWorkers(
      (note) => ({ init: init(note), ...slowStop(note), beginHandoff: () => Effect.succeed(Handoff.restart) }),
      { durable: true }
    )
    await call("Add")
    await move()
    expect([await call("Add"), log]).toEqual([1, ["init on a", "stop on a", "init on b"]])
  })

  it.each([["is running", 0], ["has ended", SECOND_MS]])(
    "of a passive process without its state runs init after the stop hook, and fails if init fails (the hook %s)",
    async (_, afterMs) => {
      const { cluster, log, move } = await openWorkers((note, node) => ({
        init: init(note, () => node === "b"),
        stop: () => Effect.andThen(note("stopping"), Effect.delay(note("stop"), 500))
      }), { handoff: false, idleTimeout: 2000 })
      await cluster.until("the process sleeps", () => log.includes("stopping on a"))
      await cluster.pass(afterMs)
      expect(await move()).toBe("Failure")
      expect(log.slice(0, 4)).toEqual(["init on a", "stopping on a", "stop on a", "failed on b"])
    }
  )

  it("stops waiting for the old instance after shutdownTimeout, logs a warning, and runs init, if it carries no state", async () => {
    const { call, log, move, overdue } = await openWorkers(
      (note) => ({ init: init(note), stop: () => Effect.delay(note("stop"), MINUTE_MS) }),
      { handoff: false }
    )
    expect([await move(), await call("Where")]).toEqual(["Success", "b"])
    expect([log, overdue().length]).toEqual([["init on a", "init on b"], 1])
  })
})

describe("a process whose init is still running after a move", () => {
  it("gets no call of beginHandoff", async () => {
    const { call, log, move } = await openWorkers((note, node) => ({
      init: init(note, () => node === "b"),
      ...slowStop(note),
      beginHandoff: () => Effect.as(note("asked"), Handoff.restart)
    }))
    await move()
    expect([await call("Where"), log.filter((line) => line.startsWith("asked"))]).toEqual(["a", ["asked on a"]])
  })

  it.each([[2 * SECOND_MS, 0], [20 * SECOND_MS, 1]])(
    "releases its resources before a second move calls init, or logs a warning (acquiring takes %i ms)",
    async (acquireMs, warningCount) => {
      const { call, cluster, log, move, overdue } = await openWorkers((note, node) => {
        const connect = Effect.andThen(note("connecting"), Effect.sleep(node === "b" ? acquireMs : 0))
        return { init: Effect.as(Effect.acquireRelease(connect, () => note("closed")), 0) }
      }, { handoff: false })
      await move()
      await cluster.leave("b")
      await call("Where")
      const closed = warningCount === 0 ? ["closed on b"] : []
      expect(log).toEqual(["connecting on a", "closed on a", "connecting on b", ...closed, "connecting on a"])
      expect(overdue()).toHaveLength(warningCount)
    }
  )

  it("gets no call of its stop hook, which would save a state that it lacks", async () => {
    const { cluster, log, move } = await openWorkers((note, node) => ({
      init: Effect.uninterruptible(Effect.as(Effect.sleep(node === "b" ? 20 * SECOND_MS : 0), 0)),
      stop: () => note("stop")
    }), { handoff: false })
    await move()
    await cluster.get("a", (workers) => workers.unregister(NAME))
    await cluster.pass(MINUTE_MS)
    expect(log).toEqual(["stop on a"])
  })
})

describe.each(["init", "acquire"] as const)("a process whose %s hook fails on every node after a move", (hook) => {
  const breakEverywhere = async (options: Parameters<typeof openWorkers>[1]) => {
    const outage = { isOn: false }
    const workers = await openWorkers(
      (note) => ({ [hook]: init(note, () => outage.isOn), ...slowStop(note) }),
      { handoff: hook === "acquire", ...options }
    )
    await workers.call("Add")
    outage.isOn = true
    await workers.move()
    await workers.cluster.pass(20 * SECOND_MS)
    return { ...workers, outage }
  }
  /** Only the move with `acquire` carries the state. */
  const nextCount = hook === "acquire" ? 2 : 1

  it.each(
    [
      { backend: "strict", restart: "transient" },
      { backend: "gossip", restart: "temporary", nodes: ["a", "b", "c"] }
    ] as const
  )("keeps its name, pauses and retries: %j", async (options) => {
    const { call, cluster, log, outage } = await breakEverywhere(options)
    expect([await call("Where"), cluster.isRegistered("b", NAME)]).toEqual(["Crashed", true])
    for (const node of cluster.ids) expect(log).toContain(`failed on ${node}`)
    expect(log.length).toBeLessThan(30)
    outage.isOn = false
    await cluster.pass(MINUTE_MS)
    expect(await call("Add")).toBe(nextCount)
  })

  it("keeps its name when its node leaves during a pause", async () => {
    const { call, cluster, outage } = await breakEverywhere({})
    await cluster.leave("a")
    await cluster.pass(20 * SECOND_MS)
    outage.isOn = false
    await cluster.pass(MINUTE_MS)
    expect([await call("Where"), await call("Add")]).toEqual(["b", nextCount])
  })

  it("is found by whereisOrRegister during a pause, even if it is temporary", async () => {
    const { cluster, Worker } = await breakEverywhere({ restart: "temporary" })
    expect((await cluster.get("b", (workers) => workers.whereisOrRegister(NAME, Worker, {}))).name).toBe(NAME)
  })

  it("is listed by `givenUp`, started by `reset`, and then subject to its restart policy again", async () => {
    const { call, cluster, outage } = await breakEverywhere({ restart: "temporary" })
    expect((await cluster.get("b", (workers) => workers.givenUp)).map(({ name }) => name)).toEqual([NAME])
    outage.isOn = false
    await cluster.get("b", (workers) => workers.reset(NAME))
    expect([await call("Add"), await call("Crash")]).toEqual([nextCount, "Crashed"])
    await cluster.until("the name is free", () => !cluster.isRegistered("b", NAME))
  })
})
