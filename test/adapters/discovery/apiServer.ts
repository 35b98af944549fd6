/** An HTTPS server on loopback that imitates Kubernetes' API server for pods and EndpointSlices. */
import { Effect, type Scope } from "effect"
import { writeFileSync } from "node:fs"
import type { IncomingMessage, ServerResponse } from "node:http"
import { createServer } from "node:https"
import type { AddressInfo } from "node:net"
import { join } from "node:path"
import { makeAuthority } from "../../support/authority.ts"
import { folder } from "../../support/certificates.ts"

type Thing = { readonly metadata: { readonly name: string } & Record<string, unknown> } & Record<string, unknown>

interface Watch {
  readonly from: string
  readonly response: ServerResponse
}

const status = (code: number, message: string) => ({
  kind: "Status",
  apiVersion: "v1",
  status: "Failure",
  code,
  message
})

/** A pod as the API server shows it, as far as anybody reads it. */
export const pod = (
  name: string,
  podIP?: string,
  more: { phase?: string; deletionTimestamp?: string } = {}
): Thing => ({
  metadata: {
    name,
    labels: { app: "shöp" },
    ...more.deletionTimestamp === undefined ? {} : { deletionTimestamp: more.deletionTimestamp }
  },
  status: { phase: more.phase ?? "Running", ...podIP === undefined ? {} : { podIP, podIPs: [{ ip: podIP }] } }
})

export class ApiServer {
  readonly things = new Map<string, Thing>()
  readonly watches = new Set<Watch>()
  /** Requests so far: the path with its parameters. */
  readonly asked: Array<URL> = []
  token = "first"
  /** Error response to every request, if set. */
  refusal: { readonly code: number; readonly message: string } | undefined
  /** Number of requests that are answered as overloaded, and the `retry-after` header of these responses. */
  busy = { times: 0, retryAfter: "1" }
  /** Response to every request, if set. */
  raw: string | undefined
  /** Whether the server accepts requests and never responds. */
  isSilent = false
  /** Watches from versions before this one are refused as too old. */
  oldest = 0
  #version = 100

  readonly answer = (request: IncomingMessage, response: ServerResponse): void => {
    const url = new URL(request.url!, "https://api")
    this.asked.push(url)
    if (this.isSilent) return
    const say = (code: number, body: object): void => {
      response.writeHead(code, { "content-type": "application/json" }).end(JSON.stringify(body) + "\n")
    }
    if (request.headers.authorization !== `Bearer ${this.token}`) return say(401, status(401, "Unauthorized"))
    if (this.refusal !== undefined) return say(this.refusal.code, status(this.refusal.code, this.refusal.message))
    if (this.busy.times > 0) {
      this.busy.times--
      response.setHeader("retry-after", this.busy.retryAfter)
      return say(429, status(429, "Too many requests, please try again later."))
    }
    if (this.raw !== undefined) return void response.writeHead(200).end(this.raw)
    const from = url.searchParams.get("resourceVersion") ?? ""
    if (url.searchParams.get("watch") !== "1") {
      return say(200, {
        kind: "List",
        metadata: { resourceVersion: String(this.#version) },
        items: [...this.things.values()]
      })
    }
    if (Number(from) < this.oldest) return say(410, status(410, "too old resource version"))
    const watch = { from, response }
    response.writeHead(200, { "content-type": "application/json" }).flushHeaders()
    this.watches.add(watch)
    response.on("close", () => this.watches.delete(watch))
  }

  /** Sends an event to all watches, in pieces that end anywhere, also within a character. */
  tell(type: string, object: object): void {
    const bytes = Buffer.from(JSON.stringify({ type, object }) + "\n")
    for (const { response } of this.watches) {
      for (let at = 0; at < bytes.length; at += 7) response.write(bytes.subarray(at, at + 7))
    }
  }

  put(thing: Thing): void {
    const { name } = thing.metadata
    const type = this.things.has(name) ? "MODIFIED" : "ADDED"
    const versioned = { ...thing, metadata: { ...thing.metadata, resourceVersion: String(++this.#version) } }
    this.things.set(name, versioned)
    this.tell(type, versioned)
  }

  bookmark(): string {
    const resourceVersion = String(++this.#version)
    this.tell("BOOKMARK", { kind: "Pod", metadata: { resourceVersion, creationTimestamp: null }, spec: {}, status: {} })
    return resourceVersion
  }

  /** Drops the history: open watches get an error in a stream that began successfully. */
  forget(): void {
    this.oldest = ++this.#version
    this.tell("ERROR", status(410, "too old resource version"))
  }

  remove(name: string): void {
    const thing = this.things.get(name)!
    this.things.delete(name)
    this.tell("DELETED", { ...thing, metadata: { ...thing.metadata, resourceVersion: String(++this.#version) } })
  }

  /** Number of requests for the whole list. */
  get lists(): number {
    return this.asked.filter(({ searchParams }) => !searchParams.has("watch")).length
  }

  breakWatches(): void {
    for (const { response } of this.watches) response.destroy()
    this.watches.clear()
  }

  endWatches(): void {
    for (const { response } of this.watches) response.end()
    this.watches.clear()
  }
}

export interface Cluster {
  readonly api: ApiServer
  readonly url: string
  /** Path of the credentials, as they are mounted into pods of the namespace `shop`. */
  readonly credentials: string
  readonly write: (file: "token" | "ca.crt", text: string) => void
  /** An authority that has signed nothing here, and the one that has. */
  readonly otherCa: string
  readonly ca: string
}

export const startCluster: Effect.Effect<Cluster, never, Scope.Scope> = Effect.gen(function* () {
  const { ca, issue } = makeAuthority("ca")
  const otherCa = makeAuthority("other").ca
  const credentials = yield* folder
  const write = (file: string, text: string): void => writeFileSync(join(credentials, file), text)
  const api = new ApiServer()
  write("token", api.token)
  write("ca.crt", ca)
  write("namespace", "shop")
  const server = createServer(issue("server"), api.answer)
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
    () =>
      Effect.callback<void>((resume) => {
        server.close(() => resume(Effect.void))
        server.closeAllConnections()
      })
  )
  const { port } = server.address() as AddressInfo
  return { api, url: `https://127.0.0.1:${port}`, credentials, write, ca, otherCa }
})
