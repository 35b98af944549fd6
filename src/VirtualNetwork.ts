/** The in-memory network, and the transport on it. `testing/VirtualNetwork.ts` selects the public names. */
import { Clock, Context, Effect, Layer, type Scope } from "effect"
import * as Relaying from "./messaging/transport/relaying.ts"
import { type Delivery, type Pace, SCHEME, VirtualLinks, type Weather } from "./messaging/transport/virtualLinks.ts"
import { attach } from "./messaging/transport/virtualTransport.ts"
import { Node } from "./Node.ts"
import { Transport } from "./Transport.ts"
import * as Known from "./util/options/knownOptions.ts"
import { checkedOptions } from "./util/options/checks.ts"
import { atLeast, type Rules } from "./util/options/numericOptions.ts"
import { later } from "./util/time/alarms.ts"

export type { Delivery, Pace, Weather }

/** The options of `VirtualNetwork.layer` and `VirtualNetwork.make`. */
export interface NetworkOptions extends Weather {
  /** Seed of every random choice of the network. Default 1. */
  readonly seed?: number | undefined
  /** The maximum size of a frame. Default 1 MiB, as for real transports. */
  readonly maxFrameBytes?: number | undefined
  /**
   * Simulates the WebSocket transport: a node closes a connection that is silent for this long, and nodes that can't
   * connect directly relay through others. Default: connections survive a cut, and nothing is relayed.
   */
  readonly silenceTimeoutMs?: number | undefined
  /** The clock and scheduler of the network. Default: the clock of the fiber that creates the network. */
  readonly pace?: Pace | undefined
}

/** A network in memory, whose links a test can cut, delay and heal. */
export interface VirtualNetwork {
  /**
   * Attaches a node to the network until the scope closes. `host` names the node's machine for `cut`, `kill` and the
   * other methods, and defaults to the node's id. Two nodes with the same id need different hosts.
   */
  readonly attach: (node: Node, host?: string) => Effect.Effect<Transport, never, Scope.Scope>
  /**
   * Silently drops frames from one node to another, in that direction only. New connections between the two nodes time
   * out.
   */
  readonly cut: (from: string, to: string) => void
  /** Drops all further frames on the current connection from one node to another. New connections work. */
  readonly forget: (from: string, to: string) => void
  /** Whether nodes that can't connect relay through others. */
  readonly isRelaying: boolean
  /** Whether frames get through between two nodes in both directions. */
  readonly isLinked: (a: string, b: string) => boolean
  /** Restores the links between two nodes, or all links if you pass no nodes. */
  readonly heal: (a?: string, b?: string) => void
  /** Cuts every link between the two sides, both ways. */
  readonly partition: (one: ReadonlyArray<string>, other: ReadonlyArray<string>) => void
  /** Kills a node: its connections break, and its port refuses new ones. */
  readonly kill: (node: string) => void
  /** Freezes or unfreezes a node. Frames for a frozen node are queued, and attempts to connect to it time out. */
  readonly stall: (node: string, isStalled: boolean) => void
  /** Replaces the conditions of all links from now on. An omitted field, such as `delay`, returns to its default. */
  readonly change: (weather: Weather) => void
  /** Returns the number of frames that have been delivered so far. */
  readonly delivered: () => number
  /** Calls a function with each delivered frame, replacing any previous trace function. */
  readonly trace: (observe: (delivery: Delivery) => void) => void
}

/** The service that connects the nodes of `Memory.layerNode`. */
export const VirtualNetwork: Context.Service<VirtualNetwork, VirtualNetwork> = Context.Service<VirtualNetwork>(
  "sworm/testing/VirtualNetwork"
)

/**
 * Reads the time and schedules the delivery of frames with Effect's `Clock`. A network uses this unless it is given
 * `pace`.
 */
const defaultPace: Effect.Effect<Pace> = Effect.gen(function* () {
  const clock = yield* Clock.Clock
  const context = yield* Effect.context<never>()
  return {
    nowMs: () => clock.currentTimeMillisUnsafe(),
    later: (_, millis, run) => void Effect.runForkWith(context)(later(millis, run)),
    tell: (_, run) => run()
  }
})

const optionRules: Rules<NetworkOptions> = {
  loss: atLeast(0),
  duplication: atLeast(0),
  reordering: atLeast(0),
  seed: atLeast(-Infinity),
  maxFrameBytes: atLeast(1),
  silenceTimeoutMs: atLeast(0)
}

/** Makes a network without nodes. */
export const make: (options?: NetworkOptions) => Effect.Effect<VirtualNetwork> = Effect.fnUntraced(
  function* (given = {}) {
    const options = checkedOptions("VirtualNetwork", Known.network, given, optionRules)
    const links = new VirtualLinks(options, options.pace ?? (yield* defaultPace))
    const maxFrameBytes = options.maxFrameBytes ?? 1024 * 1024
    return {
      attach: (node, host = node.id) => attach(links, node, host, maxFrameBytes),
      cut: (from, to) => links.cut(from, to),
      forget: (from, to) => links.forget(from, to),
      isRelaying: options.silenceTimeoutMs !== undefined,
      isLinked: (a, b) => !links.isCut(a, b) && !links.isCut(b, a),
      heal: (a, b) => links.heal(a, b),
      partition: (one, other) => {
        for (const a of one) for (const b of other) links.sever(a, b)
      },
      kill: (host) => links.kill(host),
      stall: (host, isStalled) => links.stall(host, isStalled),
      change: (weather) => void (links.weather = weather),
      delivered: () => links.delivered,
      trace: (observe) => void (links.observe = observe)
    }
  }
)

/**
 * Provides a new virtual network.
 *
 * @example
 * ```ts fragment no-run layers
 * export const Backend = Layer.provide(Memory.layerNode(), VirtualNetwork.layer())
 * ```
 */
export const layer = (options?: NetworkOptions): Layer.Layer<VirtualNetwork> =>
  Layer.effect(VirtualNetwork)(make(options))

/** Provides a transport that attaches the node to the virtual network under the given `host` (see `attach`). */
export const layerTransportOn = (host?: string): Layer.Layer<Transport, never, VirtualNetwork | Node> =>
  Layer.effect(Transport)(
    Effect.gen(function* () {
      const network = yield* VirtualNetwork
      const node = yield* Node
      const transport = yield* network.attach(node, host)
      return network.isRelaying ? yield* Relaying.make(node.id, transport) : transport
    })
  )

/** Provides a node's `Transport` on the virtual network. */
export const layerTransport: Layer.Layer<Transport, never, VirtualNetwork | Node> = layerTransportOn()

/** Returns a node's address for use in a seed list. Pass the node's host, or its id if it has no host. */
export const addressOf = (host: string): string => SCHEME + host
