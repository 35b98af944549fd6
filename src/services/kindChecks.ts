/**
 * Checks that a node can give a sworm the kind that the sworm has declared, and that it has declared one if it matters.
 */
import { Context } from "effect"
import type { Hosted, HostedType } from "../model/hosted/hostedSworm.ts"
import { hasImage } from "../process/definition/unusedOptions.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"

const SQL_STORE_EXAMPLE = "Sql.layerSqlite({ file }) or Sql.layer() of @sworm/sworm/sql"
const SETUP_EXAMPLE = 'Setup.layer({ database: "app.db" }) of @sworm/sworm/setup'
const PROVIDE_STORE_ADVICE = "Provide the store to the backend, as in backend.pipe(Layer.provide(store))"
const DECLARE_DURABLE_ADVICE = "Declare the sworm with durable: true, or with durable: false if that is meant"

/**
 * Whether each sworm on a node with a store has to say `durable: true` or `durable: false`. A test cluster that has a
 * store without being asked for one turns this off.
 */
export const DemandsKind: Context.Reference<boolean> = Context.Reference("sworm/DemandsKind", {
  defaultValue: () => true
})

export interface NodeSetup {
  readonly snapshots: SnapshotStore | undefined
  readonly isInMemoryCluster: boolean
  /**
   * Whether the backend is `Memory.layer`, which serves a single node in production, so that replicas can never exist.
   */
  readonly isOnlyNode: boolean
  readonly demandsKind: boolean
}

export const takesSnapshots = (type: HostedType): boolean => type.options.snapshot !== undefined && hasImage(type)

/**
 * Returns why a sworm can't run on this node. `isStoreMisplaced` means that only the sworm's layer was given a store.
 */
export const whyKindIsUnmet = (
  { durable }: Hosted,
  setup: NodeSetup,
  isStoreMisplaced: boolean
): string | undefined => {
  if (setup.snapshots !== undefined) {
    return durable === undefined && setup.demandsKind
      ? "this node has a database, so the sworm must say whether to use it. Add durable: true to store its processes, " +
        "or durable: false to keep them in memory, where they end with the last node"
      : undefined
  }
  if (durable !== true) return undefined
  const remedy = isStoreMisplaced
    ? PROVIDE_STORE_ADVICE
    : `Use ${SETUP_EXAMPLE} as the backend, with ":memory:" in tests; or give the backend ${SQL_STORE_EXAMPLE}`
  return `it has durable: true, but its backend has no store. ${remedy}`
}

const asksForSnapshots = (type: HostedType): boolean =>
  takesSnapshots(type) && type.options.defaultSnapshot === undefined

/** Returns a warning if a sworm asks for snapshots on the only node of its cluster, where nothing can keep them. */
export const whatIsLost = ({ durable, id, types }: Hosted, { isOnlyNode }: NodeSetup): string | undefined =>
  durable === undefined && isOnlyNode && [...types.values()].some(asksForSnapshots)
    ? `A restart loses the states of "${id}". ${DECLARE_DURABLE_ADVICE}`
    : undefined
