/**
 * Runs anti-entropy: passes received messages and connection changes to `Replication`, and compares copies with one
 * peer after the other.
 */
import { Clock, Effect } from "effect"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import type { Transport } from "../../../src/Transport.ts"
import { later } from "../../../src/util/alarms.ts"
import { steadyMs } from "../../../src/util/clocks.ts"
import { type Ticker, tidyMs } from "../../../src/util/ticking.ts"
import type { ResolvedGossipOptions } from "../Options.ts"
import type { Replication } from "./replication.ts"

/** `tend` is called after each comparison; writes wake the `ticker`. */
export const drive = Effect.fnUntraced(function* (
  ticker: Ticker,
  replication: Replication,
  transport: Transport,
  options: ResolvedGossipOptions,
  tend: () => void,
  isAlone: () => boolean
) {
  const nowMs = steadyMs(yield* Clock.Clock)
  const context = yield* Effect.context<never>()
  let turn = 0
  let written = 0
  let writtenBefore = 0
  yield* ticker.drive({
    everyMs: options.syncIntervalMs,
    tick: () => {
      const linked = replication.linked()
      const peer = linked[turn++ % Math.max(1, linked.length)]
      if (peer !== undefined) replication.compareWith(peer)
      replication.sweep(nowMs())
      replication.prune()
      tend()
      writtenBefore = written
      written = replication.replica.version(replication.replica.own)
    },
    isIdle: () => written === writtenBefore && isAlone(),
    restMs: tidyMs
  })
  const endReceive = transport.receive(Channel.sync, (from, body) => replication.receive(from, body))
  const endEvents = transport.subscribe({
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
      endReceive()
      endEvents()
      replication.outlive((millis, run) => void Effect.runForkWith(context)(later(millis, run)))
    })
  )
})
