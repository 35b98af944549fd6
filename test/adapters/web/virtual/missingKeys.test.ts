// A web client repeats a call after a broken connection only if its payload has a key.
import { describe, expect } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm, SwormError } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { itVirtual } from "../../../support/virtualTime.ts"
import { reasonOf } from "./desks.ts"
import { protocols, serverOf, until, Wire } from "./wire.ts"

const Pay = Rpc.make("Pay", { payload: { key: Schema.optional(Schema.String) }, primaryKey: ({ key }) => key! })
  .annotate(Process.KeyPerCaller, false)
const Till = Process.make("Till", { protocol: [Pay] })
const TillApi = Remote.expose(Till, ["Pay"])
class Tills extends Sworm.Service<Tills>()("Tills", { processes: [Till] }) {}

describe.for(protocols)("over %s, a call whose connection breaks", (protocol) => {
  for (const [key, outcome, attempts] of [["order-1", "paid", 2], [undefined, "may have run", 1]] as const) {
    itVirtual(`has the outcome "${outcome}" with the key ${key}`, () =>
      Effect.gen(function* () {
        let runs = 0
        const handlers = { Pay: () => Effect.suspend(() => (runs++, Effect.sleep(500))) }
        const TillLayer = Tills.toLayer(Till, { init: () => Effect.void, handlers })
        const tills = Context.get(yield* Layer.build(Layer.provide(Tills.layer, [TillLayer, Memory.layer])), Tills)
        yield* tills.register("a", Till, {})
        const routes = Web.layer(Tills, TillApi, { path: "/rooms", allow: () => Effect.succeed(true) })
        const wire = yield* Wire.make(yield* Effect.provideService(serverOf(routes), Tills, tills))
        const remote = yield* Remote.connect(TillApi, wire.options(protocol))
        const call = yield* Effect.forkChild(SwormError.retrySafely(remote("a").Pay({ key })))
        yield* until(() => runs === 1)
        wire.cut()
        const result = yield* Effect.match(Fiber.join(call), { onSuccess: () => "paid", onFailure: reasonOf })
        expect([result, runs]).toEqual([outcome, attempts])
      }))
  }
})
