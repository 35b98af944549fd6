/** A simulated WebSocket. */
import { Effect, Queue } from "effect"
import { HttpServerRequest } from "effect/http"
import { Socket } from "effect/socket"
import type { WebSocketLike } from "../../../adapters/remote/webSocket.ts"
import type { DirectWriter } from "../../../adapters/web/sockets.ts"
import { upgradable } from "../../adapters/web/virtual/upgradable.ts"
import { KNOWS_USER_PARAMETER } from "../../../adapters/remote/frames.ts"
import { Wire, type WireEnds } from "./wire.ts"

/** The simulated pages call `Remote.reconnect` at each login, so their cookies count. */
const HANDSHAKE = new Request(`http://server.test/?${KNOWS_USER_PARAMETER}`)

export class SimulatedSocket extends Wire implements WebSocketLike {
  onopen: WebSocketLike["onopen"] = null
  onmessage: WebSocketLike["onmessage"] = null
  onclose: WebSocketLike["onclose"] = null
  onerror: WebSocketLike["onerror"] = null
  readonly #incoming = Effect.runSync(Queue.unbounded<string>())

  constructor(ends: WireEnds) {
    super(ends)
    const write: Socket.Writer["write"] = (data) =>
      Socket.isCloseEvent(data) ? Effect.sync(() => this.break(data.code, data.reason)) : this.write(data as string)
    const writer: DirectWriter = {
      write,
      writeAll: (chunks) => Effect.forEach(chunks, write, { discard: true }),
      writeText: (text, done) => this.writeText(text, done)
    }
    const upgrade = Effect.sync(() => {
      this.toPage(() => this.onopen?.({} as never))
      return { reader: Effect.succeed({ pull: Queue.takeAll(this.#incoming) }), writer: Effect.succeed(writer) }
    })
    this.open(upgradable(HttpServerRequest.fromWeb(HANDSHAKE), upgrade), () => Effect.void)
  }

  send(text: string): void {
    const sent = this.ends.onSend(text)
    this.toServer(() => Queue.offerUnsafe(this.#incoming, sent))
  }

  close(): void {
    this.break(1000)
  }

  protected receive(data: string): void {
    this.onmessage?.({ data } as never)
  }

  protected receiveClose(code: number, reason: string): void {
    this.onclose?.({ code, reason } as never)
  }
}
