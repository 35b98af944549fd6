// Options and sizes at their limits: what can't be sent to other nodes is refused, without further effects.
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Option } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"
import {
  nodeOf,
  Stage,
  startCluster,
  type TestNode,
  Thing,
  type ThingsClient,
  thingsOf,
  until,
  within
} from "../support.ts"

const pair = Effect.suspend(() => startCluster(thingsOf(new Stage()), ["a", "b"]))

/** Checks that a registration of one node still reaches the other. */
const replicates = (from: TestNode<ThingsClient>, to: TestNode<ThingsClient>, name: string) =>
  Effect.gen(function* () {
    yield* within(`"${from.id}" registers`, from.things.register(name, Thing, { start: 3 }))
    yield* until(`"${to.id}" learns of it`, Effect.map(nodeOf(to, name), (node) => node !== undefined))
    assert.strictEqual(yield* to.things.client(Thing, name).Get(), 3)
  })

const crash = (node: TestNode<ThingsClient>, name: string, bytes = 4) =>
  Effect.flip(node.things.client(Thing, name).Crash({ bytes }))

describe("numbers in the options of a registration or a call", () => {
  itVirtual("allow an infinite restartLimit and mailboxCapacity, on any node", () => {
    const test = Effect.gen(function* () {
      const { a, b } = yield* pair
      const restartLimit = { max: Infinity, within: "1 hour" } as const
      for (const name of ["one@a", "two@b"]) {
        const options = { restartLimit, mailboxCapacity: Infinity }
        yield* within("it registers", a.things.register(name, Thing, { start: 1 }, options))
        // more often than the default allows
        for (let i = 0; i < 6; i++) {
          yield* crash(a, name)
          assert.strictEqual(yield* a.things.client(Thing, name).Get(), 1)
        }
      }
      yield* replicates(a, b, "three@a")
      // takeovers keep the options of a process
      yield* b.kill
      yield* until("it is taken over", Effect.map(nodeOf(a, "two@b"), (node) => node === "a"))
      for (let i = 0; i < 6; i++) {
        yield* crash(a, "two@b")
        assert.strictEqual(yield* a.things.client(Thing, "two@b").Get(), 1)
      }
    })
    return Effect.scoped(test)
  })

  const bad = [
    { restartLimit: { max: NaN, within: "1 second" } },
    { restartLimit: { max: -1, within: "1 second" } },
    { restartLimit: { max: 2.5, within: "1 second" } },
    { mailboxCapacity: NaN },
    { mailboxCapacity: -1 },
    { mailboxCapacity: 0.5 },
    { lease: Duration.infinity },
    { lease: 0 }
  ] as const

  itVirtual("fail with InvalidInput if they are invalid, and nothing is registered", () => {
    const test = Effect.gen(function* () {
      const { a, b } = yield* pair
      for (const name of ["one@a", "two@b"]) {
        for (const options of bad) {
          const error = yield* within(
            "it is refused",
            Effect.flip(a.things.register(name, Thing, { start: 1 }, options))
          )
          assert.strictEqual(error._tag, "InvalidInput", `${JSON.stringify(options)}: ${error.message}`)
        }
        assert.isTrue(Option.isNone(yield* a.things.running().whereis(name)))
      }
      for (const lease of [Duration.infinity, 0]) {
        const error = yield* within("it is refused", Effect.flip(Effect.scoped(a.things.adopt("three", { lease }))))
        assert.strictEqual(error._tag, "InvalidInput", error.message)
      }
      yield* replicates(a, b, "four@a")
    })
    return Effect.scoped(test)
  })

  itVirtual("allow an infinite timeout of a call", () => {
    const test = Effect.gen(function* () {
      const { a } = yield* pair
      for (const name of ["one@a", "two@b"]) {
        yield* a.things.register(name, Thing, { start: 1 })
        const call = a.things.client(Thing, name, { timeout: Duration.infinity }).Get()
        assert.strictEqual(yield* within("it is answered", call), 1)
      }
    })
    return Effect.scoped(test)
  })
})

describe("values that are too large for a frame", () => {
  itVirtual("a timer's payload is rejected, and its node can still replicate registrations", () => {
    const test = Effect.gen(function* () {
      const { a, b } = yield* pair
      yield* a.things.register("one@a", Thing, { start: 1 })
      const error = yield* Effect.flip(a.things.client(Thing, "one@a").Remember({ bytes: 1_500_000 }))
      assert.strictEqual(error.reason, "Crashed")
      assert.include(error.detail, "timer")
      yield* replicates(a, b, "two@a")
      assert.strictEqual(yield* b.things.client(Thing, "one@a").Get(), 1)
    })
    return Effect.scoped(test)
  })

  itVirtual("a crash message is truncated, and all nodes learn which process has failed permanently", () => {
    const test = Effect.gen(function* () {
      const { a, b } = yield* startCluster(thingsOf(new Stage(), { snapshot: false }), ["a", "b"])
      yield* a.things.register("one@a", Thing, { start: 1 }, { restartLimit: { max: 0, within: "1 hour" } })
      yield* within("the call ends", crash(a, "one@a", 2_000_000))
      for (const { things } of [a, b]) {
        yield* until("it is listed", Effect.map(things.givenUp, (all) => all.length === 1))
        const [givenUp] = yield* things.givenUp
        assert.include(givenUp?.detail, "xxxx")
      }
      yield* replicates(a, b, "two@a")
      assert.isTrue(Option.isNone(yield* b.things.running().whereis("one@a")))
    })
    return Effect.scoped(test)
  })
})
