/** Detects configurations of a sworm and its node that look durable, but would lose data. */
import type { Hosted, HostedType } from "../model/hosted/hostedSworm.ts"
import { isInMemory } from "../model/rows/storesInMemory.ts"
import type { NameStore } from "../NameStore.ts"
import { hasImage } from "../process/definition/unusedOptions.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"

export const SQL_STORE_EXAMPLE = "Sql.layerSqlite({ file }) or Sql.layer() of @sworm/sworm/sql"
const SETUP_EXAMPLE = 'Setup.layer({ database: "app.db" }) of @sworm/sworm/setup'
const PROVIDE_STORE_ADVICE = "Provide the store to the backend, as in backend.pipe(Layer.provide(store))"
const DECLARE_DURABLE_ADVICE = "Declare the sworm with durable: true, or with durable: false if that is meant"

export interface NodeSetup {
  readonly snapshots: SnapshotStore | undefined
  readonly names: NameStore | undefined
  readonly isInMemoryCluster: boolean
  /**
   * Whether the backend is `Memory.layer`, which serves a single node in production, so that replicas can never exist.
   */
  readonly isOnlyNode: boolean
}

export const isPersistent = (store: object | undefined): boolean => store !== undefined && !isInMemory(store)

export const takesSnapshots = (type: HostedType): boolean => type.options.snapshot !== undefined && hasImage(type)

const quotedNames = (types: ReadonlyArray<HostedType>): string => types.map(({ name }) => `"${name}"`).join(", ")

/** Returns why a sworm with `durable: true` can't run on this node. */
export const whyNotDurable = ({ snapshots }: NodeSetup, isStoreMisplaced: boolean): string | undefined => {
  if (snapshots?.fenced !== undefined) return undefined
  const problem = snapshots === undefined
    ? "its backend has no store"
    : "the store of its backend has no conditional writes"
  const remedy = isStoreMisplaced
    ? PROVIDE_STORE_ADVICE
    : `Use ${SETUP_EXAMPLE} as the backend, with ":memory:" in tests; or give the backend ${SQL_STORE_EXAMPLE}`
  return `it has durable: true, but ${problem}. ${remedy}`
}

/**
 * Returns a warning if a sworm looks durable but would lose data. `isStoreMisplaced` means that a store was provided to
 * the sworm's layer instead of the backend.
 */
export const whatIsLost = (
  { durable, id, names: namesOption, types }: Hosted,
  { isOnlyNode, names, snapshots }: NodeSetup,
  { isStoreMisplaced, isStrict }: { readonly isStoreMisplaced: boolean; readonly isStrict: boolean }
): string | undefined => {
  if (durable === false) return undefined
  const allTypes = [...types.values()]
  const withSnapshots = allTypes.filter(takesSnapshots)
  const areNamesPersistent = isStrict || isPersistent(names)
  const wantsStore = namesOption === "durable" || withSnapshots.length > 0
  if (isStoreMisplaced && wantsStore) {
    return `The store that is provided to "${id}" is not used, so a restart loses its states. ${PROVIDE_STORE_ADVICE}`
  }
  if (isOnlyNode && wantsStore && snapshots === undefined && !areNamesPersistent) {
    return `Memory.layer has no store, so a restart loses the names and states of "${id}". Use ${SETUP_EXAMPLE} in its place, ` +
      "or declare the sworm with durable: false if that is meant"
  }
  if (namesOption === "durable" && isPersistent(snapshots) && !areNamesPersistent) {
    return `Option names: "durable" of sworm "${id}" is not met: this node's store keeps only states, so the names are ` +
      `in memory, and gone after a restart. Provide a store that keeps both: ${SQL_STORE_EXAMPLE}`
  }
  if (namesOption === "durable" && !isPersistent(snapshots) && areNamesPersistent && withSnapshots.length > 0) {
    return `The names of "${id}" are durable, but no store keeps the snapshots of ${
      quotedNames(withSnapshots)
    }: after the loss ` +
      `of all nodes, these processes start from their args. Provide a store to the backend, such as ${SQL_STORE_EXAMPLE}`
  }
  const withoutSnapshots = allTypes.filter((type) => type.hasState && !takesSnapshots(type))
  const looksDurable = namesOption === "durable"
    ? areNamesPersistent
    : isPersistent(snapshots) && withSnapshots.length === 0
  if (looksDurable && withoutSnapshots.length > 0) {
    return `The store does not keep the states of ${
      quotedNames(withoutSnapshots)
    } of "${id}", which take no snapshots: ` +
      `a restart loses them. ${DECLARE_DURABLE_ADVICE}`
  }
  const withoutHandoff = withSnapshots.filter(({ options }) => !options.handoff)
  if (namesOption !== "durable" || withoutHandoff.length === 0) return undefined
  return `Option handoff: false drops the states of ${quotedNames(withoutHandoff)} of "${id}" with each move, ` +
    `although their names are durable. ${DECLARE_DURABLE_ADVICE}`
}
