/** The transport of one node on a virtual network. It dials in the same way as a transport on sockets. */
import { Clock, Effect, type Scope } from "effect"
import type { Node } from "../../Node.ts"
import { type Run, sameIdReason } from "../../protocol/rules/duplicateNodeIds.ts"
import { TransportError, type TransportFailure } from "../../SwormError.ts"
import type { Peer, Transport } from "../../Transport.ts"
import { monotonicMs } from "../../util/time/clocks.ts"
import { SCHEME, type VirtualEndpoint, type VirtualFrame, type VirtualLinks } from "./virtualLinks.ts"

const DIAL_TIMEOUT_MS = 1000

/** Puts a node on the network until the scope closes. */
export const attach = (
  links: VirtualLinks,
  node: Node,
  host: string,
  maxFrameBytes: number
): Effect.Effect<Transport, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const peer: Peer = { id: node.id, boot: node.boot, address: SCHEME + host }
      const station: VirtualEndpoint = {
        host,
        peer,
        hasJoined: true,
        addresses: new Map(),
        receivers: new Map(),
        events: new Set(),
        links: new Map()
      }
      links.stations.set(peer.address, station)
      return station
    }),
    (station) => Effect.sync(() => links.depart(station))
  ).pipe(Effect.flatMap((station) =>
    Effect.map(Clock.Clock, (clock) => transportOf(links, station, maxFrameBytes, monotonicMs(clock)))
  ))

const transportOf = (
  links: VirtualLinks,
  station: VirtualEndpoint,
  maxFrameBytes: number,
  nowMs: () => number
): Transport => {
  const { host, peer } = station
  const dialling = new Map<string, Array<VirtualFrame>>()
  /** When each connection was first found silent. Each question stands for a ping. */
  const silentSinceMs = new WeakMap<object, number>()
  const dial = (to: string): void => {
    const address = station.addresses.get(to) ?? SCHEME + to
    const target = links.stations.get(address)
    const finishDial = (): void => {
      const frames = dialling.get(to) ?? []
      dialling.delete(to)
      const remote = links.stations.get(address)
      if (links.stations.get(peer.address) !== station) return
      if (remote === undefined || links.isUnreachable(host, remote.host) || links.open(station, remote) !== undefined) {
        return links.notify(station, (events) => events.unreachable(to, remote === undefined))
      }
      const link = station.links.get(to)
      // The link is missing if a node with another id has taken the address.
      if (link === undefined) return links.notify(station, (events) => events.unreachable(to, false))
      for (const [channel, body] of frames) links.transmit(station, link, channel, body)
    }
    if (target !== undefined && links.isUnreachable(host, target.host)) {
      links.pace.later(host, DIAL_TIMEOUT_MS, finishDial)
    } else if (links.weather.delay === undefined) queueMicrotask(finishDial)
    else links.pace.later(host, links.weather.delay.maxMs, finishDial)
  }
  return {
    address: peer.address,
    maxFrameBytes,
    silenceTimeoutMs: links.silenceTimeoutMs,
    send: (to, channel, body) => {
      if (body.byteLength > maxFrameBytes || links.stations.get(peer.address) !== station || to === peer.id) {
        return false
      }
      const link = station.links.get(to)
      if (link !== undefined) {
        links.transmit(station, link, channel, body)
        return true
      }
      const queuedFrames = dialling.get(to)
      if (queuedFrames !== undefined) return queuedFrames.push([channel, body]) > 0
      dialling.set(to, [[channel, body]])
      dial(to)
      return true
    },
    connect: (address) => connect(links, station, address),
    receive: (channel, receiver) => {
      station.receivers.set(channel, receiver)
      return () => void station.receivers.delete(channel)
    },
    subscribe: (events) => {
      station.events.add(events)
      return () => void station.events.delete(events)
    },
    learn: (to, address) => void station.addresses.set(to, address),
    disconnect: (other) => {
      const link = station.links.get(other)
      if (link !== undefined) links.close(station, link.to)
    },
    peers: () => [...station.links.values()].map(({ to }) => to.peer),
    silentMs: (other) => {
      const link = station.links.get(other)
      if (link === undefined) return 0
      if (!links.isUnreachable(host, link.to.host)) return (silentSinceMs.delete(link), 0)
      return nowMs() - silentSinceMs.getOrInsert(link, nowMs())
    },
    present: (run) => present(links, station, run)
  }
}

const present = (links: VirtualLinks, station: VirtualEndpoint, { boot, hasJoined }: Run): void => {
  station.hasJoined = hasJoined
  if (boot === station.peer.boot) return
  for (const { to } of [...station.links.values()]) links.close(station, to)
  station.peer = { ...station.peer, boot }
}

const connect = (links: VirtualLinks, station: VirtualEndpoint, address: string): Effect.Effect<Peer, TransportError> =>
  Effect.gen(function* () {
    const fail = (reason: TransportFailure, detail: string) =>
      Effect.fail(new TransportError({ reason, address, detail }))
    if (address === station.peer.address) return yield* fail("Self", "it is this node")
    yield* Effect.sleep(links.weather.delay?.maxMs ?? 0)
    const remote = links.stations.get(address)
    if (remote === undefined || links.stations.get(station.peer.address) !== station) {
      return yield* fail("Refused", "nobody listens there")
    }
    if (links.isUnreachable(station.host, remote.host)) {
      return yield* Effect.delay(fail("Timeout", "no answer"), DIAL_TIMEOUT_MS)
    }
    const contested = links.open(station, remote)
    if (contested !== undefined) return yield* fail("Handshake", sameIdReason(contested))
    return remote.peer
  })
