/**
 * Everything that workflows, inboxes, projections, rooms and Yjs documents use of the engine beyond its public API. None
 * of it is exported from the package.
 */

// ---- for all

export { checkedOptions } from "../util/options/checks.ts"
export { rejectCalendarUnits } from "../util/time/durations.ts"

// ---- for inboxes and projections

export { describe } from "../util/describe.ts"

// ---- for projections

export { declaredSworms } from "../model/hosted/declaredCollections.ts"
export { declareIndex } from "../model/hosted/declaredIndexes.ts"
export { type NodeProjections, projectionsByClient } from "../model/hosted/projections.ts"
export { plainCodec } from "../model/schemas/plainCodec.ts"
export { fullShapeOf } from "../model/schemas/shapes.ts"
export { payloadFingerprint } from "../protocol/rules/payloadFingerprint.ts"
export type { ProjectionId } from "../durable/projections/rules.ts"
export type { Shape } from "../protocol/rules/schemaShapes.ts"
export { millisOfOption } from "../util/time/durations.ts"
export { orUndefined } from "../util/orUndefined.ts"
export { sharedByCopies } from "../util/sharedByCopies.ts"

// ---- for inboxes

export { checkName } from "../model/hosted/nameLimit.ts"
export { hash32 } from "../protocol/rules/hash.ts"
export { RETURNED_BY_OPERATOR } from "../durable/sends/rules.ts"
export { registeringForSends } from "../registry/startsForSends.ts"
export { countPendingSends, type ForwardedMessage, type Forwarding, forwardingTo } from "../durable/sends/forwarding.ts"
export { exactMs } from "../util/time/clocks.ts"
export { forkLogInScope, logWarning, throttledWarnings } from "../util/log.ts"
export { type ErrorClass, TaggedError } from "../util/effect/taggedError.ts"

// ---- for rooms and Yjs documents

export { lacksKeyScope } from "../process/definition/annotations.ts"
export { continuityOf } from "../model/hosted/continuityOf.ts"
export { describeCollectionAs } from "../model/hosted/declaredCollections.ts"
export {
  Hidden,
  inLayerContext,
  memoOf,
  nodeMemoryOf,
  Precondition,
  rejectTurn,
  warnOfProcess
} from "../model/hosted/processHooks.ts"

// ---- for workflows

export { ambiguityError } from "../model/schemas/ambiguousUnions.ts"
export { plainSchema } from "../model/schemas/plainSchema.ts"
export { CurrentWork } from "../util/retriedWork.ts"
export { withShutdownClock } from "../util/time/shutdownClock.ts"
