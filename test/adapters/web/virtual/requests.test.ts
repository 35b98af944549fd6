// The work around each request: its turn, its spans, and its end with the client.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Option, Scope, Tracer } from "effect"
import * as Remote from "@sworm/sworm/remote"
import { CallTurns } from "../../../../adapters/remote/callOrder.ts"
import { itVirtual } from "../../../support/virtualTime.ts"
import { DeskApi, office } from "./desks.ts"
import { protocols, until } from "./wire.ts"

it.effect("a call waits for all earlier calls to its process, in whatever order these end", () =>
  Effect.gen(function* () {
    const turns = new CallTurns()
    const [first, second, third, fourth] = [turns.take("a"), turns.take("a"), turns.take("a"), turns.take("a")]
    assert.strictEqual(turns.take("b").wait, Effect.void)
    for (const { end } of [second, second, fourth]) end()
    const fifth = turns.take("a")
    const waiting = yield* Effect.forEach([third, fifth], ({ wait }) => Effect.forkChild(wait))
    const haveBegun = Effect.map(
      Effect.replicateEffect(Effect.yieldNow, 5),
      () => waiting.map((fiber) => fiber.pollUnsafe() !== undefined)
    )
    assert.deepStrictEqual(yield* haveBegun, [false, false])
    first.end()
    assert.deepStrictEqual(yield* haveBegun, [true, false])
    third.end()
    assert.deepStrictEqual(yield* haveBegun, [true, true])
    fifth.end()
    assert.strictEqual(turns.take("a").wait, Effect.void)
  }))

describe.for(protocols)("over %s", (protocol) => {
  /** Returns a client, and the span in which `allow` has run last. */
  const observed = Effect.suspend(() => {
    const seen: { span?: Tracer.AnySpan | undefined } = {}
    const allow = () =>
      Effect.map(Effect.serviceOption(Tracer.ParentSpan), (span) => (seen.span = Option.getOrUndefined(span), true))
    return Effect.map(office(protocol, { allow }), ({ remote }) => ({ remote, seen }))
  })

  itVirtual(
    "without a tracer no span is made for a call, and a client's trace is passed on",
    () =>
      Effect.gen(function* () {
        const { remote, seen } = yield* observed
        yield* remote("a").Notes()
        assert.notInclude(seen.span?._tag === "Span" ? seen.span.name : "", "Notes")
        assert.notStrictEqual(seen.span?._tag, "ExternalSpan")
        const traceId = yield* Effect.useSpan(
          "page",
          (page) => Effect.as(Effect.withParentSpan(remote("a").Notes(), page), page.traceId)
        )
        assert.deepStrictEqual([seen.span?._tag, seen.span?.traceId], ["ExternalSpan", traceId])
      })
  )

  itVirtual("with a tracer a call has a span on each side", () =>
    Effect.gen(function* () {
      const spans: Array<Tracer.Span> = []
      const tracer = Tracer.make({ span: (options) => spans[spans.push(new Tracer.NativeSpan(options)) - 1]! })
      yield* Effect.withTracer(Effect.flatMap(observed, ({ remote }) => remote("a").Notes()), tracer)
      const own = spans.filter(({ name }) => name.includes("Notes"))
      assert.deepStrictEqual(own.map(({ kind }) => kind), ["client", "server"])
      assert.strictEqual(Option.getOrThrow(own[1]!.parent).spanId, own[0]!.spanId)
    }))

  itVirtual("calls are interrupted when their client closes, and so are later ones", () =>
    Effect.gen(function* () {
      const { handled, wire } = yield* office(protocol)
      const scope = yield* Scope.make()
      const remote = yield* Scope.provide(Remote.connect(DeskApi, wire.options(protocol)), scope)
      const call = Effect.exit(remote("a").Note({ text: "slow", ms: 60_000 }))
      const waiting = yield* Effect.forkChild(call)
      yield* until(() => handled.length > 0)
      yield* Scope.close(scope, Exit.void)
      assert.deepStrictEqual([yield* Fiber.join(waiting), yield* call].map(Exit.hasInterrupts), [true, true])
    }))
})
