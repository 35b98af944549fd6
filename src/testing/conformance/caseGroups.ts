/**
 * Defines groups of conformance cases whose nodes host an additional sworm. The sworm's layer is built when a node
 * starts, and closed before the node's backend closes.
 */
import { Context, Effect, Layer, type Scope } from "effect"
import { Registry } from "../../Registry.ts"
import { type Define, group, type TestNode } from "./cluster.ts"
import type { BackendServices, Harness } from "./Harness.ts"

/** The functions with which a file defines cases that have an additional sworm, and accesses that sworm. */
export interface Hosting {
  readonly define: Define
  /** Returns a node's client of the additional sworm, whose service key is `service`. */
  readonly on: <I, Client>(node: TestNode, service: Context.Key<I, Client>) => Client
  /** Builds a layer on a running node. The layer lasts until the scope closes. */
  readonly build: <B>(node: TestNode, layer: Layer.Layer<B, never, BackendServices>) => Effect.Effect<
    Context.Context<B>,
    never,
    Scope.Scope
  >
}

/**
 * Defines a group of conformance cases that build an additional layer on each node. `layerFor` chooses the layer by the
 * node's id.
 */
export const groupHosting = <A>(
  topic: string,
  layerFor: (node: string) => Layer.Layer<A, never, BackendServices>
): Hosting => {
  const define = group(topic)
  // The map holds the services of each node. Its key is the node's `Registry`, because that object is unique to the
  // node.
  const servicesByRegistry = new WeakMap<Registry, Context.Context<A | BackendServices>>()
  const build = <B>(services: Context.Context<BackendServices>, layer: Layer.Layer<B, never, BackendServices>) =>
    Layer.build(Layer.fresh(layer).pipe(Layer.provide(Layer.succeedContext(services))))
  const withLayer = (harness: Harness): Harness => ({
    ...harness,
    start: (options) =>
      Effect.gen(function* () {
        const backend = yield* harness.start(options)
        const context = yield* build(backend.services, layerFor(backend.id))
        servicesByRegistry.set(Context.get(backend.services, Registry), Context.merge(backend.services, context))
        return backend
      })
  })
  return {
    define: (...definition) => {
      const testCase = define(...definition)
      return { ...testCase, effect: (harness) => testCase.effect(withLayer(harness)) }
    },
    on: (node, service) => Context.getUnsafe(servicesByRegistry.get(node.registry)!, service),
    build: (node, layer) => build(servicesByRegistry.get(node.registry)!, layer)
  }
}
