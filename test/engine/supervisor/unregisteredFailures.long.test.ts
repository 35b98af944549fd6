// Nightly only.
// A process that has failed permanently stays deleted once it is unregistered, whichever node has the record of its failure.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Placement, Process, Registry, Sworm } from "@sworm/sworm"
import { TIMEOUT_MS } from "../support.ts"
import { EngineCluster, failureOf } from "../engineCluster.ts"

const same = assert.deepStrictEqual
const TOMB_AGE_MS = 2000

const Feed = Process.make("Feed", {
  state: Schema.Int,
  snapshot: false,
  restartLimit: { max: 0, within: "1 minute" },
  protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Die")]
})
const placement = Placement.pin((name) => name.split("@")[1])
class Feeds extends Sworm.Service<Feeds>()("Feeds", { processes: [Feed], placement }) {}
const layer = Layer.provide(
  Feeds.layer,
  Feeds.toLayer(Feed, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1), Die: () => Effect.die("a bug") }
  })
)

const NAME = "feed@c"

describe.each(["strict", "gossip"] as const)(
  "unregistering a permanently failed process (%s)",
  { timeout: TIMEOUT_MS },
  (backend) => {
    /** The process has failed on node c. */
    const withFailure = async () => {
      const cluster = new EngineCluster({ service: Feeds, layer }, {
        settings: { tombAge: TOMB_AGE_MS, syncInterval: 1000 },
        strict: () => backend === "strict" ? { leaseTtl: 5000, tombAge: TOMB_AGE_MS } : undefined
      })
      await cluster.form("a", "b", "c")
      await cluster.get("a", (feeds) => feeds.ensure(Feed, NAME, {}).Add())
      await cluster.ask("a", (feeds) => feeds.client(Feed, NAME).Die())
      const failed = async (id: string) => (await cluster.get(id, (feeds) => feeds.givenUp)).map(({ name }) => name)
      const tombs = (id: string) => cluster.look(id, Registry.Registry.use(({ tables }) => tables), undefined)!.tombs
      const untilNoTombs = () =>
        cluster.untilLasting("the tombstones are dropped", () => cluster.world.ready.every(({ id }) => tombs(id) === 0))
      await untilNoTombs()
      same(await failed("a"), [NAME])
      const expectDeleted = async () => {
        await untilNoTombs()
        for (const { id } of cluster.world.ready) {
          same(await failed(id), [])
          same(failureOf(await cluster.ask(id, (feeds) => feeds.reset(NAME))), "NotRegistered")
        }
      }
      const unregister = () => cluster.get("a", (feeds) => feeds.unregister(NAME))
      return { cluster, expectDeleted, failed, unregister }
    }

    it("deletes the record of the failure", async () => {
      const { cluster, expectDeleted, unregister } = await withFailure()
      await unregister()
      await expectDeleted()
      same(await cluster.get("b", (feeds) => feeds.ensure(Feed, NAME, {}).Add()), 1)
    })

    it.each([0, 15_000])(
      "stays in effect if the process's node was suspended for %i ms, and returns much later",
      async (frozenMs) => {
        const { cluster, expectDeleted, failed, unregister } = await withFailure()
        cluster.world.hold("c", true)
        await cluster.pass(frozenMs)
        same(await failed("a"), [NAME])
        await unregister()
        await cluster.pass(30_000)
        same(await failed("b"), [])
        cluster.world.hold("c", false)
        await cluster.together()
        await expectDeleted()
      }
    )

    it("stays in effect while the dead node's registry data is kept for another process", async () => {
      const { cluster, failed, unregister } = await withFailure()
      await cluster.get("a", (feeds) => feeds.register("waiting@c", Feed, {}))
      cluster.world.crash("c")
      await cluster.pass(15_000)
      await unregister()
      await cluster.pass(30_000)
      same(await failed("b"), [])
    })

    it("is optional: without it, the failure stays recorded, and `reset` works after the node has returned", async () => {
      const { cluster } = await withFailure()
      cluster.world.hold("c", true)
      await cluster.pass(30_000)
      cluster.world.hold("c", false)
      await cluster.together()
      await cluster.get("a", (feeds) => feeds.reset(NAME))
      same(await cluster.get("b", (feeds) => feeds.client(Feed, NAME).Add()), 1)
    })
  }
)
