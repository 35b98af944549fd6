/**
 * Everything that inboxes and projections use of the engine beyond its public API. Those two adapters may import only
 * `mod.ts` and this file.
 */

// ---- for both

export { describe } from "../util/describe.ts"
export { checkedOptions } from "../util/options/checks.ts"

// ---- for projections

export { declaredSworms } from "../model/hosted/declaredCollections.ts"
export { declareIndex } from "../model/hosted/declaredIndexes.ts"
export { type NodeProjections, projectionsByClient } from "../model/hosted/projections.ts"
export { plainCodec } from "../model/schemas/plainCodec.ts"
export { fullShapeOf } from "../model/schemas/shapes.ts"
export { payloadFingerprint } from "../protocol/rules/payloadFingerprint.ts"
export type { ProjectionId } from "../protocol/rules/projections.ts"
export type { Shape } from "../protocol/rules/schemaShapes.ts"
export { millisOfOption } from "../util/time/durations.ts"
export { orUndefined } from "../util/orUndefined.ts"
export { sharedByCopies } from "../util/sharedByCopies.ts"

// ---- for inboxes

export { checkName } from "../node/retries.ts"
export { hash32 } from "../protocol/rules/hash.ts"
export { RETURNED_BY_OPERATOR } from "../protocol/rules/sends.ts"
export { registeringForSends } from "../registry/startsForSends.ts"
export { countPendingSends, type ForwardedMessage, type Forwarding, forwardingTo } from "../storage/sends/forwarding.ts"
export { exactMs } from "../util/time/clocks.ts"
export { forkLogInScope, logWarning, throttledWarnings } from "../util/log.ts"
export { type ErrorClass, TaggedError } from "../util/effect/taggedError.ts"
