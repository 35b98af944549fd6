/**
 * Keeps the nodes' web ports open while `sworm run --watch` replaces the nodes. The command listens on the ports
 * starting at `PORT`, and gives each node a private port in its `PORT`. Each connection is forwarded to a node that
 * accepts it.
 *
 * The command can't know on which addresses the program listens. It therefore listens on all addresses, and forwards a
 * connection to the address that the client has dialled. A program that listens on 127.0.0.1 thus stays unreachable
 * from other machines.
 */
import { Effect, FiberSet, Schedule, type Scope } from "effect"
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net"
import type { TransportError } from "../../src/SwormError.ts"
import { openPort } from "../websocket/openPort.ts"
import { red } from "./output.ts"
import { stdout } from "./stdio.ts"

/** How long a connection waits for a node to accept it. */
const ACCEPT_TIMEOUT = "30 seconds"
const RETRY_EVERY = "50 millis"
const MAX_CONNECTIONS = 10_000
const MAX_PORT = 65_535

/** Returns the positions of the nodes that may take a connection to the port of `position`, best first. */
export type Candidates = (position: number) => ReadonlyArray<number>

/** Parses `PORT`. Returns `undefined` unless the value is a valid port number. */
export const parsePort = (text: string | undefined): number | undefined =>
  /^\d+$/.test(text ?? "") && Number(text) > 0 && Number(text) <= MAX_PORT ? Number(text) : undefined

/** Opens all servers, and closes them again if any of them fails. Port 0 picks a free port. */
const openAll = (
  servers: ReadonlyArray<Server>,
  host: string,
  portOf: (position: number) => number
): Effect.Effect<void, TransportError> =>
  Effect.onError(
    Effect.forEach(servers, (server, position) => openPort(server, { host, port: portOf(position) }), {
      discard: true
    }),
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

/**
 * Returns the local addresses to which a client's connection may be forwarded. A client that dials `localhost` normally
 * tries 127.0.0.1 if `::1` refuses. The command has already accepted the connection on `::1`, so it tries both
 * addresses on the client's behalf.
 */
const forwardingHosts = ({ localAddress = "127.0.0.1" }: Socket): ReadonlyArray<string> =>
  localAddress === "::1" ? ["::1", "127.0.0.1"] : [localAddress.replace(/^::ffff:(?=\d+\.)/, "")]

/**
 * Forwards the data from one socket to another, and passes on the end of the stream. If `from` breaks, `to` is closed
 * as well.
 */
const pipe = (from: Socket, to: Socket): void => {
  from.pipe(to)
  from.once("close", () => from.readableEnded ? to.end(() => to.destroy()) : to.destroy())
}

/**
 * Listens on the public web ports of `sworm run --watch`, and forwards each connection to the private port of a node.
 */
export class WebPorts {
  readonly #count: number
  readonly #candidates: Candidates
  readonly #fork: (effect: Effect.Effect<void>) => unknown
  readonly #clients = new Set<Socket>()
  #servers: ReadonlyArray<Server> = []
  /** The first public port, or `undefined` while the ports are closed. */
  #firstPort: number | undefined
  /**
   * The port on which each node really listens, by the node's position. The last port is for the additional node of a
   * rolling restart.
   */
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

  /**
   * Returns the port on which the node at a position must listen, or `undefined` if the command doesn't forward
   * connections.
   */
  privatePort(position: number): number | undefined {
    return this.#firstPort === undefined ? undefined : this.#privatePorts[position]
  }

  /** Replaces a node's private port with the public port in the URLs of an output line, since users open those URLs. */
  withPublicUrls(position: number, line: string): string {
    const port = this.privatePort(position)
    if (port === undefined || !line.includes(`:${port}`)) return line
    return line.replace(new RegExp(`(://[^\\s/]*):${port}\\b`, "g"), `$1:${this.#firstPort! + position % this.#count}`)
  }

  /**
   * Opens the ports starting at `firstPort`, and closes the previous ports. If that fails, the nodes open the ports
   * themselves.
   */
  open(firstPort: number | undefined): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      if (firstPort === this.#firstPort) return
      closeAll(this.#servers)
      this.#firstPort = undefined
      if (firstPort === undefined) return
      if (this.#privatePorts.length === 0) this.#privatePorts = yield* findFreePorts(this.#count + 1)
      this.#servers = Array.from({ length: this.#count }, (_, position) => this.#makeServer(position))
      yield* openAll(this.#servers, "::", (position) => firstPort + position)
      this.#firstPort = firstPort
      const ports = this.#count === 1 ? `port ${firstPort}` : `ports ${firstPort} to ${firstPort + this.#count - 1}`
      stdout.line(`keeps ${ports} open, and forwards connections to the nodes, which get other ports in PORT`)
    }).pipe(
      Effect.catch(({ message }) =>
        Effect.sync(() => stdout.line(red(`Cannot keep PORT open for renewals: ${message}`)))
      )
    )
  }

  #makeServer(position: number): Server {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
      this.#clients.add(client)
      // Errors need no handling, since a "close" event follows each error.
      client.on("error", () => {}).once("close", () => this.#clients.delete(client))
      this.#fork(this.#forward(client, position))
    })
    server.maxConnections = MAX_CONNECTIONS
    return server
  }

  /** Forwards a connection. Nothing is sent before a node has accepted it, so no request reaches two nodes. */
  #forward(client: Socket, position: number): Effect.Effect<void> {
    const hosts = forwardingHosts(client)
    const dialAny = Effect.suspend(() => {
      const dials = this.#candidates(position).flatMap((node) =>
        hosts.map((host) => dial(host, this.#privatePorts[node]!))
      )
      return dials.length === 0 ? Effect.fail(new Error("No node runs")) : Effect.firstSuccessOf(dials)
    })
    return dialAny.pipe(
      Effect.retry({ schedule: Schedule.spaced(RETRY_EVERY), while: () => !client.destroyed }),
      Effect.timeout(ACCEPT_TIMEOUT),
      Effect.match({
        onSuccess: (node) => {
          if (client.destroyed) return void node.destroy()
          pipe(client, node)
          pipe(node, client)
        },
        onFailure: () => {
          if (client.destroyed) return
          client.destroy()
          stdout.line(red(`A connection is closed: no node has listened on PORT at ${hosts[0]} for ${ACCEPT_TIMEOUT}`))
        }
      })
    )
  }
}
