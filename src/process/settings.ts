/** The settings of a sworm that should be the same on all its nodes, as data that nodes compare. */
import { Context, Schema } from "effect"
import { type Rpc, RpcSchema } from "effect/rpc"
import type { Candidate, Placement } from "../Placement.ts"
import { hash32 } from "../protocol/rules/hash.ts"
import { compareText } from "../protocol/rules/ids.ts"
import { millisText, type Setting } from "../protocol/rules/settings.ts"
import type { Shape } from "../protocol/rules/shapes.ts"
import type { Hosted, HostedType, ResolvedProcessOptions } from "../model/hosted/hosted.ts"
import { shapeOf } from "../model/schemas/shapes.ts"
import { pickOf } from "../util/withoutQuorum.ts"
import { orUndefined } from "../util/orUndefined.ts"

/** Whether nodes compare their settings. Simulations turn this off, since all their nodes run the same program. */
export const ComparesSettings: Context.Reference<boolean> = Context.Reference<boolean>("sworm/ComparesSettings", {
  defaultValue: () => true
})

export const settingsOf = (hosted: Hosted): ReadonlyArray<Setting> => {
  const { id, placement, redistribution, schemas, types } = hosted
  const of = [id]
  return [
    { option: "placement", of, value: placement.name },
    // the choices of a sticky placement depend on time and node, and can't be compared
    ...placement.isSticky === true ? [] : [{ option: "placement's choice", of, value: picksOf(placement) } as const],
    { option: "redistribution", of, value: redistribution },
    { option: "names", of, value: shapeOf(schemas?.names ?? Schema.String) },
    { option: "metadata", of, value: shapeOf(schemas?.metadata ?? Schema.Unknown) },
    { option: "process types", of, value: [...types.keys()].sort() },
    ...inOrder([...types.values()], ({ name }) => name).flatMap((type) => settingsOfType([id, type.name], type))
  ]
}

/** Sorts items by name: the order of declaration is no difference. */
const inOrder = <A>(items: ReadonlyArray<A>, nameOf: (item: A) => string): ReadonlyArray<A> =>
  [...items].sort((a, b) => compareText(nameOf(a), nameOf(b)))

const settingsOfType = (
  of: ReadonlyArray<string>,
  { declared: { args, protocol, state, versions }, hasKeys, options }: HostedType
): ReadonlyArray<Setting> => [
  ...optionsOf(options).map(([option, value]): Setting => ({ option, of, value })),
  ...hasKeys === true ? [{ option: "rememberKeys", of, value: millisText(options.rememberKeysMs) } as const] : [],
  { option: "args", of, value: shapeOf(args) },
  // the first version is the one that all deployments have in common
  {
    option: "state",
    of,
    value: shapeOf(versions !== undefined && versions.steps.length > 1 ? versions.steps[0]!.schema : state)
  },
  { option: "messages", of, value: protocol.map(({ _tag }) => _tag).sort() },
  ...inOrder(protocol, ({ _tag }) => _tag).flatMap((rpc) => settingsOfMessage([...of, rpc._tag], rpc))
]

const settingsOfMessage = (of: ReadonlyArray<string>, rpc: Rpc.Any): ReadonlyArray<Setting> => {
  const { errorSchema, payloadSchema, successSchema } = rpc as Rpc.AnyWithProps
  const isStream = RpcSchema.isStreamSchema(successSchema)
  const reply: Shape = isStream ? { is: "stream", of: shapeOf(successSchema.success) } : shapeOf(successSchema)
  return [
    { option: "payload", of, value: shapeOf(payloadSchema) },
    { option: "reply", of, value: reply },
    { option: "error", of, value: shapeOf(isStream ? successSchema.error : errorSchema) }
  ]
}

type OptionOf = Extract<Setting, { readonly value: string }>["option"]

const optionsOf = (options: ResolvedProcessOptions): ReadonlyArray<readonly [OptionOf, string]> => {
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

const probed: ReadonlyArray<Candidate> = ["a", "b", "c", "d", "e"].map((id) => ({
  id,
  labels: {},
  hash: hash32(id),
  load: 0
}))

/** Sample names with common separators, since a placement may use only a part of the name. */
const names: ReadonlyArray<string> = Array.from({ length: 8 }, (_, at) => [`${at}`, `n-${at}`, `n/${at}`, `n:${at}`])
  .flat()

/** Hashes the nodes that a placement picks for the sample names. */
const picksOf = (placement: Placement): string => {
  // a user's placement may expect names of another form
  const picks = names.map((name) => orUndefined(() => pickOf(placement)(name, probed)?.id ?? "-") ?? "!")
  return hash32(picks.join()).toString(36)
}
