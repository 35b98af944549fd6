// Nightly only.
// A large execution continues in memory when a result arrives, and otherwise behaves like any suspended execution.
import { Effect, Fiber, Layer, Schema, Scope, Semaphore } from "effect"
import { DurableClock, DurableDeferred, DurableQueue, Workflow, type WorkflowEngine } from "effect/workflow"
import { describe, expect, it } from "vitest"
import { ClockQueue } from "../../../adapters/workflow/durableClocks.ts"
import type { Engine } from "./engines.ts"
import { KEY, Notes, untilResult, workflowOf } from "./support.ts"
import { Cluster } from "./world.ts"

type Step = Effect.Effect<unknown, string, Engine | WorkflowEngine.WorkflowInstance>

const [Parent, Child] = [workflowOf("Parent"), workflowOf("Child")]
const Jobs = DurableQueue.make({ name: "Jobs", payload: { at: Schema.Int }, idempotencyKey: ({ at }) => `${at}` })
const APART_MS = 200

const range = (length: number) => Array.from({ length }, (_, at) => at)
const deferred = (at: number) => DurableDeferred.make(`${at}`, { error: Schema.String })
const clock = (at: number) =>
  DurableClock.sleep({ name: `${at}`, duration: 3000 + at * APART_MS, inMemoryThreshold: 0 })
const signal = (at: number) => DurableDeferred.await(deferred(at))
const child = (at: number) => Child.execute({ key: `${at}` })
const job = (at: number) => DurableQueue.process(Jobs, { at })
const race = (at: number) =>
  DurableDeferred.raceAll({
    name: `${at}`,
    success: Schema.Void,
    error: Schema.String,
    effects: [clock(at), signal(at)]
  })

const start = async (body: Step, parksAll = false) => {
  const notes = new Notes()
  // A finalizer would keep the pass from being parked.
  const noteEnd = Effect.map(Effect.fiber, (fiber) => fiber.addObserver(() => notes.lines.push("ended")))
  const program = Layer.mergeAll(
    Parent.toLayer(() =>
      notes.note("pass").pipe(
        Effect.andThen(noteEnd),
        Effect.andThen(notes.undoable("first")),
        Effect.andThen(body),
        Effect.andThen(notes.step("last"))
      )
    ),
    Child.toLayer(({ key }) => Effect.as(clock(Number(key)), key)),
    DurableQueue.worker(Jobs, () => Effect.sleep(APART_MS))
  )
  const cluster = await new Cluster(() => program, { backend: "strict", parksAll }).form("a")
  const id = await cluster.get("a", Parent.execute(KEY, { discard: true }))
  const tokenOf = (at: number) =>
    DurableDeferred.tokenFromExecutionId(deferred(at), { workflow: Parent, executionId: id })
  const succeed = (at: number) => DurableDeferred.succeed(deferred(at), { token: tokenOf(at), value: undefined })
  const fail = (at: number) => DurableDeferred.fail(deferred(at), { token: tokenOf(at), error: "failed" })
  const untilNoted = (line: string) => cluster.until(line, () => notes.count(line) > 0, 3_600_000)
  const suspended = await cluster.get("a", untilResult(Parent, id, "Suspended"))
  return { cluster, fail, id, notes, succeed, suspended, untilNoted }
}

it.each<readonly [string, (at: number) => Step, number]>([
  ["children", child, Infinity],
  ["deferreds", signal, Infinity],
  ["clocks", clock, Infinity],
  ["jobs", job, Infinity],
  ["races", race, Infinity],
  ["jobs, five at a time,", job, 5]
])("ten times as many %s that end one by one cause no more replayed steps", async (_, step, concurrency) => {
  const replayedAmong = async (count: number): Promise<number> => {
    let calls = 0
    const all = Effect.forEach(range(count), (at) => (calls++, step(at)), { concurrency })
    const { cluster, succeed, untilNoted } = await start(all)
    if (step === signal) {
      await cluster.get(
        "a",
        Effect.forEach(range(count), (at) => Effect.delay(succeed(at), APART_MS))
      )
    }
    await untilNoted("last")
    return calls - count
  }
  const few = await replayedAmong(60)
  expect(await replayedAmong(600)).toBeLessThanOrEqual(few)
})

it("the work of firing one durable clock stays flat with ten times as many clocks", () => {
  const examinedPerRing = (count: number): number => {
    let [examined, rung] = [0, 0]
    const queue = new ClockQueue((key) => (examined++, Number(key) < rung))
    for (const at of range(count)) queue.add({ key: `${at * 7 % count}`, atMs: at * 7 % count })
    for (; rung < count; rung++) {
      expect(queue.next(rung, 2, () => false).map(({ atMs }) => atMs)).toEqual(range(count).slice(rung, rung + 3))
    }
    return examined / count
  }
  expect(examinedPerRing(1000)).toBeLessThan(1.1 * examinedPerRing(100))
})

describe("a large execution that waits", () => {
  const permit = Semaphore.makeUnsafe(Infinity)
  const withPermit = (step: Step): Step => permit.withPermit(step)
  const acquiring = (step: Step): Step => Effect.acquireUseRelease(Effect.void, () => step, () => Effect.void)
  const ensuring = (step: Step): Step => Effect.ensuring(step, Effect.void)
  const both = (step: Step): Step => Effect.all([signal(1), step], { concurrency: 2 })
  const isParked = async (body: Step): Promise<boolean> => (await start(body, true)).notes.count("ended") === 0

  it.each<readonly [string, Step]>([
    ["a permit", withPermit(signal(0))],
    ["a permit around concurrent branches", withPermit(both(signal(0)))],
    ["a permit in one branch", both(withPermit(signal(0)))],
    ["a permit around a loop over a Set", withPermit(Effect.forEach(new Set([0]), signal))],
    ["a permit within a loop over a Set", Effect.forEach(new Set([0]), (at) => withPermit(signal(at)))],
    ["a permit around a race", withPermit(race(50))],
    [
      "a permit within a race",
      DurableDeferred.raceAll({
        name: "race",
        success: Schema.Unknown,
        error: Schema.String,
        effects: [withPermit(signal(0))]
      })
    ],
    [
      "a permit that it takes after a fork",
      Effect.flatMap(Effect.forkChild(signal(0)), (fiber) => withPermit(Fiber.join(fiber)))
    ],
    ["ensuring", ensuring(job(0).pipe(Effect.andThen(signal(0))))],
    ["acquireUseRelease around a deferred", acquiring(signal(0))],
    ["acquireUseRelease around a child", acquiring(child(50))],
    ["a scope of its own", Effect.scoped(Effect.andThen(Effect.addFinalizer(() => Effect.void), signal(0)))],
    ["the scope of its body", Effect.andThen(Effect.addFinalizer(() => Effect.void), signal(0)) as Step]
  ])("is not kept in memory within %s", async (_, body) => {
    expect(await isParked(body)).toBe(false)
  })

  it.each<readonly [string, Step]>([
    ["a span", Effect.withSpan(signal(0), "wait")],
    [
      "a traced function",
      Effect.fn("wait")(function* () {
        yield* signal(0)
      })()
    ],
    ["log annotations", Effect.annotateLogs(signal(0), "step", "wait")],
    ["a compensation", Workflow.withCompensation(signal(0), () => Effect.void) as Step],
    ["a loop over a Map", Effect.forEach(new Map([[0, 0]]), ([at]) => signal(at))],
    ["Effect.all of a Set", Effect.all(new Set([signal(0)]))],
    ["Effect.findFirst", Effect.findFirst([0], (at) => Effect.as(signal(at), true))],
    ["Effect.firstSuccessOf", Effect.firstSuccessOf([signal(0), signal(1)])],
    ["Effect.partition of a Set", Effect.partition(new Set([0]), signal)],
    ["a race", Effect.race(signal(0), signal(1))],
    ["code whose finalizers have already run", Effect.andThen(withPermit(ensuring(Effect.yieldNow)), signal(0))]
  ])("is kept in memory within %s", async (_, body) => {
    expect(await isParked(body)).toBe(true)
  })

  it("releases its permit while it waits", async () => {
    const one = Semaphore.makeUnsafe(1)
    const { cluster } = await start(one.withPermit(Effect.forEach(range(120), signal, { concurrency: "unbounded" })))
    expect(await cluster.get("a", Effect.map(one.withPermitsIfAvailable(1)(Effect.void), ({ _tag }) => _tag))).toBe(
      "Some"
    )
  })
})

describe("a waiting execution that is kept in memory", () => {
  const indexes = range(200)
  const all = Effect.forEach(indexes, signal, { concurrency: "unbounded" })

  it("is polled like a suspended execution", async () => {
    const [parked, replayed] = [await start(signal(0), true), await start(signal(0))]
    expect([parked.notes.count("ended"), replayed.notes.count("ended")]).toEqual([0, 1])
    expect(parked.suspended).toStrictEqual(replayed.suspended)
  })

  it("outlasts the idle timeout without using the store", async () => {
    const { cluster, notes, succeed, untilNoted } = await start(Effect.flatMap(Effect.forkChild(all), Fiber.join))
    await cluster.pass(1000)
    const methods = new Set<string>()
    cluster.world.stores.observe(({ args, method }) => {
      // The node looks for due timers in any case.
      if (method !== "due" && JSON.stringify(args).includes("Parent")) methods.add(method)
    })
    await cluster.pass(18_000)
    expect([...methods]).toEqual([])
    await cluster.get("a", Effect.forEach(indexes, succeed))
    await untilNoted("last")
    expect(notes.count("pass")).toBe(1)
  })

  it("leaves memory within about 30 seconds, without a compensation, even if it is polled", async () => {
    const { cluster, id, notes, succeed, untilNoted } = await start(all)
    await cluster.get("a", Effect.repeat(Effect.delay(Parent.poll(id), 1000), { times: 30 }))
    expect(notes.lines).toEqual(["pass", "first", "ended"])
    await cluster.get("a", Effect.forEach(indexes, succeed))
    await untilNoted("last")
    expect([notes.count("pass"), notes.count("undo first")]).toEqual([2, 0])
  })

  it("is replayed after a resume", async () => {
    const { cluster, id, notes } = await start(all)
    await cluster.get("a", Effect.andThen(Parent.resume(id), untilResult(Parent, id, "Suspended")))
    expect(notes.lines).toEqual(["pass", "first", "ended", "pass"])
  })

  it("shows no failure to the resources of the workflow's scope when it expires", async () => {
    const exits = new Notes()
    const acquire = Effect.flatMap(
      Workflow.scope,
      (scope) => Scope.addFinalizerExit(scope, ({ _tag }) => exits.note(_tag))
    )
    const { cluster } = await start(Effect.andThen(acquire, all))
    await cluster.until("the scope closes", () => exits.lines.length > 0)
    expect(exits.lines).toEqual(["Success"])
  })

  it("ends if other code interrupts its fiber", async () => {
    let body!: Fiber.Fiber<unknown, unknown>
    const { cluster, id, notes, succeed } = await start(Effect.withFiber((fiber) => (body = fiber, all)))
    await cluster.get("a", Effect.andThen(Fiber.interrupt(body), Effect.delay(succeed(0), 1000)))
    await cluster.get("a", untilResult(Parent, id, "Complete"))
    expect(notes.lines).toEqual(["pass", "first", "ended", "undo first"])
  })

  it("stops without a compensation when its node leaves", async () => {
    const { cluster, notes, succeed, untilNoted } = await start(all)
    await cluster.leave("a")
    expect(notes.lines).toEqual(["pass", "first", "ended"])
    await cluster.form("b")
    await cluster.get("b", Effect.forEach(indexes, succeed))
    await untilNoted("last")
    expect([notes.count("first"), notes.count("undo first")]).toEqual([1, 0])
  })

  it("is replayed after a crash", async () => {
    const { cluster, notes, succeed, untilNoted } = await start(all)
    await cluster.get("a", Effect.forEach(indexes.slice(0, 50), succeed))
    await cluster.restart("b")
    await cluster.get("b", Effect.forEach(indexes.slice(50), succeed))
    await untilNoted("last")
    expect([notes.count("first"), notes.count("undo first")]).toEqual([1, 0])
  })

  it.each(["a failure", "an interrupt"])("compensates after %s", async (cause) => {
    const { cluster, fail, id, notes } = await start(all)
    await cluster.get("a", cause === "a failure" ? fail(150) : Parent.interrupt(id))
    await cluster.get("a", untilResult(Parent, id, "Complete"))
    expect(notes.lines).toEqual(["pass", "first", "ended", "undo first"])
  })

  it("gets a result that arrives while its suspension is being stored", async () => {
    for (const delayMs of range(30)) {
      const { cluster, succeed, untilNoted } = await start(Effect.andThen(signal(0), signal(1)), true)
      await cluster.get("a", Effect.andThen(succeed(0), Effect.delay(succeed(1), delayMs)))
      await untilNoted("last")
    }
  })

  it("suspends instead if it waits within a timeout, which then doesn't fire", async () => {
    const { cluster, notes } = await start(Effect.ignore(Effect.timeout(all, "2 seconds")))
    await cluster.pass(4000)
    expect(notes.lines).toEqual(["pass", "first", "ended"])
  })
})
