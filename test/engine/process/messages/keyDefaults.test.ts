// With no annotation, an idempotency key never gives a call the response of another call or of another user.
import { assert, it } from "@effect/vitest"
import { Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Memory, Process, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { itVirtual } from "../../../support/virtualTime.ts"

class User extends Context.Service<User, string>()("User") {}
class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth") {}

const Pay = Rpc.make("Pay", { payload: { cents: Schema.Int }, success: Schema.Int, primaryKey: () => "order" })

const declare = <R extends Rpc.Any>(rpc: R) => {
  const Till = Process.make("Till", { state: Schema.Int, protocol: [rpc, Rpc.make("Close")] })
  class Tills extends Sworm.Service<Tills>()("Tills", { processes: [Till] }) {}
  return { Till, Tills }
}

const pay = (rpc: typeof Pay, amounts: ReadonlyArray<number>) => {
  const { Till, Tills } = declare(rpc)
  const TillLayer = Tills.toLayer(Till, {
    init: () => Effect.succeed(0),
    handlers: { Pay: ({ cents }, { state }) => Ref.updateAndGet(state, (sum) => sum + cents), Close: () => Effect.void }
  })
  return Effect.flatMap(
    Tills,
    (tills) =>
      Effect.forEach(
        amounts,
        (cents) =>
          Effect.catch(tills.ensure(Till, "a", {}).Pay({ cents }), (error) =>
            Effect.succeed("code" in error && error.code))
      )
  )
    .pipe(Effect.provide(Layer.provide(Tills.layer, [TillLayer, Memory.layer])))
}

itVirtual(
  "A key that is reused with another payload is rejected, and keeps its response",
  () => Effect.map(pay(Pay, [500, 9900, 500]), (results) => assert.deepStrictEqual(results, [500, "KeyReused", 500]))
)

itVirtual(
  "With SamePayload false, any payload gets the first response",
  () =>
    Effect.map(
      pay(Pay.annotate(Process.SamePayload, false), [500, 9900]),
      (results) => assert.deepStrictEqual(results, [500, 500])
    )
)

it("A keyed message with a middleware must say whose its keys are", () => {
  const Guarded = Pay.middleware(Auth)
  assert.throws(() => declare(Guarded), /Message "Pay" of "Till": .* own keys, add \.annotate\(Process\.KeyPerCaller/)
  declare(Guarded.annotate(Process.KeyPerCaller, User))
  declare(Guarded.annotate(Process.KeyPerCaller, false))
  declare(Guarded.annotate(Process.Reads, true))
})

it("A keyed message that is served to web clients must say whose its keys are", () => {
  const serve = (rpc: typeof Pay, tag: "Pay" | "Close") => {
    const { Till, Tills } = declare(rpc)
    Web.layer(Tills, Remote.expose(Till, [tag]), { path: "/tills", allow: () => Effect.succeed(true) })
  }
  assert.throws(() => serve(Pay, "Pay"), /"Pay" of "Till".* give it a middleware that identifies the caller/)
  serve(Pay, "Close")
  serve(Pay.annotate(Process.KeyPerCaller, false), "Pay")
})
