/** The endpoints that list inboxes and their dead letters, and that retry or discard a dead letter. They show no payload. */
import { Effect, Layer, Schema, Stream } from "effect"
import { HttpRouter, type HttpServerResponse } from "effect/http"
import * as Requests from "../inbox/requests.ts"
import { withBody } from "./actions.ts"
import type { ConnectedInbox } from "./inboxScan.ts"
import { MetricsRefresh } from "./metrics.ts"
import { errorResponse, json, ShortText, streamResponse, withQuery } from "./routes.ts"

/** A line of `/dead-letters`. If the listing fails, its last line is `{ error }` instead. */
export interface DeadLetterLine {
  readonly name: string
  readonly id: string
  readonly tag: string
  readonly reason: string
  readonly detail: string
  readonly sinceMs: number
}

type InboxResponse = Effect.Effect<HttpServerResponse.HttpServerResponse>

const ListQuery = Schema.Struct({ inbox: ShortText, name: Schema.optionalKey(ShortText) })
const LetterAddress = Schema.Struct({ inbox: ShortText, name: ShortText, id: ShortText })

const listDeadLetters = ({ client, declared }: ConnectedInbox, name: string | undefined): InboxResponse => {
  const letters: ReturnType<typeof Requests.deadLetters> = name === undefined
    ? Requests.deadLetters(declared)
    : Requests.deadLettersOf(declared, name)
  const lines = letters.pipe(
    Stream.map(({ failure, id, message: { tag }, name }): DeadLetterLine => ({ name, id, tag, ...failure })),
    Stream.catch(({ message }) => Stream.make({ error: message })),
    Stream.map((line) => `${JSON.stringify(line)}\n`),
    Stream.provideContext(client)
  )
  return Effect.succeed(streamResponse(lines, "application/x-ndjson"))
}

export const inboxRoutes: Layer.Layer<never, never, HttpRouter.HttpRouter | MetricsRefresh> = Layer.effectDiscard(
  Effect.gen(function* () {
    const [{ add }, { inboxes }] = [yield* HttpRouter.HttpRouter, yield* MetricsRefresh]
    const withInbox = (inbox: string, respond: (connected: ConnectedInbox) => InboxResponse): InboxResponse =>
      Effect.flatMap(
        inboxes.connect(inbox),
        (connected) =>
          connected === undefined
            ? Effect.succeed(errorResponse(`no node hosts an inbox "${inbox}": sworm inboxes lists them`, 404))
            : respond(connected)
      )
    const resolve = (action: "Retry" | "Discard") =>
      withBody(
        LetterAddress,
        ({ id, inbox, name }) =>
          withInbox(inbox, ({ client, declared }) =>
            Effect.match(Effect.provideContext(Requests.resolveDeadLetter(declared, name, id, action), client), {
              onFailure: ({ message }) =>
                errorResponse(message, 503),
              onSuccess: (done) => json({ done })
            }))
      )
    const list = withQuery(ListQuery, ({ inbox, name }) => withInbox(inbox, (found) => listDeadLetters(found, name)))
    yield* add("GET", "/inboxes", Effect.map(inboxes.refresh, () => json(inboxes.summaries())))
    yield* add("GET", "/dead-letters", list)
    yield* add("POST", "/retry", resolve("Retry"))
    yield* add("POST", "/discard", resolve("Discard"))
  })
)
