// A node leaves while no other can take its processes: it waits for joining nodes, and reports lost states.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { Membership, Supervisor } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { countOf, Stage, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"

const names = Array.from({ length: 30 }, (_, i) => `n${i}`)

/** "a" has all processes, which only "b" could take. */
const clusterOf = async () => {
  const things = thingsOf(new Stage())
  const client = { service: things.service, layer: things.service.layerClient }
  const cluster = new EngineCluster((id) => id === "a" || id === "b" ? things : client)
  await cluster.form("a")
  await cluster.get(
    "a",
    (client) => Effect.forEach(names, (name) => client.ensure(Thing, name, { start: 0 }).Add({ by: 7 }))
  )
  return cluster
}

describe("a node that leaves while no other can take its processes", { timeout: TIMEOUT_MS }, () => {
  it("waits for a node that is joining", async () => {
    const cluster = await clusterOf()
    cluster.world.network.change({ delay: { minMs: 200, maxMs: 300 } })
    cluster.start("b")
    await cluster.until("a has heard of b", () => cluster.status("a", "b") !== undefined)
    assert.deepStrictEqual(cluster.syncedOn("a"), ["a"], "or this shows nothing")
    await cluster.leave("a")
    const states = await cluster.get("b", (client) => Effect.forEach(names, (name) => client.client(Thing, name).Get()))
    assert.deepStrictEqual(states, names.map(() => 7))
    assert.deepStrictEqual(cluster.world.nodes.get("a")!.machine.warnings, [])
  })

  it("waits for a node that has just joined, and begins to host the sworm a moment later", async () => {
    const cluster = await clusterOf()
    cluster.start("other")
    await cluster.until("it is a member", () => cluster.syncedOn("a").length === 2)
    cluster.begin("other", () => Effect.delay(Layer.launch(thingsOf(new Stage()).layer), 500))
    await cluster.leave("a")
    assert.deepStrictEqual(cluster.world.nodes.get("a")!.machine.warnings, [])
    assert.lengthOf(cluster.running("other"), names.length)
  })

  it("doesn't wait for a member that has long been there, even if another member has just left", async () => {
    const cluster = await clusterOf()
    cluster.start("other", "third")
    await cluster.until("they are members", () => cluster.syncedOn("a").length === 3)
    await cluster.pass(2500)
    await cluster.leave("third")
    const since = cluster.nowMs
    await cluster.leave("a")
    assert.isBelow(cluster.nowMs - since, 200)
  })

  it("gives up if no host joins: an event and a metric report each lost state, and a log line their number", async () => {
    const cluster = await clusterOf()
    cluster.start("other")
    await cluster.until("it is a member", () => cluster.syncedOn("a").length === 2)
    const lost: Array<string> = []
    cluster.begin(
      "a",
      () =>
        Effect.flatMap(
          Supervisor.Supervisor,
          ({ events }) =>
            Stream.runForEach(events, (event) =>
              Effect.sync(() => event._tag === "StateLost" && lost.push(event.ref.name)))
        )
    )
    await cluster.pass(10)
    const before = countOf("sworm_states_lost")
    const since = cluster.nowMs
    await cluster.ended(cluster.begin("a", () => Effect.flatMap(Membership.Membership, ({ leave }) => leave)))
    assert.isBelow(cluster.nowMs - since, 5000)
    assert.deepStrictEqual(lost.sort(), [...names].sort())
    assert.strictEqual(countOf("sworm_states_lost") - before, names.length)
    const lines = cluster.world.nodes.get("a")!.machine.warnings
    assert.lengthOf(lines, 1)
    assert.match(lines[0]!, /^30 processes could not be handed over, and 30 states are lost: "n0" of "Things"/)
  })

  it("doesn't wait if it is the last node, and names the lost states", async () => {
    const cluster = await clusterOf()
    const since = cluster.nowMs
    await cluster.leave("a")
    assert.isBelow(cluster.nowMs - since, 100)
    assert.match(cluster.world.nodes.get("a")!.machine.warnings.join(), /^The last node .* 30 states are lost: "n0" of/)
  })

  it("doesn't warn as the last node if the sworm has durable: false", async () => {
    const cluster = new EngineCluster(thingsOf(new Stage(), { durable: false }))
    await cluster.form("a")
    await cluster.get("a", (client) => client.register("n0", Thing, { start: 7 }))
    await cluster.leave("a")
    assert.deepStrictEqual(cluster.world.nodes.get("a")!.machine.warnings, [])
  })
})
