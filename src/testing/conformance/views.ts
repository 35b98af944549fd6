/** Cases about clients that follow a view of a process with `snapshot: "eachCall"`. */
import { Effect, Fiber, type Scope, Stream } from "effect"
import { check, eventuallyEqual, fails, show } from "./check.ts"
import type { TestNode } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { journals, Text } from "./journals.ts"
import { FAILOVER_TIMEOUT_MS, groupWithJournals, type JournalStage } from "./journalStage.ts"

const define = groupWithJournals("views", journals("Followed"))

interface Follower {
  readonly seen: ReadonlyArray<ReadonlyArray<string>>
  readonly fiber: Fiber.Fiber<void, unknown>
}

const follow = (stage: JournalStage, node: TestNode, name: string): Effect.Effect<Follower, never, Scope.Scope> =>
  Effect.gen(function* () {
    const seen: Array<ReadonlyArray<string>> = []
    const values = stage.on(node).follow(Text, name, { timeout: FAILOVER_TIMEOUT_MS })
    const fiber = yield* Effect.forkScoped(Stream.runForEach(values, (lines) => Effect.sync(() => seen.push(lines))))
    return { seen, fiber }
  })

/**
 * Waits until the latest value of every follower equals `lines`. Asserts that each earlier value was a prefix of
 * `lines`, and that no value was shorter than the one before it.
 */
const awaitAllSee = (followers: ReadonlyArray<Follower>, lines: ReadonlyArray<string>): Effect.Effect<void, unknown> =>
  Effect.gen(function* () {
    for (const { seen } of followers) {
      yield* eventuallyEqual(Effect.sync(() => seen.at(-1)), lines, "the latest value of a follower")
      const isInOrder = seen.every((value, i) =>
        value.length >= (seen[i - 1]?.length ?? 0) && value.every((line, index) => line === lines[index])
      )
      yield* check(isInOrder, `a follower went back, or saw what was not committed: ${show(seen)}`)
    }
  })

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "followers stay with a process across a move and the loss of its node, and see only what is committed",
    function* ([a, b, c], stage) {
      const name = "followed@a,b"
      yield* stage.register(a, name)
      yield* stage.write(a, name, "first")
      const followers = [yield* follow(stage, a, name), yield* follow(stage, b, name)]
      yield* awaitAllSee(followers, ["first"])
      yield* stage.move(name, c)
      yield* stage.write(b, name, "moved")
      yield* awaitAllSee(followers, ["first", "moved"])
      // The call is made from node c, which is about to be killed, so that no retry of the call commits the line later.
      const hold = yield* stage.hold("uncommitted", [c])
      yield* Effect.forkScoped(stage.write(c, name, "uncommitted"))
      yield* hold.reached
      // The pause gives a faulty backend time to send the uncommitted line to the followers. A correct backend passes
      // with or without the pause.
      yield* Effect.sleep("100 millis")
      yield* c.kill
      yield* stage.write(b, name, "taken over")
      yield* awaitAllSee(followers, ["first", "moved", "taken over"])
    },
    { needs: ["kill"] }
  ),

  define(
    2,
    "followers get Stopped after the last value of a process that ends, and later ones NotRegistered",
    function* ([a, b], stage) {
      yield* stage.register(a, "ending@b")
      const followers = [yield* follow(stage, a, "ending@b"), yield* follow(stage, b, "ending@b")]
      yield* awaitAllSee(followers, [])
      yield* stage.write(a, "ending@b", "last")
      yield* stage.on(a).unregister("ending@b")
      for (const { fiber } of followers) {
        yield* fails(
          Effect.timeout(Fiber.join(fiber), FAILOVER_TIMEOUT_MS),
          { reason: "Stopped" },
          "the end of a follower"
        )
      }
      if (stage.cluster.reliable) yield* awaitAllSee(followers, ["last"])
      yield* fails(Fiber.join((yield* follow(stage, a, "ending@b")).fiber), { reason: "NotRegistered" }, "a later one")
    }
  )
]
