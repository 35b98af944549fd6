/** The typed client and the routes of `Web.layer` in one program, in virtual time, with a network that tests control. */
import { Effect, type Layer, Queue, type Scope } from "effect"
import { HttpEffect, HttpRouter, HttpServerRequest, type HttpServerResponse } from "effect/http"
import { Socket } from "effect/socket"
import { vi } from "vitest"
import type * as Remote from "@sworm/sworm/remote"
import { RESTARTING } from "../../../../adapters/remote/frames.ts"
import type { WebSocketLike } from "../../../../adapters/remote/webSocket.ts"
import { applyFilters, CurrentFilters, type RequestFilter } from "../../../../adapters/web/requestGuard.ts"
import { CurrentShutdown, ServerShutdown } from "../../../../adapters/web/serverShutdown.ts"
import { upgradable } from "./upgradable.ts"

export type Protocol = "websocket" | "http"
export const protocols: ReadonlyArray<Protocol> = ["websocket", "http"]

type App = Effect.Effect<
  HttpServerResponse.HttpServerResponse,
  unknown,
  HttpServerRequest.HttpServerRequest | Scope.Scope
>

export interface Server {
  readonly app: App
  /** Returns once the server has ended its connections as a leaving one does. */
  readonly leave: Effect.Effect<void>
}

export const serverOf = <R>(routes: Layer.Layer<never, never, R>) =>
  Effect.gen(function* () {
    const leaving = new ServerShutdown()
    const filters = new Set<RequestFilter>()
    const routed = yield* HttpRouter.toHttpEffect(routes).pipe(
      Effect.provideService(CurrentShutdown, leaving),
      Effect.provideService(CurrentFilters, filters)
    )
    const app = Effect.updateService(routed, HttpServerRequest.HttpServerRequest, (one) => applyFilters(filters, one))
    return { app, leave: leaving.finish } as Server
  })

const STEP_MS = 50

export const until = (isDone: () => boolean): Effect.Effect<void> =>
  Effect.suspend(() => isDone() ? Effect.void : Effect.delay(until(isDone), STEP_MS))

interface Line {
  isSilent: boolean
  readonly close: (code: number, reason: string) => void
}

/** The way between clients and a server. */
export class Wire {
  /** `undefined`: connections are refused. */
  server: Server | undefined
  bytesPerSecond = Infinity
  /** Answers a request over HTTP as a proxy, which may pass it on. */
  proxy: (pass: () => Promise<Response>) => Promise<Response> = (pass) => pass()
  /** The headers that are added to each handshake and HTTP request, as a browser adds its cookies. */
  ambientHeaders: Readonly<Record<string, string>> = {}
  connections = 0
  /** All that servers have sent. */
  readonly received: Array<string> = []
  readonly #lines = new Set<Line>()
  readonly #run: (effect: Effect.Effect<unknown, unknown>) => Promise<unknown>
  readonly #handlerOf: (app: App) => (request: Request) => Promise<Response>

  private constructor(run: Wire["run"], handlerOf: (app: App) => (request: Request) => Promise<Response>) {
    this.#run = run
    this.#handlerOf = handlerOf
  }

  static make(server: Server): Effect.Effect<Wire, never, Scope.Scope> {
    return Effect.gen(function* () {
      const [context, scope] = [yield* Effect.context<never>(), yield* Effect.scope]
      const run = (effect: Effect.Effect<unknown, unknown>) =>
        new Promise((done) => Effect.runForkWith(context)(Effect.forkIn(Effect.map(Effect.exit(effect), done), scope)))
      const wire = new Wire(run, (app) => HttpEffect.toWebHandlerWith(context)(app as never))
      wire.server = server
      vi.stubGlobal("fetch", (url: string, init: RequestInit) => wire.proxy(() => wire.#fetch(url, init)))
      yield* Effect.addFinalizer(() => Effect.sync(() => vi.unstubAllGlobals()))
      // virtual time would run on while promises are pending
      yield* Effect.forkScoped(Effect.forever(Effect.delay(Effect.yieldNow, STEP_MS)))
      return wire
    })
  }

  /** The number of open sockets and unfinished responses. */
  get openConnections(): number {
    return this.#lines.size
  }

  run(effect: Effect.Effect<unknown, unknown>): Promise<unknown> {
    return this.#run(effect)
  }

  options(protocol: Protocol, path = "/rooms"): Remote.ConnectOptions {
    return { url: `http://server.test${path}`, protocol, webSocket: (url) => this.open(url) }
  }

  /** Breaks all connections, and both sides notice. */
  cut(code = 1006, reason = ""): void {
    for (const line of [...this.#lines]) line.close(code, reason)
  }

  /** Closes all WebSockets as a leaving server does. */
  restart(): void {
    this.cut(RESTARTING.code, RESTARTING.reason)
  }

  /** Drops all that is sent on the present connections from now on. */
  silence(): void {
    for (const line of this.#lines) line.isSilent = true
  }

  #travel(length: number): Effect.Effect<void> {
    return this.bytesPerSecond === Infinity ? Effect.void : Effect.sleep(1000 * length / this.bytesPerSecond)
  }

  open(url: string): WebSocketLike {
    const { server } = this
    const incoming = Effect.runSync(Queue.unbounded<string>())
    const ended = Effect.runSync(Queue.unbounded<void>())
    const line: Line = {
      isSilent: false,
      close: (code, reason) => {
        if (!this.#lines.delete(line)) return
        Queue.offerUnsafe(ended, undefined)
        client.onclose?.({ code, reason } as never)
      }
    }
    const client: WebSocketLike = {
      send: (text) => void (line.isSilent || Queue.offerUnsafe(incoming, text)),
      close: () => line.close(1000, ""),
      onopen: null,
      onmessage: null,
      onclose: null,
      onerror: null
    }
    const write = (data: unknown): Effect.Effect<void> =>
      Socket.isCloseEvent(data) ? Effect.sync(() => line.close(data.code, data.reason ?? "")) : Effect.map(
        this.#travel((data as string).length),
        () => {
          if (line.isSilent || !this.#lines.has(line)) return
          // as UTF-8, which has no half of a surrogate pair
          this.received.push((data as string).toWellFormed())
          client.onmessage?.({ data: this.received.at(-1) } as never)
        }
      )
    const socket = { reader: Effect.succeed({ pull: Queue.takeAll(incoming) }), writer: Effect.succeed({ write }) }
    const upgrade = Effect.sync(() => {
      client.onopen?.({} as never)
      return socket
    })
    const request = upgradable(
      HttpServerRequest.fromWeb(
        new Request(url.replace("ws", "http"), { headers: { ...this.ambientHeaders, upgrade: "websocket" } })
      ),
      upgrade
    )
    this.connections++
    this.#lines.add(line)
    void this.run(
      Effect.scoped(
        Effect.provideService(server?.app ?? Effect.void as never, HttpServerRequest.HttpServerRequest, request)
      ).pipe(
        Effect.raceFirst(Queue.take(ended)),
        Effect.delay(1),
        Effect.ensuring(Effect.sync(() => line.close(1006, "")))
      )
    )
    return client
  }

  async #fetch(url: string, init: RequestInit): Promise<Response> {
    if (this.server === undefined) throw new TypeError("fetch failed", { cause: { code: "ECONNREFUSED" } })
    this.connections++
    const headers = { ...init.headers as Record<string, string>, ...this.ambientHeaders }
    const aborting = new AbortController()
    const line: Line = { isSilent: false, close: () => aborting.abort() }
    const broken = new Promise<never>((_, fail) =>
      aborting.signal.addEventListener("abort", () => fail(new TypeError("terminated")))
    )
    broken.catch(() => this.#lines.delete(line))
    init.signal?.addEventListener("abort", () => aborting.abort())
    this.#lines.add(line)
    const arriving = async <A>(sent: Promise<A>): Promise<A> => {
      const value = await Promise.race([broken, sent])
      return line.isSilent ? broken : value
    }
    const body = await new Response(init.body).text()
    const request = new Request(url, {
      method: init.method!,
      headers,
      body: body || null,
      signal: aborting.signal
    })
    const response = await arriving(this.#handlerOf(this.server.app)(request))
    const reader = response.body!.getReader()
    broken.catch(() => reader.cancel()).catch(() => {})
    let rest: Uint8Array | undefined = new Uint8Array()
    const pull = async (controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> => {
      if (rest?.length === 0) rest = (await arriving(reader.read())).value
      if (rest === undefined) return (this.#lines.delete(line), controller.close())
      const packet = rest.subarray(0, 10_000)
      rest = rest.subarray(packet.length)
      await arriving(this.run(this.#travel(packet.length)))
      this.received.push(new TextDecoder().decode(packet))
      controller.enqueue(packet)
    }
    return new Response(new ReadableStream({ pull }), response)
  }
}
