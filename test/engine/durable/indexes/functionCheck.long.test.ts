/** Tests the warning about a changed function in a store whose first rows belong to another process type. */
import { Effect, Layer, Schema, Stream } from "effect"
import { expect, it } from "vitest"
import { Index, Process, Sworm } from "@sworm/sworm"
import * as Projection from "@sworm/sworm/projection"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../../support.ts"

/** The first function leaves every listing out, so that no entry shows where the listings are. */
const shopOf = (kind: "index" | "projection", isListed: boolean) => {
  const Customer = Process.make("Customer", { state: Schema.Int, protocol: [] })
  const Listing = Process.make("Listing", { state: Schema.Int, protocol: [] })
  class Shop extends Sworm.Service<Shop>()("Shop", { processes: [Customer, Listing], durable: true }) {}
  const implementation = { init: () => Effect.succeed(1), handlers: {} }
  const Hosted = Layer.provide(Shop.layer, [
    Shop.toLayer(Customer, implementation),
    Shop.toLayer(Listing, implementation)
  ])
  if (kind === "index") Index.of(Listing, "price", (cents) => isListed ? [cents] : undefined)
  const Writer = kind === "index" ? Layer.empty : Projection.layer(
    Shop,
    Projection.of(Listing, "price", Schema.Int, (cents) => isListed ? cents : undefined),
    { write: () => Effect.void, names: Stream.empty }
  )
  return { Customer, Listing, Shop, Live: Layer.provideMerge(Writer, Hosted) }
}

it.each([["index", 20], ["index", 200], ["projection", 200]] as const)(
  "a changed %s is reported behind %i rows of another type, and the next host doesn't search again",
  (kind, count) => {
    const { Customer, Listing, Live, Shop } = shopOf(kind, false)
    return TestCluster.run(Live, { backend: "postgres", nodes: ["a"] }, function* (cluster) {
      const shop = cluster.client(Shop)
      const names = Array.from({ length: count }, (_, index) => `customer/${index}`)
      yield* Effect.forEach(names, (name) => shop.register(name, Customer, {}), { concurrency: 50 })
      yield* shop.register("listing/1", Listing, {})
      yield* cluster.advance("90 seconds")
      const reports = () => cluster.warnings.filter((line) => line.includes('"listing/1"')).length
      const program = shopOf(kind, true).Live
      yield* cluster.restart("a", { program })
      yield* cluster.eventually(Effect.sync(reports), (found) => found > 0)

      let pageCount = 0
      cluster.world.stores.observe(({ args, method }) => {
        if (method === "range" && (args[0] as { readonly from: string }).from.startsWith("customer/")) pageCount++
      })
      yield* cluster.restart("a", { program })
      // Each check repeats the report.
      const earlierCount = reports()
      yield* cluster.eventually(Effect.sync(reports), (found) => found > earlierCount)
      expect(pageCount).toBe(0)
    })
  },
  TIMEOUT_MS
)
