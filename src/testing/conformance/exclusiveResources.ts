/** Cases about acquired resources, which only one instance of a process may have open at a time. */
import { Effect } from "effect"
import { equal, eventuallySucceeds, eventuallyThat } from "./assertions.ts"
import type { ConformanceCase } from "./Harness.ts"
import { crash, group, makeProbeSworm, Probe, withRetries } from "./probeFixture.ts"

const define = group("holding")

const delay = () => Effect.sleep("50 millis")

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "a process's resource is closed before it is opened elsewhere: after a move, a crash, or a leave",
    function* ([a, b, c], fixture) {
      const sworm = makeProbeSworm("Holding", { redistribution: "passive" })
      const behaviour = { holds: { refuses: () => false }, release: delay }
      const [onA, , onC] = yield* fixture.hostAll([a, b, c], sworm, behaviour)
      const name = "one@a,b,c"
      const probe = onC.client(Probe, name, { timeout: "20 seconds" })
      yield* onA.register(name, Probe, { start: 1 })
      yield* withRetries(fixture, probe.Add({ by: 1 }))
      yield* eventuallySucceeds(a.handoff.move(sworm.key, name, "b"), "it moves")
      yield* equal(yield* withRetries(fixture, probe.Where()), "b", "where it is")
      yield* equal(yield* withRetries(fixture, probe.Get()), 2, "its state after the move")
      yield* crash(onC, name)
      yield* equal(yield* withRetries(fixture, probe.Get()), 2, "its state after a crash")
      yield* b.stop
      yield* eventuallyThat(withRetries(fixture, probe.Where()), (node) => node !== "b", "it has left b")
      yield* equal(fixture.eventLog.maxOpenInstances(name), 1, `open at once: ${fixture.eventLog.of(name)}`)
    }
  ),

  define(
    3,
    "a process continues on a third node with its state if the target of its move can't open its resource",
    function* ([a, b, c], fixture) {
      const sworm = makeProbeSworm("Refused", { redistribution: "passive" })
      const [onA, , onC] = yield* fixture.hostAll([a, b, c], sworm, { holds: { refuses: (node) => node === "b" } })
      const name = "one@a"
      const probe = onC.client(Probe, name, { timeout: "20 seconds" })
      yield* onA.register(name, Probe, { start: 7 })
      yield* eventuallySucceeds(a.handoff.move(sworm.key, name, "b"), "it moves")
      yield* equal(yield* withRetries(fixture, probe.Get()), 7, "its state")
      yield* equal(yield* withRetries(fixture, probe.Where()), "a", "where it is")
      yield* equal(fixture.eventLog.maxOpenInstances(name), 1, `open at once: ${fixture.eventLog.of(name)}`)
    }
  )
]
