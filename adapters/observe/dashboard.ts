/**
 * The endpoints behind the dashboard's charts and events. Responses are cached briefly, so that more open browser tabs
 * don't cause more requests to other nodes.
 */
import { Clock, Effect, Layer, Schema } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import type { ClusterRecord } from "../../src/services/inspection/clusterRecord.ts"
import { inspectedMembership, nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"
import { clusterHealthOf } from "./clusterHealth.ts"
import { makeDiagnosis } from "./diagnosis.ts"
import { mergeEvents, pageOf } from "./eventHistory.ts"
import { nodesWithGaps } from "./memberChanges.ts"
import { messagesOf } from "./messageTimes.ts"
import { MetricsRefresh } from "./metrics.ts"
import { ChartCache, emptySeries } from "./overview.ts"
import type { MessagesResponse, OverviewResponse } from "./responses.ts"
import { CountParameter, json, ShortText, withQuery } from "./routes.ts"

const RESPONSE_TTL = "1 second"
const EVENTS_TTL = "2 seconds"
/**
 * The maximum number of chart lengths (values of `minutes`) whose responses are cached. Beyond this limit, the oldest
 * response is evicted.
 */
const MAX_CACHED_PERIODS = 4
const DEFAULT_MINUTES = 15
const MAX_EVENTS = 500

const MinutesParameter = Schema.NumberFromString.check(Schema.isInt(), Schema.isBetween({ minimum: 1, maximum: 60 }))

/** The empty measurements that a visitor uses, because a visitor records no measurements. */
const EMPTY_RECORD: ClusterRecord = { slot: () => 0, nodes: Effect.succeed([]), messages: () => Effect.succeed([]) }

const encode = (response: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(response))

/** Returns a handler that caches the encoded response for each value of the parameter `minutes` for one second. */
const cachedByMinutes = (respond: (minutes: number) => Effect.Effect<unknown>) => {
  const cache = new Map<number, Effect.Effect<Uint8Array>>()
  const bodyFor = (minutes: number): Effect.Effect<Uint8Array> => {
    const cachedBody = cache.get(minutes)
    if (cachedBody !== undefined) return cachedBody
    const newBody = Effect.runSync(Effect.cachedWithTTL(Effect.map(respond(minutes), encode), RESPONSE_TTL))
    cache.set(minutes, newBody)
    for (const oldest of cache.keys()) if (cache.size > MAX_CACHED_PERIODS) cache.delete(oldest)
    return newBody
  }
  return withQuery(
    Schema.Struct({ minutes: Schema.optionalKey(MinutesParameter) }),
    ({ minutes = DEFAULT_MINUTES }) =>
      Effect.map(bodyFor(minutes), (body) =>
        HttpServerResponse.uint8Array(body, {
          contentType: "application/json",
          headers: { "cache-control": "no-store" }
        }))
  )
}

/** Adds the routes `/overview`, `/messages` and `/happened`. */
export const dashboardRoutes = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const [membership, metricsRefresh] = [yield* inspectedMembership, yield* MetricsRefresh]
  const nodeInternals = nodeInternalsOf(membership)
  const clusterMeasurements = nodeInternals?.record ?? EMPTY_RECORD
  const runDoctorChecks = makeDiagnosis(membership, metricsRefresh)

  const chartCache = new ChartCache()
  const buildOverview = (minutes: number): Effect.Effect<OverviewResponse> =>
    Effect.gen(function* () {
      const [nodes, findings] = yield* Effect.all([clusterMeasurements.nodes, runDoctorChecks], {
        concurrency: "unbounded"
      })
      const charts = chartCache.chartsFor(nodes, minutes, clusterMeasurements.slot())
      const replacedNodes = new Set(yield* metricsRefresh.replacedNodes)
      const silentNodes = new Set(nodes.flatMap(({ isSilent, node }) => isSilent ? [node] : []))
      const [members, namesByNode] = [yield* membership.members, nodeInternals?.loads() ?? {}]
      return {
        self: (yield* membership.self).id,
        fromMs: charts.fromMs,
        everyMs: charts.everyMs,
        nowMs: yield* Clock.currentTimeMillis,
        health: clusterHealthOf(findings),
        cluster: charts.cluster,
        partial: nodesWithGaps(nodes, charts.fromMs),
        nodes: members.filter(({ id, status }) => status !== "left" && !replacedNodes.has(id)).map((member) => {
          const { cordoned, id, status } = member
          const series = charts.nodes.get(id)
          return {
            node: id,
            status,
            cordoned,
            names: namesByNode[id] ?? 0,
            isSilent: series === undefined || silentNodes.has(id),
            series: series ?? emptySeries(charts)
          }
        })
      }
    })
  yield* add("GET", "/overview", cachedByMinutes(buildOverview))

  const buildMessages = Effect.fnUntraced(function* (minutes: number): Effect.fn.Return<MessagesResponse> {
    const [nodes, calls] = yield* Effect.all([clusterMeasurements.nodes, clusterMeasurements.messages(minutes)], {
      concurrency: "unbounded"
    })
    const response = messagesOf(calls, minutes)
    const sinceMs = (yield* Clock.currentTimeMillis) - minutes * 60_000
    return { ...response, partial: [...new Set([...nodesWithGaps(nodes, sinceMs), ...response.silent])] }
  })
  yield* add("GET", "/messages", cachedByMinutes(buildMessages))

  const events = yield* Effect.cachedWithTTL(
    Effect.map(clusterMeasurements.nodes, (nodes) => ({ all: mergeEvents(nodes), partial: nodesWithGaps(nodes) })),
    EVENTS_TTL
  )
  yield* add(
    "GET",
    "/happened",
    withQuery(
      Schema.Struct({
        kinds: Schema.optionalKey(ShortText),
        before: Schema.optionalKey(CountParameter),
        limit: Schema.optionalKey(CountParameter)
      }),
      ({ before = Infinity, kinds = "", limit = 100 }) =>
        Effect.map(events, ({ all, partial }) => {
          const page = pageOf(all, {
            kinds: kinds === "" ? undefined : new Set(kinds.split(",")),
            before,
            limit: Math.min(Math.max(1, limit), MAX_EVENTS)
          })
          return json({ ...page, partial })
        })
    )
  )
}))
