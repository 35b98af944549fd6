// All attempts of a registration share one timeout.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import type { VirtualNetwork } from "@sworm/sworm/testing"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { registerTimeoutMillis } from "../../../src/registry/limits.ts"
import { EngineCluster, failureOf } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

it("a registration times out if the node that coordinates it is alive but never responds", async () => {
  const cluster = new EngineCluster<Things>(thingsOf(new Stage()))
  const { attach } = cluster.world.network
  const withoutRequests: VirtualNetwork.VirtualNetwork["attach"] = (node, host) =>
    Effect.map(attach(node, host), (transport) => ({
      ...transport,
      send: (to, channel, body, lane) => channel === Channel.request || transport.send(to, channel, body, lane)
    }))
  Object.assign(cluster.world.network, { attach: withoutRequests })
  await cluster.form("a", "b")
  const name = cluster.nameAt("b", (n) => `n${n}`)
  const sinceMs = cluster.nowMs
  const exit = await cluster.ask("a", (things) => things.register(name, Thing, { start: 0 }))
  assert.strictEqual(failureOf(exit), "Unavailable")
  assert.closeTo(cluster.nowMs - sinceMs, registerTimeoutMillis(undefined), 1000)
}, TIMEOUT_MS)
