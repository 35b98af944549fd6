/** The read-only HTTP endpoints of a node, and the static files of the dashboard. */
import { Effect, Layer, Schema, Stream } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { differences, Membership } from "../../src/Membership.ts"
import { toTaggedJson } from "../../src/model/schemas/taggedJson.ts"
import type { Entry } from "../../src/Registry.ts"
import type { NodeTimes } from "../../src/services/inspection/callTimes.ts"
import {
  inspectedMembership,
  type NodeInternals,
  nodeInternalsOf
} from "../../src/services/inspection/nodeInternals.ts"
import { Supervisor } from "../../src/Supervisor.ts"
import { openStream } from "../../src/util/effect/openStream.ts"
import { STREAM_HEADERS } from "../internal/httpServer/streamHeaders.ts"
import { makeDiagnosis } from "./diagnosis.ts"
import { type EventFeed, makeEventFeed } from "./events.ts"
import { type Health, live, ready, started } from "./health.ts"
import { MetricsRefresh } from "./metrics.ts"
import { css } from "./page/css.ts"
import { html } from "./page/html.ts"
import { js } from "./page/js.ts"
import * as Prometheus from "./prometheus.ts"
import type { MembersResponse, NamesResponse, SwormsResponse } from "./responses.ts"

/** The maximum number of names in one page of search results. */
const MAX_RESULTS = 500
/** The maximum number of names that are examined for one page of search results. */
const MAX_EXAMINED_NAMES = 200_000
/** Maximum number of concurrent readers of `/events`. */
const MAX_EVENT_READERS = 64
const HEARTBEAT_EVERY = "15 seconds"
/** How long `/doctor` on a new node waits for the first scan of executions. */
const FIRST_SCAN_WAIT = "1 second"

/** Serializes a value as JSON. Bigints, for which `JSON.stringify` would throw, are written in a tagged form. */
export const toJsonText = (value: unknown): string =>
  JSON.stringify(value ?? null, (_, part) => typeof part === "bigint" ? toTaggedJson(part) : part)

/** Creates a JSON response that must not be cached. */
export const json = (body: unknown, status = 200): HttpServerResponse.HttpServerResponse =>
  HttpServerResponse.text(toJsonText(body), {
    status,
    contentType: "application/json",
    headers: { "cache-control": "no-store" }
  })

/** Creates a streamed response. Its headers prevent proxies from caching or buffering it. */
export const streamResponse = (
  lines: Stream.Stream<string>,
  contentType: string
): HttpServerResponse.HttpServerResponse =>
  HttpServerResponse.stream(Stream.encodeText(lines), {
    contentType,
    headers: STREAM_HEADERS
  })

const probeHandler = <R>(health: Effect.Effect<Health, never, R>) =>
  Effect.map(health, ({ isWell, why }) => json({ ok: isWell, why }, isWell ? 200 : 503))

/** Creates an error response with the body `{ error: why }`. */
export const errorResponse = (why: string, status = 400): HttpServerResponse.HttpServerResponse =>
  json({ error: why }, status)

/** Handles a request whose query parameters match the schema, and rejects any other request with the reason. */
export const withQuery = <A, I extends Readonly<Record<string, string | undefined>>>(
  schema: Schema.Codec<A, I>,
  respond: (query: A) => Effect.Effect<HttpServerResponse.HttpServerResponse>
) =>
  Effect.matchEffect(HttpServerRequest.schemaSearchParams(schema), {
    onFailure: ({ message }) => Effect.succeed(errorResponse(message)),
    onSuccess: respond
  })

const NO_TIMES: NodeTimes = { forMs: 0, messages: [], processes: [] }

/** A non-negative integer in a query string. */
export const CountParameter = Schema.NumberFromString.check(Schema.isInt(), Schema.isGreaterThanOrEqualTo(0))
/** A string in a request, such as the name of a process. */
export const ShortText = Schema.String.check(Schema.isMaxLength(512))

const entryOf = ({ groups, metadata, names, ref: { epoch, name, node }, type }: Entry) => ({
  name,
  node,
  epoch,
  type,
  groups,
  aliases: names.slice(1),
  metadata
})

const searchHandler = (nodeInternals: NodeInternals | undefined) =>
  withQuery(
    Schema.Struct({
      sworm: ShortText,
      text: Schema.optionalKey(ShortText),
      from: Schema.optionalKey(CountParameter),
      limit: Schema.optionalKey(CountParameter)
    }),
    ({ from = 0, limit = 100, sworm, text = "" }) =>
      Effect.gen(function* () {
        if (nodeInternals === undefined) return errorResponse("this backend does not support searching", 501)
        const maxResults = Math.min(Math.max(1, limit), MAX_RESULTS)
        const { entries, next } = yield* nodeInternals.search(sworm, text, from, {
          maxResults,
          maxExamined: MAX_EXAMINED_NAMES
        })
        const response: NamesResponse = { names: entries.map(entryOf), next }
        return json(response)
      })
  )

/** Streams events as server-sent events. */
const eventsHandler = ({ liveEvents }: EventFeed) => {
  let readerCount = 0
  const lines = Stream.merge(
    Stream.map(liveEvents, ({ data, event }) => `event: ${event}\ndata: ${JSON.stringify(data)}\n\n`),
    // Writing a comment periodically reveals clients that have disconnected.
    Stream.map(Stream.tick(HEARTBEAT_EVERY), () => ": here\n\n")
  )
  return Effect.sync(() => {
    if (readerCount >= MAX_EVENT_READERS) return errorResponse(`there are ${MAX_EVENT_READERS} readers already`, 503)
    const countedLines = openStream((onEnd) => {
      readerCount++
      onEnd(() => void readerCount--)
      return lines
    })
    return streamResponse(countedLines, "text/event-stream")
  })
}

/**
 * These headers let the dashboard load scripts, styles and data only from this node, and forbid other pages to embed
 * it.
 */
const PAGE_HEADERS = {
  "content-security-policy":
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; " +
    "form-action 'none'; frame-ancestors 'none'",
  "referrer-policy": "no-referrer",
  "cache-control": "no-cache"
}
const pageFiles = [
  ["/", "text/html; charset=utf-8", html],
  ["/page.css", "text/css; charset=utf-8", css],
  ["/page.js", "text/javascript; charset=utf-8", js]
] as const

/** Adds the read-only routes. */
export const routes = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const [membership, supervisor, metricsRefresh] = [
    yield* inspectedMembership,
    yield* Supervisor,
    yield* MetricsRefresh
  ]
  const nodeInternals = nodeInternalsOf(membership)
  const withMembership = Effect.provideService(Membership, membership)
  for (const [path, contentType, body] of pageFiles) {
    yield* add("GET", path, HttpServerResponse.text(body, { contentType, headers: PAGE_HEADERS }))
  }
  yield* add("GET", "/live", probeHandler(live))
  yield* add("GET", "/started", withMembership(probeHandler(started)))
  yield* add("GET", "/ready", withMembership(probeHandler(ready)))
  yield* add(
    "GET",
    "/metrics",
    Effect.map(
      Effect.andThen(metricsRefresh.updateMetrics, Prometheus.text),
      (body) => HttpServerResponse.text(body, { contentType: Prometheus.CONTENT_TYPE })
    )
  )
  yield* add(
    "GET",
    "/members",
    Effect.gen(function* () {
      const self = yield* membership.self
      const response: MembersResponse = {
        self: self.id,
        members: yield* membership.members,
        replaced: yield* metricsRefresh.replacedNodes,
        names: nodeInternals?.loads() ?? {},
        differences: yield* withMembership(differences)
      }
      return json(response)
    })
  )
  yield* add(
    "GET",
    "/sworms",
    Effect.map(metricsRefresh.sleepers.refresh, () => {
      const response: SwormsResponse = (nodeInternals?.sworms() ?? []).map((sworm) => ({
        sworm,
        names: nodeInternals!.names(sworm),
        asleep: metricsRefresh.sleepers.countOf(sworm),
        isStored: nodeInternals!.isStored(sworm) || undefined
      }))
      return json(response)
    })
  )
  const requestNodeReports = nodeInternals?.conditions ?? Effect.succeed([])
  yield* add("GET", "/nodes", Effect.map(requestNodeReports, (reports) => json(reports)))
  const runDoctorChecks = Effect.andThen(
    metricsRefresh.executions.awaitFirstScan(FIRST_SCAN_WAIT),
    makeDiagnosis(membership, metricsRefresh)
  )
  yield* add("GET", "/doctor", Effect.map(runDoctorChecks, json))
  yield* add(
    "GET",
    "/times",
    Effect.map(membership.self, ({ id }) => json({ node: id, ...nodeInternals?.times() ?? NO_TIMES }))
  )
  yield* add("GET", "/names", searchHandler(nodeInternals))
  yield* add(
    "GET",
    "/why",
    withQuery(
      Schema.Struct({ sworm: ShortText, name: ShortText }),
      ({ name, sworm }) =>
        Effect.gen(function* () {
          const explanation = yield* supervisor.explain(sworm, name)
          return json({ ...explanation, ...yield* nodeInternals?.details(sworm, name) ?? Effect.succeed({}) })
        })
    )
  )
  const feed = yield* makeEventFeed
  yield* add("GET", "/events", eventsHandler(feed))
  yield* add("GET", "/lately", Effect.sync(() => json(feed.recentEvents())))
}))
