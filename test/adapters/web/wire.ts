/** An HTTP/1.1 client that sends exactly the given text, and shows what comes back on its one connection. */
import { Buffer } from "node:buffer"
import { STATUS_CODES } from "node:http"
import { connect } from "node:net"
import type { Duplex } from "node:stream"

export const head = (line: string, ...fields: ReadonlyArray<string>): string =>
  [`${line} HTTP/1.1`, "host: here", ...fields, "\r\n"].join("\r\n")

/** Returns the request that opens a WebSocket. */
export const upgradeOf = (path: string): string =>
  head(
    `GET ${path}`,
    "connection: upgrade",
    "upgrade: websocket",
    "sec-websocket-version: 13",
    "sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA=="
  )

/** A request, or the rest of one that has had an interim response. */
export type Step = string | { readonly rest: string }

export interface WireResponse {
  readonly status: number
  readonly statusText: string
  readonly headers: Readonly<Record<string, ReadonlyArray<string>>>
  readonly body: string
}

/** `"cut"`: the connection has ended before the response was complete. */
export type Seen = WireResponse | "cut"

/** Returns the body at the beginning of a text, and the rest; `undefined` while it is incomplete. */
const unchunked = (text: string): readonly [string, string] | undefined => {
  let body = ""
  for (let at = 0;;) {
    const from = text.indexOf("\r\n", at) + 2
    const size = parseInt(text.slice(at, from), 16)
    at = from + size + 2
    if (from === 1 || !(at <= text.length)) return undefined
    if (size === 0) return [body, text.slice(at)]
    body += text.slice(from, from + size)
  }
}

const parse = (text: string, isHead: boolean, isClosed: boolean): readonly [WireResponse, string] | undefined => {
  const end = text.indexOf("\r\n\r\n")
  if (end < 0) return undefined
  const [first = "", ...lines] = text.slice(0, end).split("\r\n")
  const [, code, ...words] = first.split(" ")
  const headers: Record<string, Array<string>> = {}
  for (const line of lines) {
    const colon = line.indexOf(":")
    ;(headers[line.slice(0, colon).toLowerCase()] ??= []).push(line.slice(colon + 1).trim())
  }
  const status = Number(code)
  const rest = text.slice(end + 4)
  const hasNoBody = isHead || status < 200 || status === 204 || status === 304
  const length = hasNoBody ? 0 : Number(headers["content-length"]?.[0] ?? (isClosed ? rest.length : Infinity))
  const parts = !hasNoBody && "transfer-encoding" in headers
    ? unchunked(rest)
    : length <= rest.length
    ? [rest.slice(0, length), rest.slice(length)] as const
    : undefined
  if (parts === undefined) return undefined
  return [{ status, statusText: words.join(" "), headers, body: Buffer.from(parts[0], "latin1").toString() }, parts[1]]
}

/** Headers that a server may choose freely. `content-length` counts only where it frames nothing. */
const FREE = ["date", "keep-alive", "transfer-encoding"]

/** Sends each step once the one before has its response. */
export const converse = async (
  portOrSocket: number | Duplex,
  steps: ReadonlyArray<Step>,
  { showsConnection = false } = {}
): Promise<ReadonlyArray<Seen>> => {
  const socket: Duplex = typeof portOrSocket === "number" ? connect(portOrSocket, "127.0.0.1") : portOrSocket
  let [text, isClosed, onChange] = ["", false, (): void => {}]
  socket.on("data", (data: Buffer) => (text += data.toString("latin1"), onChange()))
  for (const event of ["error", "end", "close"]) socket.on(event, () => (isClosed = true, onChange()))
  const seen: Array<Seen> = []
  for (const step of steps) {
    socket.write(typeof step === "string" ? step : step.rest)
    const isHead = typeof step === "string" && step.startsWith("HEAD")
    while (parse(text, isHead, isClosed) === undefined && !isClosed) await new Promise<void>((done) => onChange = done)
    const [response, rest] = parse(text, isHead, isClosed) ?? []
    if (response === undefined) {
      seen.push("cut")
      break
    }
    text = rest!
    const hidden = [
      ...FREE,
      ...showsConnection ? [] : ["connection"],
      ...isHead || response.status === 204 || response.status === 304 ? [] : ["content-length"]
    ]
    const headers = Object.fromEntries(Object.entries(response.headers).filter(([name]) => !hidden.includes(name)))
    // reason phrases are free too, unless the route has its own
    const isUsual = ["", ...Object.values(STATUS_CODES)].includes(response.statusText)
    seen.push({ ...response, headers, statusText: isUsual ? "" : response.statusText })
  }
  socket.destroy()
  return seen
}
