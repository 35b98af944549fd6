/**
 * Warns when a node on gossip connects to a node on a strict backend, as in a rolling deploy that adds a database. The two nodes
 * are in separate clusters, and no process moves between them.
 *
 * The strict node notices gossip frames for which it has no receiver. It replies with the name of its backend, so that both
 * nodes log the mistake. Nodes of two strict backends never dial each other: `durable/store/requireOneBackend.ts`
 * detects those.
 */
import { Clock, Effect, type Scope } from "effect"
import { msgpack } from "../protocol/wire/codec.ts"
import { asText, Channel } from "../protocol/wire/wire.ts"
import type { Peer, Transport } from "../Transport.ts"
import { forkInScope } from "../util/effect/forkInScope.ts"
import { warn } from "../util/log.ts"
import { monotonicMs } from "../util/time/clocks.ts"
import { RateLimit } from "../util/time/rateLimit.ts"

/**
 * The interval at which the warning about another backend is repeated, so that `sworm doctor` shows the warning for as
 * long as both nodes run.
 */
const REPEAT_MS = 60_000

const formatWarning = ({ address, id }: Peer, peerBackend: string, ownBackend: string): string =>
  `"${id}"${
    address && ` at ${address}`
  } uses another backend: it runs on ${peerBackend}, and this node on ${ownBackend}. They are two ` +
  "clusters, so each name can run twice, and states that no store has are lost when the last node of their cluster stops. " +
  "Stop the rollout, and give all nodes the same backend: with the option peers, a node with a database stays on gossip"

/**
 * Runs on a strict backend, and warns about gossip peers. Gossip from a member is allowed, since a node may run both
 * backends on one transport.
 */
export const watchForGossipNodes = Effect.fnUntraced(function* (
  transport: Transport,
  backend: string,
  isMember: (node: string) => boolean
): Effect.fn.Return<void, never, Scope.Scope> {
  const fork = yield* forkInScope
  const rateLimit = new RateLimit(REPEAT_MS, monotonicMs(yield* Clock.Clock))
  const unsubscribe = transport.subscribe({
    up: () => {},
    down: () => {},
    unreachable: () => {},
    unreceived: (from, channel) => {
      if (channel !== Channel.swim || from.visitor !== undefined || isMember(from.id) || !rateLimit.take(from.id)) {
        return
      }
      fork(warn(formatWarning(from, "gossip", backend)))
      transport.send(from.id, Channel.otherBackend, msgpack.encode(backend), "protocol")
    }
  })
  yield* Effect.addFinalizer(() => Effect.sync(unsubscribe))
})

/** Runs on a node that uses gossip, and logs a warning when a node with a strict backend replies to that gossip. */
export const watchForStrictNodes = Effect.fnUntraced(function* (
  transport: Transport
): Effect.fn.Return<void, never, Scope.Scope> {
  const fork = yield* forkInScope
  const stopReceiving = transport.receive(Channel.otherBackend, (from, body) => {
    if (from.visitor === undefined) fork(warn(formatWarning(from, asText(msgpack.decode(body)), "gossip")))
  })
  yield* Effect.addFinalizer(() => Effect.sync(stopReceiving))
})
