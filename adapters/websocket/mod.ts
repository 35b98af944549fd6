/**
 * A node and its transport over WebSockets. Nodes on Deno, Bun and Node can be mixed freely.
 *
 * @module websocket
 */
import { Context, Duration, Effect, Layer, type Scope } from "effect"
import { isIPv4, isIPv6 } from "node:net"
import { hostname } from "node:os"
import * as Discovery from "../../src/Discovery.ts"
import * as Relaying from "../../src/messaging/transport/relaying.ts"
import * as Node from "../../src/Node.ts"
import { type InvalidInput, TransportError } from "../../src/SwormError.ts"
import { Transport } from "../../src/Transport.ts"
import { peersOfEnvironment } from "../../src/util/environment.ts"
import { info, warn } from "../../src/util/log.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { validOptions } from "../../src/util/options/checks.ts"
import { atLeast, type Rules, timer } from "../../src/util/options/numericOptions.ts"
import { pickKnownOptions } from "../../src/util/options/optionMistakes.ts"
import { ProgramMemory } from "../../src/util/pacing/memory.ts"
import { TIMINGS } from "../../src/util/time/defaultTimings.ts"
import { withShutdownClock } from "../../src/util/time/shutdownClock.ts"
import { ProgramEnd } from "../../src/util/programEnd.ts"
import { listenToCommand } from "../internal/run/ipcChannel.ts"
import { programEnd } from "../internal/signals/programEnd.ts"
import { checkAccess } from "./access.ts"
import { type Address, advertised, formatAddress, isLoopback, parseAddress } from "./address.ts"
import { makeDeathProofs } from "./deathProofs.ts"
import { machineId, networkId } from "./machineId.ts"
import { makeReadMemory } from "./memoryUsage.ts"
import type { Secret } from "./secrets.ts"
import { listen } from "./server.ts"
import { signing } from "./signing.ts"
import { type Tls, watchTls } from "./tls.ts"
import type { VisitorOptions } from "./visitors.ts"
import { WebSockets } from "./WebSockets.ts"

export type { Secret } from "./secrets.ts"
export { type Tls, type TlsFiles, tlsFiles } from "./tls.ts"
export type { Right, VisitorOptions } from "./visitors.ts"

/** The options of `WebSocketTransport.layer`. */
export interface WebSocketOptions extends Omit<Node.NodeOptions, "host"> {
  /**
   * The `host:port` to listen on. Port 0 selects a free port. With `false`, this node makes only outgoing connections.
   * Default `127.0.0.1:4100`, or the address that `sworm run` sets.
   */
  readonly listen?: string | false | undefined
  /**
   * The address at which other nodes reach this node. If you omit the port, the listening port is used. Default:
   * `listen`, or the hostname if the node listens on all interfaces.
   */
  readonly advertise?: string | undefined
  /**
   * The cluster's secret, which needs at least 16 characters and must be the same on all nodes. Required unless the
   * node listens on loopback.
   *
   * To rotate the secret without downtime, pass `[new, old]`.
   *
   * Two nodes connect if they share at least one secret. A trailing newline is ignored.
   */
  readonly secret?: Secret | ReadonlyArray<Secret> | undefined
  /**
   * The kinds of visitors to admit, by name.
   *
   * A visitor is a node with its own secret that can look up and call processes, but can't run, register, move or
   * delete them. Must be the same on all members. Default: only nodes with the cluster's secret are admitted.
   */
  readonly visitors?: Readonly<Record<string, VisitorOptions>> | undefined
  /**
   * Makes this node a visitor, which looks up and calls processes without joining the cluster or listening on a port.
   * Its `secret` must be the cluster's secret, or one from the members' `visitors`. Default `false`.
   */
  readonly visitor?: boolean | undefined
  /**
   * Encrypts connections between nodes, and admits only nodes with one of the cluster's certificates. A node that
   * listens beyond loopback needs either TLS or `false`, with which anybody who controls the network can read and change
   * all traffic.
   *
   * Set it on all nodes or on none. Use `tlsFiles` to read the settings from files. If you pass an effect, it runs
   * every 5 seconds, so a renewed certificate takes effect without a restart. Default: none, or `false` if the variable
   * `SWORM_TLS` is `false`.
   */
  readonly tls?: Tls | Effect.Effect<Tls, unknown> | false | undefined
  /**
   * Where to find the first peers: a list (`Discovery.seeds`), or a source from `@sworm/sworm/discovery`. Default: the
   * nodes that `sworm run` has started; otherwise none, and others must find this node.
   */
  readonly discovery?:
    | Discovery.Discovery
    | Effect.Effect<Discovery.Discovery, never, Scope.Scope | Discovery.Self>
    | undefined
  /**
   * The maximum size of a frame. A higher limit allows larger payloads and costs memory per connection. Default 1 MiB.
   */
  readonly maxFrameBytes?: number | undefined
  /** Disconnects a slow peer when more than this many bytes are queued for it. Default 64 MiB. */
  readonly maxBufferedBytes?: number | undefined
  /**
   * The maximum number of connections, of which visitors can use three quarters. Additional connections are rejected.
   * Default 1,024.
   */
  readonly maxConnections?: number | undefined
  /** The timeout for connecting and completing the handshake. Default 2 seconds. */
  readonly handshakeTimeout?: Duration.Input | undefined
  /**
   * How long an active connection can be silent before the node reconnects. This detects connections that a firewall
   * has silently dropped. Increase it if your nodes or links stall for longer. Default 12 seconds.
   */
  readonly silenceTimeout?: Duration.Input | undefined
}

/** The rules for numeric options. The values that these rules reject would prevent all connections. */
const rules: Rules<WebSocketOptions> = {
  maxFrameBytes: atLeast(256),
  maxBufferedBytes: atLeast(1),
  maxConnections: atLeast(1),
  handshakeTimeout: timer(),
  silenceTimeout: timer()
}

/** The services that the layer provides: the node's identity, its transport, and its discovery. */
export type Services = Node.Node | Transport | Discovery.Discovery

/**
 * Provides a node that listens on a WebSocket port. The layer fails with `TransportError` if the port is taken, if an
 * address is invalid, or if the node would listen beyond loopback without a secret. It fails with `InvalidInput` if an
 * option is invalid, or if such a node has no option `tls`.
 *
 * @example
 * ```ts fragment no-run layers
 * export const Backend = Gossip.layer().pipe(
 *   Layer.provide(WebSocketTransport.layer({ listen: "127.0.0.1:4100" }))
 * )
 * ```
 */
export const layer = (options: WebSocketOptions = {}): Layer.Layer<Services, TransportError | InvalidInput> =>
  Layer.effectContext(make(options))

const make = Effect.fnUntraced(function* (
  userOptions: WebSocketOptions
): Effect.fn.Return<Context.Context<Services>, TransportError | InvalidInput, Scope.Scope> {
  const options = yield* validOptions("WebSocketTransport.layer", Known.webSockets, userOptions, rules)
  const node = yield* Node.make({
    ...pickKnownOptions(Known.node, options),
    host: hostname().replace(/[^\x21-\x7e]/g, "").slice(0, 64) || "node"
  })
  const { isVisitor, listenAddress, secrets, visitorKinds } = yield* checkAccess(options)
  const limits = {
    getTls: options.tls ? yield* watchTls(options.tls) : undefined,
    maxFrameBytes: options.maxFrameBytes ?? 1024 * 1024,
    maxBufferedBytes: options.maxBufferedBytes ?? 64 * 1024 * 1024,
    maxConnections: options.maxConnections ?? 1024,
    handshakeTimeoutMs: Duration.toMillis(Duration.fromInputUnsafe(options.handshakeTimeout ?? "2 seconds")),
    silenceTimeoutMs: Duration.toMillis(Duration.fromInputUnsafe(options.silenceTimeout ?? TIMINGS.silenceTimeout))
  }
  yield* listenToCommand
  const server = listenAddress === undefined ? undefined : yield* listen(listenAddress, limits)
  // The death proofs are set up before any step that can fail. A failure releases the port, which another node of this
  // program may share, and that node must have removed its marker file by then (see `deathProofs.ts`).
  const deathProofs = yield* makeDeathProofs(server?.bound, () => sockets.flush())
  if (server !== undefined) yield* info(`"${node.id}" listens on ${formatAddress(server.address)}`)
  const reachableAddress = server === undefined ? undefined : yield* ownAddress(options.advertise, server.address)
  if (
    server !== undefined && reachableAddress !== undefined && isIPv4(server.address.host) &&
    isIPv6(reachableAddress.host)
  ) {
    const advice = `listen on [::]:${server.address.port}, unless something at that address forwards connections`
    yield* warn(`This node listens on IPv4 only, but advertises ${formatAddress(reachableAddress)}: ${advice}`)
  }
  const address = reachableAddress === undefined ? "" : advertised(reachableAddress)
  const sockets = new WebSockets(
    node,
    address,
    { secrets, visitorKinds, isVisitor },
    limits,
    yield* Effect.context<never>()
  )
  const closeSockets = withShutdownClock(sockets.close)
  yield* Effect.addFinalizer(() => closeSockets)
  const isOnLoopback = server !== undefined && options.advertise === undefined && isLoopback(server.bound.host)
  const location = { machine: machineId(), network: networkId(), isOnLoopback }
  const transport = { ...yield* Relaying.make(node.id, sockets), ...location, deathProofs }
  const { discovery = Discovery.seeds(peersOfEnvironment() ?? []) } = options
  const self: Discovery.Self = {
    cluster: node.cluster,
    address: reachableAddress === undefined ? "" : formatAddress(reachableAddress),
    ...signing(secrets)
  }
  server?.accept((socket, from, tlsProblem) => sockets.accept(socket, from, tlsProblem))
  return Context.make(Node.Node, node).pipe(
    Context.add(ProgramMemory, makeReadMemory()),
    // An exit resets open connections, and a peer would then take a node that has left for a dead one.
    Context.add(ProgramEnd, yield* programEnd(closeSockets)),
    Context.add(Transport, transport),
    Context.add(
      Discovery.Discovery,
      Effect.isEffect(discovery) ? yield* Effect.provideService(discovery, Discovery.Self, self) : discovery
    )
  )
})

/**
 * Returns the address at which other nodes reach this node, which is `advertise` if given, and otherwise the listening
 * address. The port defaults to the listening port.
 */
const ownAddress = (advertise: string | undefined, listening: Address): Effect.Effect<Address, TransportError> =>
  Effect.suspend(() => {
    const address = advertise === undefined ? listening : parseAddress(advertise, listening.port)
    if (address instanceof TransportError) return Effect.fail(address)
    return Effect.succeed({ host: address.host, port: address.port || listening.port })
  })
