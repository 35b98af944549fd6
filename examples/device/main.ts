/**
 * A device that accepts one connection at a time, and a process that holds the connection. The process moves to another
 * node and back. Each time, the old node disconnects before the new one connects, and callers notice nothing.
 *
 *     node examples/device/main.ts
 *     deno run -A examples/device/main.ts
 *     bun examples/device/main.ts
 */
import { Console, Effect } from "effect"
import { Handoff } from "@sworm/sworm"
import { startThermometer } from "./device.ts"
import { runOnNetwork, startNode, untilHosts } from "./nodes.ts"
import { App, Thermometer, Thermometers } from "./thermometers.ts"

await runOnNetwork(Effect.gen(function* () {
  const { port } = yield* startThermometer
  const a = yield* startNode("a", App)
  const b = yield* startNode("b", App, "a")
  for (const node of [a, b]) yield* untilHosts(node, Thermometers, 2)

  const read = a.run(Effect.flatMap(Thermometers, (all) => all.client(Thermometer, "kitchen").Read()))
  const show = Effect.flatMap(
    read,
    ({ highest, node, now }) => Console.log(`${now} degrees, ${highest} at most, says node ${node}`)
  )
  let { node } = yield* a.run(Effect.flatMap(Thermometers, (all) => all.register("kitchen", Thermometer, { port })))
  yield* show
  for (let moves = 0; moves < 2; moves++) {
    const [from, to] = node === "a" ? [a, b] : [b, a]
    yield* Console.log(`It moves from ${from.id} to ${to.id}:`)
    yield* from.run(Effect.flatMap(Handoff.Handoff, ({ move }) => move("Thermometers", "kitchen", to.id)))
    yield* show
    node = to.id
  }
}))
