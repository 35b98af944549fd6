/** Counters over HTTP: the result of a call becomes the response, and its failure the status. */
import { ByteSize, Effect, Schema } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { SwormError } from "@sworm/sworm"
import { Counter, Counters } from "./counters.ts"

type Failure = SwormError.CallError | SwormError.RegisterError

/** Status of each failure. Others are 500, and the log has the reason. */
const statuses: Readonly<Record<string, number>> = {
  InvalidInput: 400,
  NotRegistered: 404,
  NameTaken: 409,
  // temporarily unavailable
  Stopped: 503,
  TooManyProcesses: 503,
  Unavailable: 503,
  // perhaps executed: a client that repeats the request may add twice
  OutcomeUnknown: 502,
  Timeout: 504,
  StoreUnavailable: 504,
  StateUnreachable: 504
}

/** Returns the result of a call as JSON. For invalid requests, `effect/http` responds with 400. */
const answer = <A, R>(call: Effect.Effect<A, Failure, R>) =>
  call.pipe(
    SwormError.retrySafely({ times: 2 }),
    Effect.map((value) => HttpServerResponse.jsonUnsafe(value)),
    SwormError.catchCode(["Overloaded", "MailboxFull"], ({ code }) =>
      Effect.succeed(HttpServerResponse.jsonUnsafe({ error: code }, { status: 503, headers: { "retry-after": "1" } }))),
    Effect.catch((error) => {
      const why = error._tag === "CallError" ? error.code : error._tag
      return HttpServerResponse.json({ error: why }, { status: statuses[why] ?? 500 })
    })
  )

const Name = Schema.Struct({ name: Schema.String })
const Addition = Schema.Struct({ by: Schema.Int })
const readAddition = Effect.provideService(
  HttpServerRequest.schemaBodyJson(Addition),
  HttpServerRequest.MaxBodySize,
  ByteSize.kibibytes(16)
)

export const Routes = HttpRouter.addAll(Effect.gen(function* () {
  const counters = yield* Counters
  return [
    HttpRouter.route(
      "GET",
      "/counters/:name",
      Effect.gen(function* () {
        const { name } = yield* HttpRouter.schemaPathParams(Name)
        return yield* answer(counters.client(Counter, name).Get())
      })
    ),
    // the first addition starts the counter
    HttpRouter.route(
      "POST",
      "/counters/:name",
      Effect.gen(function* () {
        const { name } = yield* HttpRouter.schemaPathParams(Name)
        const addition = yield* readAddition
        return yield* answer(counters.ensure(Counter, name, {}).Add(addition))
      })
    )
  ]
}))
