// The store of persisted queues, beside effect's own in memory.
import { assert, describe } from "@effect/vitest"
import { Clock, Duration, Effect, Fiber, Layer, Option, Schedule, Schema, type Scope } from "effect"
import { PersistedQueue } from "effect/persistence"
import { itVirtual } from "../../support/virtualTime.ts"
import { layerSworm } from "./engines.ts"

type Queue = PersistedQueue.PersistedQueue<string>
type Services = PersistedQueue.PersistedQueueFactory | PersistedQueue.PersistedQueueStore

const stores: Readonly<Record<string, Layer.Layer<Services>>> = {
  Sworm: layerSworm(),
  layerStoreMemory: Layer.provideMerge(PersistedQueue.layer, PersistedQueue.layerStoreMemory)
}

const open = (name: string) =>
  PersistedQueue.make({ name, schema: Schema.String, maxAttempts: 3, retrySchedule: Schedule.spaced("5 seconds") })

const next = (queue: Queue) => queue.take((value, { attempts }) => Effect.succeed(`${value} ${attempts}`))
const isEmpty = (queue: Queue) => Effect.map(Effect.timeoutOption(next(queue), "70 seconds"), Option.isNone)

for (const [name, layer] of Object.entries(stores)) {
  const withQueue = (title: string, test: (queue: Queue) => Effect.fn.Return<void, unknown, Services | Scope.Scope>) =>
    itVirtual(
      title,
      () => Effect.provide(Effect.scoped(Effect.flatMap(open("mail"), (queue) => Effect.gen(() => test(queue)))), layer)
    )

  describe(`a queue on ${name}`, () => {
    withQueue("gives each item to one worker, the oldest first, and none of another queue", function* (queue) {
      yield* (yield* open("mail/other")).offer("other")
      for (const value of ["c", "a", "b"]) yield* Effect.delay(queue.offer(value, { id: value }), 5)
      assert.deepStrictEqual(yield* Effect.replicateEffect(next(queue), 3), ["c 1", "a 1", "b 1"])
      assert.isTrue(yield* isEmpty(queue))
    })

    withQueue("ignores a duplicate id until a cleanup", function* (queue) {
      yield* Effect.andThen(queue.offer("first", { id: "x" }), queue.offer("second", { id: "x" }))
      assert.strictEqual(yield* next(queue), "first 1")
      yield* queue.offer("third", { id: "x" })
      assert.isTrue(yield* isEmpty(queue))
      const { cleanup } = yield* PersistedQueue.PersistedQueueStore
      yield* cleanup({ timeToLive: Duration.minutes(1), failedTimeToLive: undefined })
      yield* queue.offer("fourth", { id: "x" })
      assert.strictEqual(yield* next(queue), "fourth 1")
      yield* queue.offer("fifth", { id: "x", deduplicate: "untilExecuted" })
      assert.strictEqual(yield* next(queue), "fifth 1")
    })

    withQueue("delays an item", function* (queue) {
      const sinceMs = yield* Clock.currentTimeMillis
      yield* queue.offer("late", { delay: "50 seconds" })
      assert.strictEqual(yield* next(queue), "late 1")
      assert.closeTo((yield* Clock.currentTimeMillis) - sinceMs, 51_000, 1000)
    })

    withQueue("retries a failed item up to maxAttempts", function* (queue) {
      yield* queue.offer("bad")
      const failing = Effect.flip(queue.take((_, { attempts }) => Effect.fail(attempts)))
      assert.deepStrictEqual(yield* Effect.replicateEffect(failing, 3), [1, 2, 3])
      assert.isTrue(yield* isEmpty(queue))
    })

    withQueue("leaves an item with a slow worker, and counts no attempt that is interrupted", function* (queue) {
      yield* queue.offer("slow")
      const worker = yield* Effect.forkChild(queue.take(() => Effect.never))
      yield* Effect.sleep(1000)
      assert.isTrue(yield* isEmpty(queue))
      yield* Fiber.interrupt(worker)
      assert.strictEqual(yield* next(queue), "slow 1")
    })

    withQueue("skips an item that doesn't fit its schema", function* (queue) {
      yield* (yield* PersistedQueue.make({ name: "mail", schema: Schema.Int })).offer(1)
      yield* Effect.delay(queue.offer("fits"), 5)
      assert.strictEqual(yield* next(queue), "fits 1")
      assert.isTrue(yield* isEmpty(queue))
    })
  })
}
