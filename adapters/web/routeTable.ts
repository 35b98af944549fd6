/**
 * Records the methods and paths of routes, so that the requests for other paths can be left to the user's server. Running
 * the router would not show that, because a global middleware may respond to any request.
 */
import { Effect, Layer } from "effect"
import { FindMyWay, HttpRouter } from "effect/http"

/** The routes that have been added to a router. */
export class RouteTable {
  readonly #routes: FindMyWay.Router<true>
  /** The paths such as `/files`, which Effect's router also serves with the route `/files/*`. */
  readonly #wildcardPrefixes: FindMyWay.Router<true>

  constructor(config: Partial<FindMyWay.RouterConfig>) {
    this.#routes = FindMyWay.make(config)
    this.#wildcardPrefixes = FindMyWay.make(config)
  }

  /** Replaces the current router with one that also adds its routes to this table. */
  get layer(): Layer.Layer<HttpRouter.HttpRouter, never, HttpRouter.HttpRouter> {
    return Layer.effect(HttpRouter.HttpRouter, Effect.map(HttpRouter.HttpRouter, (router) => this.#recording(router)))
  }

  has(method: string, url: string): boolean {
    const match = this.#routes.find(method, url) ?? this.#wildcardPrefixes.find(method, url)
    return match !== undefined || (method === "HEAD" && this.has("GET", url))
  }

  #recording(router: HttpRouter.HttpRouter, fullPathOf = (path: string): string => path): HttpRouter.HttpRouter {
    const record = (routes: ReadonlyArray<{ readonly method: string; readonly path: string }>): Effect.Effect<void> =>
      Effect.sync(() => routes.forEach(({ method, path }) => this.#add(method, fullPathOf(path))))
    return {
      ...router,
      prefixed: (prefix) =>
        this.#recording(router.prefixed(prefix), (path) => fullPathOf(HttpRouter.prefixPath(path, prefix))),
      add: (method, path, ...rest) => Effect.andThen(router.add(method, path, ...rest), record([{ method, path }])),
      addAll: (routes) => Effect.andThen(router.addAll(routes), record(routes))
    }
  }

  #add(method: string, path: string): void {
    const addTo = (table: FindMyWay.Router<true>, pattern: FindMyWay.PathInput): void =>
      method === "*" ? table.all(pattern, true) : table.on(method, pattern, true)
    addTo(this.#routes, path as FindMyWay.PathInput)
    if (path.endsWith("/*")) addTo(this.#wildcardPrefixes, `/${path.slice(1, -2)}`)
  }
}
