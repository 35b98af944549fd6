/** Discovery by multicast or broadcast: each node regularly announces its address to its local network. */
import { Clock, Effect, Latch, Option, Random, type Scope, Stream } from "effect"
import { Buffer } from "node:buffer"
import { randomBytes } from "node:crypto"
import type { RemoteInfo } from "node:dgram"
import { networkInterfaces } from "node:os"
import { Self } from "../../src/Discovery.ts"
import { TransportError } from "../../src/SwormError.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { monotonicMs } from "../../src/util/time/clocks.ts"
import { DEFAULT_PORT, formatAddress, isLoopback, isWildcard, parseAddress } from "../websocket/address.ts"
import { decode, encode, NONCE_BYTES } from "./lan/datagram.ts"
import { DroppedDatagrams } from "./lan/droppedDatagrams.ts"
import { chooseInterfaces, type Interface } from "./lan/interfaces.ts"
import { Neighbours } from "./lan/neighbours.ts"
import { open, type Sockets } from "./lan/sockets.ts"
import { portRules } from "./port.ts"
import { type Source, SourceError } from "./Source.ts"

/** The options of `Discover.multicast`. */
export interface MulticastOptions {
  /** The UDP port, the same on all nodes. Default 4100. */
  readonly port?: number | undefined
  /** The multicast group, the same on all nodes. Default `239.255.41.1`. */
  readonly group?: string | undefined
  /**
   * The network interface, by name or IPv4 address. Loopback is used if the node listens only on loopback, or if there
   * is no other interface. Default: all except loopback.
   */
  readonly interface?: string | undefined
  /**
   * Broadcasts to the whole network instead of the multicast group. Use this on networks that block multicast. Default
   * `false`.
   */
  readonly broadcast?: boolean | undefined
}

/** The intervals between a new node's first announcements, which also request replies. */
const STARTUP_INTERVALS_MS = [250, 500, 1000]
const ANNOUNCE_INTERVAL_MS = 2500
/**
 * A reply is delayed by a random time between this value and twice this value, because many nodes reply to the same
 * announcement.
 */
const MIN_REPLY_DELAY_MS = 75
/** The first lookup waits this long for replies, because a node that sees no other nodes would form its own cluster. */
const FIRST_LOOKUP_DELAY_MS = 500

/**
 * Finds all nodes with the same cluster and secret in the local network, without any configured address.
 *
 * That takes about a second. All nodes must be on one IPv4 network that allows the UDP port and group. Cloud networks
 * and most Kubernetes networks don't support multicast, and guest networks often isolate devices from each other
 * entirely. A node that listens on a loopback address finds only nodes on the same machine.
 *
 * Nodes sign their announcements with the cluster's secret, but don't encrypt them. Anyone on the network can read the
 * cluster's name and addresses and try to guess the secret, so use a random one.
 *
 * @example
 * ```ts fragment
 * const peers = Discover.multicast()
 * ```
 */
export const multicast = (options: MulticastOptions = {}): Effect.Effect<Source, never, Scope.Scope | Self> =>
  Effect.gen(function* () {
    checkedOptions("Discover.multicast", Known.multicast, options, portRules)
    const self = yield* Self
    const clock = yield* Clock.Clock
    const now = monotonicMs(clock)
    const { broadcast = false, group = "239.255.41.1" } = options
    const port = options.port ?? DEFAULT_PORT
    const name = `${broadcast ? "Broadcast" : "Multicast"} on UDP port ${port}`
    const neighbours = new Neighbours(now, Math.random)
    const droppedDatagrams = new DroppedDatagrams(name)
    const replyRequestLatch = Latch.makeUnsafe(false)
    const changeLatch = Latch.makeUnsafe(false)
    const firstLookupLatch = Latch.makeUnsafe(false)
    const listenAddress = parseAddress(self.address)
    const listensOnLoopback = !(listenAddress instanceof TransportError) && isLoopback(listenAddress.host)
    const addressAt = ({ address }: Interface): string =>
      listenAddress instanceof TransportError || !isWildcard(listenAddress.host)
        ? self.address
        : formatAddress({ host: address, port: listenAddress.port })

    let openedInterfacesJson = ""
    let sockets: Sockets | undefined
    let failure: string | undefined

    const onDatagram = (bytes: Buffer, from: RemoteInfo): void => {
      // A node that listens only on loopback ignores other machines.
      if ((listensOnLoopback && !isLoopback(from.address)) || droppedDatagrams.isFlooded(from.address)) return
      const announcement = decode(bytes, self)
      if (typeof announcement === "string") return droppedDatagrams.record(announcement, from.address)
      if (neighbours.isOwn(announcement)) return
      if (neighbours.receive(announcement)) changeLatch.openUnsafe()
      if (announcement.wantsReply) replyRequestLatch.openUnsafe()
    }

    /** Returns the sockets, and reopens them first if the network interfaces have changed or failed. */
    const ensureSockets = async (): Promise<Sockets> => {
      const chosenInterfaces = chooseInterfaces(networkInterfaces(), options.interface, listensOnLoopback)
      const fingerprint = JSON.stringify(chosenInterfaces)
      if (sockets?.isHealthy() === true && fingerprint === openedInterfacesJson) return sockets
      sockets?.close()
      sockets = undefined
      if (typeof chosenInterfaces === "string") throw new Error(chosenInterfaces)
      sockets = await open({ broadcast, group, port }, chosenInterfaces, onDatagram)
      openedInterfacesJson = fingerprint
      return sockets
    }

    const announce = (wantsReply: boolean): Effect.Effect<void> =>
      // The announcement is uninterruptible, because sockets that were being opened during an interruption would never
      // be closed.
      Effect.uninterruptible(Effect.promise(async () => {
        try {
          const { send } = await ensureSockets()
          const nonce = randomBytes(NONCE_BYTES).toString("hex")
          const announcement = { wantsReply, nonce, cluster: self.cluster, receivedNonces: neighbours.announce(nonce) }
          send((networkInterface) => encode({ ...announcement, address: addressAt(networkInterface) }, self))
          failure = undefined
        } catch (error) {
          failure = error instanceof Error ? error.message : String(error)
        }
      }))

    const announceRepeatedly = Effect.gen(function* () {
      for (let round = 0;; round++) {
        const isStartingUp = round < STARTUP_INTERVALS_MS.length
        yield* announce(isStartingUp)
        if (round === 0) {
          yield* Effect.forkChild(Effect.andThen(Effect.sleep(FIRST_LOOKUP_DELAY_MS), firstLookupLatch.open))
        }
        yield* droppedDatagrams.report
        const untilMs = now() + (isStartingUp ? STARTUP_INTERVALS_MS[round]! : ANNOUNCE_INTERVAL_MS)
        while (now() < untilMs) {
          if (Option.isNone(yield* Effect.timeoutOption(replyRequestLatch.await, untilMs - now()))) break
          // The delay is random because many nodes reply to the same request. One reply serves all requests that arrive
          // during the delay.
          yield* Effect.sleep(yield* Random.nextBetween(MIN_REPLY_DELAY_MS, 2 * MIN_REPLY_DELAY_MS))
          replyRequestLatch.closeUnsafe()
          yield* announce(false)
        }
      }
    })

    yield* Effect.addFinalizer(() => Effect.sync(() => sockets?.close()))
    yield* Effect.forkScoped(announceRepeatedly)
    return {
      name,
      look: Effect.suspend(() => {
        const currentAddresses = Effect.suspend(() => {
          const detail = failure ?? sockets?.failure()
          return detail === undefined
            ? Effect.succeed(neighbours.addresses())
            : Effect.fail(new SourceError({ source: name, detail }))
        })
        return Effect.andThen(firstLookupLatch.await, currentAddresses)
      }),
      news: Stream.fromEffectRepeat(Effect.andThen(changeLatch.await, changeLatch.close))
    }
  })
