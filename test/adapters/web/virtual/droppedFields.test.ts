/** Tests the warning of a web server that gets a call from a later version of its page. */
import { Effect, Layer, Logger, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { expect } from "vitest"
import { Memory, Process, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { itVirtual } from "../../../support/virtualTime.ts"
import { serverOf, Wire } from "./wire.ts"

const listingOf = <Fields extends Schema.Struct.Fields>(payload: Fields) =>
  Process.make("Listing", { protocol: [Rpc.make("Edit", { payload })] })
const Listing = listingOf({ cents: Schema.Int })
const NextListing = listingOf({ cents: Schema.Int, condition: Schema.optionalKey(Schema.String) })
class Shop extends Sworm.Service<Shop>()("Shop", { processes: [Listing] }) {}
const ShopLayer = Shop.layer.pipe(
  Layer.provide(Shop.toLayer(Listing, { init: () => Effect.void, handlers: { Edit: () => Effect.void } })),
  Layer.provide(Memory.layer)
)

itVirtual("a web server handles a call with an unknown field, and warns once", () => {
  const lines: Array<string> = []
  return Effect.gen(function* () {
    yield* Shop.use((shop) => shop.register("lamp", Listing, {}))
    const routes = Web.layer(Shop, Remote.expose(Listing, ["Edit"]), {
      path: "/api",
      allow: () => Effect.succeed(true)
    })
    const wire = yield* Wire.make(yield* serverOf(routes))
    const lamp = (yield* Remote.connect(Remote.expose(NextListing, ["Edit"]), wire.options("http", "/api")))("lamp")
    const warnings = () => lines.filter((line) => line.includes("is handled without"))
    yield* lamp.Edit({ cents: 5 })
    expect(warnings()).toEqual([])
    yield* Effect.replicateEffect(lamp.Edit({ cents: 5, condition: "used" }), 3)
    expect(warnings()).toEqual([expect.stringMatching(/"Edit" of "Listing" .* field "condition"/)])
  }).pipe(Effect.provide([ShopLayer, Logger.layer([Logger.make(({ message }) => lines.push(String(message)))])]))
})
