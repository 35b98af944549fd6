// Several discovery sources combined: a failed, slow or forgetful one removes no addresses.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Queue, Stream } from "effect"
import { TestClock } from "effect/testing"
import { from, type Source, SourceError } from "@sworm/sworm/discovery"
import { logged } from "../../support/logged.ts"

/** A source that returns what the test sets. */
const puppet = (name: string, ...first: ReadonlyArray<string>) => {
  const state: { says: ReadonlyArray<string> | string | "nothing" } = { says: first }
  const look = Effect.suspend((): Effect.Effect<ReadonlyArray<string>, SourceError> =>
    state.says === "nothing"
      ? Effect.never
      : typeof state.says === "string"
      ? Effect.fail(new SourceError({ source: name, detail: state.says }))
      : Effect.succeed(state.says)
  )
  return { state, source: { name, look } satisfies Source }
}

describe("[P70] several sources of addresses", () => {
  it.effect("return all their addresses without duplicates", () =>
    Effect.gen(function* () {
      const { addresses } = yield* from(
        puppet("a", "x:1", "y:1").source,
        Effect.succeed(puppet("b", "y:1", "z:1").source)
      )
      assert.deepStrictEqual(yield* addresses, ["x:1", "y:1", "z:1"])
    }))

  it.effect("keep the last addresses of a failing source, and log the failure once", () =>
    Effect.gen(function* () {
      const [a, b] = [puppet("a", "x:1"), puppet("b", "y:1")]
      const { addresses } = yield* from(a.source, b.source)
      const { effect, lines } = logged(addresses)
      assert.deepStrictEqual(yield* effect, ["x:1", "y:1"])
      a.state.says = "it is\nbroken"
      for (let times = 0; times < 3; times++) assert.deepStrictEqual(yield* effect, ["x:1", "y:1"])
      assert.deepStrictEqual(lines, [
        "a cannot list the nodes: it is\\nbroken; its last 1 addresses stay in use"
      ])
      a.state.says = "another reason"
      yield* effect
      a.state.says = ["z:1"]
      assert.deepStrictEqual(yield* effect, ["z:1", "y:1"])
      assert.deepStrictEqual(lines.slice(1).map((line) => line.slice(0, 36)), [
        "a cannot list the nodes: another rea",
        "a lists the nodes again"
      ])
      // an empty list is a result, too
      a.state.says = []
      assert.deepStrictEqual(yield* effect, ["y:1"])
    }))

  it.effect("log each outage and each recovery once", () =>
    Effect.gen(function* () {
      const { source, state } = puppet("a")
      const { effect, lines } = logged((yield* from(source)).addresses)
      for (const result of ["down", "down", [], [], "down"]) {
        state.says = result
        yield* effect
      }
      const outage = "a cannot list the nodes: down; it is asked again"
      assert.deepStrictEqual(lines, [outage, "a lists the nodes again", outage])
    }))

  it.effect("take at most 10,000 addresses from each source, and survive a source's defect", () =>
    Effect.gen(function* () {
      const many = Array.from({ length: 10_001 }, (_, port) => `x:${port}`)
      const { addresses } = yield* from({ name: "a", look: Effect.succeed(many) }, {
        name: "b",
        look: Effect.die("bug")
      }, puppet("c", "y:1").source)
      assert.deepStrictEqual((yield* addresses).slice(9999), ["x:9999", "y:1"])
    }))

  it.effect("wait at most 5 seconds for a source that doesn't respond", () =>
    Effect.gen(function* () {
      const silent = puppet("a", "x:1")
      const { addresses } = yield* from(silent.source, puppet("b", "y:1").source)
      yield* addresses
      silent.state.says = "nothing"
      const looking = yield* Effect.forkScoped(addresses)
      yield* TestClock.adjust("4999 millis")
      assert.isUndefined(looking.pollUnsafe())
      yield* TestClock.adjust("1 millis")
      assert.deepStrictEqual(yield* Fiber.join(looking), ["x:1", "y:1"])
    }))

  it.effect("signal each change of a source, even after its watch has failed", () =>
    Effect.gen(function* () {
      const heard = yield* Queue.unbounded<"news" | "failure">()
      const news = Stream.fromQueue(heard).pipe(Stream.mapEffect((what) =>
        what === "news"
          ? Effect.succeed(what)
          : Effect.fail(new SourceError({ source: "a", detail: "the watch broke" }))
      ))
      const { changed } = yield* from({ ...puppet("a").source, news }, puppet("b").source)
      const next = Effect.gen(function* () {
        const waiting = yield* Effect.forkScoped(changed!)
        yield* TestClock.adjust("3 seconds")
        assert.isUndefined(waiting.pollUnsafe(), "there are no news yet")
        yield* Queue.offer(heard, "news")
        yield* Fiber.join(waiting)
      })
      yield* next
      yield* next
      yield* Queue.offer(heard, "failure")
      yield* next
    }))

  it.effect("log once if one can be queried but not watched", () =>
    Effect.gen(function* () {
      const news = Stream.fail(new SourceError({ source: "a", detail: "watching is forbidden" }))
      const { effect, lines } = logged(Effect.gen(function* () {
        const { addresses } = yield* from({ ...puppet("a", "x:1").source, news })
        assert.deepStrictEqual(yield* addresses, ["x:1"])
        yield* TestClock.adjust("1 minute")
      }))
      yield* effect
      assert.deepStrictEqual(lines, [
        "a does not report new nodes: watching is forbidden; it is asked every few seconds instead"
      ])
    }))
})
