/** Runs the client side of a message's middleware around a call, as effect's `RpcClient` does. */
import { Effect, Exit, Layer, Scope } from "effect"
import { RpcClient, RpcMessage, RpcMiddleware } from "effect/rpc"
import type { CallOptions } from "../../Dispatch.ts"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { errorForCaller } from "../../process/messages/notRunErrors.ts"
import { asMayHaveRun } from "../../protocol/rules/mayHaveRun.ts"
import { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { clientMiddlewareOf, type SendRequest } from "../../util/effect/effectInternals.ts"
import { Probe } from "../../util/effect/internalsProbe.ts"

type CallFunction = (payload: unknown) => Effect.Effect<unknown, unknown>

/** Tests that `clientMiddlewareOf` finds what `RpcMiddleware.layerClient` provides. */
export const clientMiddlewareProbe: Probe = /* @__PURE__ */ new Probe(() => {
  class Probed extends RpcMiddleware.Service<Probed>()("sworm/Probe") {}
  const layer = RpcMiddleware.layerClient(Probed, () => Effect.never)
  const services = Effect.runSync(Layer.buildWithScope(layer, Scope.makeUnsafe()))
  return typeof clientMiddlewareOf(services, Probed) === "function"
})

/**
 * Marks the options of a call that a web server makes for a page. The client middleware has already run in the page, and
 * must not replace the page's headers with the server's.
 */
export const FORWARDED: unique symbol = /* @__PURE__ */ Symbol.for("sworm/forwarded")

export const withClientMiddleware = (
  message: Message,
  name: string,
  options: CallOptions | undefined,
  call: CallFunction
): CallFunction => {
  const { middleware, rpc, tag } = message
  if (middleware === undefined || options !== undefined && FORWARDED in options) return call
  if (!clientMiddlewareProbe.passes) {
    // The middleware may add credentials or encrypt the payload, so the call is not sent without it.
    const detail = "Sworm can't find client middleware in this version of Effect: upgrade Sworm"
    return () => Effect.fail(new CallError({ name, code: "Crashed", detail }))
  }
  return (payload) =>
    Effect.withFiber((fiber) => {
      const clientSides = middleware.flatMap((service) => clientMiddlewareOf(fiber.context, service) ?? [])
      if (clientSides.length === 0) return call(payload)
      const callErrors = new Set<unknown>()
      let attempts = 0
      const send = clientSides.reduce<SendRequest>(
        (next, run) => (request) => run({ rpc: rpc!, request, next }),
        (request) =>
          Effect.suspend(() => (attempts++, call(request.payload))).pipe(
            Effect.provideService(RpcClient.CurrentHeaders, request.headers),
            Effect.tapError((error) => Effect.sync(() => callErrors.add(error)))
          )
      )
      const headers = fiber.getRef(RpcClient.CurrentHeaders)
      const callThroughMiddleware = send(
        { _tag: "Request", id: RpcMessage.RequestId(0), tag, payload, headers } as never
      )
      // An error of the middleware that the message doesn't declare becomes a `CallError`, because the client's types
      // include only the declared errors.
      return Effect.mapError(callThroughMiddleware, (error) => {
        if (callErrors.has(error)) return attempts > 1 ? asMayHaveRun(error) : error
        if (message.error.encode(error)._tag === "Success") return errorForCaller(error)
        const detail = `the client side of its middleware failed: ${describe(Exit.fail(error))}`
        return new CallError({ name, code: "Crashed", detail })
      })
    })
}
