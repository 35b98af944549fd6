// Processes keep away from a node in a crash loop, and return when that node stays up.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { afterTakeover, remainingStayMs, type Suspicion } from "../../../src/protocol/rules/quarantine.ts"
import { times } from "../../support/stubs.ts"
import { variants } from "../../support/variants.ts"
import { TIMEOUT_MS } from "../support.ts"

const MINUTE_MS = 60_000

it.each([
  { failovers: 1, uptimeMs: 0, sinceFailoverMs: 0, stayMs: 0 },
  { failovers: 2, uptimeMs: 10_000, sinceFailoverMs: 0, stayMs: 20_000 },
  { failovers: 2, uptimeMs: 40_000, sinceFailoverMs: 0, stayMs: 0 },
  { failovers: 4, uptimeMs: 0, sinceFailoverMs: 0, stayMs: 2 * MINUTE_MS },
  { failovers: 9, uptimeMs: 0, sinceFailoverMs: 14 * MINUTE_MS, stayMs: MINUTE_MS },
  { failovers: 9, uptimeMs: 0, sinceFailoverMs: -MINUTE_MS, stayMs: 15 * MINUTE_MS }
])(
  "$sinceFailoverMs ms after failover $failovers, a process stays for $stayMs ms if a node is $uptimeMs ms old",
  ({ failovers, sinceFailoverMs, stayMs, uptimeMs }) => {
    const nowMs = 100 * MINUTE_MS
    let suspicion: Suspicion | undefined
    times(failovers, () => suspicion = afterTakeover(suspicion, nowMs - sinceFailoverMs))
    expect(remainingStayMs(suspicion, [{ boot: 1 }, { boot: nowMs - uptimeMs }], nowMs)).toBe(stayMs)
  }
)

const Feed = Process.make("Feed", { protocol: [] })
class Feeds extends Sworm.Service<Feeds>()("Feeds", { processes: [Feed], durable: true }) {}
const Live = Layer.provide(
  Feeds.layer,
  Feeds.toLayer(Feed, { init: () => Effect.void, run: () => Effect.never, handlers: {} })
)

describe.each(variants(["gossip", "postgres"] as const))("on %s", { timeout: TIMEOUT_MS }, (backend) => {
  it("a node that has crashed twice gets its processes back after half a minute", () =>
    TestCluster.run(Live, { backend }, function* (cluster) {
      const names = times(12, (at) => `feed-${at}`)
      for (const name of names) yield* cluster.client(Feeds, "a").register(name, Feed, {})
      const countOnC = Effect.map(
        Effect.forEach(names, (name) => cluster.nodeOf(Feeds, name)),
        (nodes) => nodes.filter((node) => node === "c").length
      )
      const crashAndRestart = Effect.all([cluster.kill("c"), cluster.advance("15 seconds"), cluster.add("c")])
      const share = yield* countOnC
      expect(share).toBeGreaterThan(0)

      yield* Effect.andThen(crashAndRestart, cluster.advance("20 seconds"))
      expect(yield* countOnC).toBe(share)
      yield* Effect.andThen(crashAndRestart, cluster.advance("20 seconds"))
      expect(yield* countOnC).toBe(0)
      yield* cluster.advance("15 seconds")
      expect(yield* countOnC).toBe(share)
    }))
})
