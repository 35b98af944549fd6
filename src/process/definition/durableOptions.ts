/** Finds the options that a durable sworm can't have, and says what to use instead. */
import type * as Process from "../../Process.ts"
import type { ErasedImplementation } from "../../model/hosted/hostedSworm.ts"
import { isPlainObject } from "../../util/options/optionMistakes.ts"

const mistakesOfSnapshot = (owner: string, snapshot: Process.ProcessOptions["snapshot"]): ReadonlyArray<string> => {
  if (snapshot === false) {
    return [
      `Option snapshot of ${owner} can't be false in a durable sworm, which stores every change. Leave the option out, ` +
      "or use a second sworm with durable: false"
    ]
  }
  if (!isPlainObject(snapshot)) return []
  return [
    ...snapshot.every === "call" ? [] : [
      `Option snapshot.every of ${owner} can't be a period in a durable sworm, which stores every change before its ` +
      'response. Leave the option out. For more calls per second, use { every: "call", groupCommit: true }'
    ],
    ...!snapshot.replicas ? [] : [
      `Option snapshot.replicas of ${owner} has no place in a durable sworm, whose database has every change. Leave it out`
    ]
  ]
}

/** Returns a sentence for each option of a durable sworm, or of its types, that only a sworm in memory can have. */
export const mistakesOfDurable = (
  sworm: string,
  defaults: Process.ProcessOptions,
  types: ReadonlyArray<Process.Any>
): ReadonlyArray<string> => [
  ...mistakesOfSnapshot(`sworm "${sworm}"`, defaults.snapshot),
  ...types.flatMap((type) => mistakesOfSnapshot(`"${type?.name}"`, type?.options?.snapshot))
]

export const mistakesOfDurableImplementation = (
  { name }: Process.Any,
  { resolveConflict }: ErasedImplementation
): ReadonlyArray<string> =>
  resolveConflict === undefined ? [] : [
    `Option resolveConflict of "${name}" has no place in a durable sworm, where the stored state wins every conflict. ` +
    "Leave it out"
  ]
