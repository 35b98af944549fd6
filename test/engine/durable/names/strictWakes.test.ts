// On a strict backend, the node that is to run a sleeping name takes it once, and starts it.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { steer, TIMEOUT_MS } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const Lamp = Process.make("Lamp", {
  state: Schema.Int,
  idleTimeout: "1 second",
  protocol: [Rpc.make("Add", { success: Schema.Int })]
})
class Lamps extends Sworm.Service<Lamps>()("Lamps", { processes: [Lamp], placement: steer, durable: true }) {}

const NAME = "lamp@b"

/** Two nodes, and names that sleep after one call. A test may replace `start.before`, which each start runs. */
const open = async (...names: ReadonlyArray<string>) => {
  const start = { before: Effect.void }
  const code = Lamps.toLayer(Lamp, () => start.before, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
  })
  const cluster = new EngineCluster({ service: Lamps, layer: Layer.provide(Lamps.layer, code) }, {
    database: true,
    settings: { callTimeout: "30 seconds" },
    strict: () => ({})
  })
  await cluster.form("a", "b")
  const add = (id: string, name = NAME) => cluster.begin(id, (lamps) => lamps.ensure(Lamp, name, {}).Add())
  for (const name of names) await cluster.ended(add("a", name))
  await cluster.until("all sleep", () => cluster.names("a").length + cluster.names("b").length === 0)
  cluster.world.stores.change({ delay: { minMs: 5, maxMs: 5 } })
  return { add, cluster, start }
}

describe("a process that wakes on a strict backend", { timeout: TIMEOUT_MS }, () => {
  it("costs two transactions on its home node, whichever node looks it up", async () => {
    const names = Array.from({ length: 6 }, (_, n) => `${n}@b`)
    const { add, cluster } = await open(...names)
    const writers: Array<string> = []
    cluster.world.stores.observe(({ method, node }) => void (method === "txn" && writers.push(node)))
    for (const name of names) {
      assert.deepStrictEqual(await cluster.ended(add("a", name)), Exit.succeed(2))
      await cluster.pass(30)
      assert.deepStrictEqual(writers.splice(0), ["b", "b"], name)
    }
  })

  it("is found by a linearizable look-up before its registry entry is stored", async () => {
    const { cluster } = await open(NAME)
    const found = await cluster.get("b", (lamps) => lamps.whereis(NAME, "linearizable"))
    assert.strictEqual(Option.getOrUndefined(found.ref)?.node, "b")
  })

  it("starts only once, even if the start takes longer than a request's timeout", async () => {
    const { add, cluster, start } = await open(NAME)
    let starts = 0
    start.before = Effect.andThen(Effect.sync(() => starts++), Effect.sleep(4000))
    assert.deepStrictEqual(await cluster.ended(add("a")), Exit.succeed(2))
    assert.strictEqual(starts, 1)
  })

  it("has its name released immediately if it can't start, but stays registered, and the start is retried", async () => {
    const { add, cluster, start } = await open(NAME)
    const steps: Array<string> = []
    cluster.world.stores.observe(({ args, method }) => void (method === "txn" && steps.push(JSON.stringify(args))))
    start.before = Effect.die("no power")
    const call = add("a")
    await cluster.pass(200)
    assert.notInclude(steps.join(), "deleteRange", "it stays registered")
    start.before = Effect.void
    assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(2))
  })

  it("goes to another node if its home is lost during the start", async () => {
    const { add, cluster, start } = await open(NAME)
    start.before = Effect.never
    const call = add("a")
    await cluster.pass(200)
    cluster.world.crash("b")
    start.before = Effect.void
    assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(2))
  })

  it("keeps an acknowledged call if its home is lost before the registry entry is stored", async () => {
    const { add, cluster, start } = await open(NAME)
    start.before = Effect.sync(() => cluster.world.stores.change({ away: "refusing" }, { store: "strict", node: "b" }))
    assert.deepStrictEqual(await cluster.ended(add("b")), Exit.succeed(2))
    cluster.world.crash("b")
    start.before = Effect.void
    await cluster.pass(100)
    assert.isEmpty(cluster.names("a"))
    assert.deepStrictEqual(await cluster.ended(add("a")), Exit.succeed(3))
  })
})

describe(
  "a name that was reserved by a node which was lost before it stored a registry entry",
  { timeout: TIMEOUT_MS },
  () => {
    /** Returns the requests about the name from then on. */
    const orphan = async () => {
      const { add, cluster, start } = await open(NAME)
      start.before = Effect.sync(() =>
        cluster.world.stores.change({ away: "refusing" }, { store: "strict", node: "b" })
      )
      await cluster.ended(add("b"))
      // The other node's sweep finds the name in order while its owner lives.
      await cluster.pass(2000)
      cluster.world.crash("b")
      start.before = Effect.void
      await cluster.until("b is gone", () => cluster.status("a", "b") !== "alive")
      const requests: Array<string> = []
      cluster.world.stores.observe(({ args, method }) =>
        void (JSON.stringify(args).includes(NAME) && requests.push(method))
      )
      return { add, cluster, requests }
    }

    it("is freed by another node", async () => {
      const { cluster, requests } = await orphan()
      await cluster.until("it is freed", () => requests.includes("txn"))
    })

    it("is read from the store again at the next wake, since the lost node may have written after the look-up", async () => {
      const { add, cluster, requests } = await orphan()
      assert.deepStrictEqual(await cluster.ended(add("a")), Exit.succeed(3))
      assert.deepStrictEqual([...new Set(requests)].slice(0, 3), ["lookUp", "txn", "read"])
    })
  }
)
