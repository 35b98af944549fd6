/** Service keys whose error says which layer is missing: types can't catch every layer that a program forgets. */
import { Context, type Effect, Effectable, Exit } from "effect"

/** Makes a service key append `advice` to the error for a missing service. */
export const withAdvice = <I, S, K extends Context.Service<I, S>>(
  key: K & Context.Service<I, S>,
  advice: string
): K => {
  const lookup = Effectable.Prototype<Effect.Effect<S, never, I>>({
    label: "Service",
    evaluate: (fiber) =>
      Exit.succeed(Context.getOrElse(fiber.context, key, () => {
        throw new Error(`Service not found: ${key.key}. ${advice}`)
      }))
  })
  return Object.assign(key, lookup)
}

const BACKEND_ADVICE =
  "It is a part of the backend: provide Memory.layer, Gossip.layer(), Postgres.layer(…) or Etcd.layer(…)"

/** Creates the key of a service that a backend provides. */
export const backendServiceKey = <S>(key: string): Context.Service<S, S> =>
  withAdvice(Context.Service<S>(key), BACKEND_ADVICE)
