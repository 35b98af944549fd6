/** Cases about closing processes: stop hooks and finalizers, with their limits and order. */
import { Deferred, Effect, Fiber, Option } from "effect"
import { check, equal, eventuallyThat, forkNow } from "./assertions.ts"
import { numbered } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { awaitFoundOnNode, group, makeProbeSworm, Probe, probe } from "./probeFixture.ts"

const define = group("shutdowns")

/** These sworms don't rebalance, so their processes stay on the node to which a case has moved them. */
const BrutalSworm = makeProbeSworm("Brutal", { shutdownTimeout: "brutal", redistribution: "passive" })
const ShortTimeoutSworm = makeProbeSworm("HastyStop", { shutdownTimeout: "50 millis", redistribution: "passive" })
const InfiniteTimeoutSworm = makeProbeSworm("PatientStop", { shutdownTimeout: "infinite", redistribution: "passive" })
const DefaultTimeoutSworm = makeProbeSworm("Leaving")

const needs = ["reliable"] as const

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    2,
    `[P108] shutdownTimeout "brutal" doesn't call the stop hook, or wait for finalizers`,
    function* ([a, b], fixture) {
      const [onA] = yield* fixture.hostAll([a, b], BrutalSworm, { release: () => Effect.never })
      yield* onA.register("brutal@a", Probe, { start: 0 })
      yield* onA.client(Probe, "brutal@a").Add({ by: 3 })
      yield* a.handoff.move("conformance/Brutal", "brutal@a", "b")
      yield* equal(yield* probe(fixture, onA, "brutal@a").Get(), 3, "its state")
      yield* onA.unregister("brutal@a")
      yield* onA.register("brutal@a", Probe, { start: 4 })
      yield* equal(yield* probe(fixture, onA, "brutal@a").Get(), 4, "the state of the next one")
      yield* equal(fixture.eventLog.count("stopping"), 0, "stop hooks")
    },
    { needs }
  ),

  define(2, "[P108] shutdownTimeout limits how long a stop hook can delay a move", function* ([a, b], fixture) {
    const [onA] = yield* fixture.hostAll([a, b], ShortTimeoutSworm, { stop: () => Effect.never })
    yield* onA.register("hasty@a", Probe, { start: 0 })
    yield* onA.client(Probe, "hasty@a").Add({ by: 3 })
    yield* a.handoff.move("conformance/HastyStop", "hasty@a", "b")
    yield* equal(yield* probe(fixture, onA, "hasty@a").Get(), 3, "its state")
    yield* equal(fixture.eventLog.details("stopping", "hasty@a"), ["Moved"], "stop hooks")
    yield* equal(fixture.eventLog.count("stopped"), 0, "stop hooks that ended")
  }, { needs }),

  define(
    2,
    `[P97] [P108] [P113] shutdownTimeout "infinite" lets the new copy serve only after the old one has finished`,
    function* ([a, b], fixture) {
      const gate = yield* Deferred.make<void>()
      const stop = (name: string) => name === "slow@a" ? Deferred.await(gate) : Effect.void
      const [onA, onB] = yield* fixture.hostAll([a, b], InfiniteTimeoutSworm, { stop })
      for (const name of ["slow@a", "fast@a"]) yield* onA.register(name, Probe, { start: 8 })
      const move = (name: string) => a.handoff.move("conformance/PatientStop", name, "b")
      const slowMove = yield* forkNow(move("slow@a"))
      yield* fixture.eventLog.awaitCount("stopping", "slow@a", 1)
      const call = yield* forkNow(onB.client(Probe, "slow@a", { timeout: "30 seconds" }).Where())
      // Another process must be able to move while the slow one is still stopping.
      yield* move("fast@a")
      yield* equal(yield* probe(fixture, onA, "fast@a").Where(), "b", "where the fast one is")
      yield* equal(fixture.eventLog.count("serves", "slow@a"), 1, "copies of the slow one that serve")
      const explanation = yield* onB.explain("slow@a")
      yield* equal([explanation.status, explanation.holder?.node], ["moving", "b"], "what is told of it")
      yield* Deferred.succeed(gate, undefined)
      yield* Fiber.join(slowMove)
      yield* equal(yield* Fiber.join(call), "b", "where the call was answered")
      const eventOrder = fixture.eventLog.of("slow@a")
      yield* check(
        eventOrder.indexOf("released@a") < eventOrder.indexOf("serves@b"),
        `the order: ${eventOrder.join(" ")}`
      )
    },
    { needs }
  ),

  define(
    2,
    "[P97] [P107] [P113] a process of a leaving node serves elsewhere as soon as it has ended, however long others take",
    function* ([a, b], fixture) {
      const gate = yield* Deferred.make<void>()
      const stop = (name: string) => name.startsWith("slow") ? Deferred.await(gate) : Effect.void
      const [onA] = yield* fixture.hostAll([a, b], DefaultTimeoutSworm, { stop })
      for (const name of ["slow@b,a", "fast@b,a"]) yield* onA.register(name, Probe, { start: 8 })
      const stopFiber = yield* forkNow(b.stop)
      yield* fixture.eventLog.awaitCount("stopping", "slow@b,a", 1)
      yield* fixture.eventLog.awaitCount("serves", "fast@b,a", 2)
      const earlierEvents = fixture.eventLog.of("slow@b,a")
      yield* check(
        !earlierEvents.includes("serves@a") || earlierEvents.includes("released@b"),
        `the slow one: ${earlierEvents.join(" ")}`
      )
      yield* Deferred.succeed(gate, undefined)
      yield* Fiber.join(stopFiber)
      yield* awaitFoundOnNode([onA], "slow@b,a", "a")
      yield* fixture.eventLog.awaitCount("serves", "slow@b,a", 2)
      const eventOrder = fixture.eventLog.of("slow@b,a")
      yield* check(
        eventOrder.indexOf("released@b") < eventOrder.indexOf("serves@a"),
        `the order: ${eventOrder.join(" ")}`
      )
    },
    { needs }
  ),

  define(
    1,
    "[P96] [P106] a single node that stops ends every process from the inside out: its hook, then its scope",
    function* ([a], fixture) {
      const [client] = yield* fixture.hostAll([a], DefaultTimeoutSworm)
      const names = numbered(20, (i) => `p${i}`)
      yield* Effect.forEach(names, (name) => client.register(name, Probe, { start: 0 }), { concurrency: 10 })
      yield* a.stop
      for (const name of names) {
        yield* equal(
          fixture.eventLog.of(name),
          ["acquired@a", "serves@a", "stopping@a", "stopped@a", "released@a"],
          `what happened to "${name}"`
        )
        yield* equal(fixture.eventLog.details("stopping", name), ["Shutdown"], "why")
      }
    }
  ),

  define(1, "linked processes end one after the other, the last one first", function* ([a], fixture) {
    const stop = () => Effect.andThen(Effect.yieldNow, Effect.sleep(10))
    const [client] = yield* fixture.hostAll([a], DefaultTimeoutSworm, { stop, release: stop })
    for (const name of ["two", "one", "three"]) yield* client.register(name, Probe, { start: 0 })
    yield* client.link({ strategy: "rest_for_one", names: ["one", "two", "three"] })
    yield* a.stop
    const stopEvents = fixture.eventLog.lines.filter(({ what }) => what === "stopping" || what === "released")
    yield* equal(
      stopEvents.map(({ name, what }) => `${name} ${what}`),
      ["three", "two", "one"].flatMap((name) => [`${name} stopping`, `${name} released`]),
      "the order"
    )
  }),

  define(1, "[D11] a node stops although hooks and finalizers of its processes never end", function* ([a], fixture) {
    const never = () => Effect.never
    for (const sworm of [InfiniteTimeoutSworm, ShortTimeoutSworm]) {
      const [client] = yield* fixture.hostAll([a], sworm, { stop: never, release: never })
      yield* client.register("stuck", Probe, { start: 0 })
      yield* client.register("stuck too", Probe, { start: 0 })
      if (sworm === ShortTimeoutSworm) yield* client.link({ strategy: "one_for_all", names: ["stuck", "stuck too"] })
    }
    const stopResult = yield* Effect.timeoutOption(a.stop, "50 seconds")
    yield* check(Option.isSome(stopResult), "it has not stopped")
    yield* a.stop
  }),

  define(
    2,
    "[D8] a process that is unregistered ends although its handler and its finalizers never do",
    function* ([a, b], fixture) {
      const gate = yield* Deferred.make<void>()
      const [onA, onB] = yield* fixture.hostAll([a, b], ShortTimeoutSworm, { gate, release: () => Effect.never })
      yield* onA.register("stuck@b", Probe, { start: 1 })
      const call = yield* forkNow(Effect.flip(onB.client(Probe, "stuck@b", { timeout: "30 seconds" }).Wait()))
      yield* onA.unregister("stuck@b")
      const error = yield* Fiber.join(call)
      yield* check(error.code === "OutcomeUnknown" || error.code === "Stopped", `the call: ${error.code}`)
      yield* eventuallyThat(onB.which("b"), (all) => all.length === 0, "nothing is left of it")
      yield* onA.register("stuck@b", Probe, { start: 2 })
      yield* equal(yield* probe(fixture, onB, "stuck@b").Get(), 2, "the next one of that name")
    }
  )
]
