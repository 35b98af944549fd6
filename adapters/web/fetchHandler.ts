/** Routes as a function from `Request` to `Response`, for a server that the program has already. */
import { Effect, type Layer, type Scope } from "effect"
import { HttpEffect, HttpRouter } from "effect/http"

/**
 * Returns the routes of `Web.layer` or `Web.layerAll` as a handler for Hono, `Bun.serve` and `Deno.serve`, until the scope closes.
 * It takes no WebSockets, so clients use HTTP.
 */
export const fetchHandler = <E, R>(
  routes: Layer.Layer<never, E, R>
): Effect.Effect<(request: Request) => Promise<Response>, E, Exclude<R, HttpRouter.HttpRouter> | Scope.Scope> =>
  Effect.gen(function* () {
    const app = yield* HttpRouter.toHttpEffect(routes as Layer.Layer<never>)
    const handle = HttpEffect.toWebHandlerWith<never, Effect.Services<typeof app>>(yield* Effect.context<never>())(app)
    // servers pass a second argument, which effect would take for a context
    return (request) => handle(request)
  })
