/** The read-only HTTP endpoints of a node, and the page. */
import { Effect, Layer, Schema, Stream } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { differences, Membership } from "../../src/Membership.ts"
import { toTaggedJson } from "../../src/model/schemas/taggedJson.ts"
import type { Entry } from "../../src/Registry.ts"
import type { NodeTimes } from "../../src/services/inspection/callTimes.ts"
import { type Inside, inspectedMembership, lookInside } from "../../src/services/inspection/inside.ts"
import { Supervisor } from "../../src/Supervisor.ts"
import { openStream } from "../../src/util/openStream.ts"
import { makeDiagnosis } from "./diagnosis.ts"
import { type EventFeed, watch } from "./events.ts"
import { type Health, live, ready, started } from "./health.ts"
import { MetricsRefresh } from "./metrics.ts"
import { css } from "./page/css.ts"
import { html } from "./page/html.ts"
import { js } from "./page/js.ts"
import * as Prometheus from "./prometheus.ts"
import type { MembersResponse, NamesResponse, SwormsResponse } from "./responses.ts"

/** Limits for one page of search results: the names returned, and the names examined. */
const MAX_FOUND = 500
const MAX_LOOKED = 200_000
/** Maximum number of concurrent readers of `/events`. */
const MAX_FOLLOWERS = 64
const ALIVE_EVERY = "15 seconds"
/** How long `/doctor` on a new node waits for the first scan of executions. */
const FIRST_SCAN_WAIT = "1 second"

/** A program's values may contain bigints, for which `JSON.stringify` throws. */
export const toJsonText = (value: unknown): string =>
  JSON.stringify(value ?? null, (_, part) => typeof part === "bigint" ? toTaggedJson(part) : part)

export const json = (body: unknown, status = 200): HttpServerResponse.HttpServerResponse =>
  HttpServerResponse.text(toJsonText(body), {
    status,
    contentType: "application/json",
    headers: { "cache-control": "no-store" }
  })

/** A streamed response. The headers keep proxies from buffering (`X-Accel-Buffering` is nginx's) and caching it. */
export const streamed = (lines: Stream.Stream<string>, contentType: string): HttpServerResponse.HttpServerResponse =>
  HttpServerResponse.stream(Stream.encodeText(lines), {
    contentType,
    headers: { "cache-control": "no-store", "x-accel-buffering": "no" }
  })

const probe = <R>(health: Effect.Effect<Health, never, R>) =>
  Effect.map(health, ({ isWell, why }) => json({ ok: isWell, why }, isWell ? 200 : 503))

export const refuse = (why: string, status = 400): HttpServerResponse.HttpServerResponse => json({ error: why }, status)

/** Handles a request whose query parameters match the schema; others are rejected with the reason. */
export const withQuery = <A, I extends Readonly<Record<string, string | undefined>>>(
  schema: Schema.Codec<A, I>,
  answer: (given: A) => Effect.Effect<HttpServerResponse.HttpServerResponse>
) =>
  Effect.matchEffect(HttpServerRequest.schemaSearchParams(schema), {
    onFailure: ({ message }) => Effect.succeed(refuse(message)),
    onSuccess: answer
  })

const NO_TIMES: NodeTimes = { forMs: 0, messages: [], processes: [] }

export const count = Schema.NumberFromString.check(Schema.isInt(), Schema.isGreaterThanOrEqualTo(0))
export const text = Schema.String.check(Schema.isMaxLength(512))

const entryOf = ({ groups, metadata, names, ref: { epoch, name, node }, type }: Entry) => ({
  name,
  node,
  epoch,
  type,
  groups,
  aliases: names.slice(1),
  metadata
})

const search = (inside: Inside | undefined) =>
  withQuery(
    Schema.Struct({
      sworm: text,
      text: Schema.optionalKey(text),
      from: Schema.optionalKey(count),
      limit: Schema.optionalKey(count)
    }),
    ({ from = 0, limit = 100, sworm, text = "" }) =>
      Effect.sync(() => {
        if (inside === undefined) return refuse("this backend does not support searching", 501)
        const found = Math.min(Math.max(1, limit), MAX_FOUND)
        const { entries, next } = inside.search(sworm, text, from, { maxResults: found, maxExamined: MAX_LOOKED })
        const response: NamesResponse = { names: entries.map(entryOf), next }
        return json(response)
      })
  )

/** Streams events as server-sent events. */
const follow = ({ all }: EventFeed) => {
  let followers = 0
  const lines = Stream.merge(
    Stream.map(all, ({ data, event }) => `event: ${event}\ndata: ${JSON.stringify(data)}\n\n`),
    // a periodic comment detects clients that have disappeared
    Stream.map(Stream.tick(ALIVE_EVERY), () => ": here\n\n")
  )
  return Effect.sync(() => {
    if (followers >= MAX_FOLLOWERS) return refuse(`there are ${MAX_FOLLOWERS} readers already`, 503)
    const counted = openStream((onEnd) => {
      followers++
      onEnd(() => void followers--)
      return lines
    })
    return streamed(counted, "text/event-stream")
  })
}

/** Allows the page to load scripts, styles and data from this node only, and forbids other pages to embed it. */
const POLICY = {
  "content-security-policy":
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; " +
    "form-action 'none'; frame-ancestors 'none'",
  "referrer-policy": "no-referrer",
  "cache-control": "no-cache"
}
const page = [
  ["/", "text/html; charset=utf-8", html],
  ["/page.css", "text/css; charset=utf-8", css],
  ["/page.js", "text/javascript; charset=utf-8", js]
] as const

export const routes = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const [membership, supervisor, refresh] = [yield* inspectedMembership, yield* Supervisor, yield* MetricsRefresh]
  const inside = lookInside(membership)
  const provided = Effect.provideService(Membership, membership)
  for (const [path, contentType, body] of page) {
    yield* add("GET", path, HttpServerResponse.text(body, { contentType, headers: POLICY }))
  }
  yield* add("GET", "/live", probe(live))
  yield* add("GET", "/started", provided(probe(started)))
  yield* add("GET", "/ready", provided(probe(ready)))
  yield* add(
    "GET",
    "/metrics",
    Effect.map(
      Effect.andThen(refresh.now, Prometheus.text),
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
        replaced: yield* refresh.replaced,
        names: inside?.loads() ?? {},
        differences: yield* provided(differences)
      }
      return json(response)
    })
  )
  yield* add(
    "GET",
    "/sworms",
    Effect.map(refresh.sleepers.refresh, () => {
      const response: SwormsResponse = (inside?.sworms() ?? []).map((sworm) => ({
        sworm,
        names: inside!.names(sworm),
        asleep: refresh.sleepers.of(sworm),
        isStored: inside!.isStored(sworm) || undefined
      }))
      return json(response)
    })
  )
  const conditions = inside?.conditions ?? Effect.succeed([])
  yield* add("GET", "/nodes", Effect.map(conditions, (all) => json(all)))
  const diagnosis = Effect.andThen(refresh.executions.awaitFirst(FIRST_SCAN_WAIT), makeDiagnosis(membership, refresh))
  yield* add("GET", "/doctor", Effect.map(diagnosis, json))
  yield* add(
    "GET",
    "/times",
    Effect.map(membership.self, ({ id }) => json({ node: id, ...inside?.times() ?? NO_TIMES }))
  )
  yield* add("GET", "/names", search(inside))
  yield* add(
    "GET",
    "/why",
    withQuery(
      Schema.Struct({ sworm: text, name: text }),
      ({ name, sworm }) =>
        Effect.gen(function* () {
          const why = yield* supervisor.explain(sworm, name)
          return json({ ...why, ...yield* inside?.details(sworm, name) ?? Effect.succeed({}) })
        })
    )
  )
  const feed = yield* watch
  yield* add("GET", "/events", follow(feed))
  yield* add("GET", "/lately", Effect.sync(() => json(feed.lately())))
}))
