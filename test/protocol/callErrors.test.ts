// The code of a CallError, its mayHaveRun, and the combinators that read them.
import { assert, it } from "@effect/vitest"
import { Effect, Equal, Exit, Schedule, Schema } from "effect"
import { SwormError } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import { decodeResponse } from "../../src/messaging/calls/responses.ts"
import { ExplicitCommit } from "../../src/process/messages/explicitCommits.ts"
import { errorForCaller } from "../../src/process/messages/notRunErrors.ts"
import { CALL_ERROR } from "../../src/protocol/wire/callFrames.ts"
import { errorOf } from "../../src/util/effect/exits.ts"
import { itVirtual } from "../support/virtualTime.ts"

const { CallError, catchCode, Overloaded, Repeatable, retrySafely } = SwormError
const full = { name: "a", reason: "MailboxFull", detail: "" } as const
const refused = new Overloaded({ ...full, mayHaveRun: false })
const repeatable = new Repeatable({ ...full, reason: "Timeout" })

it("code and mayHaveRun don't change how an error is compared or encoded", () => {
  assert.isTrue(Equal.equals(refused, new Overloaded(full)))
  assert.isFalse(Equal.equals(refused, new CallError(full)))
  assert.isFalse(Equal.equals(refused, new Overloaded({ ...full, name: "b" })))
  const encoded = Schema.encodeSync(CallError)(refused, { onExcessProperty: "error" })
  assert.deepStrictEqual(encoded, { _tag: "CallError", ...full })
  assert.deepStrictEqual(JSON.parse(JSON.stringify(refused)), encoded)
  assert.include(Schema.decodeSync(CallError)(encoded), { code: "MailboxFull", mayHaveRun: true })
})

it("a subclass of CallError inherits the code, or keeps its own", () => {
  class Busy extends Overloaded {}
  class Coded extends CallError.extend<Coded>("Coded")({ code: Schema.String }) {}
  assert.strictEqual(new Busy(full).code, "Overloaded")
  assert.include({ ...new Coded({ ...full, code: "own" }) }, { code: "own" })
})

it("an error from 0.2.0 has mayHaveRun, and an unknown code is preserved", () => {
  const read = (...value: ReadonlyArray<unknown>) =>
    errorOf(decodeResponse("a", ExplicitCommit, { kind: CALL_ERROR, value })) as object
  assert.include(read("Reentrant", ""), { code: "Reentrant", mayHaveRun: true })
  assert.include(read("MailboxFull", "", "Overloaded", true), { code: "Overloaded", mayHaveRun: true })
  assert.include(read("MailboxFull", "", "Quota", true, false), { code: "Quota", mayHaveRun: false })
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
      [new Remote.Unreachable({ name: "a", detail: "", mayHaveRun: false }), 6],
      [new Remote.Unreachable({ name: "a", detail: "", mayHaveRun: true }), 1],
      [new Overloaded(full), 1],
      [new CallError({ ...full, reason: "Encoding", mayHaveRun: false }), 1],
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
    assert.instanceOf(error, Overloaded)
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
  const { Forbidden, KeyReused, StoreUnavailable } = SwormError
  for (const Class of [CallError, Overloaded, Forbidden, KeyReused, StoreUnavailable, Remote.Unreachable]) {
    const error = errorForCaller(new Class({ ...full, detail: "why", mayHaveRun: false })) as object
    assert.include(error, { constructor: Class, name: "a", detail: "why", mayHaveRun: true })
  }
})
