/** Real etcd servers for tests, each in its own process with its own folder. */
import { Effect, type Scope } from "effect"
import { type ChildProcess, spawn } from "node:child_process"
import { accessSync, constants, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { make } from "../../../adapters/etcd/client.ts"
import type { TlsOptions } from "../../../adapters/internal/httpClient/fetch.ts"
import { freePort } from "../../cluster/proxy.ts"
import { waitUntil } from "../../cluster/wait.ts"
import type { Need } from "../../support/needs.ts"
import { works } from "../../support/programs.ts"

export const hasEtcd: boolean = works("etcd")

export const withEtcd: Need = {
  isMet: hasEtcd,
  otherwise:
    `no "etcd" in PATH: install it ("apt-get install etcd-server", "brew install etcd"), or get it from its releases page`
}

/** Where nothing has to be written to a disk, if there is such a place: servers flush with each change. */
const folder = (): string => {
  try {
    accessSync("/dev/shm", constants.W_OK)
    return "/dev/shm"
  } catch {
    return tmpdir()
  }
}

/** A test can change the data and the flags of a server between its starts. */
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

  /**
   * Starts the server, unless it is running. If it has no data, it forms a new cluster of these members. Heartbeats are
   * short, so that elections and leases can be short too.
   */
  start(members: ReadonlyArray<Server>, flags: ReadonlyArray<string> = []): Effect.Effect<void> {
    const args = [
      ...["--name", this.name, "--data-dir", this.dataFolder, "--log-level", "fatal"],
      ...["--listen-client-urls", this.endpoint, "--advertise-client-urls", this.endpoint],
      ...["--listen-peer-urls", this.peer, "--initial-advertise-peer-urls", this.peer],
      ...["--initial-cluster", members.map(({ name, peer }) => `${name}=${peer}`).join()],
      ...["--heartbeat-interval", "50", "--election-timeout", "250"],
      ...flags
    ]
    return Effect.sync(() => void (this.#child ??= spawn("etcd", args, { stdio: "ignore" })))
  }

  readonly kill: Effect.Effect<void> = Effect.callback((resume) => {
    const child = this.#child
    this.#child = undefined
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return resume(Effect.void)
    child.once("exit", () => resume(Effect.void)).kill("SIGKILL")
  })

  signal(signal: NodeJS.Signals): Effect.Effect<void> {
    return Effect.sync(() => void this.#child?.kill(signal))
  }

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
  const directory = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(folder(), "sworm-etcd-"))),
    (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
  )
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

export interface ServerOptions {
  /** Default 1. */
  readonly members?: number
  /** More of etcd's own options. */
  readonly flags?: ReadonlyArray<string>
  readonly isTls?: boolean
}

export interface Member {
  readonly endpoint: string
  /** Ends the process without a word; its data stay. */
  readonly kill: Effect.Effect<void>
  /** Starts the server if it doesn't run. It may need a moment until it responds. */
  readonly start: Effect.Effect<void>
  /** Holds its process up, with all its connections. */
  readonly pause: Effect.Effect<void>
  readonly resume: Effect.Effect<void>
}

export interface Servers {
  readonly members: ReadonlyArray<Member>
  readonly endpoints: ReadonlyArray<string>
  /** Waits until the server has a leader and answers. */
  readonly ready: Effect.Effect<void, unknown>
}

/** Starts members of a cluster and ends them with the scope. */
export const startServers = (options: ServerOptions = {}): Effect.Effect<Servers, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const { endpoints, servers: planned } = yield* planServers(options.members ?? 1, options.isTls ? "https" : "http")
    const members = planned.map((server): Member => ({
      endpoint: server.endpoint,
      kill: server.kill,
      start: server.start(planned, options.flags),
      pause: server.signal("SIGSTOP"),
      resume: server.signal("SIGCONT")
    }))
    yield* Effect.forEach(members, ({ start }) => start)
    const servers = { members, endpoints, ready: ready(endpoints) }
    if (options.isTls !== true) yield* servers.ready
    return servers
  })

const ready = (endpoints: ReadonlyArray<string>): Effect.Effect<void, unknown> =>
  Effect.scoped(Effect.gen(function* () {
    for (const endpoint of endpoints) {
      const client = yield* make({ endpoints: [endpoint], retryFor: 0, requestTimeout: "1 second" })
      // a server with users refuses this request: that is a response, too
      const asked = Effect.map(
        Effect.result(client.range({ key: "ready" })),
        (result) =>
          result._tag === "Success" || result.failure.reason === "Unauthenticated" ||
          result.failure.reason === "Invalid"
      )
      yield* waitUntil(`${endpoint} answers`, asked)
    }
  }))
