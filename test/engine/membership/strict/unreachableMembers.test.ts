/** Tests that a node of a strict backend logs within ten seconds that it can't reach a member. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMINGS } from "../../../../src/util/time/defaultTimings.ts"
import { LivenessCheck } from "../../../../adapters/websocket/livenessCheck.ts"
import type { Members } from "../../../../src/membership/backend.ts"
import { makeDial, REDIAL_MS } from "../../../../src/membership/strict/dialling.ts"
import type { Transport } from "../../../../src/Transport.ts"
import { logged } from "../../../support/logged.ts"
import { stub } from "../../../support/stubs.ts"
import { variants } from "../../../support/variants.ts"

it.each(variants(["postgres", "etcd"] as const))(
  "on %s, both nodes log within ten seconds that they have never connected",
  (backend) =>
    TestCluster.run(Layer.empty, { backend, nodes: ["a"] }, function* (cluster) {
      cluster.world.network.partition(["a"], ["b"])
      yield* Effect.forkScoped(cluster.add("b"))
      yield* cluster.advance("10 seconds")
      expect(cluster.warnings.filter((line) => line.includes("Cannot reach")).sort()).toEqual([
        expect.stringMatching(/^a: Cannot reach .*Calls to the processes on "b" fail/),
        expect.stringMatching(/^b: Cannot reach .*Calls to the processes on "a" fail/)
      ])
    })
)

it.each(variants(["postgres", "etcd"] as const))(
  "on %s, a killed node is not logged as unreachable",
  (backend) =>
    TestCluster.run(Layer.empty, { backend }, function* (cluster) {
      yield* cluster.kill("c")
      yield* cluster.advance("30 seconds")
      expect(cluster.warnings.filter((line) => line.includes("Cannot reach"))).toEqual([])
    })
)

describe("an open WebSocket connection with the `silenceTimeout` of `Setup`", () => {
  const TICK_MS = TIMINGS.silenceTimeout / 16
  const PEER = { id: "b", boot: 1, address: "b.example:4100" }

  /**
   * Uses a connection on which nothing arrives during a period. Returns the log, and how long after the start of that
   * period the first line has appeared.
   */
  const useConnection = Effect.fnUntraced(function* (fromMs: number, forMs: number, isMember = true) {
    let nowMs = 0
    const liveness = new LivenessCheck(TIMINGS.silenceTimeout, TICK_MS, nowMs, true)
    const transport = stub<Transport>({ peers: () => [PEER], silentMs: () => liveness.silentMs })
    const members = stub<Members>({ view: () => ({ present: isMember ? [PEER] : [] }), self: () => ({ id: "a" }) })
    const { effect: dial, lines } = logged(makeDial(transport, members, stub({ update: () => {} }), () => nowMs))
    let lastPing: string | undefined
    let loggedAfterMs = Infinity
    for (; nowMs < fromMs + 15_000; nowMs += 250) {
      liveness.beforeSend(100)
      if (nowMs < fromMs || nowMs >= fromMs + forMs) {
        liveness.onMessage(100)
        if (lastPing !== undefined) liveness.onPong(lastPing)
      }
      if (nowMs % TICK_MS === 0 && liveness.tick(nowMs) === "ping") lastPing = liveness.ping()
      if (nowMs % REDIAL_MS === 0) yield* dial
      if (lines.length > 0) loggedAfterMs = Math.min(loggedAfterMs, nowMs - fromMs)
    }
    return { lines, loggedAfterMs }
  })

  it.effect("is logged once within ten seconds if it falls silent", () =>
    Effect.gen(function* () {
      for (let fromMs = 1000; fromMs < 4000; fromMs += 250) {
        const { lines, loggedAfterMs } = yield* useConnection(fromMs, Infinity)
        expect(lines).toEqual([expect.stringMatching(/^Cannot reach "b.example:4100" .*no data gets through/)])
        expect(loggedAfterMs).toBeLessThanOrEqual(10_000)
      }
    }))

  it.effect("is not logged if the member stalls for four seconds", () =>
    Effect.gen(function* () {
      for (let fromMs = 1000; fromMs < 11_000; fromMs += 750) {
        expect((yield* useConnection(fromMs, 4000)).lines).toEqual([])
      }
    }))

  it.effect("is not logged if the peer is no longer a member", () =>
    Effect.map(useConnection(1000, Infinity, false), ({ lines }) => expect(lines).toEqual([])))
})
