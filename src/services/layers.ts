/** The layers of the engine and of each service. `adapters/backend/Engine.ts` selects the public names. */
import { Context, Effect, flow, Layer, type Scope } from "effect"
import { Dispatch } from "../Dispatch.ts"
import { Engine } from "../Engine.ts"
import { Handoff } from "../Handoff.ts"
import { Membership } from "../Membership.ts"
import type { ClusterBackend, EngineEvents } from "../membership/backend.ts"
import { watchForGossipNodes } from "../membership/backendMismatch.ts"
import { warnOfGossipOptions } from "../membership/inapplicableOptions.ts"
import { type EngineOptions, engineRules, type ResolvedOptions } from "../membership/options.ts"
import { ownChannels } from "../membership/strict/channels.ts"
import { resolveStoreOptions, type StoreOptions, storeRules } from "../membership/strict/options.ts"
import type { SharedStore } from "../membership/strict/sharedStore.ts"
import { makeStoreBackend, type StoreHints } from "../membership/strict/storeBackend.ts"
import { Node } from "../Node.ts"
import { Registry } from "../Registry.ts"
import { OwnBackend } from "../durable/store/requireOneBackend.ts"
import { Supervisor } from "../Supervisor.ts"
import { InvalidInput } from "../SwormError.ts"
import { Transport } from "../Transport.ts"
import { withoutSpan } from "../util/effect/traceContext.ts"
import { warn } from "../util/log.ts"
import { checkedOptions, validOptions } from "../util/options/checks.ts"
import * as Known from "../util/options/knownOptions.ts"
import { onScheduler } from "../util/pacing/scheduler.ts"
import { timeoutsForLease } from "../util/time/defaultTimings.ts"
import { makeEngine } from "./engine.ts"
import { leaveBeforeProgramEnds } from "./leaveBeforeProgramEnds.ts"
import { withLifecycleLog } from "./lifecycleLog.ts"
import { makeServices, type Services } from "./services.ts"
import { forVisitors } from "./visitorServices.ts"

export { Engine } from "../Engine.ts"

/**
 * Creates the layer of one service. The layer is fresh, because several engines in one program must not share services.
 */
const layerOf = <S>(key: Context.Service<S, S>, select: (engine: Engine) => S): Layer.Layer<S, never, Engine> =>
  Layer.fresh(Layer.effect(key)(Effect.map(Engine, select)))

/**
 * Provides the engine's `Registry`.
 *
 * @example
 * ```ts fragment no-run layers
 * const EngineLive = Engine.layerFrom(Memory.layer)
 * export const RegistryLive = Layer.provide(Engine.layerRegistry, EngineLive)
 * ```
 */
export const layerRegistry: Layer.Layer<Registry, never, Engine> = layerOf(Registry, ({ registry }) => registry)

/** Provides the engine's `Supervisor`. */
export const layerSupervisor: Layer.Layer<Supervisor, never, Engine> = layerOf(
  Supervisor,
  (engine) => engine.supervisor
)

/** Provides the engine's `Membership`. */
export const layerMembership: Layer.Layer<Membership, never, Engine> = layerOf(
  Membership,
  (engine) => engine.membership
)

/** Provides the engine's `Handoff`. */
export const layerHandoff: Layer.Layer<Handoff, never, Engine> = layerOf(Handoff, ({ handoff }) => handoff)

/** Provides the engine's `Dispatch`, through which a sworm's client sends calls, casts and streams. */
export const layerDispatch: Layer.Layer<Dispatch, never, Engine> = layerOf(Dispatch, ({ dispatch }) => dispatch)

/**
 * Provides the four services and `Dispatch`.
 *
 * @example
 * ```ts fragment no-run layers
 * const EngineLive = Engine.layerFrom(Memory.layer)
 * export const Backend = Layer.provide(Engine.layerServices, EngineLive)
 * ```
 */
export const layerServices: Layer.Layer<Services, never, Engine> = Layer.fresh(Layer.mergeAll(
  layerRegistry,
  layerSupervisor,
  layerMembership,
  layerHandoff,
  layerDispatch
))

/**
 * Starts one of Sworm's backends, and provides only its engine. The layer dies with `InvalidInput` if the given services
 * are not built on an engine, as mocks are not.
 *
 * @example
 * ```ts
 * import { Layer } from "effect"
 * import { Memory } from "@sworm/sworm"
 * import { Engine } from "@sworm/sworm/backend"
 *
 * export const RegistryLive = Engine.layerRegistry.pipe(
 *   Layer.provide(Engine.layerFrom(Memory.layer))
 * )
 * ```
 */
export const layerFrom = <E, R>(backend: Layer.Layer<Services, E, R>): Layer.Layer<Engine, E, R> =>
  Layer.flatMap(backend, (services) => {
    const engine = Context.getOrUndefined(services, Engine)
    const detail = "it has no engine. Pass a backend such as Memory.layer, Gossip.layer() or Setup.layer(…)"
    return engine === undefined
      ? Layer.effect(Engine)(Effect.die(new InvalidInput({ what: "layer of Engine.layerFrom", detail })))
      : Layer.succeed(Engine)(engine)
  })

/**
 * Creates an engine and its services. Closing the scope leaves the cluster. Dies with `InvalidInput` if an option has a
 * value that would cause the loss of states, or if nodes of another backend use the store.
 */
export const layer = <E, R>(
  makeBackend: (events: EngineEvents, options: ResolvedOptions) => Effect.Effect<ClusterBackend, E, R>,
  options: EngineOptions = {}
): Layer.Layer<Services, E, Exclude<R, Scope.Scope> | Node | Transport> => {
  const layerEngine = Layer.effect(Engine)(leaveBeforeProgramEnds(withLifecycleLog(Effect.gen(function* () {
    checkedOptions("the backend", Known.backend, options, engineRules)
    const engine = onScheduler(makeEngine(options, makeBackend))
    const services = makeServices(yield* Effect.updateContext(engine, withoutSpan<Effect.Services<typeof engine>>))
    return (yield* Transport).isVisitor === true ? forVisitors(services) : services
  }))))
  // `provideMerge` keeps the engine in the context for `layerFrom` and the dashboard, although the layer's public type
  // does not list the engine.
  return Layer.provideMerge(layerServices, layerEngine)
}

/** Creates the services on an external store that owns the names. */
export const layerOnStore = (
  store: SharedStore,
  options: StoreOptions = {},
  hints: StoreHints = {}
): Layer.Layer<Services, InvalidInput, Node | Transport> =>
  Layer.unwrap(Effect.gen(function* () {
    const { cluster } = yield* Node
    const transport = yield* Transport
    yield* validOptions("the backend", Known.backend, options, storeRules)
    const resolved = resolveStoreOptions(options, cluster)
    const failInvalid = (what: string, detail: string) => Effect.fail(new InvalidInput({ what, detail }))
    if (transport.isVisitor === true) return yield* failInvalid("visitor", "a cluster takes visitors only on gossip")
    if (!resolved.prefix.endsWith("/")) return yield* failInvalid("prefix", `"${resolved.prefix}" must end with "/"`)
    yield* warnOfGossipOptions(options)
    const { maxStateBytes = 0 } = options
    if (maxStateBytes > resolved.maxKeptBytes) {
      yield* warn(
        `Option maxStateBytes (${maxStateBytes}) is not met: ${store.name} keeps a state while it moves, so a state ` +
          `above maxKeptBytes (${resolved.maxKeptBytes}) moves only if its sworm is durable, or if its node shuts ` +
          "down. Raise maxKeptBytes, too"
      )
    }
    const { callTimeout = timeoutsForLease(1000 * resolved.ttlSeconds).callTimeout } = options
    const backendName = hints.nameInMark ?? store.name
    const makeBackend = flow(
      makeStoreBackend(store, resolved, hints),
      Effect.tap(({ members }) => watchForGossipNodes(transport, store.name, (id) => members.member(id) !== undefined))
    )
    return Layer.provide(
      layer(makeBackend, { ...options, callTimeout }),
      Layer.succeedContext(Context.add(Context.make(Transport, ownChannels(transport)), OwnBackend, backendName))
    )
  }))
