/** Tests a web server that gets a page's call with a field that its own program doesn't declare. */
import { Effect, Exit, Layer, Schema, Scope } from "effect"
import { Rpc } from "effect/rpc"
import { expect } from "vitest"
import { Membership, Memory, Process, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import { VirtualNetwork } from "@sworm/sworm/testing"
import * as Web from "@sworm/sworm/web"
import { itVirtual } from "../../../support/virtualTime.ts"
import { serverOf, Wire } from "./wire.ts"

const listingOf = <Fields extends Schema.Struct.Fields>(payload: Fields) =>
  Process.make("Listing", { protocol: [Rpc.make("Edit", { payload })] })
const Listing = listingOf({ cents: Schema.Int })
const OtherListing = listingOf({ cents: Schema.Int, condition: Schema.optionalKey(Schema.String) })
class Shop extends Sworm.Service<Shop>()("Shop", { processes: [Listing] }) {}
class OtherShop extends Sworm.Service<OtherShop>()("Shop", { processes: [OtherListing] }) {}

itVirtual(
  "a page's call with an unknown field is rejected while a member declares it, and else is handled",
  () =>
    Effect.gen(function* () {
      const handled: Array<unknown> = []
      const cluster = yield* Layer.build(VirtualNetwork.layer())
      const nodeOf = (id: string) =>
        Layer.provide(Memory.layerNode({ id, seeds: ["a"] }), Layer.succeedContext(cluster))
      const handlers = { Edit: (payload: unknown) => Effect.sync(() => void handled.push(payload)) }
      const implementation = Shop.toLayer(Listing, { init: () => Effect.void, handlers })
      const server = yield* Layer.build(Shop.layer.pipe(Layer.provide(implementation), Layer.provide(nodeOf("a"))))
      yield* Effect.provide(Shop.use((shop) => shop.register("lamp", Listing, {})), server)
      const routes = Web.layer(Shop, Remote.expose(Listing, ["Edit"]), {
        path: "/api",
        allow: () => Effect.succeed(true)
      })
      const wire = yield* Wire.make(yield* Effect.provide(serverOf(routes), server))
      const lamp = (yield* Remote.connect(Remote.expose(OtherListing, ["Edit"]), wire.options("http", "/api")))("lamp")

      const otherNode = yield* Scope.fork(yield* Effect.scope)
      const other = yield* Layer.buildWithScope(Layer.provideMerge(OtherShop.layerClient, nodeOf("b")), otherNode)
      yield* Effect.provide(Membership.Membership.use(({ awaitSynced }) => awaitSynced), other)
      yield* lamp.Edit({ cents: 4 })
      const rejection = yield* Effect.flip(lamp.Edit({ cents: 5, condition: "used" }))
      expect(rejection).toMatchObject({ code: "UnknownMessage", mayHaveRun: false })

      yield* Scope.close(otherNode, Exit.void)
      yield* lamp.Edit({ cents: 6, condition: "used" })
      expect(handled).toEqual([{ cents: 4 }, { cents: 6 }])
    })
)
