// Once a node has started, a fiber keeps nothing for its past waits. Deno needs `src/util/effect/denoInternals.ts` for that.
import { assert, beforeAll, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { AsyncLocalStorage, AsyncResource, executionAsyncResource } from "node:async_hooks"
import { Memory } from "@sworm/sworm"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import { usedBytes } from "../support/heap.ts"

const WAITS = 20_000
/** A leak grows in every interval, whereas a single allocation of the runtime or of another test affects only one. */
const INTERVALS = 3
const user = new AsyncLocalStorage<number>()
const wait = Effect.callback<void>((resume) => queueMicrotask(() => resume(Effect.void)))
const startNode = () => Effect.runPromise(Effect.scoped(Effect.asVoid(Layer.build(Memory.layer))))

beforeAll(startNode)

/** Each shape runs a step, and then the next one, without end. */
const shapes: Record<string, (step: Effect.Effect<void>) => Effect.Effect<unknown>> = {
  "one fiber": (step) => Effect.forever(step),
  "a fiber that changes its context": (step) => Effect.forever(Effect.map(step, () => user.enterWith(0))),
  "fibers that each start the next": function next(step): Effect.Effect<void> {
    return Effect.map(step, () => void user.run(0, () => Effect.runFork(next(step))))
  }
}

it.each(Object.keys(shapes))("the waits of %s leave nothing in the heap", async (shape) => {
  let waits = 0
  const sizes: Array<number> = []
  await new Promise<void>((done) =>
    Effect.runFork(shapes[shape]!(Effect.suspend(() => {
      if (waits++ % WAITS === 0) sizes.push(usedBytes())
      if (sizes.length <= INTERVALS) return wait
      done()
      return Effect.interrupt
    })))
  )
  const growth = Math.min(...sizes.slice(1).map((size, at) => size - sizes[at]!))
  assert.isBelow(growth / WAITS, 100)
})

it("each fiber keeps its own context, and its changes to it", async () => {
  const look = Effect.map(wait, () => user.getStore())
  const looks = (id: number) => Effect.all([look, Effect.andThen(Effect.sync(() => user.enterWith(-id)), look), look])
  const seen = await Promise.all([1, 2].map((id) => user.run(id, () => Effect.runPromise(looks(id)))))
  assert.deepStrictEqual(seen, [[1, -1, -1], [2, -2, -2]])
})

it("an AsyncResource that is not Effect's still runs in its own scope", () => {
  const resource = new AsyncResource("other")
  // Bun doesn't implement `executionAsyncResource`.
  if (currentRuntimeName !== "bun") assert.strictEqual(resource.runInAsyncScope(executionAsyncResource), resource)
  assert.strictEqual(
    resource.runInAsyncScope(
      function (this: number, more: number) {
        return this + more
      },
      1,
      2
    ),
    3
  )
})

it("a second node does not patch AsyncResource again", async () => {
  const { runInAsyncScope } = AsyncResource.prototype
  await startNode()
  assert.strictEqual(AsyncResource.prototype.runInAsyncScope, runInAsyncScope)
})
