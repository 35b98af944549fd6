/** A made-up cluster of any size, behind the routes that the page reads: for what no test can start, such as 100 nodes. */
import { createServer, type Server } from "node:http"
import type { AddressInfo } from "node:net"
import { css } from "../../../adapters/observe/page/css.ts"
import { html } from "../../../adapters/observe/page/html.ts"
import { js } from "../../../adapters/observe/page/js.ts"
import type {
  EventHistoryResponse,
  MessagesResponse,
  OverviewResponse,
  Series
} from "../../../adapters/observe/responses.ts"

export interface MadeUp {
  readonly nodes: number
  /** Nodes by their number: one that is slow, one that doesn't respond, one that died. */
  readonly slow?: number
  readonly silent?: number
  readonly dead?: number
}

const POINTS = 180
const EVERY_MS = 5000

const idOf = (number: number): string => `node-${number}`

/** A line that goes up and down around a value. */
const wave = (around: number, phase: number): ReadonlyArray<number> =>
  Array.from({ length: POINTS }, (_, at) => around * (1 + 0.2 * Math.sin(at / 9 + phase) + 0.05 * Math.sin(at * 2.3)))

const UNKNOWN = Array<null>(POINTS).fill(null)

const seriesOf = (share: number, phase: number, slowness: number): Series => ({
  calls: wave(240 * share, phase),
  errors: wave(0.4 * share, phase),
  p50: wave(1.2 * slowness, phase),
  p99: wave(9 * slowness, phase),
  processes: wave(1200 * share, 0).map(Math.round),
  moves: wave(share, phase).map((value, at) => at % 60 < 5 ? value * 20 : 0),
  memory: wave(180 * 2 ** 20 * share, phase / 9),
  lag: wave(2 * slowness, phase),
  roomConnections: UNKNOWN,
  roomEvents: UNKNOWN
})

const unknown: Series = {
  calls: UNKNOWN,
  errors: UNKNOWN,
  p50: UNKNOWN,
  p99: UNKNOWN,
  processes: UNKNOWN,
  moves: UNKNOWN,
  memory: UNKNOWN,
  lag: UNKNOWN,
  roomConnections: UNKNOWN,
  roomEvents: UNKNOWN
}

const numbersOf = ({ nodes }: MadeUp): ReadonlyArray<number> => Array.from({ length: nodes }, (_, at) => at + 1)

const partialOf = ({ dead, silent }: MadeUp): ReadonlyArray<string> =>
  [dead, silent].filter((number) => number !== undefined).map(idOf)

const overviewOf = (cluster: MadeUp): OverviewResponse => {
  const nowMs = Date.now()
  const findings = cluster.dead === undefined ? [] : [{
    of: "cluster" as const,
    isWell: false,
    text: `"${idOf(cluster.dead)}" is dead`,
    advice: "check its log, and that 10.0.0.7:4170 can be reached from here"
  }]
  return {
    self: idOf(1),
    fromMs: nowMs - POINTS * EVERY_MS,
    everyMs: EVERY_MS,
    nowMs,
    health: findings.length === 0
      ? { level: "ok", text: `All is well: ${cluster.nodes} nodes answer`, findings, pastWarnings: [] }
      : { level: "critical", text: findings[0]!.text, findings, pastWarnings: [] },
    cluster: seriesOf(cluster.nodes, 0, 1),
    partial: partialOf(cluster),
    nodes: numbersOf(cluster).map((number) => {
      const isSilent = number === cluster.dead || number === cluster.silent
      const series = isSilent ? unknown : seriesOf(1, number, number === cluster.slow ? 40 : 1)
      const status = number === cluster.dead ? "dead" : "alive"
      return { node: idOf(number), status, cordoned: false, names: 1200, isSilent, series }
    })
  }
}

const USUAL = { calls: 512, errors: 0, mean: 3.1, p99: 12, mostly: "handler" } as const
const USUAL_PARTS = { waiting: 0.4, handler: 2.1, replicas: 0.5, store: 0.1, busy: 0 }
const SLOW = { calls: 512, errors: 3, mean: 210, p99: 480, mostly: "waiting" } as const
const SLOW_PARTS = { waiting: 190, handler: 19, replicas: 0.8, store: 0.2, busy: 0 }

const messagesOf = (cluster: MadeUp): MessagesResponse => ({
  minutes: 15,
  silent: cluster.silent === undefined ? [] : [idOf(cluster.silent)],
  partial: partialOf(cluster),
  messages: ["Post", "Join", "Leave", "<b>Read</b>"].map((message, at) => ({
    ...USUAL,
    sworm: "Rooms",
    type: "Room",
    message,
    calls: 512 * cluster.nodes,
    p99: 44 / (at + 1),
    parts: USUAL_PARTS,
    nodes: numbersOf(cluster).map((number) => ({
      node: idOf(number),
      ...number === cluster.slow ? { ...SLOW, parts: SLOW_PARTS } : { ...USUAL, parts: USUAL_PARTS }
    }))
  }))
})

const happenedOf = (cluster: MadeUp): EventHistoryResponse => {
  const nowMs = Date.now()
  const died = cluster.dead === undefined ? [] : [{
    atMs: nowMs - 40_000,
    untilMs: nowMs - 40_000,
    node: idOf(1),
    kind: "NodeDied",
    level: "error" as const,
    count: 1,
    text: `${idOf(cluster.dead)} died`,
    names: []
  }]
  return {
    partial: partialOf(cluster),
    events: [
      ...died,
      {
        atMs: nowMs - 90_000,
        untilMs: nowMs - 60_000,
        node: idOf(2),
        kind: "Passivated",
        level: "info",
        count: 200,
        text: "200 processes became idle",
        sworm: "Rooms",
        names: ["lobby", "<i>room</i>", "room-2"]
      }
    ]
  }
}

const responseOf = (cluster: MadeUp, { pathname: path, searchParams }: URL): unknown => {
  if (path === "/overview") return overviewOf(cluster)
  if (path === "/messages") return messagesOf(cluster)
  if (path === "/happened") {
    const kinds = searchParams.get("kinds")?.split(",")
    const { events, partial } = happenedOf(cluster)
    return { partial, events: events.filter(({ kind }) => kinds?.includes(kind) ?? true) }
  }
  return path === "/find" ? { names: [], matches: 0, isPartial: false } : []
}

const PAGE: Readonly<Record<string, readonly [type: string, body: string]>> = {
  "/": ["text/html; charset=utf-8", html],
  "/page.css": ["text/css; charset=utf-8", css],
  "/page.js": ["text/javascript; charset=utf-8", js]
}

/** Serves the page of a made-up cluster at a free port of this machine. */
export const serveMadeUp = async (cluster: MadeUp): Promise<{ readonly url: string; readonly server: Server }> => {
  const server = createServer((request, response) => {
    const url = new URL(request.url!, "http://page")
    const [type, body] = PAGE[url.pathname] ?? ["application/json", JSON.stringify(responseOf(cluster, url))]
    response.setHeader("content-type", type).end(body)
  })
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve))
  return { server, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/` }
}
