// A process whose home is out of memory wakes and fails over on a node that has room.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { variants } from "../../../support/variants.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const Lamp = Process.make("Lamp", {
  state: Schema.Int,
  idleTimeout: "3 seconds",
  protocol: [Rpc.make("Add", { success: Schema.Int })]
})
/** A process that stays awake, and so fills its node. */
const Post = Process.make("Post", { protocol: [], idleTimeout: "1 hour" })
const settings = { processes: [Lamp, Post], placement: steer, durable: true, maxChildren: 1 } as const
class Lamps extends Sworm.Service<Lamps>()("Lamps", settings) {}
const postCode = Lamps.toLayer(Post, { init: () => Effect.void, handlers: {} })
const code = Lamps.toLayer(Lamp, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
})

describe.each(variants(["gossip", "strict"], "strict"))("a process whose home is out of memory: %s", {
  timeout: TIMEOUT_MS
}, (backend) => {
  /** Starts three nodes, and calls the process once. Its home is "b", and after that "a". */
  const open = async () => {
    const fullNodes = new Set<string>()
    const cluster = new EngineCluster({ service: Lamps, layer: Layer.provide(Lamps.layer, [code, postCode]) }, {
      database: true,
      settings: { callTimeout: "30 seconds" },
      strict: () => backend === "strict" ? {} : undefined,
      memory: (id) => () => [{ of: "heap", usedBytes: fullNodes.has(id) ? 90 : 10, limitBytes: 100 }]
    })
    await cluster.form("a", "b", "c")
    const add = (id: string) => cluster.ask(id, (lamps) => lamps.ensure(Lamp, "lamp@b", {}).Add())
    const sleep = () => cluster.until("it sleeps", () => ["a", "b", "c"].every((id) => cluster.names(id).length === 0))
    const warnings = (): string => cluster.world.running.flatMap(({ machine }) => machine.warnings).join("\n")
    await add("a")
    return { add, cluster, fullNodes, sleep, warnings }
  }

  it.each(["b", "c"])("wakes on a node that has room, for a caller on %s", async (caller) => {
    const { add, cluster, fullNodes, sleep, warnings } = await open()
    await sleep()
    fullNodes.add("a").add("b")
    assert.deepStrictEqual(await add(caller), Exit.succeed(2))
    assert.deepStrictEqual(cluster.running("c"), ["lamp@b on c"])
    assert.notInclude(warnings(), "no other node has room")
  })

  it("fails over to a node that has room", async () => {
    const { add, cluster, fullNodes } = await open()
    fullNodes.add("a")
    cluster.world.crash("b")
    await cluster.until("it runs", () => cluster.running("c").length === 1)
    assert.deepStrictEqual(await add("a"), Exit.succeed(2))
  })

  it("waits while no node has room, and the log says why", async () => {
    const { cluster, fullNodes, sleep, warnings } = await open()
    await sleep()
    fullNodes.add("a").add("b").add("c")
    const call = cluster.begin("a", (lamps) => lamps.client(Lamp, "lamp@b").Add())
    await cluster.until("the log says why", () => warnings().includes("no other node has room"))
    fullNodes.delete("c")
    assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(2))
  })

  it("waits while the other nodes have reached maxChildren, and the log says why", async () => {
    const { cluster, fullNodes, warnings } = await open()
    await cluster.get("c", (lamps) => lamps.register("post@c", Post, {}))
    fullNodes.add("a")
    cluster.world.crash("b")
    await cluster.until("the log says why", () => warnings().includes("no other node has room"))
  })
})
