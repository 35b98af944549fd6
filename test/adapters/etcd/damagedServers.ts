/** Real etcd servers whose data and flags a test can change between their starts. */
import { Effect } from "effect"
import { type ChildProcess, spawn } from "node:child_process"
import { rmSync } from "node:fs"
import { join } from "node:path"
import { make } from "../../../adapters/etcd/client.ts"
import type { TlsOptions } from "../../../adapters/internal/httpClient/fetch.ts"
import { freePort } from "../../cluster/proxy.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { folder } from "../../support/certificates.ts"

export class Server {
  readonly name: string
  readonly endpoint: string
  readonly peer: string
  readonly dataFolder: string
  #child: ChildProcess | undefined

  constructor(name: string, endpoint: string, peer: string, dataFolder: string) {
    this.name = name
    this.endpoint = endpoint
    this.peer = peer
    this.dataFolder = dataFolder
  }

  /** Starts the server. If it has no data, it forms a new cluster of these members. */
  start(members: ReadonlyArray<Server>, flags: ReadonlyArray<string> = []): Effect.Effect<void> {
    const args = [
      ...["--name", this.name, "--data-dir", this.dataFolder, "--log-level", "fatal"],
      ...["--listen-client-urls", this.endpoint, "--advertise-client-urls", this.endpoint],
      ...["--listen-peer-urls", this.peer, "--initial-advertise-peer-urls", this.peer],
      ...["--initial-cluster", members.map(({ name, peer }) => `${name}=${peer}`).join()],
      ...["--heartbeat-interval", "50", "--election-timeout", "250"],
      ...flags
    ]
    return Effect.sync(() => void (this.#child = spawn("etcd", args, { stdio: "ignore" })))
  }

  readonly kill: Effect.Effect<void> = Effect.callback((resume) => {
    const child = this.#child
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return resume(Effect.void)
    child.once("exit", () => resume(Effect.void)).kill("SIGKILL")
  })

  /** Kills the server, and deletes its data. */
  readonly erase: Effect.Effect<void> = Effect.map(this.kill, () => rmSync(this.dataFolder, { recursive: true }))

  untilReady(tls?: TlsOptions): Effect.Effect<void, unknown> {
    return Effect.scoped(Effect.flatMap(
      make({ endpoints: [this.endpoint], retryFor: 0, requestTimeout: "250 millis", tls }),
      (client) => Effect.asVoid(waitUntil(`${this.endpoint} responds`, Effect.isSuccess(client.get("ready"))))
    ))
  }
}

/** Prepares servers without starting them. The scope kills them. */
export const planServers = Effect.fnUntraced(function* (count: number, scheme: "http" | "https" = "http") {
  const directory = yield* folder
  const servers: Array<Server> = []
  for (let index = 0; index < count; index++) {
    const [name, port, peerPort] = [`m${index}`, yield* freePort, yield* freePort]
    const server = new Server(
      name,
      `${scheme}://127.0.0.1:${port}`,
      `http://127.0.0.1:${peerPort}`,
      join(directory, name)
    )
    yield* Effect.addFinalizer(() => server.kill)
    servers.push(server)
  }
  return { servers, first: servers[0]!, endpoints: servers.map(({ endpoint }) => endpoint) }
})

/** Starts the servers as one cluster, and waits until each of them responds. */
export const startAll = (servers: ReadonlyArray<Server>): Effect.Effect<void, unknown> =>
  Effect.andThen(
    Effect.forEach(servers, (server) => server.start(servers)),
    Effect.forEach(servers, (server) => server.untilReady(), { discard: true })
  )
