/** A simulated TCP connection between the machine of a page and the routes of a node, through a load balancer. */
import { Context, Effect, Fiber, type Scope } from "effect"
import { Headers, HttpServerRequest, type HttpServerResponse } from "effect/http"
import type { Simulation } from "@sworm/sworm/testing"

type RouteResponse = HttpServerResponse.HttpServerResponse

/** The routes of a node, and the scope of its open requests. */
export class WebApp extends Context.Service<WebApp, {
  readonly app: Effect.Effect<RouteResponse, unknown, HttpServerRequest.HttpServerRequest | Scope.Scope>
  readonly requests: Scope.Scope
}>()("WebApp") {}

/** The time after which `Web.layerServer` ends the connection of a silent client. */
const SERVER_PATIENCE_MS = 20_000

export interface WireEnds {
  readonly timeline: Simulation.Timeline
  readonly page: Simulation.Machine
  /** `undefined` if the page reaches no node. */
  readonly node: Simulation.NodeRun<WebApp> | undefined
  readonly latencyMs: number
  /** The headers that a browser adds to the HTTP request, such as its cookie. */
  readonly headers: Readonly<Record<string, string>>
  /** Sees each message of the page, and returns the text that the server gets. */
  readonly onSend: (text: string) => string
  readonly onDelivery: (text: string) => void
  readonly onClose: () => void
}

export abstract class Wire {
  /** How long each write of the server takes. */
  writeMs = 0
  protected readonly ends: WireEnds
  #request: Fiber.Fiber<unknown, unknown> | undefined
  #writtenMs = 0
  #isSilent = false
  #isClosed = false

  constructor(ends: WireEnds) {
    this.ends = ends
  }

  protected abstract receive(text: string): void
  protected abstract receiveClose(code: number, reason: string): void

  get server(): Simulation.Machine | undefined {
    return this.ends.node?.machine
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** How long the server's pending writes will still take. */
  get backlogMs(): number {
    return Math.max(0, this.#writtenMs - this.ends.timeline.nowMs)
  }

  /** Closes the connection. Both ends notice that after the earlier messages, unless the connection is silent. */
  break(code = 1006, reason = ""): void {
    if (this.#isClosed) return
    this.toServer(() => this.#request?.interruptUnsafe())
    this.toPage(() => this.receiveClose(code, reason))
    this.#isClosed = true
    this.ends.onClose()
  }

  /** Drops all further messages, without notifying either end. */
  silence(): void {
    if (this.#isSilent || this.#isClosed) return
    this.#isSilent = true
    this.server?.later(SERVER_PATIENCE_MS, () => this.#request?.interruptUnsafe())
  }

  protected toServer(receive: () => void): void {
    this.#travel(this.server, this.ends.timeline.nowMs, receive)
  }

  protected toPage(receive: () => void): void {
    this.#travel(this.ends.page, Math.max(this.#writtenMs, this.ends.timeline.nowMs), receive)
  }

  #travel(to: Simulation.Machine | undefined, fromMs: number, receive: () => void): void {
    if (this.#isClosed || this.#isSilent) return
    this.ends.timeline.at(fromMs + this.ends.latencyMs, () => to?.soon(receive))
  }

  protected writeText(text: string, done: () => void): void {
    const { timeline } = this.ends
    this.#writtenMs = Math.max(this.#writtenMs, timeline.nowMs) + this.writeMs
    this.toPage(() => {
      this.ends.onDelivery(text)
      this.receive(text)
    })
    timeline.at(this.#writtenMs, () => this.server!.soon(done))
  }

  protected write(text: string): Effect.Effect<void> {
    return Effect.callback((resume) => this.writeText(text, () => resume(Effect.void)))
  }

  /** Sends the connection's only HTTP request to the routes, and closes the connection after `respond`. */
  protected open(
    request: HttpServerRequest.HttpServerRequest,
    respond: (response: RouteResponse) => Effect.Effect<void, unknown>
  ): void {
    const { headers, node } = this.ends
    if (node === undefined) return this.break()
    this.toServer(() => {
      const { leaving, machine, services } = node
      if (leaving !== undefined) return this.break()
      const { app, requests } = Context.get(services!, WebApp)
      const sent = request.modify({ headers: Headers.setAll(request.headers, headers) })
      const served = Effect.flatMap(Effect.provideService(app, HttpServerRequest.HttpServerRequest, sent), respond)
      const fiber = Effect.runForkWith(Context.merge(machine.context, services!))(Effect.scoped(served))
      this.#request = Fiber.runIn(fiber, requests)
      this.#request.addObserver(() => this.break())
    })
  }
}
