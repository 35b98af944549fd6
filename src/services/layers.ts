/**
 * Layers of the public services (Membership, Registry, Supervisor, Handoff) with the engine behind them: `layer` for any
 * backend, `layerOnStore` for an external store that owns the names, such as etcd.
 *
 * @module
 */
import { Context, Effect, flow, Layer, type Scope } from "effect"
import type { Backend, EngineEvents } from "../membership/backend.ts"
import { warnOfGossipOptions } from "../membership/foreignOptions.ts"
import { type EngineOptions, engineRules, type ResolvedOptions } from "../membership/options.ts"
import { watchForGossipNodes } from "../membership/otherBackend.ts"
import { Node } from "../Node.ts"
import { ownChannels } from "../membership/strict/channels.ts"
import { resolveStoreOptions, type StoreOptions, storeRules } from "../membership/strict/options.ts"
import type { SharedStore } from "../membership/strict/sharedStore.ts"
import { makeStoreBackend, type StoreHints } from "../membership/strict/storeBackend.ts"
import { InvalidInput } from "../SwormError.ts"
import { Transport } from "../Transport.ts"
import { withoutSpan } from "../util/traceContext.ts"
import { warn } from "../util/log.ts"
import { usable } from "../util/numericOptions.ts"
import { onScheduler } from "../util/scheduler.ts"
import { announced } from "./announcing.ts"
import { makeEngine } from "./engine.ts"
import { makeServices, type Services } from "./services.ts"
import { forVisitors } from "./visiting.ts"
import { OwnBackend } from "../storage/snapshots/oneBackend.ts"

/**
 * Creates an engine and its services. Closing the scope leaves the cluster. Dies with `InvalidInput` if an option would
 * lose states, or if nodes of another backend use the snapshot store.
 */
export const layer = <E, R>(
  makeBackend: (events: EngineEvents, options: ResolvedOptions) => Effect.Effect<Backend, E, R>,
  options: EngineOptions = {}
): Layer.Layer<Services, E, Exclude<R, Scope.Scope> | Node | Transport> =>
  Layer.effectContext(announced(Effect.gen(function* () {
    const checked = yield* Effect.orDie(usable("the backend", options, engineRules))
    const engine = onScheduler(makeEngine(checked, makeBackend))
    const services = makeServices(yield* Effect.updateContext(engine, withoutSpan<Effect.Services<typeof engine>>))
    return (yield* Transport).isVisitor === true ? forVisitors(services) : services
  })))

/** Creates the services on an external store that owns the names. */
export const layerOnStore = (
  store: SharedStore,
  given: StoreOptions = {},
  hints: StoreHints = {}
): Layer.Layer<Services, InvalidInput, Node | Transport> =>
  Layer.unwrap(Effect.gen(function* () {
    const { cluster } = yield* Node
    const transport = yield* Transport
    const options = yield* usable("the backend", given, storeRules)
    const resolved = resolveStoreOptions(options, cluster)
    const invalid = (what: string, detail: string) => Effect.fail(new InvalidInput({ what, detail }))
    if (transport.isVisitor === true) return yield* invalid("visitor", "a cluster takes visitors only on gossip")
    if (!resolved.prefix.endsWith("/")) return yield* invalid("prefix", `"${resolved.prefix}" must end with "/"`)
    yield* warnOfGossipOptions(options)
    const { maxStateBytes = 0 } = options
    if (maxStateBytes > resolved.maxKeptBytes) {
      yield* warn(
        `Option maxStateBytes (${maxStateBytes}) is not met: ${store.name} keeps a state while it moves, so none above ` +
          `maxKeptBytes (${resolved.maxKeptBytes}) can. Raise that, too`
      )
    }
    const own = hints.nameInMark ?? store.name
    const makeBackend = flow(
      makeStoreBackend(store, resolved, hints),
      Effect.tap(({ members }) => watchForGossipNodes(transport, store.name, (id) => members.member(id) !== undefined))
    )
    return Layer.provide(
      layer(makeBackend, options),
      Layer.succeedContext(Context.add(Context.make(Transport, ownChannels(transport)), OwnBackend, own))
    )
  }))
