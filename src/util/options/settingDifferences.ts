/** Settings that differ between a node and others. */
import type { SettingDifference } from "../../protocol/rules/settings.ts"

/** A setting that differs between this node and others, with the ids of the nodes that have the other value. */
interface KnownDifference extends SettingDifference {
  readonly nodes: ReadonlyArray<string>
}

export const differences: unique symbol = Symbol.for("sworm/differences")

/**
 * A `Membership` service that can list the settings that differ between nodes. A node's own service has this method,
 * and so does a copy of that service.
 */
export interface ComparedMembership {
  readonly [differences]: () => ReadonlyArray<KnownDifference>
}

export const differencesOf = (membership: object): ReadonlyArray<KnownDifference> =>
  (membership as Partial<ComparedMembership>)[differences]?.() ?? []
