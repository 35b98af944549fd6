// The code of a CallError, its mayHaveRun, and the combinators that read them.
import { assert, it } from "@effect/vitest"
import { Effect, Equal, Exit, Schedule, Schema } from "effect"
import { SwormError } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import { encodedCallError } from "../../adapters/remote/frames.ts"
import { decodeResponse, encodeExit } from "../../src/messaging/calls/responses.ts"
import { ExplicitCommit } from "../../src/process/messages/explicitCommits.ts"
import { errorForCaller } from "../../src/process/messages/notRunErrors.ts"
import { errorOf } from "../../src/util/effect/exits.ts"
import { itVirtual } from "../support/virtualTime.ts"

const { CallError, catchCode, retrySafely } = SwormError
const full = { name: "a", code: "Overloaded", detail: "" } as const
const refused = new CallError({ ...full, mayHaveRun: false })
const repeatable = new CallError({ ...full, code: "Timeout", isRepeatable: true })
const codes = CallError.fields.code.schema.literals
const json = Schema.fromJsonString(Schema.toCodecJson(CallError))

it.each(codes)("an error with the code %s keeps its fields when it is stored", (code) => {
  for (const flags of [{ mayHaveRun: false, isRepeatable: false }, { mayHaveRun: true, isRepeatable: true }]) {
    const error = new CallError({ ...full, code, ...flags })
    for (const text of [Schema.encodeSync(json)(error), JSON.stringify(error)]) {
      const decoded = Schema.decodeSync(json)(text)
      assert.include(decoded, { code, ...flags })
      assert.isTrue(Equal.equals(decoded, error))
    }
  }
})

it("reason is the coarser form of the code, as a property and in JSON", () => {
  const reasons: Partial<Record<SwormError.CallCode, string>> = {
    Overloaded: "MailboxFull",
    StoreUnavailable: "Timeout",
    StateUnreachable: "Timeout",
    KeyReused: "Encoding",
    Forbidden: "UnknownMessage"
  }
  for (const code of codes) {
    const error = new CallError({ ...full, code })
    const forms = [
      error,
      { ...error },
      error.toJSON(),
      Schema.encodeSync(CallError)(error),
      encodedCallError("a", code)
    ]
    for (const form of forms) assert.include(form as object, { code, reason: reasons[code] ?? code })
  }
})

it("an error that is created from a reason has that code, and promises nothing about a retry", () => {
  const fields = { name: "a", reason: "Timeout", detail: "" } as const
  for (const error of [new CallError(fields), CallError.make(fields)]) {
    assert.include(error, { code: "Timeout", reason: "Timeout", mayHaveRun: true, isRepeatable: false })
  }
})

it("an error without a code, with an unknown code, or with a contradicting reason is rejected", () => {
  const cases = [
    [{}, "needs a code"],
    [{ code: "Quota" }, "Overloaded"],
    [{ ...refused, reason: "Timeout" }, "Pass only the code"]
  ] as const
  for (const [fields, text] of cases) {
    const props = { _tag: "CallError", name: "a", detail: "", ...fields }
    assert.throws(() => new CallError(props as never))
    assert.throws(() => Schema.decodeUnknownSync(CallError)(props), text)
  }
})

it("a copy of an error promises nothing about a retry", () => {
  assert.include(new CallError(refused), { code: "Overloaded", mayHaveRun: true })
  assert.include(new CallError(repeatable), { code: "Timeout", isRepeatable: false })
})

it("a subclass of CallError keeps its own fields", () => {
  class Retried extends CallError.extend<Retried>("Retried")({ attempts: Schema.Int }) {}
  assert.include({ ...new Retried({ ...full, attempts: 2 }) }, { code: "Overloaded", mayHaveRun: true, attempts: 2 })
})

it.each(codes)("the code %s and mayHaveRun reach a caller on another node", (code) => {
  for (const mayHaveRun of [true, false]) {
    const [kind, value] = encodeExit("a", ExplicitCommit, Exit.fail(new CallError({ ...full, code, mayHaveRun })))
    assert.include(errorOf(decodeResponse("a", ExplicitCommit, { kind, value })) as object, { code, mayHaveRun })
  }
})

it("catchCode catches only its codes", () => {
  const call = Effect.fail(refused)
  const caught = call.pipe(catchCode(["Stopped", "Overloaded"], ({ code }) => Effect.succeed(code)))
  assert.strictEqual(Effect.runSync(caught) satisfies "Stopped" | "Overloaded", "Overloaded")
  assert.isTrue(Exit.isFailure(Effect.runSyncExit(catchCode(call, "MailboxFull", () => Effect.void))))
  // @ts-expect-error: there is no such code
  catchCode(call, "Overload", () => Effect.void)
})

itVirtual("retrySafely retries only what is safe and transient", () =>
  Effect.gen(function* () {
    const cases: ReadonlyArray<readonly [error: unknown, attempts: number]> = [
      [refused, 6],
      [repeatable, 6],
      [new CallError({ ...refused, code: "StoreUnavailable", reason: "Timeout" }), 6],
      [new Remote.Unreachable({ name: "a", detail: "", mayHaveRun: false }), 6],
      [new Remote.Unreachable({ name: "a", detail: "", mayHaveRun: true }), 1],
      [new CallError(full), 1],
      [new CallError({ ...full, code: "Encoding", mayHaveRun: false }), 1],
      [{ _tag: "Unreachable", mayHaveRun: false }, 1]
    ]
    for (const [error, expected] of cases) {
      let attempts = 0
      const call = Effect.failSync(() => (attempts++, error))
      assert.strictEqual(yield* Effect.flip(retrySafely(call, { schedule: Schedule.forever })), error)
      assert.strictEqual(attempts, expected)
    }
  }))

itVirtual("a rejected retry doesn't hide an attempt that may have run", () =>
  Effect.gen(function* () {
    const errors = [repeatable, refused]
    const error = yield* Effect.failSync(() => errors.shift()!).pipe(retrySafely({ times: 1 }), Effect.flip)
    assert.instanceOf(error, CallError)
    assert.include(error, { name: "a", code: "Overloaded", mayHaveRun: true })
    assert.isFalse(refused.mayHaveRun)
  }))

it("a program's own errors are passed on unchanged", () => {
  class Unreachable extends Schema.TaggedError<Unreachable>()("Unreachable", { mayHaveRun: Schema.Boolean }) {}
  class Wrapped extends CallError {}
  for (const own of [new Unreachable({ mayHaveRun: false }), new Wrapped(refused)]) {
    assert.strictEqual(errorForCaller(own), own)
  }
})

it("a rejection that a handler passes on keeps its class and fields, but gets mayHaveRun: true", () => {
  for (const Class of [CallError, Remote.Unreachable]) {
    const error = errorForCaller(new Class({ ...full, detail: "why", mayHaveRun: false })) as object
    assert.include(error, { constructor: Class, name: "a", detail: "why", mayHaveRun: true })
  }
  assert.include(errorForCaller(refused) as object, { code: "Overloaded" })
})
