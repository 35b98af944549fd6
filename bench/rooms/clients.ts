/**
 * Minimal clients of the servers in `servers.ts`. They send what the real clients send, including signs of life, but
 * decode nothing, so that one program can play thousands of them.
 */
import { Effect, Latch } from "effect"
import { once } from "node:events"
import { WebSocket } from "ws"
import { HEARTBEAT_MS } from "../../adapters/remote/frames.ts"

/** Occurs once in each delivered message. */
export const MARK = "MARK"

/** A message whose JSON has about 100 bytes. */
const LINE = { user: "ada", text: MARK.padEnd(76, "x") }

/** How a room sends a message. The other servers have only one way. */
export type BroadcastKind = "event" | "signal"

/** Returns once the client receives broadcasts. The result sends a message to all clients. */
export type Join = (port: number, onText: (text: string) => void) => Promise<(kind: BroadcastKind) => void>

const open = async (url: string, onText: (text: string, socket: WebSocket) => void): Promise<WebSocket> => {
  const socket: WebSocket = new WebSocket(url).on("message", (data) => onText(String(data), socket))
  await once(socket, "open")
  return socket
}

/** Sends a request to the room "news", and returns at its first response. A stream that fails later ends the program. */
export type RoomRequest = (tag: string, payload: unknown) => Promise<void>

export const connectToRoom = async (
  port: number,
  onChunk: (text: string) => void,
  headers: ReadonlyArray<readonly [string, string]> = []
): Promise<RoomRequest> => {
  const pending = new Map<number, (error: Error | undefined) => void>()
  const socket = await open(`ws://127.0.0.1:${port}/topics`, (text) => {
    if (text.startsWith('{"_tag":"Chunk"')) onChunk(text)
    const hasFailed = text.startsWith('{"_tag":"Exit"') && text.includes('"Failure"')
    if (pending.size === 0 && !hasFailed) return
    const id = Number(/"requestId":(\d+)/.exec(text)?.[1])
    const error = hasFailed ? new Error(`A request has failed: ${text}`) : undefined
    pending.get(id)?.(error)
    if (!pending.delete(id) && hasFailed) throw error
  })
  const pings = setInterval(() => socket.send('{"_tag":"Ping"}'), 2 * HEARTBEAT_MS)
  socket.on("close", () => clearInterval(pings))
  let lastId = 0
  return (tag, payload) =>
    new Promise((resolve, reject) => {
      pending.set(++lastId, (error) => error === undefined ? resolve() : reject(error))
      socket.send(JSON.stringify({ _tag: "Request", id: lastId, tag, payload: { name: "news", payload }, headers }))
    })
}

export const joinRoom: Join = async (port, onText) => {
  const request = await connectToRoom(port, onText)
  await request("join", { token: crypto.randomUUID() })
  return (kind) => void request(kind === "event" ? "Say" : "Signal", LINE)
}

export const joinWs: Join = async (port, onText) => {
  const socket = await open(`ws://127.0.0.1:${port}`, onText)
  return () => socket.send(JSON.stringify(LINE))
}

/** The prefixes of Socket.IO's packets. */
const PACKET = { open: "0", ping: "2", pong: "3", connect: "40", event: "42" } as const

export const joinSocketIo: Join = async (port, onText) => {
  const connected = Latch.makeUnsafe()
  const socket = await open(`ws://127.0.0.1:${port}/socket.io/?EIO=4&transport=websocket`, (text, socket) => {
    if (text.startsWith(PACKET.event)) onText(text)
    else if (text.startsWith(PACKET.connect)) connected.openUnsafe()
    else if (text.startsWith(PACKET.open)) socket.send(PACKET.connect)
    else if (text === PACKET.ping) socket.send(PACKET.pong)
  })
  await Effect.runPromise(connected.await)
  return () => socket.send(PACKET.event + JSON.stringify(["say", LINE]))
}
