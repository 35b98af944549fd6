/**
 * A network in one program: nodes send each other frames as they would over sockets, through the real codec, with the
 * delay, loss and cuts that a test asks for. Seeded, so that a run can be repeated.
 *
 * @module
 */
import { Clock, Context, Effect, Layer, type Scope } from "effect"
import { Node } from "./Node.ts"
import * as Relaying from "./messaging/transport/relaying.ts"
import { type Delivery, type Pace, SCHEME, VirtualLinks, type Weather } from "./messaging/transport/virtualLinks.ts"
import { attach } from "./messaging/transport/virtualTransport.ts"
import { Transport } from "./Transport.ts"
import { always, atLeast, type Rules, usable } from "./util/numericOptions.ts"
import * as Known from "./util/knownOptions.ts"
import { reportOptions } from "./util/mistakes.ts"
import { later } from "./util/alarms.ts"

export type { Delivery, Pace, Weather }

/** The options of `VirtualNetwork.layer` and `VirtualNetwork.make`. */
export interface NetworkOptions extends Weather {
  /** Seed of every random choice of the network. Default 1. */
  readonly seed?: number | undefined
  /** Default 1 MiB, as for real transports. */
  readonly maxFrameBytes?: number | undefined
  /**
   * Simulates WebSockets: a node ends a connection on which nothing gets through for this long, and nodes that can't
   * connect relay through others. Default: a connection outlives a cut, and nothing is relayed.
   */
  readonly silenceTimeoutMs?: number | undefined
  /** Default: the clock of the fiber that makes the network. */
  readonly pace?: Pace | undefined
}

/** A network in memory, whose links a test can cut, delay and heal. */
export interface VirtualNetwork {
  /**
   * Connects a node; it is reachable until the scope closes. `host` is the name of its machine, by which `cut`, `kill` and
   * the other methods identify it. Default: its id; two runs of one id need two hosts.
   */
  readonly attach: (node: Node, host?: string) => Effect.Effect<Transport, never, Scope.Scope>
  /** Frames from one node to another are dropped in silence, and new connections between them time out. One way. */
  readonly cut: (from: string, to: string) => void
  /** Frames over the present connection from one node to another are lost from now on. New connections work. */
  readonly forget: (from: string, to: string) => void
  /** Whether nodes that can't connect relay through others. */
  readonly isRelaying: boolean
  /** Whether frames get through, both ways. */
  readonly isLinked: (a: string, b: string) => boolean
  /** Undoes cuts between two nodes, or all. */
  readonly heal: (a?: string, b?: string) => void
  /** Cuts every link between the two sides, both ways. */
  readonly partition: (one: ReadonlyArray<string>, other: ReadonlyArray<string>) => void
  /** Kills a node: its connections break, and its port refuses new ones. */
  readonly kill: (node: string) => void
  /** Freezes a node: frames for it wait, and dials time out. */
  readonly stall: (node: string, isStalled: boolean) => void
  /** Changes the behaviour of links from now on. */
  readonly change: (weather: Weather) => void
  /** Frames delivered so far. */
  readonly delivered: () => number
  /** Calls a function with each frame that is delivered; replaces the one before. */
  readonly trace: (observe: (delivery: Delivery) => void) => void
}

/** The service that connects the nodes of `Memory.layerNode`. */
export const VirtualNetwork: Context.Service<VirtualNetwork, VirtualNetwork> = Context.Service<VirtualNetwork>(
  "sworm/testing/VirtualNetwork"
)

const ownPace: Effect.Effect<Pace> = Effect.gen(function* () {
  const clock = yield* Clock.Clock
  const context = yield* Effect.context<never>()
  return {
    nowMs: () => clock.currentTimeMillisUnsafe(),
    later: (_, millis, run) => void Effect.runForkWith(context)(later(millis, run)),
    tell: (_, run) => run()
  }
})

const rules: Rules<NetworkOptions> = {
  loss: atLeast(0),
  duplication: atLeast(0),
  reordering: atLeast(0),
  seed: atLeast(-Infinity),
  maxFrameBytes: atLeast(1, always),
  silenceTimeoutMs: atLeast(0)
}

/** Makes a network without nodes. */
export const make: (options?: NetworkOptions) => Effect.Effect<VirtualNetwork> = Effect.fnUntraced(
  function* (given = {}) {
    const options = yield* Effect.orDie(
      usable("VirtualNetwork", reportOptions("VirtualNetwork", Known.network, given), rules)
    )
    const links = new VirtualLinks(options, options.pace ?? (yield* ownPace))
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

/** The transport service over a virtual network. */
export const layer = (options?: NetworkOptions): Layer.Layer<VirtualNetwork> =>
  Layer.effect(VirtualNetwork)(make(options))

/** Transport of the node, over the network; `host` as for `attach`. */
export const layerTransportOn = (host?: string): Layer.Layer<Transport, never, VirtualNetwork | Node> =>
  Layer.effect(Transport)(
    Effect.gen(function* () {
      const network = yield* VirtualNetwork
      const node = yield* Node
      const transport = yield* network.attach(node, host)
      return network.isRelaying ? yield* Relaying.make(node.id, transport) : transport
    })
  )

/** Transport of the node, over the network. */
export const layerTransport: Layer.Layer<Transport, never, VirtualNetwork | Node> = layerTransportOn()

/** The address of a node on the network, for lists of seeds: from its host, or its id if it has none. */
export const addressOf = (host: string): string => SCHEME + host
