/** Service keys whose error says which layer is missing: types can't catch every layer that a program forgets. */
import { Context, Effect, Effectable, Exit } from "effect"
import { Probe } from "./internalsProbe.ts"

/** Returns a service, or throws an error that ends with `advice`. */
export const requireService = <I, S>(services: Context.Context<never>, key: Context.Service<I, S>, advice: string): S =>
  Context.getOrElse(services, key, () => {
    throw new Error(`Service not found: ${key.key}. ${advice}`)
  })

/** Makes a service key append `advice` to the error for a missing service. */
export const withAdvice = <I, S, K extends Context.Service<I, S>>(
  key: K & Context.Service<I, S>,
  advice: string
): K => {
  const lookup = Effectable.Prototype<Effect.Effect<S, never, I>>({
    label: "Service",
    evaluate: (fiber) => Exit.succeed(requireService(fiber.context, key, advice))
  })
  return Object.assign(key, lookup)
}

const BACKEND_ADVICE =
  "It is a part of the backend: provide Memory.layer, Gossip.layer(), Postgres.layer(…) or Etcd.layer(…)"

/** Creates the key of a service that a backend provides. */
export const backendServiceKey = <S>(key: string): Context.Service<S, S> =>
  withAdvice(Context.Service<S>(key), BACKEND_ADVICE)

const TRANSPORT_ADVICE = "It comes with the transport: provide WebSocketTransport.layer(…) to the backend, with " +
  "Layer.provideMerge if your own code needs the service. Setup includes a transport"

/** Creates the key of a service that `WebSocketTransport.layer` provides. */
export const transportServiceKey = <S>(key: string): Context.Service<S, S> =>
  withAdvice(Context.Service<S>(key), TRANSPORT_ADVICE)

/** Tests that Effect evaluates a service key by the method that `withAdvice` replaces. */
export const serviceLookupProbe: Probe = /* @__PURE__ */ new Probe(() => {
  const lookup = Effect.catchDefect(backendServiceKey<never>("sworm/Probe"), Effect.succeed)
  return String(Effect.runSync(lookup)).includes(BACKEND_ADVICE)
})
