// Nightly only.
// An adopted name answers while its scope is open, and no longer: through reconnects, slow stores, lost leases and splits.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Schedule } from "effect"
import { Placement } from "@sworm/sworm"
import { TIMEOUT_MS } from "../support.ts"
import { failureOf } from "../engineCluster.ts"
import { Device, FORGETFUL, type GatewayOptions, type Gateways, socketOf, startGateways, who } from "./devices.ts"

const connect = async (cluster: Gateways, id: string, name: string, label: string) => {
  const socket = socketOf(name, label)
  await cluster.get(id, socket.open)
  return socket
}

const startProcess = async (cluster: Gateways, id: string, name: string) => {
  const ref = await cluster.get(id, (devices) => devices.register(name, Device, {}))
  await cluster.get(id, (devices) => devices.client(Device, name).Label({ label: "acknowledged" }))
  return ref
}

const entryOf = async (cluster: Gateways, name: string) =>
  Option.getOrThrow(await cluster.get("a", (devices) => devices.running().entry(name)))

const answersEverywhere = async (cluster: Gateways, name: string, label: string): Promise<void> => {
  for (const id of cluster.ids) assert.strictEqual(await cluster.get(id, who(name)), label)
}

const staysFree = (cluster: Gateways, name: string): Promise<void> =>
  cluster.untilLasting(`"${name}" is free`, () => [...cluster.ids].every((id) => !cluster.isRegistered(id, name)), 200)

/** Cuts a off, until the others have ended its name "ada". */
const loseNode = async (cluster: Gateways): Promise<void> => {
  cluster.world.stores.change({ away: "refusing" }, { node: "a", store: "strict" })
  cluster.world.network.partition(["a"], ["b", "c"])
  await cluster.until("a is dead", () => cluster.status("b", "a") === "dead")
  await cluster.until("the name is free", () => ["b", "c"].every((id) => !cluster.isRegistered(id, "ada")))
}

const heal = async (cluster: Gateways): Promise<void> => {
  cluster.world.stores.heal()
  await cluster.heal()
  await cluster.untilLasting("the nodes agree", () => cluster.isAgreed())
}

/** Waits until a has regained its lease or its vote, and has registered the name again. */
const untilServed = async (cluster: Gateways, name: string): Promise<void> => {
  const retry = { schedule: Schedule.spaced("500 millis"), times: 30 }
  await cluster.get("a", (devices) => Effect.retry(who(name)(devices), retry))
}

/** Stops at the instant at which a forgotten node has dropped what it knew of "ada". */
const untilRejoining = async (cluster: Gateways, id: string): Promise<void> => {
  await cluster.world.timeline.pass(cluster.nowMs + 60_000, () => cluster.whereis(id, "ada") === undefined)
  assert.isUndefined(cluster.whereis(id, "ada"))
}

/** Times that cover each step of a registration and of an end. */
const MOMENTS_MS = Array.from({ length: 13 }, (_, n) => 3 * n)

describe.each<[string, GatewayOptions]>([
  ["a strict backend", { backend: "strict" }],
  ["gossip", { backend: "gossip" }],
  ["a lone node", { backend: "gossip", ids: ["a"] }]
])("an adopted name on %s", { timeout: TIMEOUT_MS }, (_, options) => {
  it("can be adopted by a new connection on any node while the previous connection closes", async () => {
    const cluster = await startGateways(options)
    for (const next of cluster.ids) {
      const name = cluster.nameAt([...cluster.ids].at(-1)!, (n) => `to ${next} ${n}`)
      cluster.begin("a", (await connect(cluster, "a", name, "old")).close)
      const socket = await connect(cluster, next, name, "new")
      await answersEverywhere(cluster, name, "new")
      await cluster.get(next, socket.close)
      await staysFree(cluster, name)
    }
  })

  it("is free after an `adopt` has timed out at any step, although the scope of that `adopt` is still open", async () => {
    const cluster = await startGateways(options)
    let timeouts = 0
    for (const ms of MOMENTS_MS) {
      const [name, sinceMs] = [`after ${ms}`, cluster.nowMs]
      const exit = await cluster.ask("a", (devices) => Effect.timeout(socketOf(name, "late").open(devices), ms))
      assert.isBelow(cluster.nowMs - sinceMs, ms + 2)
      if (failureOf(exit) !== "TimeoutError") continue
      timeouts++
      await staysFree(cluster, name)
    }
    // A lone node adopts a name without waiting.
    assert.isTrue(cluster.ids.size === 1 ? timeouts === 0 : timeouts > 0 && timeouts < MOMENTS_MS.length)
  })

  it("can be adopted by a new connection if the previous scope closes at any step of its `adopt`", async () => {
    const cluster = await startGateways(options)
    for (const ms of MOMENTS_MS) {
      const name = `after ${ms}`
      const old = socketOf(name, "old")
      cluster.begin("a", old.open)
      await cluster.pass(ms)
      cluster.begin("a", old.close)
      await connect(cluster, "a", name, "new")
      assert.strictEqual((await entryOf(cluster, name)).metadata, "new")
      await answersEverywhere(cluster, name, "new")
    }
  })

  it("replaces a process that is deleted on its node at the same time", async () => {
    const cluster = await startGateways(options)
    for (const name of ["ada", "bob", "eve", "joe"]) {
      const { node } = await startProcess(cluster, "a", name)
      const { open } = socketOf(name, "socket")
      const opening = cluster.begin(node, open)
      await cluster.get(node, (devices) => devices.unregister(name))
      if (failureOf(await cluster.ended(opening)) === "NameTaken") await cluster.get(node, open)
      await answersEverywhere(cluster, name, "socket")
    }
  })
})

describe.each(["strict", "gossip"] as const)("an adopted name (%s)", { timeout: TIMEOUT_MS }, (backend) => {
  it("doesn't delete a process that took the name while its node was unreachable", async () => {
    const cluster = await startGateways({ backend })
    const socket = await connect(cluster, "a", "ada", "socket")
    await loseNode(cluster)
    await startProcess(cluster, "b", "ada")
    await cluster.get("a", socket.close)
    await heal(cluster)
    await answersEverywhere(cluster, "ada", "acknowledged")
  })

  it("is restored when its node returns, even if another node has adopted and released it in between", async () => {
    const cluster = await startGateways({ backend })
    await connect(cluster, "a", "ada", "first")
    await loseNode(cluster)
    await cluster.get("b", (await connect(cluster, "b", "ada", "second")).close)
    await heal(cluster)
    await untilServed(cluster, "ada")
    await answersEverywhere(cluster, "ada", "first")
  })

  it("is restored with its groups when its node returns, even if one of its aliases was taken meanwhile", async () => {
    const cluster = await startGateways({ backend })
    await connect(cluster, "a", "ada", "first")
    await cluster.get("a", (devices) => Effect.forEach(["kept", "taken"], (alias) => devices.alias(alias, "ada")))
    await cluster.get("a", (devices) => devices.join("online", "ada"))
    await loseNode(cluster)
    await connect(cluster, "b", "taken", "second")
    await heal(cluster)
    await untilServed(cluster, "ada")
    assert.deepStrictEqual((await entryOf(cluster, "kept")).groups, ["online"])
    await answersEverywhere(cluster, "taken", "second")
  })
})

describe("an adopted name whose node can't reach its strict backend", { timeout: TIMEOUT_MS }, () => {
  // With a delay of 600 ms, the request of `DeletionChecks` times out, so only `LostResponses` learns of the closed scope.
  it.each([
    ["a", 0],
    ["b", 0],
    ["b", 600]
  ])("can be adopted again after its old scope has closed (on node %s, with a delay of %i ms)", async (next, ms) => {
    const cluster = await startGateways({ backend: "strict" })
    const { network, stores, timeline } = cluster.world
    const name = cluster.nameAt("c", (n) => `ada ${n}`)
    const old = await connect(cluster, "a", name, "old")
    stores.change({ away: "refusing" }, { node: "a" })
    timeline.at(cluster.nowMs + 15_000, () => stores.heal())
    await cluster.get("a", old.close)
    if (ms > 0) network.change({ delay: { minMs: ms, maxMs: ms } })
    await connect(cluster, next, name, "new")
    await heal(cluster)
    await answersEverywhere(cluster, name, "new")
  })

  it("keeps its groups if the node loses its lease again before the name is restored", async () => {
    const cluster = await startGateways({ backend: "strict" })
    await connect(cluster, "a", "ada", "socket")
    await cluster.get("a", (devices) => devices.join("online", "ada"))
    await loseNode(cluster)
    cluster.world.stores.heal()
    await cluster.heal()
    await loseNode(cluster)
    await heal(cluster)
    await cluster.until("it is back", () => cluster.whereis("b", "ada") === "a")
    assert.deepStrictEqual((await entryOf(cluster, "ada")).groups, ["online"])
  })
})

describe("an adopted name after a partition", { timeout: TIMEOUT_MS }, () => {
  it("is given up in favour of a regular process with that name on the other side", async () => {
    const cluster = await startGateways({ backend: "gossip", placement: Placement.keepAll() })
    await cluster.part(["a"], ["b", "c"])
    const socket = await connect(cluster, "a", "ada", "socket")
    await startProcess(cluster, "b", "ada")
    await heal(cluster)
    await answersEverywhere(cluster, "ada", "acknowledged")
    await cluster.get("a", socket.close)
    await answersEverywhere(cluster, "ada", "acknowledged")
  })

  it("stays free if its scope closes while its evicted node rejoins", async () => {
    const cluster = await startGateways({ backend: "gossip", settings: FORGETFUL })
    const socket = await connect(cluster, "a", "ada", "socket")
    await loseNode(cluster)
    await cluster.until("a is forgotten", () => ["b", "c"].every((id) => cluster.status(id, "a") === undefined))
    cluster.world.network.heal()
    await untilRejoining(cluster, "a")
    await cluster.get("a", socket.close)
    await heal(cluster)
    await staysFree(cluster, "ada")
  })

  it("is not started as a process if its evicted node has died", async () => {
    const [few, most] = [["d", "e"], ["a", "b", "c"]]
    const cluster = await startGateways({
      backend: "gossip",
      ids: [...most, ...few],
      placement: Placement.keepAll(),
      settings: FORGETFUL
    })
    cluster.world.network.partition(few, most)
    await cluster.until("they are forgotten", () => most.every((id) => cluster.members(id).length === most.length))
    await connect(cluster, "e", "ada", "socket")
    // d rejoins before it can notice the death of e
    cluster.world.network.heal()
    cluster.world.network.partition(["e"], most)
    await untilRejoining(cluster, "d")
    cluster.world.crash("e")
    await heal(cluster)
    await staysFree(cluster, "ada")
  })
})
