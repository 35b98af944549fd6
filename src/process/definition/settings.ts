/** The settings of a sworm that should be the same on all its nodes, as data that nodes compare. */
import { Context, Schema } from "effect"
import { type Rpc, RpcSchema } from "effect/rpc"
import type { Hosted, HostedType, ResolvedProcessOptions } from "../../model/hosted/hostedSworm.ts"
import { shapeOf } from "../../model/schemas/shapes.ts"
import type { Candidate, Placement } from "../../Placement.ts"
import { hash32 } from "../../protocol/rules/hash.ts"
import { compareText } from "../../protocol/rules/ids.ts"
import { pickWithoutQuorum } from "../../protocol/rules/pickWithoutQuorum.ts"
import type { Shape } from "../../protocol/rules/schemaShapes.ts"
import { millisText, type Setting } from "../../protocol/rules/settings.ts"
import { orUndefined } from "../../util/orUndefined.ts"

/** Whether nodes compare their settings. Simulations turn this off, since all their nodes run the same program. */
export const ComparesSettings: Context.Reference<boolean> = Context.Reference<boolean>("sworm/ComparesSettings", {
  defaultValue: () => true
})

/** Returns the settings of a sworm, its process types and their messages. */
export const settingsOf = (hosted: Hosted): ReadonlyArray<Setting> => {
  const { id, placement, redistribution, schemas, types } = hosted
  const path = [id]
  return [
    { option: "placement", of: path, value: placement.name },
    // The choices of a sticky placement depend on time and node, and can't be compared.
    ...placement.isSticky === true
      ? []
      : [{ option: "placement's choice", of: path, value: hashOfSamplePlacements(placement) } as const],
    { option: "redistribution", of: path, value: redistribution },
    { option: "names", of: path, value: shapeOf(schemas?.names ?? Schema.String) },
    { option: "metadata", of: path, value: shapeOf(schemas?.metadata ?? Schema.Unknown) },
    { option: "process types", of: path, value: [...types.keys()].sort() },
    ...sortedByName([...types.values()], ({ name }) => name).flatMap((type) => settingsOfType([id, type.name], type))
  ]
}

/** Sorts items by name, so that the order of their declaration doesn't count as a difference. */
const sortedByName = <A>(items: ReadonlyArray<A>, nameOf: (item: A) => string): ReadonlyArray<A> =>
  [...items].sort((a, b) => compareText(nameOf(a), nameOf(b)))

const settingsOfType = (
  path: ReadonlyArray<string>,
  { declared: { args, protocol, state, versions }, hasKeys, options }: HostedType
): ReadonlyArray<Setting> => [
  ...optionsOf(options).map(([option, value]): Setting => ({ option, of: path, value })),
  ...hasKeys === true ? [{ option: "rememberKeys", of: path, value: millisText(options.rememberKeysMs) } as const] : [],
  { option: "args", of: path, value: shapeOf(args) },
  // Only the first state version is compared, since all deployments have that version in common.
  {
    option: "state",
    of: path,
    value: shapeOf(versions !== undefined && versions.steps.length > 1 ? versions.steps[0]!.schema : state)
  },
  { option: "messages", of: path, value: protocol.map(({ _tag }) => _tag).sort() },
  ...sortedByName(protocol, ({ _tag }) => _tag).flatMap((rpc) => settingsOfMessage([...path, rpc._tag], rpc))
]

const settingsOfMessage = (path: ReadonlyArray<string>, rpc: Rpc.Any): ReadonlyArray<Setting> => {
  const { errorSchema, payloadSchema, successSchema } = rpc as Rpc.AnyWithProps
  const isStream = RpcSchema.isStreamSchema(successSchema)
  const reply: Shape = isStream ? { is: "stream", of: shapeOf(successSchema.success) } : shapeOf(successSchema)
  return [
    { option: "payload", of: path, value: shapeOf(payloadSchema) },
    { option: "reply", of: path, value: reply },
    { option: "error", of: path, value: shapeOf(isStream ? successSchema.error : errorSchema) }
  ]
}

type ComparedOption = Extract<Setting, { readonly value: string }>["option"]

const optionsOf = (options: ResolvedProcessOptions): ReadonlyArray<readonly [ComparedOption, string]> => {
  const { restartLimit, snapshot } = options
  return [
    [
      "snapshot",
      snapshot === undefined ? "none" : snapshot.everyMs === 0 ? "with each call" : millisText(snapshot.everyMs)
    ],
    ...snapshot === undefined ? [] : [["replicas", String(snapshot.replicas)] as const],
    ["handoff", String(options.handoff)],
    ["restart", options.restart],
    ["restartLimit", `${restartLimit.max} in ${millisText(restartLimit.withinMs)}`],
    ["startTimeout", millisText(options.startTimeoutMs)],
    ["mailboxCapacity", String(options.mailboxCapacity)],
    ["shutdownTimeout", millisText(options.shutdownTimeoutMs)],
    ["idleTimeout", options.idleTimeoutMs === undefined ? "none" : millisText(options.idleTimeoutMs)],
    ["reentrant", String(options.reentrant)]
  ]
}

// ---- placements are functions: nodes compare their choices for sample names and nodes

const sampleNodes: ReadonlyArray<Candidate> = ["a", "b", "c", "d", "e"].map((id) => ({
  id,
  labels: {},
  hash: hash32(id),
  load: 0
}))

/** Sample names with common separators, since a placement may use only a part of the name. */
const sampleNames: ReadonlyArray<string> = Array.from(
  { length: 8 },
  (_, index) => [`${index}`, `n-${index}`, `n/${index}`, `n:${index}`]
)
  .flat()

/** Hashes the nodes that a placement picks for the sample names. */
const hashOfSamplePlacements = (placement: Placement): string => {
  // A user's placement may throw, if it expects names of another form.
  const picks = sampleNames.map((name) =>
    orUndefined(() => pickWithoutQuorum(placement)(name, sampleNodes)?.id ?? "-") ?? "!"
  )
  return hash32(picks.join()).toString(36)
}
