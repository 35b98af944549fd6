/** Cases about clients that follow a view of a process with `snapshot: "eachCall"`. */
import { Effect, Fiber, type Scope, Stream } from "effect"
import { check, eventuallyEqual, fails, show } from "./assertions.ts"
import type { TestNode } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { makeJournalSworm, Text } from "./journals.ts"
import { FAILOVER_TIMEOUT_MS, groupWithJournals, type JournalFixture } from "./journalFixture.ts"

const define = groupWithJournals("views", makeJournalSworm("Followed"))

interface Follower {
  readonly seen: ReadonlyArray<ReadonlyArray<string>>
  readonly fiber: Fiber.Fiber<void, unknown>
}

const follow = (fixture: JournalFixture, node: TestNode, name: string): Effect.Effect<Follower, never, Scope.Scope> =>
  Effect.gen(function* () {
    const seen: Array<ReadonlyArray<string>> = []
    const values = fixture.on(node).follow(Text, name, { timeout: FAILOVER_TIMEOUT_MS })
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
    function* ([a, b, c], fixture) {
      const name = "followed@a,b"
      yield* fixture.register(a, name)
      yield* fixture.write(a, name, "first")
      const followers = [yield* follow(fixture, a, name), yield* follow(fixture, b, name)]
      yield* awaitAllSee(followers, ["first"])
      yield* fixture.move(name, c)
      yield* fixture.write(b, name, "moved")
      yield* awaitAllSee(followers, ["first", "moved"])
      // The call is made from node c, which is about to be killed, so that no retry of the call commits the line later.
      const hold = yield* fixture.hold("uncommitted", [c])
      yield* Effect.forkScoped(fixture.write(c, name, "uncommitted"))
      yield* hold.reached
      // The pause gives a faulty backend time to send the uncommitted line to the followers. A correct backend passes
      // with or without the pause.
      yield* Effect.sleep("100 millis")
      yield* c.kill
      yield* fixture.write(b, name, "taken over")
      yield* awaitAllSee(followers, ["first", "moved", "taken over"])
    },
    { needs: ["kill"] }
  ),

  define(
    2,
    "followers get Stopped after the last value of a process that ends, and later ones NotRegistered",
    function* ([a, b], fixture) {
      yield* fixture.register(a, "ending@b")
      const followers = [yield* follow(fixture, a, "ending@b"), yield* follow(fixture, b, "ending@b")]
      yield* awaitAllSee(followers, [])
      yield* fixture.write(a, "ending@b", "last")
      yield* fixture.on(a).unregister("ending@b")
      for (const { fiber } of followers) {
        yield* fails(
          Effect.timeout(Fiber.join(fiber), FAILOVER_TIMEOUT_MS),
          { code: "Stopped" },
          "the end of a follower"
        )
      }
      if (fixture.cluster.reliable) yield* awaitAllSee(followers, ["last"])
      yield* fails(
        Fiber.join((yield* follow(fixture, a, "ending@b")).fiber),
        { code: "NotRegistered" },
        "a later one"
      )
    }
  )
]
