/** Cases about timers. */
import { Clock, Effect } from "effect"
import { check, equal, eventually, eventuallyEqual, eventuallyThat, failure } from "./assertions.ts"
import type { ConformanceCase } from "./Harness.ts"
import {
  awaitFoundOnNode,
  countOf,
  crash,
  group,
  makeProbeSworm,
  Probe,
  type ProbeFixture,
  type ProbesClient
} from "./probeFixture.ts"

const define = group("timers")

const TimerSworm = makeProbeSworm("Timed", { restartLimit: { max: 10, within: "1 minute" } })
/** This sworm doesn't rebalance, so its processes stay on the node to which a case has moved them. */
const NoRebalancingSworm = makeProbeSworm("TimedSent", { redistribution: "passive" })

/** A delay that is longer than any case takes. */
const NEVER_MS = 3_600_000

/** Returns the timer messages that a process has received, on any node. */
const receivedTimerMessages = (fixture: ProbeFixture, name: string): ReadonlyArray<string> =>
  fixture.eventLog.details("heard", name)

const awaitReceived = (fixture: ProbeFixture, name: string, what: string, times = 1): Effect.Effect<void, unknown> => {
  const all = (): ReadonlyArray<string> => receivedTimerMessages(fixture, name)
  return Effect.catch(
    eventually(Effect.sync(() => all().filter((item) => item === what).length >= times), `"${name}" hears "${what}"`),
    ({ message }) => failure(`${message} ${times} times; so far ${all().length}: ${all().slice(0, 10).join(", ")}`)
  )
}

const register = (client: ProbesClient, name: string, idleTimeout?: number) =>
  client.register(name, Probe, { start: 0 }, idleTimeout === undefined ? {} : { idleTimeout })

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    2,
    "after, at and every send typed messages once or repeatedly, until cancel ends them",
    function* ([a, b], fixture) {
      const [onA, onB] = yield* fixture.hostAll([a, b], TimerSworm)
      yield* register(onA, "timed@b")
      const timedProbe = onB.client(Probe, "timed@b")
      const now = yield* Clock.currentTimeMillis
      yield* timedProbe.After({ id: "after", millis: 20, what: "after" })
      yield* timedProbe.At({ id: "at", atMs: now + 30, what: "at" })
      yield* timedProbe.At({ id: "past", atMs: now - 60_000, what: "past" })
      yield* timedProbe.Every({ id: "every", millis: 15, what: "every" })
      yield* timedProbe.After({ id: "never", millis: NEVER_MS, what: "never" })
      yield* awaitReceived(fixture, "timed@b", "every", 4)
      for (const what of ["after", "at", "past"]) yield* awaitReceived(fixture, "timed@b", what)
      yield* timedProbe.Cancel({ id: "every" })
      yield* timedProbe.Cancel({ id: "every" })
      yield* timedProbe.Cancel({ id: "never" })
      const countBefore = receivedTimerMessages(fixture, "timed@b").length
      // The timer "last" marks the end of the observation. A cancelled timer that still fired would be received before
      // it.
      yield* timedProbe.After({ id: "last", millis: 60, what: "last" })
      yield* awaitReceived(fixture, "timed@b", "last")
      const all = receivedTimerMessages(fixture, "timed@b")
      yield* equal(all.slice(countBefore), ["last"], "heard after they were cancelled")
      for (const oneTimeMessage of ["after", "at", "past"]) {
        yield* equal(all.filter((what) => what === oneTimeMessage).length, 1, `how often "${oneTimeMessage}" was heard`)
      }
      yield* equal(yield* timedProbe.Heard(), all, "what its state has")
    }
  ),

  define(
    1,
    "two timers with one id replace each other, and the id is the message's tag by default",
    function* ([a], fixture) {
      const [client] = yield* fixture.hostAll([a], TimerSworm)
      yield* register(client, "one")
      const timedProbe = client.client(Probe, "one")
      yield* timedProbe.After({ id: "same", millis: NEVER_MS, what: "never" })
      yield* timedProbe.After({ id: "same", millis: 10, what: "second" })
      yield* awaitReceived(fixture, "one", "second")
      yield* timedProbe.Soon({ millis: NEVER_MS, what: "never" })
      yield* timedProbe.After({ id: "Hear", millis: 10, what: "by its tag" })
      yield* awaitReceived(fixture, "one", "by its tag")
      yield* timedProbe.Every({ id: "turns", millis: 10, what: "every" })
      yield* awaitReceived(fixture, "one", "every")
      yield* timedProbe.After({ id: "turns", millis: 10, what: "no longer" })
      yield* awaitReceived(fixture, "one", "no longer")
      const count = receivedTimerMessages(fixture, "one").length
      yield* timedProbe.After({ id: "last", millis: 50, what: "last" })
      yield* awaitReceived(fixture, "one", "last")
      yield* equal(receivedTimerMessages(fixture, "one").slice(count), ["last"], "what was heard since")
    }
  ),

  define(2, "a process can have 64 timers, and setting another one is a defect", function* ([a, b], fixture) {
    const [onA, onB] = yield* fixture.hostAll([a, b], TimerSworm)
    for (const [name, client] of [["full@a", onA], ["full@b", onB]] as const) {
      yield* register(onA, name)
      const fullProbe = client.client(Probe, name, { timeout: "20 seconds" })
      yield* fullProbe.Fill({ count: 64 })
      // Setting the same timers again adds no timers.
      yield* fullProbe.Fill({ count: 64 })
      const error = yield* Effect.flip(fullProbe.After({ id: "one more", millis: 10, what: "one more" }))
      yield* equal(error.code, "Crashed", "one more")
      yield* check(error.detail.includes("64"), `why: ${error.detail}`)
      yield* fixture.eventLog.awaitCount("serves", name, 2)
      // The process's 64 timers have survived its crash, so the case cancels one timer before it sets a new one.
      yield* fullProbe.Cancel({ id: "7" })
      yield* fullProbe.After({ id: "instead", millis: 10, what: "instead" })
      yield* awaitReceived(fixture, name, "instead")
      yield* equal(receivedTimerMessages(fixture, name), ["instead"], "heard")
    }
  }),

  define(2, "timers survive a crash, on any node", function* ([a, b], fixture) {
    const clients = yield* fixture.hostAll([a, b], TimerSworm)
    for (const [i, name] of ["crashing@a", "crashing@b"].entries()) {
      yield* register(clients[0], name)
      const crashingProbe = clients[i]!.client(Probe, name)
      yield* crashingProbe.Every({ id: "every", millis: 15, what: "every" })
      yield* crashingProbe.After({ id: "later", millis: 300, what: "later" })
      yield* awaitReceived(fixture, name, "every")
      yield* crash(clients[i]!, name)
      yield* fixture.eventLog.awaitCount("serves", name, 2)
      const countBefore = receivedTimerMessages(fixture, name).length
      yield* awaitReceived(fixture, name, "every", countBefore + 2)
      yield* awaitReceived(fixture, name, "later")
      yield* equal(receivedTimerMessages(fixture, name).filter((what) => what === "later").length, 1, "how often")
    }
  }),

  define(2, "timers move with their process, and fire on the new node only", function* ([a, b], fixture) {
    const [onA] = yield* fixture.hostAll([a, b], NoRebalancingSworm)
    yield* register(onA, "moving@a")
    const movingProbe = onA.client(Probe, "moving@a", { timeout: "20 seconds" })
    yield* movingProbe.Every({ id: "every", millis: 15, what: "every" })
    yield* movingProbe.After({ id: "later", millis: 200, what: "later" })
    yield* awaitReceived(fixture, "moving@a", "every")
    yield* a.handoff.move("conformance/TimedSent", "moving@a", "b")
    const eventCountAtMove = fixture.eventLog.lines.length
    yield* awaitReceived(fixture, "moving@a", "later")
    yield* awaitReceived(fixture, "moving@a", "every", receivedTimerMessages(fixture, "moving@a").length + 3)
    const laterEvents = fixture.eventLog.lines.slice(eventCountAtMove).filter(({ what }) => what === "heard")
    yield* check(laterEvents.every(({ node }) => node === "b"), "what is heard since the move is heard on b")
    const all = yield* movingProbe.Heard()
    yield* equal(all.filter((what) => what === "later").length, 1, "how often the one-time timer was heard")
  }, { needs: ["reliable"] }),

  define(3, "timers start again on another node when theirs is killed", function* ([a, b, c], fixture) {
    const [onA, onB, onC] = yield* fixture.hostAll([a, b, c], TimerSworm)
    yield* register(onA, "lost@c,b")
    const lostProbe = onC.client(Probe, "lost@c,b")
    yield* lostProbe.After({ id: "later", millis: 200, what: "later" })
    yield* lostProbe.Every({ id: "every", millis: 15, what: "every" })
    yield* awaitReceived(fixture, "lost@c,b", "every")
    // The case sets metadata as a marker, and waits until the other nodes see it. Updates of a process's claim are
    // replicated in order, so those nodes then also have the process's timers.
    yield* onC.setMetadata("lost@c,b", "seen")
    for (const client of [onA, onB]) {
      yield* eventuallyThat(
        client.running().entry("lost@c,b"),
        (entry) => entry._tag === "Some" && entry.value.metadata === "seen",
        "its claim is known"
      )
    }
    yield* c.kill
    yield* awaitFoundOnNode([onA, onB], "lost@c,b", "b")
    yield* eventually(
      Effect.sync(() => fixture.eventLog.lines.some((line) => line.node === "b" && line.detail === "every")),
      "the repeated timer fires on b"
    )
    yield* awaitReceived(fixture, "lost@c,b", "later")
  }, { needs: ["kill"] }),

  define(2, "a timer wakes a passive process", function* ([a, b], fixture) {
    const clients = yield* fixture.hostAll([a, b], TimerSworm)
    for (const [i, name] of ["sleeping@a", "sleeping@b"].entries()) {
      yield* register(clients[0], name, 50)
      const passiveProbe = clients[i]!.client(Probe, name)
      yield* passiveProbe.Add({ by: 3 })
      yield* passiveProbe.After({ id: "wake", millis: 3000, what: "wake" })
      yield* fixture.eventLog.awaitCount("released", name, 1)
      yield* awaitReceived(fixture, name, "wake")
      yield* check(fixture.eventLog.count("acquired", name) >= 2, "it was started again")
      yield* equal(yield* countOf(fixture, clients[0], name), 3, "its state")
    }
  }),

  define(
    2,
    "timers end with their name: the next process of that name gets no message of them",
    function* ([a, b], fixture) {
      const [onA, onB] = yield* fixture.hostAll([a, b], TimerSworm)
      yield* register(onA, "ending@b")
      const deletedProbe = onB.client(Probe, "ending@b")
      yield* deletedProbe.Every({ id: "every", millis: 15, what: "every" })
      yield* awaitReceived(fixture, "ending@b", "every")
      yield* onA.unregister("ending@b")
      yield* awaitFoundOnNode([onA, onB], "ending@b", undefined)
      yield* register(onA, "ending@b")
      yield* awaitFoundOnNode([onB], "ending@b", "b")
      yield* deletedProbe.After({ id: "last", millis: 100, what: "last" })
      yield* awaitReceived(fixture, "ending@b", "last")
      yield* eventuallyEqual(deletedProbe.Heard(), ["last"], "what the new one has heard")
    }
  )
]
