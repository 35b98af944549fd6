// All attempts of a registration share one timeout.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import type { VirtualNetwork } from "@sworm/sworm/testing"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { registerMillis } from "../../../src/registration/limits.ts"
import { failureOf, Town } from "../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

it("a registration whose registrar lives and never answers fails when its time is over", async () => {
  const town = new Town<Things>(thingsOf(new Stage()))
  const { attach } = town.world.network
  const withoutRequests: VirtualNetwork.VirtualNetwork["attach"] = (node, host) =>
    Effect.map(attach(node, host), (transport) => ({
      ...transport,
      send: (to, channel, body, lane) => channel === Channel.request || transport.send(to, channel, body, lane)
    }))
  Object.assign(town.world.network, { attach: withoutRequests })
  await town.form("a", "b")
  const name = town.nameAt("b", (n) => `n${n}`)
  const sinceMs = town.nowMs
  const exit = await town.ask("a", (things) => things.register(name, Thing, { start: 0 }))
  assert.strictEqual(failureOf(exit), "Unavailable")
  assert.closeTo(town.nowMs - sinceMs, registerMillis(undefined), 1000)
}, TIMEOUT_MS)
