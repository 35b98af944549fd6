/** Tests that the crashes of a node aren't blamed on its processes, and that those of a process still are. */
import { Clock, Effect, Layer, Queue, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { times } from "../../support/stubs.ts"
import { TIMEOUT_MS } from "../support.ts"

const Feed = Process.make("Feed", { state: Schema.Int, protocol: [Rpc.make("Poll")] })
class Feeds extends Sworm.Service<Feeds>()("Feeds", { processes: [Feed], durable: true }) {}

const NAMES = times(18, (index) => `feed-${index}`)
/** The `RestartSec` of the manual's systemd unit. */
const RESTART_DELAY = "2 seconds"
/** The number of kills after which 0.6.0 has quarantined a process. */
const MAX_KILLS = 5

const quarantinedNames = (warnings: ReadonlyArray<string>): ReadonlyArray<string> =>
  [...NAMES, "poison"].filter((name) =>
    warnings.some((line) => line.includes("is in quarantine") && line.includes(`"${name}"`))
  )

describe.each(TestCluster.backends)("on %s", { timeout: TIMEOUT_MS }, (backend) => {
  it("a node that keeps crashing neither pauses nor quarantines healthy processes", () => {
    const lastMs = new Map<string, number>()
    const longestPauseMs = { run: 0, timer: 0 }
    const note = (kind: "run" | "timer", name: string) =>
      Effect.map(Clock.currentTimeMillis, (nowMs) => {
        longestPauseMs[kind] = Math.max(longestPauseMs[kind], nowMs - (lastMs.get(kind + name) ?? nowMs))
        lastMs.set(kind + name, nowMs)
      })
    const feeds = Feeds.toLayer(Feed, {
      init: ({ timers }) => Effect.as(timers.every("Poll", "5 seconds"), 0),
      run: ({ name }) => Effect.forever(Effect.andThen(note("run", name), Effect.sleep("1 second"))),
      handlers: { Poll: (_, { name }) => note("timer", name) }
    })
    return TestCluster.run(Layer.provide(Feeds.layer, feeds), { backend }, function* (cluster) {
      for (const name of NAMES) yield* cluster.client(Feeds).register(name, Feed, {})
      for (let crashes = 0; crashes < 6; crashes++) {
        yield* cluster.advance("12 seconds")
        yield* cluster.kill("c")
        yield* cluster.advance(RESTART_DELAY)
        yield* cluster.add("c")
      }
      yield* cluster.advance("20 seconds")
      expect(lastMs.size).toBe(2 * NAMES.length)
      // A pause that has not ended counts, too.
      for (const name of NAMES) yield* Effect.andThen(note("run", name), note("timer", name))
      expect(longestPauseMs.run).toBeLessThan(20_000)
      expect(longestPauseMs.timer).toBeLessThan(20_000)
      expect(quarantinedNames(cluster.warnings)).toEqual([])
    })
  })

  it.each([
    { source: "run", nodes: ["a", "b"] },
    { source: "run", nodes: ["a", "b", "c"] },
    { source: "timer", nodes: ["a", "b"] },
    { source: "timer", nodes: ["a", "b", "c"] }
  ])("a process whose $source kills its node among $nodes is quarantined in time", ({ nodes, source }) => {
    const dyingNodes = Effect.runSync(Queue.unbounded<string>())
    const killIn = (place: string, { name, node }: { readonly name: string; readonly node: string }) =>
      name === "poison" && place === source ? Effect.andThen(Queue.offer(dyingNodes, node), Effect.never) : Effect.void
    const feeds = Feeds.toLayer(Feed, {
      init: ({ timers }) => Effect.as(timers.every("Poll", "5 seconds"), 0),
      run: (self) => Effect.andThen(Effect.delay(killIn("run", self), "3 seconds"), Effect.never),
      handlers: { Poll: (_, self) => killIn("timer", self) }
    })
    const options = { backend, nodes, timeLimit: "10 minutes" } as const
    return TestCluster.run(Layer.provide(Feeds.layer, feeds), options, function* (cluster) {
      let kills = 0
      for (const name of [...NAMES, "poison"]) yield* cluster.client(Feeds).register(name, Feed, {})
      yield* Effect.forkScoped(Effect.forever(Effect.gen(function* () {
        const node = yield* Queue.take(dyingNodes)
        kills++
        yield* cluster.kill(node)
        yield* Effect.forkScoped(Effect.delay(Effect.exit(cluster.add(node)), RESTART_DELAY))
      })))
      while (kills <= MAX_KILLS && quarantinedNames(cluster.warnings).length === 0) yield* Effect.sleep("1 second")
      yield* cluster.advance("1 minute")
      expect(quarantinedNames(cluster.warnings)).toEqual(["poison"])
      expect(kills).toBeLessThanOrEqual(MAX_KILLS)
    })
  })
})
