// Advice for programs that lack a layer, or build one repeatedly.
import { assert, describe, it } from "@effect/vitest"
import { Cause, Context, Effect, Exit, Layer, Logger, Option } from "effect"
import { Membership, Memory, Process, Registry, Supervisor, Sworm } from "@sworm/sworm"
import { makeRebuildWarning } from "../../../src/util/options/rebuildWarning.ts"
import { itVirtual } from "../../support/virtualTime.ts"

const Cup = Process.make("Cup", { protocol: [] })
class Cups extends Sworm.Service<Cups>()("Cups", { processes: [Cup] }) {}

describe("a missing service", () => {
  const cases: ReadonlyArray<readonly [Context.Key<unknown, unknown>, RegExp]> = [
    [Registry.Registry, /^Service not found: sworm\/Registry\. .*Memory\.layer, Gossip\.layer\(\)/],
    [Supervisor.Supervisor, /^Service not found: sworm\/Supervisor\. .*Memory\.layer/],
    [Membership.Membership, /^Service not found: sworm\/Membership\. .*Memory\.layer/],
    [Cups, /^Service not found: Cups\. .*`layer`, or its `layerClient`/]
  ] as never
  for (const [key, advice] of cases) {
    it.effect(`causes an error that says what to provide (${key.key})`, () =>
      Effect.gen(function* () {
        // without the types, as an untyped program does
        const asked = Effect.flatMap(key as unknown as Effect.Effect<unknown>, Effect.succeed)
        const exit = yield* Effect.exit(asked)
        assert.isTrue(Exit.isFailure(exit))
        assert.match((Cause.squash((exit as Exit.Failure<never, never>).cause) as Error).message, advice)
        assert.isTrue(Option.isNone(yield* Effect.serviceOption(key)))
      }))
  }

  itVirtual("is not reported if the service is there", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* (yield* Cups).running().count(), 0)
      assert.strictEqual(yield* (yield* Registry.Registry).running!("Cups").count(), 0)
    }).pipe(Effect.provide(Cups.layerClient.pipe(Layer.provideMerge(Memory.layerTest)))))
})

it.effect("a layer that is built for each request is reported once", () => {
  const lines: Array<string> = []
  const log = Logger.layer([Logger.make(({ message }) => void lines.push(String(message)))])
  const built = makeRebuildWarning("Memory.layer")
  return Effect.gen(function* () {
    yield* built
    yield* built
    assert.deepStrictEqual(lines, [])
    for (let request = 0; request < 5; request++) yield* built
    assert.lengthOf(lines, 1)
    assert.match(lines[0]!, /^Memory\.layer has been built 3 times.*ManagedRuntime.*TestCluster/)
  }).pipe(Effect.provide(log))
})
