/** The lookups of a sworm's client, which encode the keys and decode the metadata for the registry's lookups. */
import { Effect, Option } from "effect"
import { cutInvalidName } from "../../model/hosted/nameLimit.ts"
import type { Entry, FoundRef, Guarantee, Query, Registry } from "../../Registry.ts"
import { checkedOptions } from "../../util/options/checks.ts"
import * as Known from "../../util/options/knownOptions.ts"
import { decodeEntry, type SwormMetadata } from "./typedKeys.ts"

interface LookupParts {
  readonly sworm: string
  readonly registry: Registry
  readonly metadata: SwormMetadata
  readonly areKeysStrings: boolean
  /** Throws if the key is invalid. */
  readonly nameOf: (key: unknown) => string
}

type LookUpBy<Input, A> = (input: Input) => Effect.Effect<A, unknown>
type LookupName = "whereis" | "entry" | "select" | "registered" | "count" | "members" | "groups"

export const makeLookupMethods = (
  { areKeysStrings, metadata, nameOf, registry, sworm }: LookupParts
): Record<LookupName | "exists" | "keys" | "running", unknown> => {
  const byKey = <A>(lookUp: LookUpBy<string, A>): LookUpBy<unknown, A> =>
    // With strings as keys, `whereis` of a running process costs one lookup in a map.
    areKeysStrings ? (key) => lookUp(cutInvalidName(key as string)) : (key) => Effect.suspend(() => lookUp(nameOf(key)))

  const entryBy = (lookUp: LookUpBy<string, Option.Option<Entry<unknown, FoundRef>>>) =>
    byKey((name) => Effect.map(lookUp(name), Option.map((entry) => decodeEntry(metadata, entry))))

  const selectBy =
    (lookUp: LookUpBy<Omit<Query, "where">, ReadonlyArray<Entry<unknown, FoundRef>>>) =>
    ({ where, ...query }: Query<unknown, FoundRef> = {}) =>
      Effect.map(lookUp(checkedOptions("select", Known.select, query)), (entries) => {
        const decoded = entries.map((entry) => decodeEntry(metadata, entry))
        return where === undefined ? decoded : decoded.filter(where)
      })

  const running = registry.running!(sworm)
  const runningMethods: Record<LookupName, unknown> = {
    ...running,
    whereis: byKey(running.whereis),
    entry: entryBy(running.entry),
    select: selectBy(running.select)
  }
  const whereis = byKey((name) => registry.whereis(sworm, name))
  return {
    running: () => runningMethods,
    whereis: (key: unknown, guarantee?: Guarantee) =>
      guarantee === undefined ? whereis(key) : Effect.suspend(() => registry.lookup(sworm, nameOf(key), guarantee)),
    exists: byKey((name) => Effect.suspend(() => registry.exists(sworm, name))),
    entry: entryBy((name) => registry.entry(sworm, name)),
    keys: ({ name }: FoundRef) =>
      Effect.map(registry.entry(sworm, name), Option.match({ onNone: () => [], onSome: ({ names }) => names })),
    select: selectBy((query) => registry.select(sworm, query)),
    registered: registry.registered(sworm),
    count: (node?: string) => registry.count(sworm, node),
    members: (group: string) => registry.members(sworm, group),
    groups: registry.groups(sworm)
  }
}
