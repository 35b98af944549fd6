/** Cases about watches, monitors and change events: who receives the events, and whether any event is missed. */
import { Deferred, Effect, Option, Scope, Stream } from "effect"
import type { MonitorEvent, WatchEvent } from "../../Registry.ts"
import { equal, eventually, eventuallyEqual, eventuallyThat, fails, forkNow, show } from "./assertions.ts"
import { awaitResolvedOnAllNodes, group, names, type TestNode, whereis } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Counter, Limited, Temporary, Volatile } from "./sworms.ts"

const define = group("watches")

/** Collects a stream in the background, and waits for the first element. The returned array keeps growing. */
const collect = <A, E>(stream: Stream.Stream<A, E>): Effect.Effect<ReadonlyArray<A>, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const events: Array<A> = []
    yield* Effect.forkScoped(Stream.runForEach(stream, (element) => Effect.sync(() => void events.push(element))))
    yield* eventually(Effect.sync(() => events.length > 0), "the first element")
    return events
  })

/** Formats a watch event as a string for comparisons, such as "Registered x". */
const describeWatchEvent = (event: WatchEvent): string => {
  switch (event._tag) {
    case "Present":
      return `Present ${event.entries.map(({ ref }) => ref.name).sort().join(" ")}`
    case "Unregistered":
      return `Unregistered ${event.before.ref.name} ${event.reason}`
    default:
      return `${event._tag} ${event.entry.ref.name}`
  }
}

const describeAll = (events: ReadonlyArray<WatchEvent>): Effect.Effect<ReadonlyArray<string>> =>
  Effect.sync(() => events.map(describeWatchEvent))

const describeMonitorEvent = (event: MonitorEvent): string => {
  switch (event._tag) {
    case "Up":
      return `Up ${event.ref.node}`
    case "Down":
      return `Down ${event.reason}${event.isFinal ? " for good" : ""}`
    case "Moved":
      return `Moved ${event.from.node} ${event.to.node}${event.withState ? " with state" : ""}`
  }
}

/** Waits until each monitor has reported exactly the expected events. */
const awaitReported = (
  monitors: ReadonlyArray<ReadonlyArray<MonitorEvent>>,
  expected: ReadonlyArray<string>
): Effect.Effect<void, unknown> =>
  Effect.forEach(
    monitors,
    (events, i) =>
      eventuallyEqual(Effect.sync(() => events.map(describeMonitorEvent)), expected, `what monitor ${i} was told`),
    { discard: true }
  )

const monitorAll = (nodes: ReadonlyArray<TestNode>, name: string) =>
  Effect.forEach(nodes, ({ workers }) => collect(workers.monitor(name)))

/**
 * Applies the events of a watch to an empty set of names. Returns the resulting names, and a description of any
 * impossible events, such as a name that is registered twice, or unregistered without having been registered.
 */
const replay = (
  events: ReadonlyArray<WatchEvent>
): { readonly names: ReadonlyArray<string>; readonly contradictions: string } => {
  const registeredNames = new Set<string>()
  let contradictions = ""
  for (const event of events) {
    if (event._tag === "Present") { for (const { ref } of event.entries) registeredNames.add(ref.name) }
    else if (event._tag === "Registered") {
      if (registeredNames.has(event.entry.ref.name)) contradictions += `${describeWatchEvent(event)} twice; `
      registeredNames.add(event.entry.ref.name)
    } else if (event._tag === "Unregistered" && !registeredNames.delete(event.before.ref.name)) {
      contradictions += `${describeWatchEvent(event)}; `
    } else if (event._tag === "Updated" && !registeredNames.has(event.entry.ref.name)) {
      contradictions += `${describeWatchEvent(event)}; `
    }
  }
  return { names: [...registeredNames].sort(), contradictions }
}

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "[P32] [P44] [P116] a watch reports what exists, then every registration, change and end, on every node",
    function* (nodes) {
      const [a, b, c] = nodes
      const firstRef = yield* a.workers.register("first@a", Counter, { start: 0 })
      yield* awaitResolvedOnAllNodes(nodes, "first@a", firstRef)
      const watches = yield* Effect.forEach(nodes, ({ workers }) => collect(workers.watch("everything")))
      const expected = ["Present first@a"]
      const expectEvent = Effect.fnUntraced(function* (event: string) {
        expected.push(event)
        for (const [i, watch] of watches.entries()) {
          yield* eventuallyEqual(describeAll(watch), [...expected], `what was told on ${nodes[i]!.id}`)
        }
      })
      yield* a.workers.register("next@b", Counter, { start: 0 })
      yield* expectEvent("Registered next@b")
      yield* c.workers.join("group", "next@b")
      yield* expectEvent("Updated next@b")
      yield* a.workers.leave("group", "next@b")
      yield* expectEvent("Updated next@b")
      yield* a.workers.leave("group", "next@b")
      yield* a.workers.setMetadata("next@b", "new")
      yield* expectEvent("Updated next@b")
      yield* b.workers.alias("more", "next@b")
      yield* expectEvent("Updated next@b")
      yield* c.workers.unregister("first@a")
      yield* expectEvent("Unregistered first@a Unregistered")
      for (const watch of watches) {
        const joinEvent = watch.find((event) => event._tag === "Updated")
        yield* equal(joinEvent?._tag === "Updated" ? joinEvent.entry.groups : [], ["group"], "what the update says")
        yield* equal(joinEvent?._tag === "Updated" ? joinEvent.before.groups : ["?"], [], "and what was before")
      }
    }
  ),

  define(2, "[P44] every watcher learns why a name has ended", function* ([a, b]) {
    const watches = yield* Effect.forEach([a, b], ({ workers }) => collect(workers.watch("everything")))
    yield* a.workers.register("unregistered@b", Counter, { start: 0 })
    yield* a.workers.register("stopped@b", Counter, { start: 0 })
    yield* a.workers.register("crashed@b", Temporary, { start: 0 })
    yield* a.workers.register("limited@b", Limited, { start: 0 })
    yield* a.workers.register("leased@b", Counter, { start: 0 }, { lease: "3 seconds" })
    yield* Effect.scoped(b.workers.adopt("by hand"))
    yield* a.workers.unregister("unregistered@b")
    yield* a.workers.client(Counter, "stopped@b").StopNormally()
    yield* fails(a.workers.client(Temporary, "crashed@b").Crash(), { code: "Crashed" }, "a crash")
    for (let i = 0; i < 3; i++) {
      yield* fails(a.workers.client(Limited, "limited@b").Crash(), { code: "Crashed" }, "a crash")
    }
    const expectedDeletions = [
      "Unregistered by hand Unregistered",
      "Unregistered crashed@b Crashed",
      "Unregistered leased@b LeaseExpired",
      "Unregistered limited@b GivenUp",
      "Unregistered stopped@b Ended",
      "Unregistered unregistered@b Unregistered"
    ]
    for (const watch of watches) {
      const readDeletions = Effect.map(
        describeAll(watch),
        (all) => all.filter((event) => event.startsWith("Unreg")).sort()
      )
      // The event for the adopted name is expected only on node b, which adopted it. Node a sees no event if the name
      // is unregistered before its registration has been replicated.
      const expected = watch === watches[1] ? expectedDeletions : expectedDeletions.slice(1)
      yield* eventuallyEqual(
        Effect.map(readDeletions, (all) => all.filter((event) => expected.includes(event))),
        expected,
        "why"
      )
    }
  }, { needs: ["reliable"] }),

  define(3, "[P62] [P44] a watch of a name or a prefix reports nothing else", function* (nodes) {
    const [a, b] = nodes
    yield* a.workers.register("here/1@b", Counter, { start: 0 })
    yield* eventuallyEqual(names(b), ["here/1@b"], "b knows it")
    const byName = yield* collect(b.workers.watch({ name: "here/2@b" }))
    const byPrefix = yield* collect(b.workers.watch({ prefix: "here/" }))
    const settled = yield* collect(b.settled.watch("everything"))
    for (const name of ["here/2@b", "there/1@b", "here/3@a"]) {
      yield* nodes[2].workers.register(name, Counter, { start: 0 })
      yield* eventuallyThat(whereis(b, name), (ref) => ref !== undefined, `b knows "${name}"`)
    }
    yield* a.workers.unregister("here/1@b")
    yield* a.workers.unregister("here/2@b")
    yield* eventuallyEqual(
      describeAll(byPrefix),
      [
        "Present here/1@b",
        "Registered here/2@b",
        "Registered here/3@a",
        "Unregistered here/1@b Unregistered",
        "Unregistered here/2@b Unregistered"
      ],
      "by prefix"
    )
    yield* eventuallyEqual(
      describeAll(byName),
      ["Present ", "Registered here/2@b", "Unregistered here/2@b Unregistered"],
      "by name"
    )
    yield* equal(yield* describeAll(settled), ["Present "], "of another sworm")
  }),

  define(3, "[P44] a watch that starts during changes misses none and reports none twice", function* (nodes) {
    const churn = Effect.forEach(Array.from({ length: 120 }, (_, i) => i), (i) => {
      const { workers } = nodes[i % 3]!
      const name = `churn-${i % 40}`
      const shouldUnregister = i >= 40 && i % 40 >= 30
      const change = shouldUnregister ? workers.unregister(name) : workers.register(name, Counter, { start: 0 })
      return Effect.exit(change as Effect.Effect<unknown, unknown>)
    }, { concurrency: 8, discard: true })
    const churnFiber = yield* forkNow(churn)
    const watches: Array<readonly [TestNode, ReadonlyArray<WatchEvent>]> = []
    for (let i = 0; i < 9; i++) {
      const node = nodes[i % 3]!
      watches.push([node, yield* collect(node.workers.watch({ prefix: "churn-" }))])
    }
    yield* eventually(Effect.sync(() => churnFiber.pollUnsafe() !== undefined), "the changes are over")
    for (const [node, events] of watches) {
      const matchesRegistry = Effect.map(names(node), (knownNames) => show(replay(events).names) === show(knownNames))
      yield* eventually(matchesRegistry, `a watch on ${node.id} leads to what is there`)
      yield* equal(replay(events).contradictions, "", "what it told that can't be")
    }
  }),

  define(
    2,
    "[P44] a slow reader of a watch gets the latest state of each name, at most once per name",
    function* ([a, b]) {
      yield* a.workers.register("busy@b", Counter, { start: 0 }, { metadata: -1 })
      yield* eventuallyThat(whereis(b, "busy@b"), (ref) => ref !== undefined, "b knows it")
      const events: Array<WatchEvent> = []
      const gate = yield* Deferred.make<void>()
      yield* Effect.forkScoped(Stream.runForEach(b.workers.watch("everything"), (event) => {
        events.push(event)
        return events.length === 1 ? Deferred.await(gate) : Effect.void
      }))
      yield* eventually(Effect.sync(() => events.length === 1), "the first element")
      for (let i = 0; i < 100; i++) yield* b.workers.updateMetadata("busy@b", () => i)
      for (let i = 0; i < 5; i++) {
        yield* b.workers.register("fleeting@b", Counter, { start: 0 })
        yield* b.workers.unregister("fleeting@b")
      }
      yield* b.workers.register("new@b", Counter, { start: 0 })
      yield* Deferred.succeed(gate, undefined)
      const readLaterEvents = Effect.map(describeAll(events), (all) => all.slice(1).sort())
      yield* eventuallyEqual(readLaterEvents, ["Registered new@b", "Updated busy@b"], "what the slow reader was told")
      const update = events.find((event) => event._tag === "Updated")
      yield* equal<unknown>(update?._tag === "Updated" ? update.entry.metadata : undefined, 99, "the latest")
      yield* equal<unknown>(update?._tag === "Updated" ? update.before.metadata : undefined, -1, "since what was told")
    }
  ),

  define(2, "[P1] [P44] a monitor on any node reports up, crash and end, with the reason", function* (nodes) {
    const [a] = nodes
    const twoNodes = nodes.slice(0, 2)
    const monitors = yield* monitorAll(twoNodes, "seen@b")
    const expected = ["Down NotRegistered for good"]
    const expectNext = (...steps: ReadonlyArray<string>) =>
      Effect.suspend(() => {
        expected.push(...steps)
        return awaitReported(monitors, [...expected])
      })
    yield* expectNext()
    yield* a.workers.register("seen@b", Volatile, { start: 0 })
    yield* expectNext("Up b")
    yield* fails(a.workers.client(Volatile, "seen@b").Crash(), { code: "Crashed" }, "a crash")
    yield* expectNext("Down Crashed", "Up b")
    yield* a.workers.join("group", "seen@b")
    yield* a.workers.setMetadata("seen@b", 1)
    yield* a.workers.unregister("seen@b")
    yield* expectNext("Down Unregistered for good")
    const lateMonitors = yield* monitorAll(twoNodes, "seen@b")
    yield* awaitReported(lateMonitors, ["Down Unregistered for good"])
    yield* a.workers.register("seen@b", Counter, { start: 0 })
    yield* expectNext("Up b")
    yield* a.workers.client(Counter, "seen@b").StopNormally()
    yield* expectNext("Down Ended for good")
    yield* a.workers.register("seen@b", Temporary, { start: 0 })
    yield* expectNext("Up b")
    yield* fails(a.workers.client(Temporary, "seen@b").Crash(), { code: "Crashed" }, "a crash")
    yield* expectNext("Down Crashed for good")
    yield* a.workers.register("seen@b", Counter, { start: 0 }, { lease: "3 seconds" })
    yield* expectNext("Up b", "Down LeaseExpired for good")
    yield* a.workers.register("seen@b", Limited, { start: 0 }, { restartLimit: { max: 0, within: "1 minute" } })
    yield* expectNext("Up b")
    yield* fails(a.workers.client(Limited, "seen@b").Crash(), { code: "Crashed" }, "a crash")
    yield* expectNext("Down GivenUp for good")
  }, { needs: ["reliable"] }),

  define(2, "[P44] a monitor on any node reports moves", function* ([a, b]) {
    // The sworm `Settled` has rebalancing turned off, so the process moves only when this case moves it.
    yield* a.settled.register("sent@b", Counter, { start: 0 })
    yield* eventuallyThat(b.settled.running().whereis("sent@b"), Option.isSome, "b knows it")
    const monitors = yield* Effect.forEach([a, b], ({ settled }) => collect(settled.monitor("sent@b")))
    const expected = ["Up b"]
    for (const [requestingNode, from, to] of [[a, "b", "a"], [a, "a", "b"], [b, "b", "a"]] as const) {
      yield* requestingNode.handoff.move("conformance/Settled", "sent@b", to)
      expected.push(`Moved ${from} ${to} with state`)
      yield* awaitReported(monitors, [...expected])
    }
    yield* a.settled.unregister("sent@b")
    yield* awaitReported(monitors, [...expected, "Down Unregistered for good"])
  }, { needs: ["reliable"] }),

  define(
    3,
    "[P31] [P44] a monitor reports that the node was lost, and that the process runs again",
    function* ([a, b, c]) {
      const ref = yield* a.workers.register("lost@c", Counter, { start: 0 })
      yield* awaitResolvedOnAllNodes([a, b], "lost@c", ref)
      const monitors = yield* monitorAll([a, b], "lost@c")
      yield* c.kill
      for (const events of monitors) {
        // Only the first three events are compared. On a busy machine, the node that takes the process over may lose
        // its lease and stop the process, which causes further events.
        const steps = Effect.sync(() =>
          events.slice(0, 3).map(describeMonitorEvent).map((element) => element.replace(/^Up [ab]$/, "Up elsewhere"))
        )
        yield* eventuallyEqual(steps, ["Up c", "Down NodeLost", "Up elsewhere"], "what was told of the process")
      }
    },
    { needs: ["kill"] }
  ),

  define(2, "[P31] a monitor reports that an adopted name is gone when its node leaves", function* ([a, b]) {
    // The scope of `adopt` is never closed, so that the name is freed only because node b leaves the cluster.
    const adoptedRef = yield* Scope.provide(b.workers.adopt("by hand"), yield* Scope.make())
    yield* awaitResolvedOnAllNodes([a], "by hand", adoptedRef)
    const [events] = yield* monitorAll([a], "by hand")
    const watchEvents = yield* collect(a.workers.watch("everything"))
    yield* b.stop
    yield* awaitResolvedOnAllNodes([a], "by hand", undefined)
    yield* eventually(
      Effect.sync(() => events!.map(describeMonitorEvent).at(-1)?.endsWith("for good") ?? false),
      "a final end"
    )
    yield* eventually(Effect.sync(() => watchEvents.at(-1)?._tag === "Unregistered"), "the watch tells it")
    yield* a.workers.register("by hand", Counter, { start: 0 })
  }),

  define(3, "a monitor reports that an adopted name is gone for good when its node is killed", function* ([a, b, c]) {
    const adoptedRef = yield* Scope.provide(c.workers.adopt("by hand"), yield* Scope.make())
    yield* awaitResolvedOnAllNodes([a, b], "by hand", adoptedRef)
    const monitors = yield* monitorAll([a, b], "by hand")
    yield* c.kill
    for (const events of monitors) {
      yield* eventuallyEqual(
        Effect.sync(() => events.map(describeMonitorEvent).at(-1)),
        "Down OwnerGone for good",
        "of the adopted one"
      )
    }
  }, { needs: ["kill"] })
]
