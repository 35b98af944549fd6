/**
 * Runs anti-entropy. This module passes received messages and connection changes to `Replication`, and periodically
 * compares this node's state with each peer in turn.
 */
import { Clock, Effect } from "effect"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import type { Transport } from "../../../src/Transport.ts"
import { later } from "../../../src/util/time/alarms.ts"
import { monotonicMs } from "../../../src/util/time/clocks.ts"
import { cleanupIntervalMs, type Ticker } from "../../../src/util/time/ticker.ts"
import type { ResolvedGossipOptions } from "../Options.ts"
import type { Replication } from "./replication.ts"

/**
 * Starts to compare this node's replicated data with one peer per interval, and calls the maintenance function `tend`
 * after each comparison. An idle `ticker` is woken by writes and new connections.
 */
export const runAntiEntropy = Effect.fnUntraced(function* (
  ticker: Ticker,
  replication: Replication,
  transport: Transport,
  options: ResolvedGossipOptions,
  tend: () => void,
  isAlone: () => boolean
) {
  const nowMs = monotonicMs(yield* Clock.Clock)
  const context = yield* Effect.context<never>()
  let tickCount = 0
  let ownVersion = 0
  let previousOwnVersion = 0
  yield* ticker.drive({
    everyMs: options.syncIntervalMs,
    tick: () => {
      const connectedIds = replication.connectedIds()
      const peer = connectedIds[tickCount++ % Math.max(1, connectedIds.length)]
      if (peer !== undefined) replication.compareWith(peer)
      replication.sweep(nowMs())
      replication.prune()
      tend()
      previousOwnVersion = ownVersion
      ownVersion = replication.replica.version(replication.replica.own)
    },
    isIdle: () => ownVersion === previousOwnVersion && isAlone(),
    restMs: cleanupIntervalMs
  })
  const stopReceiving = transport.receive(Channel.sync, (from, body) => replication.receive(from, body))
  const unsubscribe = transport.subscribe({
    up: (peer) => {
      replication.linkUp(peer)
      ticker.wake()
    },
    down: (peer) => replication.linkDown(peer),
    unreachable: () => {}
  })
  for (const peer of transport.peers()) replication.linkUp(peer)
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      stopReceiving()
      unsubscribe()
      replication.keepTimeoutsRunning((millis, run) => void Effect.runForkWith(context)(later(millis, run)))
    })
  )
})
