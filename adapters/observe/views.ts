/**
 * The endpoint `/view`, which streams a declared view of a process as server-sent events. The rest of the state never
 * leaves the process. Each event is either a `value`, or an `end` with the reason.
 */
import { Cause, Effect, Layer, Schema, Stream } from "effect"
import { HttpRouter } from "effect/http"
import { Dispatch } from "../../src/Dispatch.ts"
import { applyFrame } from "../../src/model/schemas/viewFrame.ts"
import { inspectedMembership, nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"
import { errorResponse, ShortText, streamResponse, withQuery } from "./routes.ts"

const UPDATE_EVERY_MS = 1000
const FIRST_VALUE_TIMEOUT_MS = 5000
const MAX_READERS = 64
const MAX_CHARACTERS = 1_000_000
const HEARTBEAT_EVERY = "15 seconds"

const formatEvent = (event: "value" | "end", data: string): string => `event: ${event}\ndata: ${data}\n\n`

const formatValueEvent = (value: Schema.Json): string => {
  const data = JSON.stringify(value)
  return data.length > MAX_CHARACTERS
    ? formatEvent("end", JSON.stringify(`it is larger than ${MAX_CHARACTERS} characters: follow it in a program`))
    : formatEvent("value", data)
}

const reasonOf = (cause: Cause.Cause<unknown>): string => {
  const error = Cause.squash(cause)
  return JSON.stringify(error instanceof Error ? error.message : String(error))
}

/** Adds the route `/view`. */
export const viewRoutes = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const dispatch = yield* Dispatch
  const nodeInternals = nodeInternalsOf(yield* inspectedMembership)
  let readerCount = 0
  yield* add(
    "GET",
    "/view",
    withQuery(
      Schema.Struct({ sworm: ShortText, name: ShortText, view: ShortText }),
      ({ name, sworm, view }) =>
        Effect.sync(() => {
          const declaredView = nodeInternals?.view(sworm, name, view)
          if (declaredView === undefined) return errorResponse(`"${name}" of "${sworm}" has no view "${view}"`, 404)
          if (readerCount >= MAX_READERS) return errorResponse(`there are ${MAX_READERS} readers already`, 503)
          const { frames } = dispatch.follow(
            { sworm, name, timeoutMs: FIRST_VALUE_TIMEOUT_MS },
            declaredView,
            UPDATE_EVERY_MS
          )
          const values = Stream.mapAccum(frames, () => undefined as Schema.Json | undefined, (before, frame) => {
            const value = applyFrame(before, frame)
            return [value, value === before ? [] : [formatValueEvent(value)]]
          })
          const lines = Stream.catchCause(values, (cause) => Stream.make(formatEvent("end", reasonOf(cause)))).pipe(
            Stream.takeUntil((line) => line.startsWith("event: end"))
          )
          const heartbeats = Stream.map(Stream.tick(HEARTBEAT_EVERY), () => ": here\n\n")
          const countedLines = Stream.unwrap(Effect.sync(() => {
            readerCount++
            return Stream.ensuring(
              Stream.merge(lines, heartbeats, { haltStrategy: "left" }),
              Effect.sync(() => void readerCount--)
            )
          }))
          return streamResponse(countedLines, "text/event-stream")
        })
    )
  )
}))
