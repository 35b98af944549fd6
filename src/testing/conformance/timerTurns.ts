/**
 * Cases about the timers of processes with `snapshot: "eachCall"`. A timer may fire more than once, but exactly one of
 * its turns commits.
 */
import { Effect } from "effect"
import { equal, eventually, eventuallyThat } from "./assertions.ts"
import type { TestNode } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { makeJournalSworm } from "./journals.ts"
import { groupWithJournals } from "./journalFixture.ts"

const define = groupWithJournals("timers' turns", makeJournalSworm("TimerTurns"))

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "a chain of timers skips and repeats no turn across moves and the loss of a node",
    function* ([a, b, c], fixture) {
      const name = "counting@a,b"
      const assertStillCounting = (node: TestNode): Effect.Effect<void, unknown> =>
        Effect.gen(function* () {
          const lineCountBefore = (yield* fixture.read(node, name)).length
          yield* eventuallyThat(fixture.read(node, name), ({ length }) => length > lineCountBefore + 1, "it counts on")
          const lines = yield* fixture.read(node, name)
          yield* equal(lines, lines.map((_, step) => `${step}`), "its steps")
        })
      yield* fixture.register(a, name)
      yield* fixture.call(a, name, (journal) => journal.Count({ step: 0 }))
      for (const node of [b, c]) {
        yield* fixture.move(name, node)
        yield* assertStillCounting(node)
      }
      yield* c.kill
      yield* assertStillCounting(b)
    },
    { needs: ["kill"] }
  ),

  define(
    3,
    "a timer whose node is lost during its turn fires again, and one that has committed does not",
    function* ([a, b, c], fixture) {
      const name = "lost@c,b"
      const noteAfter = (node: TestNode, line: string): Effect.Effect<void, unknown> =>
        fixture.call(node, name, (journal) => journal.NoteAfter({ line, millis: 50 }))
      const hold = yield* fixture.hold("running", [c])
      yield* fixture.register(a, name)
      yield* noteAfter(c, "committed")
      yield* fixture.awaitLines(a, name, ["committed"])
      yield* noteAfter(c, "running")
      yield* hold.reached
      yield* c.kill
      yield* fixture.awaitLines(a, name, ["committed", "running"])
      // A further timer appends the line "last". If an earlier timer had committed twice, its line would appear twice
      // before "last".
      yield* noteAfter(b, "last")
      yield* fixture.awaitLines(b, name, ["committed", "running", "last"])
    },
    { needs: ["kill"] }
  ),

  define(2, "a timer whose handler dies commits nothing, and fires again", function* ([a], fixture) {
    let firingCount = 0
    fixture.intercept("due", () => ++firingCount === 1 ? Effect.die(new Error("crash on purpose")) : Effect.void)
    yield* fixture.register(a, "dying@b")
    yield* fixture.call(a, "dying@b", (journal) => journal.NoteAfter({ line: "due", millis: 20 }))
    yield* eventually(Effect.sync(() => firingCount === 2), "it fires again")
    yield* equal(yield* fixture.read(a, "dying@b"), ["due"], "its lines")
  })
]
