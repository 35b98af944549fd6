// Client middleware can send a call twice, or fail with the error of another call. Neither may invite a retry.
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Memory, Process, Sworm, SwormError } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { itVirtual } from "../../../support/virtualTime.ts"
import { serverOf, Wire } from "./wire.ts"

class Audit extends RpcMiddleware.Service<Audit>()("Audit", { error: SwormError.CallError, requiredForClient: true }) {}
const Door = Process.make("Door", { protocol: [Rpc.make("Open").middleware(Audit)] })
const DoorApi = Remote.expose(Door, ["Open"])
class Doors extends Sworm.Service<Doors>()("Doors", { processes: [Door] }) {}

type Step = Effect.Effect<unknown, unknown>

/** Makes one call with `retrySafely`, whose middleware is `around`. Returns its error, and how often the handler has run. */
const callThrough = Effect.fnUntraced(function* (client: string, around: (send: Step, unregister: Step) => Step) {
  let runs = 0
  const layer = Doors.layer.pipe(
    Layer.provide(
      Doors.toLayer(Door, { init: () => Effect.void, handlers: { Open: () => Effect.sync(() => void runs++) } })
    ),
    Layer.provide([Layer.succeed(Audit)((handler) => handler), Memory.layer])
  )
  const doors = Context.get(yield* Layer.build(layer), Doors)
  yield* doors.register("a", Door, {})
  const routes = Web.layer(Doors, DoorApi, { path: "/rooms", allow: () => Effect.succeed(true) })
  const wire = yield* Wire.make(yield* Effect.provideService(serverOf(routes), Doors, doors))
  const side = RpcMiddleware.layerClient(
    Audit,
    ({ next, request }) => around(next(request), doors.unregister("a")) as ReturnType<typeof next>
  )
  const remote = yield* Effect.provide(Remote.connect(DoorApi, wire.options("http")), side)
  const call: Step = (client === "web" ? remote("a") : doors.client(Door, "a")).Open()
  const error = yield* call.pipe(SwormError.retrySafely(), Effect.flip, Effect.provide(side))
  const { code, mayHaveRun } = error as SwormError.CallError
  return { code, mayHaveRun, runs }
})

describe.for(["sworm", "web"])("the middleware of a %s client", (client) => {
  itVirtual("reports mayHaveRun: false if its only attempt is rejected", () =>
    Effect.gen(function* () {
      const outcome = yield* callThrough(client, (send, unregister) => Effect.andThen(unregister, send))
      assert.deepStrictEqual(outcome, { code: "NotRegistered", mayHaveRun: false, runs: 0 })
    }))

  itVirtual("reports mayHaveRun if one attempt has run and a second is rejected", () =>
    Effect.gen(function* () {
      const outcome = yield* callThrough(client, (send, unregister) => Effect.all([send, unregister, send]))
      assert.deepStrictEqual(outcome, { code: "NotRegistered", mayHaveRun: true, runs: 1 })
    }))

  for (
    const error of [
      new SwormError.CallError({ name: "log", code: "Overloaded", detail: "", mayHaveRun: false }),
      new SwormError.CallError({ name: "log", code: "Timeout", isRepeatable: true, detail: "" })
    ]
  ) {
    itVirtual(`does not cause a retry with the ${error.code} of another call`, () =>
      Effect.gen(function* () {
        const outcome = yield* callThrough(client, (send) => Effect.andThen(send, Effect.fail(error)))
        assert.deepStrictEqual(outcome, { code: error.code, mayHaveRun: true, runs: 1 })
      }))
  }
})
