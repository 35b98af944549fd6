// Followers whose fibers yield at any step, as busy ones do: meanwhile there is a new value, or they are interrupted.
import { assert, describe } from "@effect/vitest"
import { Effect, Exit, References, Schema, Stream } from "effect"
import { Process, View } from "@sworm/sworm"
import { FollowedViews } from "../../../../src/process/views/followedViews.ts"
import { LatestValue } from "../../../../src/process/views/latestValue.ts"
import { PublishedViews } from "../../../../src/process/views/publishedViews.ts"
import { openStream } from "../../../../src/util/effect/openStream.ts"
import { itVirtual } from "../../../support/virtualTime.ts"

const Game = Process.make("Game", { state: Schema.Int, protocol: [] })
const Turn = View.of(Game, "Turn", Schema.Int, (turn) => turn)

/** Yields until the condition holds; returns whether it does within 100 yields. */
const soon = Effect.fnUntraced(function* (condition: () => boolean) {
  for (let left = 100; left > 0 && !condition(); left--) yield* Effect.yieldNow
  return condition()
})

interface Reading {
  readonly stream: Stream.Stream<unknown, unknown>
  /** Called when the reader is at some step. */
  readonly then: (interrupt: () => void) => void
  readonly isRight: () => boolean
}

/** Reads a new stream for each step at which its reader may yield; returns the steps after which something is wrong. */
const atEachStep = Effect.fnUntraced(function* (make: () => Reading) {
  const wrong: Array<string> = []
  for (let operations = 2; operations < 25; operations++) {
    for (let yields = 0; yields < 12; yields++) {
      const { isRight, stream, then } = make()
      const reader = yield* Stream.runDrain(stream).pipe(
        Effect.provideService(References.MaxOpsBeforeYield, operations),
        Effect.forkChild
      )
      for (let n = 0; n < yields; n++) yield* Effect.yieldNow
      then(() => reader.interruptUnsafe())
      if (!(yield* soon(isRight))) wrong.push(`${operations} operations, ${yields} yields`)
      reader.interruptUnsafe()
    }
  }
  return wrong
})

describe("a follower whose fiber yields at any step", () => {
  itVirtual("gets the last value", () =>
    Effect.gen(function* () {
      const wrong = yield* atEachStep(() => {
        const latest = new LatestValue({ nowMs: () => 0, isJson: true })
        latest.set(1)
        let last: unknown
        const stream = Stream.fromPull(Effect.sync(() => latest.read(0, (value) => Exit.succeed(last = value))))
        return { stream, then: () => latest.set(2), isRight: () => last === 2 }
      })
      assert.deepStrictEqual(wrong, [])
    }))

  itVirtual("leaks no subscription on its own node if it is interrupted", () =>
    Effect.gen(function* () {
      const wrong = yield* atEachStep(() => {
        let open = 0
        const frames = openStream((onEnd) => {
          open++
          onEnd(() => open--)
          return Stream.concat(Stream.make({ all: 1 }), Stream.never)
        })
        const views = new FollowedViews({
          nowMs: () => 0,
          fork: Effect.runFork,
          rejectsStream: () => undefined,
          resolve: (_, name) => name,
          holderOf: () => undefined,
          open: () => Effect.succeed(frames)
        })
        const stream = views.follow({ sworm: "games", name: "one", timeoutMs: 1000 }, Turn, 20).values
        return { stream, then: (interrupt) => interrupt(), isRight: () => open === 0 }
      })
      assert.deepStrictEqual(wrong, [])
    }))

  itVirtual("leaks no subscription at the process if it is interrupted", () =>
    Effect.gen(function* () {
      const process = { name: "one", nowMs: () => 0, shownState: () => () => 5 }
      const wrong = yield* atEachStep(() => {
        const views = new PublishedViews(process, () => {}, (run) => run())
        const stream = openStream((onEnd) => views.open(Turn, 20, onEnd))
        return { stream, then: (interrupt) => interrupt(), isRight: () => views.isUnused }
      })
      assert.deepStrictEqual(wrong, [])
    }))
})
