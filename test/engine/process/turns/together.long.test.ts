// Turns together with reentrant calls, middleware, `init`, `run`, periodic snapshots and `reset`.
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { textOf } from "./accounts.ts"
import { add, NAME, open, type Probe, steps } from "./probe.ts"

const eachCall = { snapshot: "eachCall" } as const
const periodic = { snapshot: { every: "1 second" } } as const
const three = ["a", "b", "c"]

/** A handler that notes each of its runs. */
const noting = <A>(runs: Array<A>, note: A) => () => Effect.sync(() => void runs.push(note))

describe("a reentrant call", () => {
  const type = { ...eachCall, reentrant: true }

  it.each([0, 5])(
    "that dies after %i ms commits nothing, although the handler that waits for it continues",
    async (ms) => {
      const { ask, count } = await open({
        type,
        handlers: {
          First: (_, to) => Effect.flatMap(to(NAME), (self) => self.Second()),
          Second: (self) => steps(add(self, -100), ms > 0 ? Effect.sleep(ms) : Effect.void, Effect.die("half"))
        }
      })
      await ask((counter) => counter.Add())
      assert.match(textOf(await ask((counter) => counter.First())), /half|OutcomeUnknown/)
      assert.strictEqual(await count(), 1)
    }
  )

  it("is rolled back with the handler that waits for it", async () => {
    const handlers: Probe["handlers"] = {
      First: (self, to) =>
        steps(add(self, -100), Effect.flatMap(to("other@b"), (other) => other.Second()), add(self, 100)),
      Second: (_, to) => Effect.flatMap(to(NAME), (first) => first.Third()),
      Third: () => Effect.sleep(2000)
    }
    const { ask, count, cluster } = await open({ type, handlers }, ["a", "b"], [NAME, "other@b"])
    await ask((counter) => counter.Add())
    await ask((counter) => Effect.timeout(counter.First(), 500))
    await cluster.pass(5000)
    assert.strictEqual(await count(), 1)
  })
})

describe("a turn that is rolled back", () => {
  it("by a middleware takes effect once when the call is retried", async () => {
    let runs = 0
    const { ask, count } = await open({
      type: eachCall,
      handlers: { Limited: (self) => steps(add(self, 100), Effect.sleep(runs++ === 0 ? 1000 : 1)) }
    })
    assert.match(textOf(await ask((counter) => counter.Limited({ id: "x" }))), /slow/)
    await ask((counter) => counter.Limited({ id: "x" }))
    assert.strictEqual(await count(), 100)
  })

  it("doesn't skip a periodic snapshot that came due while the turn ran", async () => {
    const { ask, count, cluster } = await open({ type: periodic, handlers: { Keyed: () => Effect.sleep(5000) } }, three)
    await ask((counter) => counter.Add())
    await ask((counter) => Effect.timeout(counter.Keyed({ id: "x" }), 2000))
    await cluster.pass(1000)
    cluster.world.crash("a")
    await cluster.pass(10_000)
    assert.strictEqual(await count("b"), 1)
  })

  it("keeps the timer that `init` set when the message woke the process", async () => {
    const rung: Array<string> = []
    let starts = 0
    const { ask, cluster } = await open({
      type: { ...eachCall, idleTimeout: "1 second" },
      init: ({ timers }) => Effect.as(++starts === 2 ? timers.after("Ring", 3000) : Effect.void, 0),
      handlers: { First: () => Effect.sleep(2000), Ring: noting(rung, "ring") }
    })
    await ask((counter) => counter.Add())
    await cluster.pass(3000)
    await ask((counter) => Effect.timeout(counter.First(), 500))
    await cluster.pass(10_000)
    assert.deepStrictEqual(rung, ["ring"])
  })

  it("keeps the timer that `run` set meanwhile", async () => {
    const rung: Array<string> = []
    const { ask, cluster } = await open({
      type: eachCall,
      run: (self) => steps(Effect.sleep(300), self.timers.after("Ring", 3000), Effect.never),
      handlers: { First: () => Effect.sleep(2000), Ring: noting(rung, "ring") }
    })
    await ask((counter) => Effect.timeout(counter.First(), 1000))
    await cluster.pass(10_000)
    assert.deepStrictEqual(rung, ["ring"])
  })

  it("keeps the stop that `run` requested meanwhile", async () => {
    const { ask, cluster } = await open({
      sworm: { restart: "transient" },
      run: (self) => steps(Effect.sleep(300), self.stop),
      handlers: { Keyed: () => Effect.sleep(2000) }
    })
    await ask((counter) => Effect.timeout(counter.Keyed({ id: "x" }), 1000))
    await cluster.pass(5000)
    assert.isUndefined(cluster.whereis("a", NAME))
  })

  it("brings back the timer that it cancelled, even without snapshots", async () => {
    const rung: Array<string> = []
    const { ask, count, cluster } = await open({
      handlers: {
        First: (self) => self.timers.after("Ring", 5000),
        Keyed: (self) => steps(add(self, 1), self.timers.cancel("Ring"), Effect.sleep(2000)),
        Ring: noting(rung, "ring")
      }
    })
    await ask((counter) => counter.First())
    await ask((counter) => Effect.timeout(counter.Keyed({ id: "x" }), 500))
    await cluster.pass(10_000)
    assert.deepStrictEqual([await count(), rung], [0, ["ring"]])
  })
})

describe("an uninterruptible handler that outlives a restart of its process", () => {
  it("changes neither the state nor the timers", async () => {
    const rung: Array<string> = []
    let runs = 0
    const { ask, count, cluster } = await open({
      type: eachCall,
      run: () => runs++ === 0 ? steps(Effect.sleep(300), Effect.die("boom")) : Effect.never,
      handlers: {
        Insist: (self) => steps(add(self, 1), Effect.sleep(3000), self.timers.after("Ring", 100)),
        Ring: noting(rung, "ring")
      }
    })
    assert.match(textOf(await ask((counter) => counter.Insist())), /OutcomeUnknown/)
    await cluster.pass(10_000)
    assert.deepStrictEqual([await count(), rung], [0, []])
  })
})

describe("a timer", () => {
  it("whose handler always dies pauses after repeated crashes, even if `init` sets it at each start", async () => {
    let deaths = 0
    const { cluster } = await open({
      type: eachCall,
      init: ({ timers }) => Effect.as(timers.after("Ring", 10), 0),
      handlers: { Ring: () => Effect.suspend(() => Effect.die(++deaths)) }
    })
    await cluster.pass(70_000)
    const before = deaths
    await cluster.pass(10_000)
    assert.deepStrictEqual([deaths - before, cluster.whereis("a", NAME) === undefined], [0, false])
  })

  it("fires once if its message is read-only", async () => {
    const rung: Array<string> = []
    const { ask, cluster } = await open({
      handlers: { First: (self) => self.timers.after("Look", 100), Look: noting(rung, "look") }
    })
    await ask((counter) => counter.First())
    await cluster.pass(10_000)
    assert.deepStrictEqual(rung, ["look"])
  })

  it("of a process without snapshots fires once if its handler interrupts itself", async () => {
    const { ask, count, cluster } = await open({
      type: { snapshot: false },
      handlers: {
        First: (self) => self.timers.after("Ring", 100),
        Ring: (self) => steps(add(self, 1), Effect.interrupt)
      }
    })
    await ask((counter) => counter.First())
    await cluster.pass(10_000)
    assert.strictEqual(await count(), 1)
  })

  it("fires once if it wakes a process whose `init` sets it again", async () => {
    let atMs: number | undefined
    const { count, cluster } = await open({
      type: { ...eachCall, idleTimeout: "1 second" },
      init: ({ timers }) =>
        Effect.flatMap(Clock.currentTimeMillis, (nowMs) => {
          atMs ??= nowMs + 5000
          return Effect.as(nowMs > atMs + 500 ? Effect.void : timers.at("Ring", atMs), 0)
        }),
      handlers: { Ring: (self) => add(self, 1) }
    })
    await cluster.pass(15_000)
    assert.strictEqual(await count(), 1)
  })

  it("fires once when a deployment changes the type from eachCall to periodic snapshots", async () => {
    const rung: Array<string> = []
    const handlers: Probe["handlers"] = {
      First: (self) => self.timers.after("Ring", 3000),
      Second: (self) => self.timers.after("Third", 10_000),
      Ring: noting(rung, "before"),
      Third: noting(rung, "after")
    }
    const { ask, cluster } = await open((id) => ({ type: id === "a" ? eachCall : periodic, handlers }), three)
    await ask((counter) => counter.First())
    await cluster.ended(cluster.moving(NAME, "b", "a"))
    await cluster.pass(5000)
    await ask((counter) => counter.Second())
    await cluster.ended(cluster.moving(NAME, "c", "a"))
    await cluster.pass(15_000)
    assert.deepStrictEqual(rung, ["before", "after"])
  })
})

describe("`reset` with `dropState`", () => {
  const sworm = { durable: true } as const

  it("starts a process whose stored state makes `init` crash", async () => {
    let isPoison = false
    const init: Probe["init"] = ({ handoff }) =>
      isPoison && handoff !== undefined ? Effect.die("boom") : Effect.succeed(0)
    const { ask, count, cluster } = await open({ type: eachCall, sworm, init }, three)
    await ask((counter) => counter.Add())
    isPoison = true
    cluster.world.crash("a")
    await cluster.pass(20_000)
    await cluster.get("b", (counters) => counters.reset(NAME, { dropState: true }))
    assert.strictEqual(await count("b"), 0)
  })

  it("drops the state of a sleeping process", async () => {
    const { ask, count, cluster } = await open({ type: { ...eachCall, idleTimeout: "1 second" }, sworm })
    await ask((counter) => counter.Add())
    await cluster.pass(10_000)
    await cluster.get("a", (counters) => counters.reset(NAME, { dropState: true }))
    assert.strictEqual(await count(), 0)
  })

  it("returns only once the new state is stored", async () => {
    const { ask, count, cluster } = await open(
      { type: eachCall, sworm, init: () => Effect.as(Effect.sleep(500), 0) },
      three
    )
    await ask((counter) => counter.Add())
    await cluster.get("b", (counters) => counters.reset(NAME, { dropState: true }))
    cluster.world.crash("a")
    await cluster.pass(20_000)
    assert.strictEqual(await count("b"), 0)
  })
})
