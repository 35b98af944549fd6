/**
 * A network in one program: nodes send each other frames as they would over sockets, through the real codec, with the
 * delay, loss and cuts that a test asks for. Seeded, so that a run can be repeated.
 *
 * @module
 */
import { Clock, Context, Effect, Layer, type Scope } from "effect"
import { Node } from "./Node.ts"
import { seededRandom } from "./protocol/rules/random.ts"
import { ALIVE_MS, type Run, sameId } from "./protocol/rules/runs.ts"
import { TransportError } from "./SwormError.ts"
import * as Relaying from "./transport/relaying.ts"
import { type Peer, Transport, type TransportEvents } from "./Transport.ts"
import { always, atLeast, type Rules, usable } from "./util/numericOptions.ts"

/** Behaviour of the network's links. Shares are 0 to 1. */
export interface Weather {
  /** Frames take between `minMs` and `maxMs`; those of one link stay in order. Default none. */
  readonly delay?: { readonly minMs: number; readonly maxMs: number } | undefined
  /** The share of frames that never arrive. Default 0. */
  readonly loss?: number | undefined
  /** The share of frames that arrive twice; needs a delay. Default 0. */
  readonly duplication?: number | undefined
  /** The share of frames that others may overtake; needs a delay. Default 0. */
  readonly reordering?: number | undefined
}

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

/** The clock of a network, and how callbacks of a node are run. */
export interface Pace {
  readonly nowMs: () => number
  /** Runs a function after a delay, at that node. */
  readonly later: (node: string, millis: number, run: () => void) => void
  /** Runs a function now, at that node. */
  readonly tell: (node: string, run: () => void) => void
}

/** A delivered frame, for traces of a network. */
export interface Delivery {
  readonly from: string
  readonly to: string
  readonly channel: number
  readonly body: Uint8Array
}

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

export const VirtualNetwork: Context.Service<VirtualNetwork, VirtualNetwork> = Context.Service<VirtualNetwork>(
  "sworm/testing/VirtualNetwork"
)

interface Station {
  readonly host: string
  peer: Peer
  hasJoined: boolean
  /** Addresses that this node has learned. */
  readonly addresses: Map<string, string>
  readonly takers: Map<number, (from: Peer, body: Uint8Array) => void>
  readonly events: Set<TransportEvents>
  readonly links: Map<string, VirtualLink>
}

type Frame = readonly [channel: number, body: Uint8Array]

/** A connection in one direction. */
interface VirtualLink {
  readonly to: Station
  open: boolean
  /** Set once its owner has dropped it: nothing gets through any more. */
  isForgotten: boolean
  /** Arrival time of the last frame in flight: later ones do not overtake it. */
  lastAt: number
  queue: Array<Frame>
}

const DIAL_TIMEOUT_MS = 1000
/** Deliveries before timers and other tasks get their turn, as between messages of real sockets. */
const WITHOUT_BREAK = 1024
const SCHEME = "virtual:"

const ownPace: Effect.Effect<Pace> = Effect.gen(function* () {
  const clock = yield* Clock.Clock
  const context = yield* Effect.context<never>()
  return {
    nowMs: () => clock.currentTimeMillisUnsafe(),
    later: (_, millis, run) => {
      Effect.runForkWith(context)(Effect.andThen(Effect.sleep(millis), Effect.sync(run)))
    },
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

export const make: (options?: NetworkOptions) => Effect.Effect<VirtualNetwork> = Effect.fnUntraced(
  function* (given = {}) {
    const options = yield* Effect.orDie(usable("VirtualNetwork", given, rules))
    const pace = options.pace ?? (yield* ownPace)
    const random = seededRandom(options.seed ?? 1)
    const stations = new Map<string, Station>()
    const cuts = new Set<string>()
    const stalled = new Set<string>()
    const maxFrameBytes = options.maxFrameBytes ?? 1024 * 1024
    const { silenceTimeoutMs } = options
    let weather: Weather = options
    let delivered = 0
    let deliveries = 0
    let observe: (delivery: Delivery) => void = () => {}

    const isCut = (from: string, to: string): boolean => cuts.has(`${from}>${to}`)

    const isDeaf = (from: string, to: string): boolean => isCut(from, to) || isCut(to, from) || stalled.has(to)

    const happens = (share: number | undefined): boolean => share !== undefined && share > 0 && random() < share

    const notify = (station: Station, tell: (events: TransportEvents) => void): void => {
      pace.tell(station.host, () => {
        for (const events of [...station.events]) tell(events)
      })
    }

    const deliver = (from: Station, link: VirtualLink, channel: number, body: Uint8Array): void => {
      if (!link.open || link.isForgotten || isCut(from.host, link.to.host)) return
      delivered++
      observe({ from: from.host, to: link.to.host, channel, body })
      try {
        link.to.takers.get(channel)?.(from.peer, body)
      } catch {
        // disconnects a peer that breaks the protocol, as a socket does
        close(from, link.to)
      }
    }

    const transmit = (from: Station, link: VirtualLink, channel: number, body: Uint8Array): void => {
      if (happens(weather.loss)) return
      // copied, as a wire would do
      const frame: Frame = [channel, body.slice()]
      if (weather.delay === undefined) {
        link.queue.push(frame)
        if (link.queue.length > 1) return
        const isDue = options.pace === undefined && ++deliveries % WITHOUT_BREAK === 0
        // a real timer: the clock of a test may stand still
        if (isDue) setTimeout(() => drain(from, link), 0)
        else queueMicrotask(() => drain(from, link))
        return
      }
      const { maxMs, minMs } = weather.delay
      const now = pace.nowMs()
      const to = link.to.host
      for (let copies = happens(weather.duplication) ? 2 : 1; copies > 0; copies--) {
        const at = now + minMs + random() * (maxMs - minMs)
        if (copies > 1 || happens(weather.reordering)) {
          pace.later(to, at - now, () => deliver(from, link, ...frame))
          continue
        }
        link.lastAt = Math.max(link.lastAt, at)
        link.queue.push(frame)
        // frames arrive in order, whichever timer fires first
        pace.later(to, link.lastAt - now, () => {
          const next = link.queue.shift()
          if (next !== undefined) deliver(from, link, ...next)
        })
      }
    }

    const drain = (from: Station, link: VirtualLink): void => {
      const frames = link.queue
      link.queue = []
      for (const [channel, body] of frames) deliver(from, link, channel, body)
    }

    /**
     * Whether a station is connected to another run of a node that now connects. If that run is silent, its connection
     * ends soon.
     */
    const hasOtherRun = (station: Station, { peer }: Station): boolean => {
      const link = station.links.get(peer.id)
      if (link === undefined || !link.open || link.to.peer.boot === peer.boot) return false
      const { host, peer: { address } } = link.to
      if (stations.get(address) !== link.to) return false
      if (isDeaf(station.host, host)) {
        pace.later(station.host, ALIVE_MS, () => {
          if (station.links.get(peer.id) === link && isDeaf(station.host, host)) lose(station, link.to)
        })
      }
      return true
    }

    /** Connects two stations, unless another run of one of them is connected; returns the id of that one. */
    const open = (a: Station, b: Station): string | undefined => {
      if (a.peer.id === b.peer.id) {
        const { hasJoined, peer: { boot } } = b
        notify(a, (events) => events.contested?.({ boot, hasJoined }))
        return a.peer.id
      }
      if (hasOtherRun(a, b)) return b.peer.id
      if (hasOtherRun(b, a)) {
        notify(a, (events) => events.contested?.(undefined))
        return a.peer.id
      }
      if (a.links.get(b.peer.id)?.open === true && b.links.get(a.peer.id)?.open === true) return undefined
      for (const [one, other] of [[a, b], [b, a]] as const) lose(one, one.links.get(other.peer.id)?.to ?? other)
      a.links.set(b.peer.id, { to: b, open: true, isForgotten: false, lastAt: 0, queue: [] })
      b.links.set(a.peer.id, { to: a, open: true, isForgotten: false, lastAt: 0, queue: [] })
      notify(a, (events) => events.up(b.peer))
      notify(b, (events) => events.up(a.peer))
      return undefined
    }

    /** Ends one side of a connection; the other may not notice. */
    const lose = (station: Station, other: Station): void => {
      const link = station.links.get(other.peer.id)
      if (link?.to !== other) return
      link.open = false
      station.links.delete(other.peer.id)
      notify(station, (events) => events.down(other.peer, "the connection ended"))
    }

    const linkTo = (station: Station, host: string): VirtualLink | undefined => {
      for (const link of station.links.values()) if (link.to.host === host) return link
      return undefined
    }

    /** Lets each side time out by itself, if nothing gets through for long enough. */
    const watch = (a: string, b: string): void => {
      if (silenceTimeoutMs === undefined) return
      for (const [id, other] of [[a, b], [b, a]] as const) {
        const station = stations.get(SCHEME + id)
        const link = station === undefined ? undefined : linkTo(station, other)
        if (station === undefined || link === undefined) continue
        pace.later(id, silenceTimeoutMs * (0.5 + 0.5 * random()), () => {
          const back = linkTo(link.to, id)
          const isSilent = isDeaf(id, other) || link.isForgotten || back?.isForgotten !== false || !back.open
          if (linkTo(station, other) !== link || !isSilent) return
          lose(station, link.to)
          // the end arrives there only if frames do
          if (back !== undefined && !isCut(id, other) && !link.isForgotten) lose(link.to, station)
          else if (back !== undefined) back.open = false
        })
      }
    }

    const close = (a: Station, b: Station): void => {
      lose(a, b)
      lose(b, a)
    }

    const detach = (station: Station): void => {
      if (stations.get(station.peer.address) !== station) return
      stations.delete(station.peer.address)
      station.events.clear()
      for (const { to } of [...station.links.values()]) close(station, to)
    }

    /** Closes a connection as a socket does: frames sent before still arrive. */
    const depart = (station: Station): void => {
      if (stations.get(station.peer.address) !== station) return
      stations.delete(station.peer.address)
      const now = pace.nowMs()
      for (const link of [...station.links.values()]) {
        if (weather.delay === undefined) drain(station, link)
        const end = (): void => {
          if (station.links.get(link.to.peer.id) === link) close(station, link.to)
        }
        if (link.lastAt > now) pace.later(link.to.host, link.lastAt - now + 1, end)
        else end()
      }
    }

    const attach: VirtualNetwork["attach"] = (node, host = node.id) =>
      Effect.acquireRelease(
        Effect.sync(() => {
          const peer: Peer = { id: node.id, boot: node.boot, address: SCHEME + host }
          const station: Station = {
            host,
            peer,
            hasJoined: true,
            addresses: new Map(),
            takers: new Map(),
            events: new Set(),
            links: new Map()
          }
          stations.set(peer.address, station)
          const dialling = new Map<string, Array<readonly [number, Uint8Array]>>()
          const dial = (to: string): void => {
            const address = station.addresses.get(to) ?? SCHEME + to
            const target = stations.get(address)
            const settle = (): void => {
              const frames = dialling.get(to) ?? []
              dialling.delete(to)
              const there = stations.get(address)
              if (stations.get(peer.address) !== station) return
              if (there === undefined || isDeaf(host, there.host) || open(station, there) !== undefined) {
                return notify(station, (events) => events.unreachable(to, there === undefined))
              }
              const link = station.links.get(to)
              if (link !== undefined) { for (const [channel, body] of frames) transmit(station, link, channel, body) }
            }
            if (target !== undefined && isDeaf(host, target.host)) pace.later(host, DIAL_TIMEOUT_MS, settle)
            else if (weather.delay === undefined) queueMicrotask(settle)
            else pace.later(host, weather.delay.maxMs, settle)
          }
          const transport: Transport = {
            address: peer.address,
            maxFrameBytes,
            send: (to, channel, body) => {
              if (body.byteLength > maxFrameBytes || stations.get(peer.address) !== station || to === node.id) {
                return false
              }
              const link = station.links.get(to)
              if (link !== undefined) {
                transmit(station, link, channel, body)
                return true
              }
              const waiting = dialling.get(to)
              if (waiting !== undefined) return waiting.push([channel, body]) > 0
              dialling.set(to, [[channel, body]])
              dial(to)
              return true
            },
            connect: (address) => connect(station, address),
            receive: (channel, take) => {
              station.takers.set(channel, take)
              return () => void station.takers.delete(channel)
            },
            subscribe: (events) => {
              station.events.add(events)
              return () => void station.events.delete(events)
            },
            learn: (to, address) => void station.addresses.set(to, address),
            disconnect: (other) => {
              const link = station.links.get(other)
              if (link !== undefined) close(station, link.to)
            },
            peers: () => [...station.links.values()].map(({ to }) => to.peer),
            present: (run) => present(station, run)
          }
          return { transport, station }
        }),
        ({ station }) => Effect.sync(() => depart(station))
      ).pipe(Effect.map(({ transport }) => transport))

    const present = (station: Station, { boot, hasJoined }: Run): void => {
      station.hasJoined = hasJoined
      if (boot === station.peer.boot) return
      for (const { to } of [...station.links.values()]) close(station, to)
      station.peer = { ...station.peer, boot }
    }

    const connect = (station: Station, address: string): Effect.Effect<Peer, TransportError> =>
      Effect.gen(function* () {
        if (address === station.peer.address) {
          return yield* Effect.fail(new TransportError({ reason: "Self", address, detail: "it is this node" }))
        }
        yield* Effect.sleep(weather.delay?.maxMs ?? 0)
        const there = stations.get(address)
        if (there === undefined || stations.get(station.peer.address) !== station) {
          return yield* Effect.fail(new TransportError({ reason: "Refused", address, detail: "nobody listens there" }))
        }
        if (isDeaf(station.host, there.host)) {
          yield* Effect.sleep(DIAL_TIMEOUT_MS)
          return yield* Effect.fail(new TransportError({ reason: "Timeout", address, detail: "no answer" }))
        }
        const contested = open(station, there)
        if (contested !== undefined) {
          return yield* Effect.fail(new TransportError({ reason: "Handshake", address, detail: sameId(contested) }))
        }
        return there.peer
      })

    return {
      attach,
      cut: (from, to) => {
        cuts.add(`${from}>${to}`)
        watch(from, to)
      },
      forget: (from, to) => {
        const station = stations.get(SCHEME + from)
        const link = station === undefined ? undefined : linkTo(station, to)
        if (link === undefined) return
        link.isForgotten = true
        watch(from, to)
      },
      isRelaying: silenceTimeoutMs !== undefined,
      isLinked: (a, b) => !isCut(a, b) && !isCut(b, a),
      heal: (a, b) => {
        if (a === undefined || b === undefined) return cuts.clear()
        cuts.delete(`${a}>${b}`)
        cuts.delete(`${b}>${a}`)
      },
      partition: (one, other) => {
        for (const a of one) {
          for (const b of other) {
            cuts.add(`${a}>${b}`)
            cuts.add(`${b}>${a}`)
            watch(a, b)
          }
        }
      },
      kill: (id) => {
        const station = stations.get(SCHEME + id)
        if (station !== undefined) detach(station)
      },
      stall: (id, isStalled) => {
        if (!isStalled) return void stalled.delete(id)
        stalled.add(id)
        for (const { to } of stations.get(SCHEME + id)?.links.values() ?? []) watch(to.host, id)
      },
      change: (next) => void (weather = next),
      delivered: () => delivered,
      trace: (told) => void (observe = told)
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
