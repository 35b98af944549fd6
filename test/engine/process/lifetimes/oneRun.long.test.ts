// A process executes `run` once at a time, each execution has its own scope, and a wait that reaches its limit is logged.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Latch, Ref } from "effect"
import { Handoff, Process } from "@sworm/sworm"
import {
  batch,
  type Hooks,
  MINUTE_MS,
  NAME,
  type Note,
  openWorkers,
  resource,
  SECOND_MS,
  type Self
} from "./workers.ts"
import { steerOnAllSides } from "../../support.ts"

/** Makes each move to `b` fail after it has interrupted `run`. */
const onlyOnA = (node: string): Hooks => node === "a" ? {} : { init: Effect.fail("a setting is missing") }

describe("the scope of the `run` hook", () => {
  it("stays open after `run` returns, until `run` restarts or the stop hook has ended", async () => {
    const { cluster, log, move } = await openWorkers((note, node) => ({
      ...onlyOnA(node),
      run: () => resource(note, 100),
      stop: () => note("stop")
    }))
    await cluster.pass(SECOND_MS)
    expect(log).toEqual(["open on a"])
    expect(await move()).toBe("Failure")
    await cluster.pass(SECOND_MS)
    await cluster.get("a", (workers) => workers.unregister(NAME))
    await cluster.pass(SECOND_MS)
    expect(log).toEqual(["open on a", "closed on a", "open on a", "stop on a", "closed on a"])
  })

  it("closes before the scope of init", async () => {
    const { log, move } = await openWorkers((note) => ({
      init: Effect.as(Effect.addFinalizer(() => note("init's finalizer")), 0),
      run: () => Effect.addFinalizer(() => Effect.andThen(note("run's finalizer"), Effect.die("a bug")))
    }))
    await move()
    expect(log).toEqual(["run's finalizer on a", "init's finalizer on a"])
  })

  it.each([["init", "Success"], ["run", "Success"], ["run", "Failure"]])(
    "logs a finalizer that dies during a move (added by %s, outcome of the move: %s)",
    async (hook, outcome) => {
      const opening = Effect.as(Effect.addFinalizer(() => Effect.die("the disk is full")), 0)
      const { cluster, move, warnings } = await openWorkers((_, node) => ({
        ...hook === "init" ? { init: opening } : { run: () => opening },
        ...outcome === "Failure" && onlyOnA(node)
      }))
      expect(await move()).toBe(outcome)
      await cluster.pass(SECOND_MS)
      expect(warnings().join()).toMatch(/A finalizer of "worker@a" of "Workers" has died.*the disk is full/)
    }
  )

  it("logs a finalizer that dies when `run` is interrupted", async () => {
    const { move, warnings } = await openWorkers(() => ({
      run: () => Effect.ensuring(Effect.never, Effect.die("the disk is full"))
    }))
    expect(await move()).toBe("Success")
    expect(warnings().join()).toMatch(/A finalizer of "worker@a" of "Workers" has died.*the disk is full/s)
  })

  it("is open for the stop hook if `run` never restarts after a failed move", async () => {
    const { cluster, log, move } = await openWorkers((note) => ({
      run: () => Effect.andThen(resource(note), batch(note, 15 * SECOND_MS)),
      stop: () => note("stop")
    }))
    expect([await move(), await move()]).toEqual(["Failure", "Success"])
    await cluster.pass(100)
    expect(log).toEqual(["open on a", "begin on a", "end on a", "stop on a", "closed on a", "open on b", "begin on b"])
  })

  it("closes before `run` restarts after a merge", async () => {
    let open = 0
    const consumer = Effect.acquireRelease(Effect.sync(() => open++), () => Effect.sync(() => open--))
    const { cluster } = await openWorkers(() => ({ run: () => Effect.andThen(consumer, Effect.never) }), {
      backend: "gossip",
      placement: steerOnAllSides
    })
    await cluster.part(["a"], ["b"])
    await cluster.until("both sides run the process", () => open === 2)
    await cluster.heal()
    await cluster.untilLasting("one instance is left", () => cluster.running().length === 1)
    expect(open).toBe(1)
  })

  it("lets a finalizer commit a change while the next `run` waits to start", async () => {
    const { call, cluster, move } = await openWorkers((_, node) => ({
      ...onlyOnA(node),
      run: (self) => Effect.addFinalizer(() => Effect.ignore(Process.commit(self, Ref.set(self.state, 10))))
    }), { durable: true })
    expect(await move()).toBe("Failure")
    await cluster.pass(SECOND_MS)
    expect(await call("Add")).toBe(11)
  })
})

describe("a `run` that fails while its process is paused for a move", () => {
  it.each(["Success", "Failure"])(
    "is logged, and the process keeps its state (outcome of the move: %s)",
    async (outcome) => {
      const frozen = Latch.makeUnsafe()
      const { call, cluster, events, log, move, warnings } = await openWorkers((note, node) => ({
        ...outcome === "Failure" && onlyOnA(node),
        run: () =>
          Effect.andThen(
            note("run"),
            frozen.isOpen() ? Effect.never : Effect.andThen(frozen.await, Effect.fail("the feed has closed"))
          ),
        beginHandoff: ({ state }) =>
          frozen.open.pipe(
            Effect.andThen(Effect.sleep(100)),
            Effect.andThen(Ref.get(state)),
            Effect.map(Handoff.resume)
          )
      }))
      await call("Add")
      expect(await move()).toBe(outcome)
      await cluster.until("run has started again", () => log.length === 2)
      expect([await call("Add"), events.includes("Crashed")]).toEqual([2, false])
      expect(warnings().join()).toMatch(/The run of "worker@a" of "Workers" has failed.*the feed has closed/)
    }
  )
})

describe("the restart of `run` after a failed move", () => {
  it.each(["strict", "gossip"] as const)(
    "waits for the previous `run` to end, while messages are still handled (%s)",
    async (backend) => {
      const run = openWorkers((note) => ({ run: () => Effect.forever(batch(note, 45 * SECOND_MS)) }), { backend })
      const { call, cluster, log, move, overdue } = await run
      expect([await move(), await call("Where"), await move()]).toEqual(["Failure", "a", "Failure"])
      expect(log).toEqual(["begin on a"])
      await cluster.until("the next execution has begun", () => log.length > 2)
      expect([log, overdue()]).toEqual([["begin on a", "end on a", "begin on a"], []])
    }
  )

  it.each([
    ["a minute", undefined, MINUTE_MS],
    ["a longer shutdownTimeout", 90 * SECOND_MS, 90 * SECOND_MS]
  ])(
    "waits a limited time for the previous `run` (%s), even if more moves follow, and then warns",
    async (_, shutdownTimeout, limitMs) => {
      const { cluster, log, move, overdue } = await openWorkers(
        (note) => ({ run: () => Effect.andThen(resource(note), batch(note, 10 * MINUTE_MS)) }),
        { shutdownTimeout }
      )
      await move()
      const dueMs = cluster.nowMs + limitMs
      await move()
      await cluster.pass(dueMs - cluster.nowMs - 100)
      expect([log.length, overdue()]).toEqual([2, []])
      await cluster.pass(200)
      expect(log).toEqual(["open on a", "begin on a", "closed on a", "open on a", "begin on a"])
      expect(overdue()).toEqual([expect.stringContaining(`The previous run of "${NAME}" of "Workers" has not ended`)])
    }
  )

  it("waits a minute for a finalizer that never ends, and warns", async () => {
    const { cluster, log, move, overdue } = await openWorkers((note, node) => ({
      ...onlyOnA(node),
      run: () => resource(note, Infinity)
    }))
    await move()
    await cluster.pass(MINUTE_MS - 100)
    expect(log).toEqual(["open on a"])
    await cluster.pass(200)
    expect([log, overdue().length]).toEqual([["open on a", "open on a"], 1])
  })
})

describe("the merge of two conflicting instances", () => {
  it.each(["a", "b"])(
    "keeps the state and logs a warning if the `run` hook of one instance doesn't end (on %s)",
    async (stuck) => {
      const { call, cluster, events, warnings } = await openWorkers(
        (note, node) => ({ run: () => node === stuck ? batch(note, Infinity) : Effect.never }),
        { backend: "gossip", placement: steerOnAllSides }
      )
      await call("Add")
      await cluster.part(["a"], ["b"])
      await cluster.until("both sides run the process", () => cluster.running().length === 2)
      await cluster.heal()
      await cluster.pass(15 * SECOND_MS)
      expect([cluster.running().length, await call("Add"), events.includes("StateLost")]).toEqual([1, 2, false])
      expect(warnings()).toContainEqual(expect.stringContaining("has not ended in time for a merge"))
    }
  )
})

describe("the `run` of the next instance", () => {
  it.each(["strict", "gossip"] as const)(
    "waits for a finalizer that outlasts handoffTimeout, and the move keeps the state, on %s",
    async (backend) => {
      const run = openWorkers((note) => ({ run: () => resource(note, 25 * SECOND_MS) }), {
        backend,
        shutdownTimeout: 30_000
      })
      const { call, cluster, log, overdue } = await run
      await call("Add")
      cluster.moving(NAME, "b", "a")
      await cluster.pass(SECOND_MS)
      expect([await call("Add"), log, overdue()]).toEqual([2, ["open on a", "closed on a", "open on b"], []])
    }
  )

  it.each([[4, 0], [6, 1]])(
    "waits no longer than shutdownTimeout for the `run` of a crashed instance (which needs %i s)",
    async (seconds, warnings) => {
      const { call, cluster, log, overdue } = await openWorkers((note) => ({
        run: () => batch(note, seconds * SECOND_MS)
      }))
      await call("Crash")
      await cluster.until("the process has restarted", () => log.lastIndexOf("begin on a") > 0)
      expect([log.includes("end on a"), overdue().length]).toEqual([warnings === 0, warnings])
    }
  )

  it('doesn\'t wait or warn with a "brutal" shutdownTimeout', async () => {
    const run = openWorkers((note) => ({ run: () => batch(note, MINUTE_MS) }), { shutdownTimeout: "brutal" })
    const { call, log, overdue } = await run
    await call("Crash")
    expect([await call("Where"), log, overdue()]).toEqual(["a", ["begin on a", "begin on a"], []])
  })

  it("begins only after the end of a `run` that has called stop in its first step", async () => {
    let runs = 0
    const { cluster, log } = await openWorkers((note) => ({
      run: (self) =>
        Effect.andThen(note("begin"), ++runs === 1 ? self.stop : Effect.void).pipe(
          Effect.andThen(Effect.never),
          Effect.ensuring(note("end"))
        )
    }), { restart: "permanent" })
    await cluster.pass(SECOND_MS)
    expect(log).toEqual(["begin on a", "end on a", "begin on a"])
  })
})

describe("a node that leaves", () => {
  it.each<[string, (note: Parameters<typeof batch>[0]) => Hooks, boolean]>([
    ["a finalizer", (note) => ({ run: () => resource(note, Infinity) }), false],
    ["the finalizer of an earlier move", (note) => ({ run: () => resource(note, Infinity) }), true],
    ["a run", (note) => ({ run: () => batch(note, Infinity) }), false]
  ])(
    "doesn't wait beyond its time limit for process code that hangs, and logs a warning (%s)",
    async (_, hooks, hasMoved) => {
      const { call, cluster, overdue } = await openWorkers(hooks, { shutdownTimeout: "infinite" })
      if (hasMoved) cluster.moving(NAME, "b", "a")
      await cluster.pass(15 * SECOND_MS)
      const sinceMs = cluster.nowMs
      await cluster.leave("a")
      expect(cluster.nowMs - sinceMs).toBeLessThanOrEqual(30 * SECOND_MS)
      expect([await call("Where"), overdue().length]).toEqual(["b", 1])
    }
  )

  it("still runs the stop hook of a stored process whose `run` doesn't end in time", async () => {
    const { cluster, log, overdue } = await openWorkers(
      (note) => ({ run: () => batch(note, MINUTE_MS), stop: () => note("stop") }),
      { durable: true, nodes: ["a"] }
    )
    await cluster.leave("a")
    expect([log, overdue().length]).toEqual([["begin on a", "stop on a"], 1])
  })
})

it.each(["run", "stop"] as const)(
  "a process that is moved while it falls asleep keeps the last change made by its %s hook",
  async (hook) => {
    const lastChange = (note: Note, { state }: Self): Effect.Effect<void> =>
      Effect.andThen(note("ending"), Effect.delay(Ref.set(state, 10), SECOND_MS))
    const { call, cluster, log, move } = await openWorkers((note, node) => {
      if (node !== "a") return {}
      return hook === "run"
        ? { run: (self) => Effect.ensuring(Effect.never, lastChange(note, self)) }
        : { stop: (self) => lastChange(note, self) }
    }, { idleTimeout: 5 * SECOND_MS })
    await cluster.until("the process falls asleep", () => log.includes("ending on a"))
    expect(await move()).toBe("Success")
    expect([await call("Where"), await call("Add")]).toEqual(["b", 11])
  }
)
