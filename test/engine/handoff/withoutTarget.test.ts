// A node leaves while no other can take its processes: it waits for joining nodes, and reports lost states.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { Membership, Supervisor } from "@sworm/sworm"
import { Town } from "../testCluster.ts"
import { countOf, Stage, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"

const names = Array.from({ length: 30 }, (_, i) => `n${i}`)

/** "a" has all processes, which only "b" could take. */
const townOf = async () => {
  const things = thingsOf(new Stage())
  const client = { service: things.service, layer: things.service.layerClient }
  const town = new Town((id) => id === "a" || id === "b" ? things : client)
  await town.form("a")
  await town.get("a", (client) => Effect.forEach(names, (name) => client.register(name, Thing, { start: 7 })))
  return town
}

describe("a node that leaves while no other can take its processes", { timeout: TIMEOUT_MS }, () => {
  it("waits for a node that is joining", async () => {
    const town = await townOf()
    town.world.network.change({ delay: { minMs: 200, maxMs: 300 } })
    town.start("b")
    await town.until("a has heard of b", () => town.status("a", "b") !== undefined)
    assert.deepStrictEqual(town.syncedOn("a"), ["a"], "or this shows nothing")
    await town.leave("a")
    const states = await town.get("b", (client) => Effect.forEach(names, (name) => client.client(Thing, name).Get()))
    assert.deepStrictEqual(states, names.map(() => 7))
    assert.deepStrictEqual(town.world.nodes.get("a")!.machine.warnings, [])
  })

  it("gives up if no host joins: an event and a metric report each lost state, and a log line their number", async () => {
    const town = await townOf()
    town.start("other")
    await town.until("it is a member", () => town.syncedOn("a").length === 2)
    const lost: Array<string> = []
    town.begin(
      "a",
      () =>
        Effect.flatMap(
          Supervisor.Supervisor,
          ({ events }) =>
            Stream.runForEach(events, (event) =>
              Effect.sync(() => event._tag === "StateLost" && lost.push(event.ref.name)))
        )
    )
    await town.pass(10)
    const before = countOf("sworm_states_lost")
    const since = town.nowMs
    await town.ended(town.begin("a", () => Effect.flatMap(Membership.Membership, ({ leave }) => leave)))
    assert.isBelow(town.nowMs - since, 5000)
    assert.deepStrictEqual(lost.sort(), [...names].sort())
    assert.strictEqual(countOf("sworm_states_lost") - before, names.length)
    const lines = town.world.nodes.get("a")!.machine.warnings
    assert.lengthOf(lines, 1)
    assert.match(lines[0]!, /^30 processes could not be handed over, and 30 states are lost: "n0" of "Things"/)
  })

  it("doesn't wait if it is the last node", async () => {
    const town = await townOf()
    const since = town.nowMs
    await town.leave("a")
    assert.isBelow(town.nowMs - since, 100)
    assert.deepStrictEqual(town.world.nodes.get("a")!.machine.warnings, [])
  })
})
