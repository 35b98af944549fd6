import { expect, it } from "@effect/vitest"
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { SwormError } from "@sworm/sworm"
import { httpStatus, isTransient, makeErrorResponder } from "../../../adapters/web/httpStatuses.ts"

it.each(
  [
    ["Encoding", 400, false],
    ["NotRegistered", 404, false],
    ["UnknownMessage", 404, false],
    ["Crashed", 500, false],
    ["Reentrant", 500, false],
    ["OutcomeUnknown", 502, true],
    ["MailboxFull", 503, true],
    ["Stopped", 503, true],
    ["Timeout", 504, true],
    ["Forbidden", 404, false],
    ["KeyReused", 409, false],
    ["Overloaded", 503, true],
    ["StoreUnavailable", 504, true]
  ] as const
)("%s has the status %i, and is transient: %s", (code, status, transient) => {
  const error = new SwormError.CallError({ name: "a", code, detail: "" })
  expect([httpStatus(error), isTransient(error)]).toEqual([status, transient])
})

it.each(
  Object.entries({
    InvalidInput: 400,
    NotRegistered: 404,
    NameTaken: 409,
    TooManyProcesses: 503,
    Unavailable: 503,
    Other: 500
  })
)("The error %s has the status %i", (_tag, status) => expect(httpStatus({ _tag })).toBe(status))

it.each(
  [
    [{ _tag: "CallError", code: "Stopped", mayHaveRun: false }, "SoldOut", 503, true],
    [{ _tag: "CallError", code: "Stopped" }, "SoldOut", 503, false],
    [{ _tag: "NotAllowed" }, "SoldOut", 403, true],
    [{ _tag: "NotAllowed" }, "NotAllowed", 403, false],
    [{ _tag: "SoldOut" }, "SoldOut", 422, false]
  ] as const
)(
  "%j of a message that declares %s has the status %i, and is marked as not begun: %s",
  (error, tag, status, isMarked) => {
    const response = makeErrorResponder(Rpc.make("Book", { error: Schema.TaggedStruct(tag, {}) }))(error)
    expect([response.status, "sworm-refused" in response.headers]).toEqual([status, isMarked])
  }
)
