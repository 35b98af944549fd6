/** Cases about timers. */
import { Clock, Effect } from "effect"
import { check, equal, eventually, eventuallyEqual, eventuallyThat, failure } from "./check.ts"
import type { ConformanceCase } from "./Harness.ts"
import { awaitFoundOn, countOf, crash, group, Probe, probes, type ProbesClient, type Stage } from "./probes.ts"

const define = group("timers")

const Timed = probes("Timed", { restartLimit: { max: 10, within: "1 minute" } })
/** This sworm doesn't rebalance, so its processes stay on the node to which a case has moved them. */
const Sent = probes("TimedSent", { redistribution: "passive" })

/** A delay that is longer than any case takes. */
const NEVER_MS = 3_600_000

/** Returns the timer messages that a process has received, on any node. */
const receivedBy = (stage: Stage, name: string): ReadonlyArray<string> => stage.diary.details("heard", name)

const awaitReceived = (stage: Stage, name: string, what: string, times = 1): Effect.Effect<void, unknown> => {
  const all = (): ReadonlyArray<string> => receivedBy(stage, name)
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
    function* ([a, b], stage) {
      const [onA, onB] = yield* stage.hostAll([a, b], Timed)
      yield* register(onA, "timed@b")
      const timed = onB.client(Probe, "timed@b")
      const now = yield* Clock.currentTimeMillis
      yield* timed.After({ id: "after", millis: 20, what: "after" })
      yield* timed.At({ id: "at", atMs: now + 30, what: "at" })
      yield* timed.At({ id: "past", atMs: now - 60_000, what: "past" })
      yield* timed.Every({ id: "every", millis: 15, what: "every" })
      yield* timed.After({ id: "never", millis: NEVER_MS, what: "never" })
      yield* awaitReceived(stage, "timed@b", "every", 4)
      for (const what of ["after", "at", "past"]) yield* awaitReceived(stage, "timed@b", what)
      yield* timed.Cancel({ id: "every" })
      yield* timed.Cancel({ id: "every" })
      yield* timed.Cancel({ id: "never" })
      const before = receivedBy(stage, "timed@b").length
      // This timer fires after all timers that were due earlier.
      yield* timed.After({ id: "last", millis: 60, what: "last" })
      yield* awaitReceived(stage, "timed@b", "last")
      const all = receivedBy(stage, "timed@b")
      yield* equal(all.slice(before), ["last"], "heard after they were cancelled")
      for (const oneTimeMessage of ["after", "at", "past"]) {
        yield* equal(all.filter((what) => what === oneTimeMessage).length, 1, `how often "${oneTimeMessage}" was heard`)
      }
      yield* equal(yield* timed.Heard(), all, "what its state has")
    }
  ),

  define(
    1,
    "two timers with one id replace each other, and the id is the message's tag by default",
    function* ([a], stage) {
      const [client] = yield* stage.hostAll([a], Timed)
      yield* register(client, "one")
      const item = client.client(Probe, "one")
      yield* item.After({ id: "same", millis: NEVER_MS, what: "never" })
      yield* item.After({ id: "same", millis: 10, what: "second" })
      yield* awaitReceived(stage, "one", "second")
      yield* item.Soon({ millis: NEVER_MS, what: "never" })
      yield* item.After({ id: "Hear", millis: 10, what: "by its tag" })
      yield* awaitReceived(stage, "one", "by its tag")
      yield* item.Every({ id: "turns", millis: 10, what: "every" })
      yield* awaitReceived(stage, "one", "every")
      yield* item.After({ id: "turns", millis: 10, what: "no longer" })
      yield* awaitReceived(stage, "one", "no longer")
      const count = receivedBy(stage, "one").length
      yield* item.After({ id: "last", millis: 50, what: "last" })
      yield* awaitReceived(stage, "one", "last")
      yield* equal(receivedBy(stage, "one").slice(count), ["last"], "what was heard since")
    }
  ),

  define(2, "a process can have 64 timers, and setting another one is a defect", function* ([a, b], stage) {
    const [onA, onB] = yield* stage.hostAll([a, b], Timed)
    for (const [name, client] of [["full@a", onA], ["full@b", onB]] as const) {
      yield* register(onA, name)
      const full = client.client(Probe, name, { timeout: "20 seconds" })
      yield* full.Fill({ count: 64 })
      // Setting the same timers again adds no timers.
      yield* full.Fill({ count: 64 })
      const error = yield* Effect.flip(full.After({ id: "one more", millis: 10, what: "one more" }))
      yield* equal(error.reason, "Crashed", "one more")
      yield* check(error.detail.includes("64"), `why: ${error.detail}`)
      yield* stage.diary.awaitCount("serves", name, 2)
      // The timers have survived the crash, so one has to be cancelled to make room.
      yield* full.Cancel({ id: "7" })
      yield* full.After({ id: "instead", millis: 10, what: "instead" })
      yield* awaitReceived(stage, name, "instead")
      yield* equal(receivedBy(stage, name), ["instead"], "heard")
    }
  }),

  define(2, "timers survive a crash, on any node", function* ([a, b], stage) {
    const clients = yield* stage.hostAll([a, b], Timed)
    for (const [i, name] of ["crashing@a", "crashing@b"].entries()) {
      yield* register(clients[0], name)
      const crashing = clients[i]!.client(Probe, name)
      yield* crashing.Every({ id: "every", millis: 15, what: "every" })
      yield* crashing.After({ id: "later", millis: 300, what: "later" })
      yield* awaitReceived(stage, name, "every")
      yield* crash(clients[i]!, name)
      yield* stage.diary.awaitCount("serves", name, 2)
      const before = receivedBy(stage, name).length
      yield* awaitReceived(stage, name, "every", before + 2)
      yield* awaitReceived(stage, name, "later")
      yield* equal(receivedBy(stage, name).filter((what) => what === "later").length, 1, "how often")
    }
  }),

  define(2, "timers move with their process, and fire on the new node only", function* ([a, b], stage) {
    const [onA] = yield* stage.hostAll([a, b], Sent)
    yield* register(onA, "moving@a")
    const moving = onA.client(Probe, "moving@a", { timeout: "20 seconds" })
    yield* moving.Every({ id: "every", millis: 15, what: "every" })
    yield* moving.After({ id: "later", millis: 200, what: "later" })
    yield* awaitReceived(stage, "moving@a", "every")
    yield* a.handoff.move("conformance/TimedSent", "moving@a", "b")
    const from = stage.diary.lines.length
    yield* awaitReceived(stage, "moving@a", "later")
    yield* awaitReceived(stage, "moving@a", "every", receivedBy(stage, "moving@a").length + 3)
    const laterEvents = stage.diary.lines.slice(from).filter(({ what }) => what === "heard")
    yield* check(laterEvents.every(({ node }) => node === "b"), "what is heard since the move is heard on b")
    const all = yield* moving.Heard()
    yield* equal(all.filter((what) => what === "later").length, 1, "how often the one-time timer was heard")
  }, { needs: ["reliable"] }),

  define(3, "timers start again on another node when theirs is killed", function* ([a, b, c], stage) {
    const [onA, onB, onC] = yield* stage.hostAll([a, b, c], Timed)
    yield* register(onA, "lost@c,b")
    const lost = onC.client(Probe, "lost@c,b")
    yield* lost.After({ id: "later", millis: 200, what: "later" })
    yield* lost.Every({ id: "every", millis: 15, what: "every" })
    yield* awaitReceived(stage, "lost@c,b", "every")
    // The changes of a name are replicated in order, so a node that sees this metadata also has the timers.
    yield* onC.setMetadata("lost@c,b", "seen")
    for (const client of [onA, onB]) {
      yield* eventuallyThat(
        client.entry("lost@c,b"),
        (entry) => entry._tag === "Some" && entry.value.metadata === "seen",
        "its claim is known"
      )
    }
    yield* c.kill
    yield* awaitFoundOn([onA, onB], "lost@c,b", "b")
    yield* eventually(
      Effect.sync(() => stage.diary.lines.some((line) => line.node === "b" && line.detail === "every")),
      "the repeated timer fires on b"
    )
    yield* awaitReceived(stage, "lost@c,b", "later")
  }, { needs: ["kill"] }),

  define(2, "a timer wakes a passive process", function* ([a, b], stage) {
    const clients = yield* stage.hostAll([a, b], Timed)
    for (const [i, name] of ["sleeping@a", "sleeping@b"].entries()) {
      yield* register(clients[0], name, 50)
      const sleeping = clients[i]!.client(Probe, name)
      yield* sleeping.Add({ by: 3 })
      yield* sleeping.After({ id: "wake", millis: 3000, what: "wake" })
      yield* stage.diary.awaitCount("released", name, 1)
      yield* awaitReceived(stage, name, "wake")
      yield* check(stage.diary.count("acquired", name) >= 2, "it was started again")
      yield* equal(yield* countOf(stage, clients[0], name), 3, "its state")
    }
  }),

  define(
    2,
    "timers end with their name: the next process of that name gets no message of them",
    function* ([a, b], stage) {
      const [onA, onB] = yield* stage.hostAll([a, b], Timed)
      yield* register(onA, "ending@b")
      const ending = onB.client(Probe, "ending@b")
      yield* ending.Every({ id: "every", millis: 15, what: "every" })
      yield* awaitReceived(stage, "ending@b", "every")
      yield* onA.unregister("ending@b")
      yield* awaitFoundOn([onA, onB], "ending@b", undefined)
      yield* register(onA, "ending@b")
      yield* awaitFoundOn([onB], "ending@b", "b")
      yield* ending.After({ id: "last", millis: 100, what: "last" })
      yield* awaitReceived(stage, "ending@b", "last")
      yield* eventuallyEqual(ending.Heard(), ["last"], "what the new one has heard")
    }
  )
]
