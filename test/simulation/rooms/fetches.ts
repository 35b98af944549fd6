/**
 * A simulated `fetch`. The runtime's own streams would deliver a body outside virtual time, so the request and the
 * response have only the parts that Sworm uses.
 */
import { Effect, Stream } from "effect"
import { HttpServerRequest, type HttpServerResponse } from "effect/http"
import { overriding } from "../../adapters/web/virtual/upgradable.ts"
import { Wire, type WireEnds } from "./wire.ts"

const PROBE_TIMEOUT_MS = 10_000

const [encoder, decoder] = [new TextEncoder(), new TextDecoder()]

export class SimulatedFetch extends Wire {
  readonly response: Promise<Response>
  /** Whether the request is for views or rooms, and so occupies its connection indefinitely. */
  isSubscription = false
  /** What has arrived at the page: the response, and then the results of reading its body. */
  readonly #arrivals: Array<object> = []
  #reader: ((arrival: object) => void) | undefined

  constructor(ends: WireEnds, url: string, { body, headers = {}, method = "GET", signal }: RequestInit) {
    super(ends)
    this.response = this.#next() as Promise<Response>
    // The signal of a probe fires in real time, so the simulation replaces that signal.
    if (method === "OPTIONS") {
      ends.page.later(PROBE_TIMEOUT_MS, () => this.#arrive(new DOMException("no response", "TimeoutError")))
    } else signal?.addEventListener("abort", () => this.break())
    // On Deno, the client's body is a stream.
    let text = ""
    ends.timeline.after(new Response(body).text().then((read) => text = read), () => {
      this.isSubscription = /"tag":"(join|Latest)"/.test(text)
      const arrayBuffer = Effect.succeed(encoder.encode(ends.onSend(text)).buffer)
      const request = HttpServerRequest.fromWeb(new Request(url, { method, headers }))
      this.open(overriding(request, "arrayBuffer", arrayBuffer), (response) => this.#respond(response))
    })
  }

  #respond({ body, headers, status }: HttpServerResponse.HttpServerResponse): Effect.Effect<void, unknown> {
    const cancel = (): Promise<void> => Promise.resolve(this.break())
    const getReader = () => ({ read: () => this.#next(), cancel })
    const response = { ok: status < 300, status, headers: new Headers(headers), body: { getReader, cancel } }
    this.toPage(() => this.#arrive(response))
    const chunks = body._tag === "Stream"
      ? body.stream
      : Stream.fromArray(body._tag === "Uint8Array" ? [body.body] : [])
    return Effect.map(
      Stream.runForEach(chunks, (bytes) => this.write(decoder.decode(bytes))),
      () => this.toPage(() => this.#arrive({ done: true }))
    )
  }

  #arrive(arrival: object): void {
    this.#arrivals.push(arrival)
    this.#settle()
  }

  #next(): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#reader = (arrival) => arrival instanceof Error ? reject(arrival) : resolve(arrival)
      this.ends.page.soon(() => this.#settle())
    })
  }

  #settle(): void {
    if (this.#reader === undefined || this.#arrivals.length === 0) return
    this.#reader(this.#arrivals.shift()!)
    this.#reader = undefined
  }

  protected receive(text: string): void {
    this.#arrive({ done: false, value: encoder.encode(text) })
  }

  protected receiveClose(): void {
    this.#arrive(new TypeError("Failed to fetch"))
  }
}
