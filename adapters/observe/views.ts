/**
 * `/view`: what a declared view shows of a process, as server-sent events. Nothing else of a state leaves its process.
 * An event is `value`, or `end` with the reason.
 */
import { Cause, Effect, Layer, Schema, Stream } from "effect"
import { HttpRouter } from "effect/http"
import { Dispatch } from "../../src/Dispatch.ts"
import { applyFrame } from "../../src/model/schemas/viewFrame.ts"
import { inspectedMembership, lookInside } from "../../src/services/inspection/inside.ts"
import { refuse, streamed, text, withQuery } from "./routes.ts"

const EVERY_MS = 1000
const FIRST_WITHIN_MS = 5000
const MAX_READERS = 64
const MAX_CHARACTERS = 1_000_000
const ALIVE_EVERY = "15 seconds"

const line = (event: "value" | "end", data: string): string => `event: ${event}\ndata: ${data}\n\n`

const lineOf = (value: Schema.Json): string => {
  const data = JSON.stringify(value)
  return data.length > MAX_CHARACTERS
    ? line("end", JSON.stringify(`it is larger than ${MAX_CHARACTERS} characters: follow it in a program`))
    : line("value", data)
}

const reasonOf = (cause: Cause.Cause<unknown>): string => {
  const error = Cause.squash(cause)
  return JSON.stringify(error instanceof Error ? error.message : String(error))
}

export const views = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const dispatch = yield* Dispatch
  const inside = lookInside(yield* inspectedMembership)
  let readers = 0
  yield* add(
    "GET",
    "/view",
    withQuery(Schema.Struct({ sworm: text, name: text, view: text }), ({ name, sworm, view }) =>
      Effect.sync(() => {
        const found = inside?.view(sworm, name, view)
        if (found === undefined) return refuse(`"${name}" of "${sworm}" has no view "${view}"`, 404)
        if (readers >= MAX_READERS) return refuse(`there are ${MAX_READERS} readers already`, 503)
        const { frames } = dispatch.follow({ sworm, name, timeoutMs: FIRST_WITHIN_MS }, found, EVERY_MS)
        const values = Stream.mapAccum(frames, () => undefined as Schema.Json | undefined, (before, frame) => {
          const value = applyFrame(before, frame)
          return [value, value === before ? [] : [lineOf(value)]]
        })
        const lines = Stream.catchCause(values, (cause) => Stream.make(line("end", reasonOf(cause)))).pipe(
          Stream.takeUntil((line) => line.startsWith("event: end"))
        )
        const alive = Stream.map(Stream.tick(ALIVE_EVERY), () => ": here\n\n")
        const counted = Stream.unwrap(Effect.sync(() => {
          readers++
          return Stream.ensuring(
            Stream.merge(lines, alive, { haltStrategy: "left" }),
            Effect.sync(() => void readers--)
          )
        }))
        return streamed(counted, "text/event-stream")
      }))
  )
}))
