/**
 * The gossip backend favors availability. It combines SWIM membership, a replicated registry and direct handoff, over
 * any transport. Both sides of a network partition keep running. After the partition heals, only one instance of each
 * process survives.
 *
 * @module gossip
 */
import { Effect, Layer } from "effect"
import type { Discovery } from "../../src/Discovery.ts"
import { warnOfStrictOptions } from "../../src/membership/inapplicableOptions.ts"
import type { Node } from "../../src/Node.ts"
import * as Engine from "../../src/services/layers.ts"
import type { Services } from "../../src/services/services.ts"
import type { Transport } from "../../src/Transport.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { makeRebuildWarning } from "../../src/util/options/rebuildWarning.ts"
import { makeBackend } from "./backend.ts"
import { engineOptions, type GossipOptions, gossipRules } from "./Options.ts"

export type { GossipOptions, Preset } from "./Options.ts"
export type { Services } from "../../src/services/services.ts"

/**
 * Provides `Registry`, `Supervisor`, `Membership`, `Handoff` and `Dispatch` for one node. When the scope closes, the
 * node hands off its processes and leaves the cluster. The layer dies with `InvalidInput` if an option would lose state
 * or make the node hang, such as `concurrentMoves: NaN`.
 *
 * @example
 * ```ts
 * import { Effect, Layer } from "effect"
 * import { Discovery } from "@sworm/sworm"
 * import * as Gossip from "@sworm/sworm/gossip"
 * import * as WebSocketTransport from "@sworm/sworm/websocket"
 *
 * export const backend = Gossip.layer().pipe(Layer.provide(
 *   WebSocketTransport.layer({
 *     listen: "127.0.0.1:4100",
 *     discovery: Discovery.seeds(["127.0.0.1:4101"])
 *   })
 * ))
 * ```
 */
export const layer = (
  options: GossipOptions = {}
): Layer.Layer<Services, never, Node | Transport | Discovery> =>
  Layer.unwrap(Effect.gen(function* () {
    yield* makeRebuildWarning("Gossip.layer()")
    checkedOptions("Gossip.layer", Known.backend, options, gossipRules)
    yield* warnOfStrictOptions(options)
    return Engine.layer(makeBackend(options), engineOptions(options))
  }))
