/**
 * A `fetch` that supports certificates on all runtimes, and bypasses proxies for local servers. The runtimes' own
 * `fetch` take certificates in different ways, or not at all; `node:https` is the same on Node, Deno and Bun, so it is
 * used instead.
 */
import { Effect, type Scope } from "effect"
import * as http from "node:http"
import * as https from "node:https"
import { mayBeSet } from "../../../src/util/environment.ts"

/** The certificates for connections to an `https` server. */
export interface TlsOptions {
  /**
   * The CA certificates that sign the server's certificate, in PEM format. The issuing CA is sufficient. Default: those
   * that the runtime trusts.
   */
  readonly ca?: string | undefined
  /** The client certificate in PEM format, if the server requires one (etcd's `--client-cert-auth`). Requires `key`. */
  readonly cert?: string | undefined
  /** The private key of `cert`, in PEM format. */
  readonly key?: string | undefined
}

/** Only the call signature: in Bun's types, `fetch` also has properties. */
type Fetch = (...args: Parameters<typeof globalThis.fetch>) => Promise<Response>

/** Deno retries a request if its reused connection breaks: requests that must not be repeated get a new connection. */
const repeats = "Deno" in globalThis

/** Prevents an agent from using the proxy in the environment. */
const NO_PROXY = { proxyEnv: {} }

/** Loopback hosts, in the normalised form that `URL` gives them. */
const LOOPBACK = /^(?:localhost|127\.\d+\.\d+\.\d+|\[::1\])$/

const PROXIES = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"].flatMap((name) => [name, name.toLowerCase()])

/**
 * Like `fetch`, but without a proxy for servers on this machine: the proxy would look for them on its own machine. Deno
 * and Bun use `HTTP_PROXY` unless `NO_PROXY` excludes the host; Node does with `NODE_USE_ENV_PROXY`.
 */
export const fetchPastProxies: Fetch = async (input, init = {}) => {
  const url = new URL(String(input))
  if (!LOOPBACK.test(url.hostname) || !PROXIES.some(mayBeSet)) return globalThis.fetch(input, init)
  const agent = url.protocol === "https:" ? new https.Agent(NO_PROXY) : new http.Agent(NO_PROXY)
  return send(agent, url, init, new Uint8Array(await new Response(init.body).arrayBuffer()))
}

export const makeFetch = (tls: TlsOptions): Effect.Effect<Fetch, never, Scope.Scope> => {
  // without a `ca`, this option would make the agent read the runtime's authorities for each connection
  const issuerIsEnough = tls.ca === undefined ? {} : { allowPartialTrustChain: true }
  const open = (keepAlive: boolean) =>
    Effect.acquireRelease(
      Effect.sync(() =>
        new https.Agent({
          ...NO_PROXY,
          ...issuerIsEnough,
          keepAlive,
          ca: tls.ca,
          cert: tls.cert,
          key: tls.key
        })
      ),
      (agent) => Effect.sync(() => agent.destroy())
    )
  return Effect.map(
    Effect.all([open(true), open(false)]),
    ([kept, fresh]): Fetch => async (input, init = {}) => {
      const isOnce = init.body instanceof ReadableStream
      const body = new Uint8Array(await new Response(init.body).arrayBuffer())
      return send(isOnce && repeats ? fresh : kept, new URL(String(input)), init, body)
    }
  )
}

const send = (agent: http.Agent, url: URL, init: RequestInit, body: Uint8Array): Promise<Response> =>
  new Promise((resolve, reject) => {
    init.signal?.throwIfAborted()
    const headers = Object.fromEntries(new Headers(init.headers).entries())
    const outgoing = (url.protocol === "https:" ? https : http).request(url, {
      agent,
      method: init.method ?? "GET",
      headers
    })
    const abort = (): void => {
      const reason: unknown = init.signal?.reason
      outgoing.destroy(reason instanceof Error ? reason : new Error("it was cancelled"))
    }
    init.signal?.addEventListener("abort", abort, { once: true })
    outgoing.on("close", () => init.signal?.removeEventListener("abort", abort))
    outgoing.on("error", reject)
    outgoing.on("response", (incoming) => {
      const headers = Object.entries(incoming.headers).map(([name, value]): [string, string] => [name, String(value)])
      try {
        resolve(new Response(bodyOf(incoming), { status: incoming.statusCode ?? 0, headers }))
      } catch (error) {
        // the status allows no body, or is invalid
        incoming.destroy()
        reject(error)
      }
    })
    outgoing.end(body)
  })

const bodyOf = (incoming: http.IncomingMessage): ReadableStream<Uint8Array> => {
  let isOver = false
  const once = (end: () => void) => (): void => {
    if (!isOver) end()
    isOver = true
  }
  return new ReadableStream<Uint8Array>({
    start: (controller) => {
      incoming.on("data", (chunk: Uint8Array) => {
        if (isOver) return
        controller.enqueue(new Uint8Array(chunk))
        if ((controller.desiredSize ?? 0) <= 0) incoming.pause()
      })
      incoming.on("end", once(() => controller.close()))
      const fail = once(() => controller.error(new Error("the connection broke")))
      incoming.on("error", fail)
      incoming.on("close", fail)
    },
    pull: () => void incoming.resume(),
    cancel: () => {
      isOver = true
      incoming.destroy()
    }
  })
}
