// The size of a `Tally` grows with restarts of nodes, not with moves.
import { assert, it } from "@effect/vitest"
import { type Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm, Tally } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { TIMEOUT_MS } from "../support.ts"

const Visits = Process.make("Visits", {
  state: Tally.Tally,
  protocol: [
    Rpc.make("Count", { success: Schema.Finite }),
    Rpc.make("Get", { success: Tally.Tally }),
    Rpc.make("Crash")
  ]
})
class Pages
  extends Sworm.Service<Pages>()("Pages", { processes: [Visits], redistribution: "passive", snapshot: false }) {}
const PagesLayer = Pages.toLayer(Visits, {
  init: () => Effect.succeed(Tally.empty),
  resolveConflict: Tally.merge,
  handlers: {
    Count: (_, { state, token }) => Effect.map(Ref.updateAndGet(state, Tally.add(token, 1)), Tally.total),
    Get: (_, { state }) => Ref.get(state),
    Crash: () => Effect.die("asked to")
  }
})
const layer = Layer.provide(Pages.layer, PagesLayer)

it(
  "a mergeable counter (tally) keeps one entry per node however often its process moves, and starts anew after a crash without snapshots",
  async () => {
    const cluster = new EngineCluster<Pages, Context.Service.Shape<typeof Pages>>({ service: Pages, layer })
    await cluster.form("a", "b")
    const count = () => cluster.get("a", (pages) => pages.ensure(Visits, "home", {}).Count())
    const entries = async () => Object.values(await cluster.get("a", (pages) => pages.client(Visits, "home").Get()))
    await count()
    for (let move = 0; move < 10; move++) {
      await cluster.ended(cluster.moving("home", cluster.whereis("a", "home") === "a" ? "b" : "a", "a"))
      await count()
    }
    assert.deepStrictEqual((await entries()).map(([added]) => added).sort(), [5, 6])
    await cluster.ask("a", (pages) => pages.client(Visits, "home").Crash())
    assert.strictEqual(await count(), 1)
    assert.lengthOf(await entries(), 1)
  },
  TIMEOUT_MS
)

it("a mergeable counter (tally) counts each increment once after a partition with moves on one side", async () => {
  const Kept = Process.make("Visits", { state: Tally.Tally, protocol: Visits.protocol, snapshot: "eachCall" })
  class KeptPages extends Sworm.Service<KeptPages>()("Pages", { processes: [Kept], redistribution: "passive" }) {}
  const KeptLayer = KeptPages.toLayer(Kept, {
    init: () => Effect.succeed(Tally.empty),
    resolveConflict: Tally.merge,
    handlers: {
      Count: (_, { state, token }) => Effect.map(Ref.updateAndGet(state, Tally.add(token, 1)), Tally.total),
      Get: (_, { state }) => Ref.get(state),
      Crash: () => Effect.die("asked to")
    }
  })
  const cluster = new EngineCluster<KeptPages, Context.Service.Shape<typeof KeptPages>>({
    service: KeptPages,
    layer: Layer.provide(KeptPages.layer, KeptLayer)
  })
  await cluster.form("a", "b", "c", "d")
  const count = (id: string) => cluster.get(id, (pages) => pages.client(Kept, "home").Count())
  await cluster.get("a", (pages) => pages.register("home", Kept, {}))
  if (cluster.whereis("a", "home") !== "a") await cluster.ended(cluster.moving("home", "a", "a"))
  for (let visit = 0; visit < 3; visit++) await count("a")
  await cluster.part(["a", "c"], ["b", "d"])
  await cluster.until("each side has it", () => cluster.running("b", "d").length === 1)
  for (let visit = 0; visit < 3; visit++) await count("a")
  await count("b")
  await cluster.ended(cluster.moving("home", "c", "a"))
  assert.strictEqual(cluster.whereis("a", "home"), "c")
  await cluster.heal()
  await cluster.until("one copy is left", () => cluster.running().length === 1 && cluster.isAgreed())
  assert.strictEqual(await count("b"), 8)
}, TIMEOUT_MS)
