/** Simulated WebSockets between the machine of a page and the routes of a node, through a load balancer. */
import { Context, Effect, Fiber, Queue, type Scope } from "effect"
import { HttpServerRequest } from "effect/http"
import { Socket } from "effect/socket"
import type { Simulation } from "@sworm/sworm/testing"
import type { WebSocketLike } from "../../../adapters/remote/webSocket.ts"
import type { DirectWriter } from "../../../adapters/web/sockets.ts"
import { upgradable } from "../../web/virtual/upgradable.ts"

/** The routes of a node, and the scope of its open requests. */
export class WebApp extends Context.Service<WebApp, {
  readonly app: Effect.Effect<unknown, unknown, HttpServerRequest.HttpServerRequest | Scope.Scope>
  readonly requests: Scope.Scope
}>()("WebApp") {}

/** The time after which `Web.layerServer` ends the socket of a silent client. */
export const SERVER_PATIENCE_MS = 20_000

export interface SocketEnds {
  readonly timeline: Simulation.Timeline
  readonly page: Simulation.Machine
  /** `undefined` if the page reaches no node. */
  readonly node: Simulation.NodeRun<WebApp> | undefined
  readonly latencyMs: number
  /** Changes a message of the page on its way. */
  readonly rewrite: (text: string) => string
  readonly onDelivery: (text: string) => void
  readonly onClose: () => void
}

export class SimulatedSocket implements WebSocketLike {
  onopen: WebSocketLike["onopen"] = null
  onmessage: WebSocketLike["onmessage"] = null
  onclose: WebSocketLike["onclose"] = null
  onerror: WebSocketLike["onerror"] = null
  /** How long each write of the server takes. */
  writeMs = 0
  readonly #ends: SocketEnds
  readonly #incoming = Effect.runSync(Queue.unbounded<string>())
  #request: Fiber.Fiber<unknown, unknown> | undefined
  #writtenMs = 0
  #isSilent = false
  #isClosed = false

  constructor(ends: SocketEnds) {
    this.#ends = ends
    if (ends.node === undefined) this.break()
    else this.#toServer(() => this.#accept(ends.node!))
  }

  get server(): Simulation.Machine | undefined {
    return this.#ends.node?.machine
  }

  /** How long the server's pending writes will still take. */
  get backlogMs(): number {
    return Math.max(0, this.#writtenMs - this.#ends.timeline.nowMs)
  }

  send(text: string): void {
    this.#toServer(() => Queue.offerUnsafe(this.#incoming, this.#ends.rewrite(text)))
  }

  close(): void {
    this.break(1000)
  }

  /** Closes the socket. Both ends notice that after the earlier messages, unless the socket is silent. */
  break(code = 1006, reason = ""): void {
    if (this.#isClosed) return
    this.#toServer(() => this.#request?.interruptUnsafe())
    this.#toPage(() => this.onclose?.({ code, reason } as never))
    this.#isClosed = true
    this.#ends.onClose()
  }

  /** Drops all further messages, without notifying either end. */
  silence(): void {
    if (this.#isSilent || this.#isClosed) return
    this.#isSilent = true
    this.server?.later(SERVER_PATIENCE_MS, () => this.#request?.interruptUnsafe())
  }

  #toServer(receive: () => void): void {
    this.#travel(this.server, this.#ends.timeline.nowMs, receive)
  }

  #toPage(receive: () => void): void {
    this.#travel(this.#ends.page, Math.max(this.#writtenMs, this.#ends.timeline.nowMs), receive)
  }

  #travel(to: Simulation.Machine | undefined, fromMs: number, receive: () => void): void {
    if (this.#isClosed || this.#isSilent) return
    this.#ends.timeline.at(fromMs + this.#ends.latencyMs, () => to?.soon(receive))
  }

  #write(data: string, done: () => void): void {
    const { timeline } = this.#ends
    this.#writtenMs = Math.max(this.#writtenMs, timeline.nowMs) + this.writeMs
    this.#toPage(() => {
      this.#ends.onDelivery(data)
      this.onmessage?.({ data } as never)
    })
    timeline.at(this.#writtenMs, () => this.server!.soon(done))
  }

  #accept({ leaving, machine, services }: Simulation.NodeRun<WebApp>): void {
    if (leaving !== undefined) return this.break()
    const { app, requests } = Context.get(services!, WebApp)
    const write: Socket.Writer["write"] = (data) =>
      Socket.isCloseEvent(data)
        ? Effect.sync(() => this.break(data.code, data.reason))
        : Effect.callback((resume) => this.#write(data as string, () => resume(Effect.void)))
    const writer: DirectWriter = {
      write,
      writeAll: (chunks) => Effect.forEach(chunks, write, { discard: true }),
      writeText: (text, done) => this.#write(text, done)
    }
    const upgrade = Effect.sync(() => {
      this.#toPage(() => this.onopen?.({} as never))
      return { reader: Effect.succeed({ pull: Queue.takeAll(this.#incoming) }), writer: Effect.succeed(writer) }
    })
    const request = upgradable(HttpServerRequest.fromWeb(HANDSHAKE), upgrade)
    const served = Effect.scoped(Effect.provideService(app, HttpServerRequest.HttpServerRequest, request))
    this.#request = Fiber.runIn(Effect.runForkWith(Context.merge(machine.context, services!))(served), requests)
    this.#request.addObserver(() => this.break())
  }
}

const HANDSHAKE = new Request("http://server.test/")
