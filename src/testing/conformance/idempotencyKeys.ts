/**
 * Cases about messages with an idempotency key. The processes are not durable, so the saved responses survive the loss
 * of a node only on replicas.
 */
import { Effect, Fiber } from "effect"
import { equal } from "./assertions.ts"
import type { TestNode } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { makeJournalSworm } from "./journals.ts"
import { groupWithJournals } from "./journalFixture.ts"

const define = groupWithJournals("keys", makeJournalSworm("Keyed"))

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "calls with one key from all nodes are executed once, and all get the first result or error",
    function* (nodes, fixture) {
      const [a, b] = nodes
      yield* fixture.register(a, "keyed@b")
      const callExpectForError = (node: TestNode): Effect.Effect<unknown, unknown> =>
        Effect.flip(fixture.call(node, "keyed@b", (journal) => journal.Expect({ line: "once" })))
      yield* equal(yield* callExpectForError(a), "missing", "the first error")
      const responses = yield* Effect.forEach([...nodes, ...nodes], (node) => fixture.write(node, "keyed@b", "once"), {
        concurrency: "unbounded"
      })
      yield* equal(responses, [1, 1, 1, 1, 1, 1], "the answers")
      for (const node of nodes) yield* equal(yield* callExpectForError(node), "missing", "the error of a repeated key")
      yield* equal(yield* fixture.read(b, "keyed@b"), ["once"], "its lines")
    }
  ),

  define(3, "keyed answers move with their process, also when its node leaves", function* ([a, b, c], fixture) {
    const name = "moving@a,b"
    const lines: Array<string> = []
    yield* fixture.register(a, name)
    for (const relocation of [fixture.move(name, b), fixture.move(name, c), c.stop]) {
      lines.push(`line ${lines.length + 1}`)
      yield* fixture.write(a, name, lines.at(-1)!)
      yield* relocation
      for (const [i, line] of lines.entries()) yield* equal(yield* fixture.write(b, name, line), i + 1, `"${line}"`)
    }
    yield* equal(yield* fixture.read(a, name), lines, "its lines")
  }),

  define(
    3,
    "keyed answers survive the loss of their node, and a call that was running there commits once",
    function* ([a, b, c], fixture) {
      const name = "lost@c,b"
      yield* fixture.register(a, name)
      yield* fixture.write(a, name, "answered")
      const hold = yield* fixture.hold("running", [c])
      const runningCall = yield* Effect.forkChild(fixture.write(a, name, "running"))
      yield* hold.reached
      yield* c.kill
      yield* equal(yield* Fiber.join(runningCall), 2, "the answer to the running call")
      yield* equal(yield* fixture.write(b, name, "answered"), 1, "the answer from before the loss")
      yield* equal(yield* fixture.write(b, name, "running"), 2, "the answer to its repetition")
      yield* equal(yield* fixture.read(a, name), ["answered", "running"], "its lines")
    },
    { needs: ["kill"] }
  )
]
