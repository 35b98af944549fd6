/** Finds options of a sworm and of its process types that have no effect, whatever the cluster is. */
import type { HostedType } from "../../model/hosted/hostedSworm.ts"
import type * as Process from "../../Process.ts"

/**
 * Whether the option `snapshot` has anything to save: a state, or the responses to messages with an idempotency key.
 */
export const hasImage = ({ hasKeys, hasState }: HostedType): boolean => hasState || hasKeys === true

const DECLARE_STATE = "Declare its state, or leave the option out"

const warningsForType = (type: HostedType): ReadonlyArray<string> => {
  const { declared: { options }, hasKeys, hasState, implementation, name } = type
  const suffix = `of process type "${name}" has no effect`
  return [
    ...options.snapshot && !hasImage(type)
      ? [`Option snapshot ${suffix}: the type has no state and no message with a key. ${DECLARE_STATE}`]
      : [],
    ...options.rememberKeys !== undefined && hasKeys !== true
      ? [`Option rememberKeys ${suffix}: no message has a key. Give one a primaryKey, or leave the option out`]
      : [],
    ...implementation?.resolveConflict !== undefined && !hasState
      ? [`The resolveConflict ${suffix}: the type has no state. Declare its state, or leave the function out`]
      : []
  ]
}

/**
 * Returns a warning for each option that has no effect. A default of the sworm counts only if it applies to none of its
 * types.
 */
export const unusedOptions = (
  sworm: string,
  defaults: Process.ProcessOptions & { readonly durable?: boolean | undefined },
  types: ReadonlyArray<HostedType>
): ReadonlyArray<string> => [
  ...types.flatMap(warningsForType),
  ...defaults.durable === true && types.some(({ declared }) => (declared.options.handoff ?? defaults.handoff) === false)
    ? [
      `Option handoff: false has no effect in sworm "${sworm}": a durable process keeps its state. Leave the option out`
    ]
    : [],
  ...defaults.snapshot && !types.some(hasImage)
    ? [
      `Option snapshot of sworm "${sworm}" has no effect: none of its process types has a state or a message with a ` +
      "key. Declare their states, or leave the option out"
    ]
    : []
]
