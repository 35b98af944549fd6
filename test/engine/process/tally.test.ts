// The size of a `Tally` grows with restarts of nodes, not with moves.
import { assert, it } from "@effect/vitest"
import { type Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm, Tally } from "@sworm/sworm"
import { Town } from "../testCluster.ts"
import { TIMEOUT_MS } from "../support.ts"

const Visits = Process.make("Visits", {
  state: Tally.Tally,
  protocol: [
    Rpc.make("Count", { success: Schema.Finite }),
    Rpc.make("Get", { success: Tally.Tally }),
    Rpc.make("Crash")
  ]
})
class Pages extends Sworm.Service<Pages>()("Pages", { processes: [Visits], redistribution: "passive" }) {}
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

it("a tally has one entry for each node, however often its process moves, and another after a crash", async () => {
  const town = new Town<Pages, Context.Service.Shape<typeof Pages>>({ service: Pages, layer })
  await town.form("a", "b")
  const count = () => town.get("a", (pages) => pages.ensure(Visits, "home", {}).Count())
  const entries = async () => Object.values(await town.get("a", (pages) => pages.client(Visits, "home").Get()))
  await count()
  for (let move = 0; move < 10; move++) {
    await town.ended(town.moving("home", town.whereis("a", "home") === "a" ? "b" : "a", "a"))
    await count()
  }
  assert.deepStrictEqual((await entries()).map(([added]) => added).sort(), [5, 6])
  await town.ask("a", (pages) => pages.client(Visits, "home").Crash())
  assert.strictEqual(await count(), 1)
  assert.lengthOf(await entries(), 1)
}, TIMEOUT_MS)

it("a tally counts each visit once after a split with moves on one side", async () => {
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
  const town = new Town<KeptPages, Context.Service.Shape<typeof KeptPages>>({
    service: KeptPages,
    layer: Layer.provide(KeptPages.layer, KeptLayer)
  })
  await town.form("a", "b", "c", "d")
  const count = (id: string) => town.get(id, (pages) => pages.client(Kept, "home").Count())
  await town.get("a", (pages) => pages.register("home", Kept, {}))
  if (town.whereis("a", "home") !== "a") await town.ended(town.moving("home", "a", "a"))
  for (let visit = 0; visit < 3; visit++) await count("a")
  await town.part(["a", "c"], ["b", "d"])
  await town.until("each side has it", () => town.running("b", "d").length === 1)
  for (let visit = 0; visit < 3; visit++) await count("a")
  await count("b")
  await town.ended(town.moving("home", "c", "a"))
  assert.strictEqual(town.whereis("a", "home"), "c")
  await town.heal()
  await town.until("one copy is left", () => town.running().length === 1 && town.isAgreed())
  assert.strictEqual(await count("b"), 8)
}, TIMEOUT_MS)
