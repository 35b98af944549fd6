import { expect, it } from "@effect/vitest"
import { Effect, Tracer } from "effect"
import { decodeSpan, encodeSpan, inHandlerSpan, inSenderSpan } from "../../../../src/process/load/tracing.ts"
import { CallError } from "../../../../src/SwormError.ts"
import { stub } from "../../../support/stubs.ts"

const [traceId, spanId] = ["0a".repeat(16), "0b".repeat(8)]
const subject = { sworm: "S", name: "p" }

it.each([true, false])("a trace context survives a frame (sampled: %s)", (sampled) => {
  expect(decodeSpan(encodeSpan({ traceId, spanId, sampled }))).toMatchObject({ traceId, spanId, sampled })
})

it("a trace context with a short, zero or upper-case id is ignored", () => {
  const contexts = [
    [spanId, spanId],
    [traceId, traceId],
    [traceId, "0".repeat(16)],
    [traceId.toUpperCase(), spanId],
    {}
  ]
  expect(contexts.filter(decodeSpan)).toEqual([])
})

it.effect.each([true, false])(
  "a call's handler continues its trace, a cast's only links to it, and both inherit the sampling (call: %s)",
  (isCall) =>
    Effect.gen(function* () {
      const sender = Tracer.externalSpan({ traceId, spanId, sampled: false })
      const envelope = { span: sender, expectsResponse: isCall, message: { type: "T", tag: "Get" } }
      const span = (yield* inHandlerSpan(subject, stub(envelope), () => Effect.currentSpan)) as Tracer.Span
      expect([span.name, span.sampled, span.kind, span.traceId === traceId, span.links.length])
        .toEqual(["T/Get", false, ...isCall ? ["server", true, 0] : ["consumer", false, 1]])
    })
)

it.effect.each(
  [[new CallError({ name: "p", reason: "NotRegistered", detail: "", mayHaveRun: false }), "Success"], [
    new Error("other"),
    "Failure"
  ]] as const
)(
  "every error reaches the caller, but an absent name doesn't fail the span (%#)",
  ([error, outcome]) =>
    Effect.gen(function* () {
      let span: unknown
      const call = inSenderSpan("client", subject, stub({}), (own) => (span = own, Effect.fail(error)))
      expect(yield* Effect.flip(call)).toBe(error)
      expect((span as Tracer.Span).status).toMatchObject({ exit: { _tag: outcome } })
    })
)
