/** Counters, and their web routes. */
import { Effect, Layer, Ref, Schema } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import * as Web from "@sworm/sworm/web"

const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Get", { success: Schema.Int }).annotate(Process.Reads, true),
    Rpc.make("Increment", { success: Schema.Int })
  ]
})

const Name = Schema.Struct({ name: Schema.String })

/** Responds with the result of a call to the counter that the path names. */
const answer = <E extends { readonly _tag: string }>(call: (name: string) => Effect.Effect<number, E>) =>
  Effect.flatMap(HttpRouter.schemaPathParams(Name), ({ name }) =>
    Effect.matchEffect(call(name), {
      onSuccess: (count) => HttpServerResponse.json(count),
      onFailure: (error) => HttpServerResponse.json({ error: error._tag }, { status: Web.httpStatus(error) })
    }))

type Protection = Omit<Sworm.SwormOptions<[typeof Counter]>, "processes">

/** Declares the counters with the options that protect their states, which depend on whether there is a database. */
export const makeCounters = (protection: Protection) => {
  class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], ...protection }) {}

  const CounterLayer = Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: {
      Get: (_, { state }) => Ref.get(state),
      Increment: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1)
    }
  })

  const Live = Layer.provide(Counters.layer, CounterLayer)

  const Routes = HttpRouter.addAll(Effect.map(Counters, (counters) => [
    HttpRouter.route("GET", "/counters/:name", answer((name) => counters.client(Counter, name).Get())),
    HttpRouter.route("POST", "/counters/:name", answer((name) => counters.ensure(Counter, name, {}).Increment()))
  ]))
  return { Live, Routes }
}
