// Nightly only.
// A device with one connection, which moves with its process.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Handoff } from "@sworm/sworm"
import { openThermometer, startThermometer } from "../../examples/device/device.ts"
import { runOnNetwork, startNode, untilHosts } from "../../examples/device/nodes.ts"
import { App, Thermometer, Thermometers } from "../../examples/device/thermometers.ts"

const LIMIT = 240_000

const start = Effect.gen(function* () {
  const { port } = yield* startThermometer
  const a = yield* startNode("a", App)
  const b = yield* startNode("b", App, "a")
  for (const node of [a, b]) yield* untilHosts(node, Thermometers, 2)
  const { node } = yield* a.run(Effect.flatMap(Thermometers, (all) => all.register("kitchen", Thermometer, { port })))
  const read = b.run(Effect.flatMap(Thermometers, (all) => all.client(Thermometer, "kitchen").Read()))
  return { port, nodes: node === "a" ? [a, b] as const : [b, a] as const, read }
})

describe("examples/device", () => {
  it("moves the connection and the state to another node and back", () =>
    runOnNetwork(Effect.gen(function* () {
      const { nodes: [here, there], port, read } = yield* start
      assert.strictEqual((yield* read).node, here.id)
      for (const [from, to] of [[here, there], [there, here]] as const) {
        yield* from.run(Effect.flatMap(Handoff.Handoff, ({ move }) => move("Thermometers", "kitchen", to.id)))
        const { highest, node, now } = yield* read
        assert.deepStrictEqual([node, highest], [to.id, now])
      }
      const busy = yield* Effect.flip(Effect.scoped(openThermometer(port)))
      assert.strictEqual(busy, `the thermometer at port ${port} is busy`)
    })), LIMIT)

  it("connects from another node when its node leaves", () =>
    runOnNetwork(Effect.gen(function* () {
      const { nodes: [here, there] } = yield* start
      yield* here.leave
      const { node } = yield* there.run(
        Effect.flatMap(Thermometers, (all) => all.client(Thermometer, "kitchen").Read())
      )
      assert.strictEqual(node, there.id)
    })), LIMIT)
})
