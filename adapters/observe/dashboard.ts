/** The endpoints of the page's dashboard. All pages that are open share what other nodes respond. */
import { Clock, Effect, Layer, Schema } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import type { ClusterRecord } from "../../src/services/inspection/clusterRecord.ts"
import { inspectedMembership, lookInside } from "../../src/services/inspection/inside.ts"
import { clusterHealthOf } from "./clusterHealth.ts"
import { makeDiagnosis } from "./diagnosis.ts"
import { mergeEvents, pageOf } from "./happened.ts"
import { messagesOf } from "./messageTimes.ts"
import { MetricsRefresh } from "./metrics.ts"
import { emptySeries, SharedCharts } from "./overview.ts"
import type { OverviewResponse } from "./responses.ts"
import { count, json, text, withQuery } from "./routes.ts"

const SHARED_FOR = "1 second"
const EVENTS_SHARED_FOR = "2 seconds"
/** Responses for other periods replace the oldest of these. */
const MAX_SHARED = 4
const DEFAULT_MINUTES = 15
const MAX_EVENTS = 500

const minutes = Schema.NumberFromString.check(Schema.isInt(), Schema.isBetween({ minimum: 1, maximum: 60 }))

/** A visitor has no record. */
const NOTHING: ClusterRecord = { slot: () => 0, nodes: Effect.succeed([]), messages: () => Effect.succeed([]) }

const encode = (response: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(response))

/** Shares the encoded response for the same period among all requests within a second. */
const sharedByMinutes = (respond: (minutes: number) => Effect.Effect<unknown>) => {
  const shared = new Map<number, Effect.Effect<Uint8Array>>()
  const find = (minutes: number): Effect.Effect<Uint8Array> => {
    const known = shared.get(minutes)
    if (known !== undefined) return known
    const made = Effect.runSync(Effect.cachedWithTTL(Effect.map(respond(minutes), encode), SHARED_FOR))
    shared.set(minutes, made)
    for (const first of shared.keys()) if (shared.size > MAX_SHARED) shared.delete(first)
    return made
  }
  return withQuery(
    Schema.Struct({ minutes: Schema.optionalKey(minutes) }),
    ({ minutes = DEFAULT_MINUTES }) =>
      Effect.map(find(minutes), (body) =>
        HttpServerResponse.uint8Array(body, {
          contentType: "application/json",
          headers: { "cache-control": "no-store" }
        }))
  )
}

export const dashboard = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const [membership, refresh] = [yield* inspectedMembership, yield* MetricsRefresh]
  const inside = lookInside(membership)
  const record = inside?.record ?? NOTHING
  const diagnosis = makeDiagnosis(membership, refresh)

  const shared = new SharedCharts()
  const overview = (minutes: number): Effect.Effect<OverviewResponse> =>
    Effect.gen(function* () {
      const [nodes, findings] = yield* Effect.all([record.nodes, diagnosis], { concurrency: "unbounded" })
      const charts = shared.of(nodes, minutes, record.slot())
      const replaced = new Set(yield* refresh.replaced)
      const silent = new Set(nodes.flatMap(({ isSilent, node }) => isSilent ? [node] : []))
      const [members, names] = [yield* membership.members, inside?.loads() ?? {}]
      return {
        self: (yield* membership.self).id,
        fromMs: charts.fromMs,
        everyMs: charts.everyMs,
        nowMs: yield* Clock.currentTimeMillis,
        health: clusterHealthOf(findings),
        cluster: charts.cluster,
        nodes: members.filter(({ id, status }) => status !== "left" && !replaced.has(id)).map((member) => {
          const { cordoned, id, status } = member
          const series = charts.nodes.get(id)
          return {
            node: id,
            status,
            cordoned,
            names: names[id] ?? 0,
            isSilent: series === undefined || silent.has(id),
            series: series ?? emptySeries(charts)
          }
        })
      }
    })
  yield* add("GET", "/overview", sharedByMinutes(overview))
  yield* add(
    "GET",
    "/messages",
    sharedByMinutes((minutes) => Effect.map(record.messages(minutes), (nodes) => messagesOf(nodes, minutes)))
  )

  const events = yield* Effect.cachedWithTTL(Effect.map(record.nodes, mergeEvents), EVENTS_SHARED_FOR)
  yield* add(
    "GET",
    "/happened",
    withQuery(
      Schema.Struct({
        kinds: Schema.optionalKey(text),
        before: Schema.optionalKey(count),
        limit: Schema.optionalKey(count)
      }),
      ({ before = Infinity, kinds = "", limit = 100 }) =>
        Effect.map(events, (all) =>
          json(pageOf(all, {
            kinds: kinds === "" ? undefined : new Set(kinds.split(",")),
            before,
            limit: Math.min(Math.max(1, limit), MAX_EVENTS)
          })))
    )
  )
}))
