/** A server on loopback that keeps requests open until something changes, like Consul's agent. */
import { Effect, type Scope } from "effect"
import { createServer, type ServerResponse } from "node:http"
import type { AddressInfo } from "node:net"

export type Instance = readonly [serviceAddress: string, nodeAddress: string, port: number]

export class Agent {
  readonly asked: Array<{ readonly url: URL; readonly token: string | undefined }> = []
  /** Questions that wait for a change. */
  readonly open = new Set<() => void>()
  index = 10
  instances: ReadonlyArray<Instance> = []
  /** The token may see none of them. */
  isFiltered = false
  defaultPolicy: "allow" | "deny" = "allow"
  refusal: { readonly code: number; readonly text: string } | undefined

  answer(url: URL, response: ServerResponse): void {
    const say = (): void => {
      this.open.delete(say)
      if (this.refusal !== undefined) return void response.writeHead(this.refusal.code).end(this.refusal.text)
      const body = (this.isFiltered ? [] : this.instances).map(([service, node, port]) => ({
        Node: { ID: "40e4a748", Node: "n", Address: node },
        Service: { ID: "shop", Service: "shop", Address: service, Port: port },
        Checks: [{ CheckID: "serfHealth", Status: "critical" }]
      }))
      const filtered = this.isFiltered ? { "x-consul-results-filtered-by-acls": "true" } : {}
      response.setHeader("x-consul-default-acl-policy", this.defaultPolicy)
      response.writeHead(200, { "x-consul-index": String(this.index), ...filtered }).end(JSON.stringify(body))
    }
    const index = url.searchParams.get("index")
    if (index === null || Number(index) < this.index) return say()
    this.open.add(say)
  }

  change(index: number, instances = this.instances): void {
    this.index = index
    this.instances = instances
    for (const say of this.open) say()
  }
}

export const startAgent: Effect.Effect<{ readonly agent: Agent; readonly url: string }, never, Scope.Scope> = Effect
  .gen(
    function* () {
      const agent = new Agent()
      const server = createServer((request, response) => {
        const url = new URL(request.url!, "http://agent")
        agent.asked.push({ url, token: request.headers["x-consul-token"] as string | undefined })
        agent.answer(url, response)
      })
      yield* Effect.acquireRelease(
        Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
        () =>
          Effect.callback<void>((resume) => {
            server.close(() => resume(Effect.void))
            server.closeAllConnections()
          })
      )
      return { agent, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
    }
  )
