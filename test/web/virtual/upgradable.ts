import type { HttpServerRequest } from "effect/http"

type Upgradable = HttpServerRequest.HttpServerRequest

/** Gives a request its `upgrade`, and so the copies that a router makes of it. */
export const upgradable = (request: Upgradable, upgrade: unknown): Upgradable => {
  const modify = request.modify.bind(request)
  return Object.defineProperties(request, {
    upgrade: { value: upgrade },
    modify: { value: (options: Parameters<Upgradable["modify"]>[0]) => upgradable(modify(options), upgrade) }
  })
}
