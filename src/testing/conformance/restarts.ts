/** Cases about crashes: which processes restart, with which data, and which fail permanently. */
import { Effect, Fiber } from "effect"
import {
  callFails,
  check,
  collect,
  equal,
  eventuallyEqual,
  eventuallySucceeds,
  eventuallyThat,
  forkNow,
  show
} from "./assertions.ts"
import { awaitResolvedOnAllNodes, childrenOf, group, memberNames, type TestNode, whereis } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Counter, Limited, Permanent, Temporary, type WorkersClient } from "./sworms.ts"

const define = group("restarts")

type AnyCounter = typeof Counter | typeof Permanent | typeof Temporary | typeof Limited

const crash = (workers: WorkersClient, type: AnyCounter, name: string) =>
  callFails(workers.client(type as typeof Counter, name).Crash(), "Crashed", `the call that crashes "${name}"`)

const awaitUnregistered = (nodes: ReadonlyArray<TestNode>, name: string) =>
  awaitResolvedOnAllNodes(nodes, name, undefined)

/** Waits until the process runs again, at a higher epoch and asserts that its count is `count`. */
const awaitRestarted = (node: TestNode, name: string, type: AnyCounter, epoch: number, count: number) =>
  Effect.gen(function* () {
    const client = node.workers.client(type as typeof Counter, name)
    yield* eventuallyThat(client.Epoch(), (currentEpoch) => currentEpoch > epoch, `"${name}" runs above epoch ${epoch}`)
    yield* equal(yield* client.Get(), count, `the state of "${name}" after its restart`)
    yield* eventuallyThat(whereis(node, name), (ref) => (ref?.epoch ?? 0) > epoch, "its claim has the new epoch")
  })

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    2,
    "[P91] [D9] a handler's defect is Crashed for its caller, and the process restarts with its name, groups and state",
    function* ([a, b]) {
      for (const home of ["a", "b"]) {
        const name = `crashing@${home}`
        const ref = yield* a.workers.register(name, Counter, { start: 5 }, { metadata: { team: home } })
        yield* a.workers.join("kept", name)
        yield* a.counter(name).Set({ to: 50 })
        for (const node of [a, b]) {
          const epochBefore = (yield* whereis(a, name))?.epoch ?? 0
          yield* crash(node.workers, Counter, name)
          yield* awaitRestarted(node, name, Counter, epochBefore, 50)
          yield* equal((yield* whereis(node, name))?.node, ref.node, "it stays on its node")
        }
      }
      for (const node of [a, b]) {
        yield* eventuallyEqual(memberNames(node, "kept"), ["crashing@a", "crashing@b"], `the group on ${node.id}`)
      }
    },
    { needs: ["reliable"] }
  ),

  define(1, "messages that wait while a process crashes are answered by its next start", function* ([a]) {
    yield* a.workers.register("queue", Counter, { start: 1 })
    const client = a.workers.client(Counter, "queue")
    const slowCall = yield* forkNow(client.Slow({ millis: 30 }))
    const crashingCall = yield* forkNow(Effect.exit(client.Crash()))
    const waitingCalls = yield* forkNow(
      Effect.forEach([1, 1, 1], (by) => client.Increment({ by }), { concurrency: "unbounded" })
    )
    yield* Fiber.join(slowCall)
    yield* callFails(yield* Fiber.join(crashingCall), "Crashed", "the one that crashes")
    yield* equal(yield* Fiber.join(waitingCalls), [2, 3, 4], "those that waited")
  }),

  define(
    2,
    "[P94] [P106] [P108] a transient process restarts after a crash, and ends with a normal stop",
    function* ([a, b]) {
      const { epoch } = yield* a.workers.register("transient@b", Counter, { start: 2 })
      yield* crash(a.workers, Counter, "transient@b")
      yield* awaitRestarted(a, "transient@b", Counter, epoch, 2)
      yield* a.workers.join("leaving", "transient@b")
      yield* a.counter("transient@b").StopNormally()
      yield* awaitUnregistered([a, b], "transient@b")
      yield* eventuallyEqual(memberNames(a, "leaving"), [], "the group")
      yield* callFails(a.counter("transient@b").Get(), "NotRegistered", "a call after")
    },
    { needs: ["reliable"] }
  ),

  define(2, "[P108] [D9] a permanent process restarts after a crash and after a normal stop", function* ([a]) {
    const { epoch } = yield* a.workers.register("permanent@b", Permanent, { start: 2 })
    yield* crash(a.workers, Permanent, "permanent@b")
    yield* awaitRestarted(a, "permanent@b", Permanent, epoch, 2)
    const secondEpoch = (yield* whereis(a, "permanent@b"))!.epoch
    yield* a.workers.client(Permanent, "permanent@b").Set({ to: 9 })
    yield* a.workers.client(Permanent, "permanent@b").StopNormally()
    yield* awaitRestarted(a, "permanent@b", Permanent, secondEpoch, 2)
  }, { needs: ["reliable"] }),

  define(2, "[P94] [P106] [P108] a temporary process ends with a crash or a normal stop", function* ([a, b]) {
    for (const name of ["crashed@a", "crashed@b"]) {
      yield* a.workers.register(name, Temporary, { start: 2 })
      yield* crash(a.workers, Temporary, name)
      yield* awaitUnregistered([a, b], name)
    }
    yield* a.workers.register("stopped@b", Temporary, { start: 2 })
    yield* a.workers.client(Temporary, "stopped@b").StopNormally()
    yield* awaitUnregistered([a, b], "stopped@b")
  }, { needs: ["reliable"] }),

  define(2, "[P104] the restart policy of a registration overrides the process type's", function* ([a, b]) {
    yield* a.workers.register("brief@b", Counter, { start: 0 }, { restart: "temporary" })
    yield* crash(a.workers, Counter, "brief@b")
    yield* awaitUnregistered([a, b], "brief@b")
    const { epoch } = yield* a.workers.register("lasting@b", Temporary, { start: 3 }, { restart: "permanent" })
    yield* crash(a.workers, Temporary, "lasting@b")
    yield* awaitRestarted(a, "lasting@b", Temporary, epoch, 3)
  }, { needs: ["reliable"] }),

  define(
    2,
    "[P103] [P108] a process that exceeds its restart limit is given up: its name is free, and an event has the reason",
    function* ([a, b]) {
      for (const home of [a, b]) {
        const name = `limited@${home.id}`
        const events = yield* collect(home.supervisor.events)
        let { epoch } = yield* a.workers.register(name, Limited, { start: 0 })
        yield* a.workers.join("limited", name)
        for (let i = 0; i < 2; i++) {
          yield* crash(a.workers, Limited, name)
          yield* awaitRestarted(a, name, Limited, epoch, 0)
          epoch = (yield* whereis(a, name))!.epoch
        }
        yield* crash(a.workers, Limited, name)
        yield* awaitUnregistered([a, b], name)
        yield* eventuallyThat(
          events,
          (all) => all.some((event) => event._tag === "GivenUp" && event.ref.name === name),
          "a GivenUp event"
        )
        const all = (yield* events).filter((event) => event._tag === "GivenUp" || event._tag === "Crashed")
        yield* equal(all.map(({ _tag }) => _tag), ["Crashed", "Crashed", "Crashed", "GivenUp"], "the events")
        const lastEvent = all.at(-1)
        yield* check(
          lastEvent?._tag === "GivenUp" && lastEvent.detail.includes("crash on purpose"),
          `why: ${show(lastEvent)}`
        )
        yield* eventuallyEqual(memberNames(a, "limited"), [], "the group")
        const nextRef = yield* a.workers.register(name, Limited, { start: 1 })
        yield* check(nextRef.epoch > epoch, "the freed name starts above the epochs it had")
      }
    },
    { needs: ["reliable"] }
  ),

  define(1, "[D10] a process's crashes neither count for others nor affect them", function* ([a]) {
    const siblingRef = yield* a.workers.register("sibling", Limited, { start: 1 })
    yield* a.workers.client(Limited, "sibling").Set({ to: 77 })
    for (let i = 0; i < 3; i++) {
      yield* a.workers.whereisOrRegister("wild", Limited, { start: 0 })
      yield* crash(a.workers, Limited, "wild")
      if (i < 2) yield* eventuallySucceeds(a.workers.client(Limited, "wild").Get(), "wild is back")
    }
    yield* awaitUnregistered([a], "wild")
    yield* equal(yield* a.workers.client(Limited, "sibling").Get(), 77, "the sibling's state")
    yield* equal(yield* a.workers.client(Limited, "sibling").Epoch(), siblingRef.epoch, "the sibling's epoch")
    yield* crash(a.workers, Limited, "sibling")
    yield* awaitRestarted(a, "sibling", Limited, siblingRef.epoch, 1)
  }),

  define(1, "unregister ends a process that is restarting", function* ([a]) {
    for (let i = 0; i < 20; i++) {
      yield* a.workers.register("racing", Counter, { start: 0 })
      const crashingCall = yield* forkNow(Effect.exit(a.workers.client(Counter, "racing").Crash()))
      yield* a.workers.unregister("racing")
      yield* Fiber.join(crashingCall)
      yield* equal(yield* whereis(a, "racing"), undefined, "whereis")
      yield* equal((yield* childrenOf(a)).length, 0, "processes")
    }
  })
]
