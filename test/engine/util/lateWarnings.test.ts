// Code that outlives its node still gets its warnings, and can't flood the log.
import { assert } from "@effect/vitest"
import { Clock, Effect, Logger } from "effect"
import { StoreFailures } from "../../../src/node/storeFailures.ts"
import { forkLogInScope, throttledWarnings } from "../../../src/util/log.ts"
import { StoreQueue } from "../../../src/util/pacing/storeQueue.ts"
import { itVirtual } from "../../support/virtualTime.ts"

/** Creates rate-limited warnings whose scope has closed. */
const afterClose = Effect.gen(function* () {
  const lines: Array<string> = []
  const logger = Logger.layer([Logger.make(({ message }) => void lines.push(String(message)))])
  const clock = yield* Clock.Clock
  const fork = yield* Effect.provide(Effect.scoped(forkLogInScope), logger)
  return { lines, warn: throttledWarnings(() => clock.currentTimeMillisUnsafe(), fork) }
})

itVirtual(
  "a burst of warnings after a node has shut down is summarized in the log at once",
  () =>
    Effect.gen(function* () {
      const { lines, warn } = yield* afterClose
      for (let count = 1; count <= 1000; count++) warn("loss", `loss ${count}`)
      yield* Effect.sleep(1)
      assert.deepStrictEqual(lines, ["loss 1", "loss 1000 (and 998 more like this, not logged)"])
    })
)

itVirtual(
  "warnings that keep coming after a node has shut down are rate-limited, and all are counted",
  () =>
    Effect.gen(function* () {
      const { lines, warn } = yield* afterClose
      for (let count = 0; count < 1000; count++) yield* Effect.delay(Effect.sync(() => warn("loss", "loss")), 5)
      yield* Effect.sleep("1 second")
      assert.isBelow(lines.length, 110)
      assert.strictEqual(lines.reduce((sum, line) => sum + 1 + Number(line.match(/\d+/)?.[0] ?? 0), 0), 1000)
    })
)

itVirtual("repeated store failures don't crowd other warnings out of the log", () =>
  Effect.gen(function* () {
    const { lines, warn } = yield* afterClose
    const queue = new StoreQueue(() => 0, () => {})
    const failures = new StoreFailures(() => 0, queue, (text, kind) => warn(kind, text))
    failures.report("snapshots", "the store has failed")
    warn("", "a row is damaged")
    failures.report("snapshots", "the store has failed")
    yield* Effect.sleep(1)
    assert.include(lines, "a row is damaged")
  }))
