/** The HTTP status of each error of a call. */
import { Schema } from "effect"
import { HttpServerResponse } from "effect/http"
import type { Rpc } from "effect/rpc"
import { plainSchema } from "../../src/model/schemas/plainSchema.ts"
import { CallError, type CallFailure, KeyReused } from "../../src/SwormError.ts"
import { declaredErrorsOf } from "../remote/exposed.ts"
import { SHORT_OF_MEMORY } from "../../src/process/workload.ts"
import { callError, type FromServer, isKeyReused } from "../remote/frames.ts"
import { type HttpResponse, NOT_BEGUN } from "./access.ts"

/** HTTP status of each `CallError`. */
export const statuses: Readonly<Record<CallFailure, number>> = {
  Encoding: 400,
  NotRegistered: 404,
  UnknownMessage: 404,
  Crashed: 500,
  Reentrant: 500,
  OutcomeUnknown: 502,
  MailboxFull: 503,
  Stopped: 503,
  Timeout: 504
}
export const NOT_ALLOWED = 403
/** Status of a key that comes again with another payload. */
export const CONFLICT = 409
/** Status of errors that the message declares. */
export const DECLARED = 422

const ofOtherErrors = new Map<unknown, number>([
  ["InvalidInput", 400],
  ["NotRegistered", 404],
  ["NameTaken", CONFLICT],
  ["TooManyProcesses", 503],
  ["Unavailable", 503]
])

/** Returns the HTTP status for a Sworm error, for use in your own routes. Returns 500 for any other error. */
export const httpStatus = (error: unknown): number =>
  error instanceof KeyReused
    ? CONFLICT
    : error instanceof CallError
    ? statuses[error.reason]
    : ofOtherErrors.get(Object(error)._tag) ?? 500

export interface EncodedError {
  readonly _tag?: string
  readonly reason?: CallFailure
  readonly detail?: string
  readonly mayHaveRun?: boolean
}

const statusOf = (error: EncodedError): number => {
  if (error._tag === "CallError" && error.reason !== undefined) {
    return isKeyReused(error) ? CONFLICT : statuses[error.reason]
  }
  return error._tag === "NotAllowed" ? NOT_ALLOWED : DECLARED
}

/** The encoded error of a final response; `undefined` if it has succeeded. */
export const errorOf = (response: FromServer): EncodedError | undefined => {
  if (response._tag !== "Exit" || response.exit._tag === "Success") return undefined
  const failed = response.exit.cause.find((reason) => reason._tag === "Fail")
  return failed?.error ?? callError("", "Crashed")
}

/** Returns the response for each error of a message. */
export const errorResponses = (rpc: Rpc.AnyWithProps): (error: EncodedError) => HttpResponse => {
  // A handler that declares `NotAllowed` can fail with it after it has run.
  const isDeclared = Schema.is(Schema.toEncoded(plainSchema(Schema.Union(declaredErrorsOf(rpc)))))
  return (error) => {
    const status = statusOf(error)
    const isRefused = error._tag === "CallError" && error.mayHaveRun === false
    const headers = isRefused || (status === NOT_ALLOWED && !isDeclared(error)) ? NOT_BEGUN : {}
    // Thousands of idle connections would use up the memory that is left.
    const closing = error.detail === SHORT_OF_MEMORY && { connection: "close" }
    return HttpServerResponse.jsonUnsafe(error, { status, headers: { ...headers, ...closing } })
  }
}

/** Whether an error has cut a stream on its way, so that it is not finished. */
export const isTransient = (error: EncodedError): boolean => error._tag === "Unreachable" || statusOf(error) >= 502
