import type { HttpServerRequest } from "effect/http"

type Upgradable = HttpServerRequest.HttpServerRequest

/** Replaces a property of a request, and of the copies that a router makes of it. */
export const overriding = (request: Upgradable, key: keyof Upgradable, value: unknown): Upgradable => {
  const modify = request.modify.bind(request)
  return Object.defineProperties(request, {
    [key]: { value },
    modify: { value: (options: Parameters<Upgradable["modify"]>[0]) => overriding(modify(options), key, value) }
  })
}

/** Gives a request its `upgrade`. */
export const upgradable = (request: Upgradable, upgrade: unknown): Upgradable => overriding(request, "upgrade", upgrade)
