// Events are created only if there are listeners, and no listener misses one.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Stream } from "effect"
import { Topic } from "../../../src/util/concurrency/topic.ts"

describe("a publish-subscribe topic", () => {
  it.effect("has subscribers while a stream of it runs, and delivers what is published meanwhile", () =>
    Effect.gen(function* () {
      const topic = yield* Topic.make<number>(16)
      assert.isFalse(topic.hasSubscribers)
      topic.publish(1)
      const two = yield* Effect.forkChild(Stream.runCollect(Stream.take(topic.stream, 2)))
      const all = yield* Effect.forkChild(Stream.runCollect(topic.stream))
      yield* Effect.yieldNow
      assert.isTrue(topic.hasSubscribers)
      topic.publish(2)
      topic.publish(3)
      assert.deepStrictEqual([...yield* Fiber.join(two)], [2, 3])
      assert.isTrue(topic.hasSubscribers, "one of two has ended")
      yield* Fiber.interrupt(all)
      assert.isFalse(topic.hasSubscribers)
    }))
})
