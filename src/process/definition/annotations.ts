/** Annotations of messages: Sworm's own, and those of effect/cluster. */
import { Context, type Effect, PrimaryKey } from "effect"
// An import from the index would add all of effect/cluster to a program.
import * as ClusterSchema from "effect/cluster/ClusterSchema"
import { Rpc, RpcSchema } from "effect/rpc"
import { Hidden, Precondition } from "../../model/hosted/processHooks.ts"
import type { HiddenMessageNames, PreconditionCheck } from "../../model/hosted/selfInternals.ts"
import { KeyPerCaller, Reads, SamePayload } from "../../Process.ts"
import { Probe } from "../../util/effect/internalsProbe.ts"

type ClusterAnnotations = ReadonlyArray<
  readonly [
    name: "Persisted" | "WithTransaction" | "InterruptOnTermination" | "ShardGroup" | "Dynamic",
    alternative: string
  ]
>

/** The annotations of effect/cluster that promise to protect data, each with Sworm's alternative. */
const rejectedAnnotations: ClusterAnnotations = [
  ["Persisted", "a durable process stores what a call has changed, and an inbox or self.send stores a message"],
  ["WithTransaction", "a FencedStore keeps writes of an outdated copy out of a database"]
]

/** The other annotations of effect/cluster that have no effect in Sworm, each with Sworm's alternative. */
const ignoredAnnotations: ClusterAnnotations = [
  ["InterruptOnTermination", "messages that wait move along with their process"],
  ["ShardGroup", "the option placement decides where processes run"],
  ["Dynamic", "declare a message for each case"]
]

/** Whether the message is declared as read-only, with `Process.Reads`. */
export const isRead = ({ annotations }: Rpc.AnyWithProps): boolean => Context.get(annotations, Reads)

/** Whether the handler runs to its end when its caller gives up (`ClusterSchema.Uninterruptible`). */
export const isUninterruptible = ({ annotations }: Rpc.AnyWithProps): boolean =>
  ClusterSchema.isUninterruptibleForServer(annotations)

/** Whether the payload has a primary key. */
const hasPrimaryKey = ({ payloadSchema }: Rpc.AnyWithProps): boolean =>
  PrimaryKey.symbol in ((payloadSchema as { readonly prototype?: object }).prototype ?? {})

/** Tests that `hasPrimaryKey` finds the option `primaryKey` of `Rpc.make`. */
export const primaryKeyProbe: Probe = /* @__PURE__ */ new Probe(() =>
  hasPrimaryKey(Rpc.make("Probe", { payload: {}, primaryKey: () => "key" }))
)

/** Whether the message has an idempotency key, so that its handler runs only once for each key. */
export const isKeyed = (rpc: Rpc.AnyWithProps): boolean =>
  hasPrimaryKey(rpc) && !isRead(rpc) && !RpcSchema.isStreamSchema(rpc.successSchema)

/** Returns the effect that identifies the caller, if the message has the annotation `Process.KeyPerCaller`. */
export const callerIdentityEffect = (
  { annotations }: Rpc.AnyWithProps
): Effect.Effect<string, never, unknown> | undefined => Context.get(annotations, KeyPerCaller) || undefined

/** Whether the message has idempotency keys, and doesn't say whether its callers share them. */
export const lacksKeyScope = (rpc: Rpc.AnyWithProps): boolean =>
  isKeyed(rpc) && Context.get(rpc.annotations, KeyPerCaller) === undefined

/** Says what to do about a message that `lacksKeyScope`, and that several users may call. */
export const describeMissingKeyScope = ({ middlewares }: Rpc.AnyWithProps): string =>
  "it has a primaryKey, so a user who sends another user's key would get that user's response. To give each caller its " +
  `own keys, ${middlewares.size === 0 ? "give it a middleware that identifies the caller, and " : ""}` +
  "add .annotate(Process.KeyPerCaller, effect), where the effect returns the caller's id. " +
  "If all callers may share the keys, add .annotate(Process.KeyPerCaller, false)"

/** Whether an idempotency key may be reused only with the same payload (`Process.SamePayload`). */
export const needsSamePayload = (rpc: Rpc.AnyWithProps): boolean =>
  isKeyed(rpc) && Context.get(rpc.annotations, SamePayload)

/** Returns the check of the annotation `Precondition`, if the message has one. */
export const preconditionOf = ({ annotations }: Rpc.AnyWithProps): PreconditionCheck | undefined =>
  Context.get(annotations, Precondition)

/** Returns the names of the annotation `Hidden`, if the message has one. */
export const hiddenNamesOf = ({ annotations }: Rpc.AnyWithProps): HiddenMessageNames | undefined =>
  Context.get(annotations, Hidden)

const NEEDS_KEY =
  "has no effect: it needs a message with a primaryKey that is not read-only and does not return a stream"

const describeAnnotations = (rpc: Rpc.AnyWithProps, annotations: ClusterAnnotations): ReadonlyArray<string> =>
  annotations.flatMap(([name, alternative]) =>
    Context.getOrUndefined<never, unknown, never>(rpc.annotations, ClusterSchema[name])
      ? [`its annotation ${name} has no effect here: ${alternative}`]
      : []
  )

/** Describes the guarantees that a declaration asks for, and that Sworm doesn't give. */
const unmetGuarantees = (rpc: Rpc.AnyWithProps): ReadonlyArray<string> => [
  ...describeAnnotations(rpc, rejectedAnnotations),
  ...hasPrimaryKey(rpc) && RpcSchema.isStreamSchema(rpc.successSchema)
    ? ["its primaryKey has no effect, since its response is a stream: each call is executed"]
    : []
]

/** Describes the mistakes for which a message is refused, each with its remedy. */
export const mistakesOfMessage = (rpc: Rpc.AnyWithProps): ReadonlyArray<string> => [
  ...unmetGuarantees(rpc).map((text) => `${text}. Leave it out`),
  ...rpc.middlewares.size > 0 && lacksKeyScope(rpc) ? [describeMissingKeyScope(rpc)] : []
]

/** Describes the parts of a declaration that have no effect and do no harm, one line each. */
export const ineffectiveDeclarations = (rpc: Rpc.AnyWithProps): ReadonlyArray<string> => [
  ...describeAnnotations(rpc, ignoredAnnotations),
  ...callerIdentityEffect(rpc) !== undefined && !isKeyed(rpc) ? [`its annotation KeyPerCaller ${NEEDS_KEY}`] : []
]
