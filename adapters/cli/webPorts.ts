/**
 * Keeps the nodes' web ports open while `sworm run --watch` replaces them. The command listens on the ports from `PORT` on,
 * each node gets a private port in its `PORT`, and each connection is forwarded to a node that accepts it.
 *
 * The command can't know on which addresses the program listens. So it listens on all, and forwards a connection to the
 * address that the client has dialled: a program that listens on 127.0.0.1 stays unreachable from other machines.
 */
import { Effect, FiberSet, Schedule, type Scope } from "effect"
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net"
import type { TransportError } from "../../src/SwormError.ts"
import { openPort } from "../websocket/listening.ts"
import { bad } from "./output.ts"
import { stdout } from "./writing.ts"

/** How long a connection waits for a node that accepts it. */
const ACCEPTED_WITHIN = "30 seconds"
const RETRY_EVERY = "50 millis"
const MAX_CONNECTIONS = 10_000
const MAX_PORT = 65_535

/** Returns the positions of the nodes that may get a connection to the port of position `at`, the best first. */
export type Candidates = (at: number) => ReadonlyArray<number>

/** Parses `PORT`; `undefined` unless it is the number of a port. */
export const parsePort = (text: string | undefined): number | undefined =>
  /^\d+$/.test(text ?? "") && Number(text) > 0 && Number(text) <= MAX_PORT ? Number(text) : undefined

/** Opens all servers, or none. Port 0 picks a free one. */
const openAll = (
  servers: ReadonlyArray<Server>,
  host: string,
  portOf: (at: number) => number
): Effect.Effect<void, TransportError> =>
  Effect.onError(
    Effect.forEach(servers, (server, at) => openPort(server, { host, port: portOf(at) }), { discard: true }),
    () => Effect.sync(() => closeAll(servers))
  )

const closeAll = (servers: ReadonlyArray<Server>): void => {
  for (const server of servers) if (server.listening) server.close()
}

const findFreePorts = (count: number): Effect.Effect<ReadonlyArray<number>, TransportError> =>
  Effect.suspend(() => {
    const servers = Array.from({ length: count }, () => createServer())
    return Effect.map(openAll(servers, "::", () => 0), () => {
      const ports = servers.map((server) => (server.address() as AddressInfo).port)
      closeAll(servers)
      return ports
    })
  })

const dial = (host: string, port: number): Effect.Effect<Socket, Error> =>
  Effect.callback((resume) => {
    const socket = connect({ host, port, allowHalfOpen: true, noDelay: true })
    socket.once("connect", () => resume(Effect.succeed(socket))).on("error", (error) => resume(Effect.fail(error)))
    return Effect.sync(() => void socket.destroy())
  })

/** The addresses to which a connection may go. A client that dials `localhost` tries 127.0.0.1 only if `::1` refuses. */
const hostsFor = ({ localAddress = "127.0.0.1" }: Socket): ReadonlyArray<string> =>
  localAddress === "::1" ? ["::1", "127.0.0.1"] : [localAddress.replace(/^::ffff:(?=\d+\.)/, "")]

/** Passes on the data and the end of one direction. A connection that breaks takes the other with it. */
const pipe = (from: Socket, to: Socket): void => {
  from.pipe(to)
  from.once("close", () => from.readableEnded ? to.end(() => to.destroy()) : to.destroy())
}

export class WebPorts {
  readonly #count: number
  readonly #candidates: Candidates
  readonly #fork: (effect: Effect.Effect<void>) => unknown
  readonly #clients = new Set<Socket>()
  #servers: ReadonlyArray<Server> = []
  /** The first public port, while they are open. */
  #first: number | undefined
  /** By position, with one for the additional node of a renewal. */
  #privatePorts: ReadonlyArray<number> = []

  private constructor(count: number, candidates: Candidates, fork: (effect: Effect.Effect<void>) => unknown) {
    this.#count = count
    this.#candidates = candidates
    this.#fork = fork
  }

  static readonly make = (count: number, candidates: Candidates): Effect.Effect<WebPorts, never, Scope.Scope> =>
    Effect.acquireRelease(
      Effect.map(FiberSet.makeRuntime<never, void, never>(), (fork) => new WebPorts(count, candidates, fork)),
      (ports) =>
        Effect.sync(() => {
          closeAll(ports.#servers)
          for (const client of ports.#clients) client.destroy()
        })
    )

  /** The port on which the node at a position has to listen; `undefined` while no ports are kept open. */
  privatePort(at: number): number | undefined {
    return this.#first === undefined ? undefined : this.#privatePorts[at]
  }

  /** Replaces a node's private port in the URLs of a line of its output, since people open them. */
  withPublicUrls(at: number, line: string): string {
    const port = this.privatePort(at)
    if (port === undefined || !line.includes(`:${port}`)) return line
    return line.replace(new RegExp(`(://[^\\s/]*):${port}\\b`, "g"), `$1:${this.#first! + at % this.#count}`)
  }

  /** Opens the ports from `first` on, instead of earlier ones. If that fails, the nodes have to open them. */
  open(first: number | undefined): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      if (first === this.#first) return
      closeAll(this.#servers)
      this.#first = undefined
      if (first === undefined) return
      if (this.#privatePorts.length === 0) this.#privatePorts = yield* findFreePorts(this.#count + 1)
      this.#servers = Array.from({ length: this.#count }, (_, at) => this.#makeServer(at))
      yield* openAll(this.#servers, "::", (at) => first + at)
      this.#first = first
      const ports = this.#count === 1 ? `port ${first}` : `ports ${first} to ${first + this.#count - 1}`
      stdout.line(`keeps ${ports} open, and forwards connections to the nodes, which get other ports in PORT`)
    }).pipe(
      Effect.catch(({ message }) =>
        Effect.sync(() => stdout.line(bad(`Cannot keep PORT open for renewals: ${message}`)))
      )
    )
  }

  #makeServer(at: number): Server {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
      this.#clients.add(client)
      // "close" follows an error
      client.on("error", () => {}).once("close", () => this.#clients.delete(client))
      this.#fork(this.#forward(client, at))
    })
    server.maxConnections = MAX_CONNECTIONS
    return server
  }

  /** Forwards a connection. Nothing is sent before a node has accepted it, so no request reaches two nodes. */
  #forward(client: Socket, at: number): Effect.Effect<void> {
    const hosts = hostsFor(client)
    const dialAny = Effect.suspend(() => {
      const dials = this.#candidates(at).flatMap((node) => hosts.map((host) => dial(host, this.#privatePorts[node]!)))
      return dials.length === 0 ? Effect.fail(new Error("No node runs")) : Effect.firstSuccessOf(dials)
    })
    return dialAny.pipe(
      Effect.retry({ schedule: Schedule.spaced(RETRY_EVERY), while: () => !client.destroyed }),
      Effect.timeout(ACCEPTED_WITHIN),
      Effect.match({
        onSuccess: (node) => {
          if (client.destroyed) return void node.destroy()
          pipe(client, node)
          pipe(node, client)
        },
        onFailure: () => {
          if (client.destroyed) return
          client.destroy()
          stdout.line(bad(`A connection is closed: no node has listened on PORT at ${hosts[0]} for ${ACCEPTED_WITHIN}`))
        }
      })
    )
  }
}
