/** Finds setups of a sworm and its node that look durable, and are not. */
import type { Hosted, HostedType } from "../model/hosted/hosted.ts"
import type { NameStore } from "../NameStore.ts"
import { hasImage } from "../process/unusedOptions.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"
import { isInMemory } from "../util/storesInMemory.ts"

export const SQL = "Sql.layerSqlite({ file }) or Sql.layer() of @sworm/sworm/sql"
const SETUP = 'Setup.layer({ database: "app.db" }) of @sworm/sworm/setup'
const ORDER = "Provide the store to the backend, as in backend.pipe(Layer.provide(store))"
const DECLARE = "Declare the sworm with durable: true, or with durable: false if that is meant"

export interface NodeSetup {
  readonly snapshots: SnapshotStore | undefined
  readonly names: NameStore | undefined
  readonly isOneProgram: boolean
  /** Whether this is `Memory.layer`: no test, and no other node that could keep replicas. */
  readonly isOnlyNode: boolean
}

export const isLasting = (store: object | undefined): boolean => store !== undefined && !isInMemory(store)

export const takesSnapshots = (type: HostedType): boolean => type.options.snapshot !== undefined && hasImage(type)

const listed = (types: ReadonlyArray<HostedType>): string => types.map(({ name }) => `"${name}"`).join(", ")

/** Returns why a sworm with `durable: true` can't run on this node. */
export const whyNotDurable = ({ snapshots }: NodeSetup, isStoreMisplaced: boolean): string | undefined => {
  if (snapshots?.fenced !== undefined) return undefined
  const lack = snapshots === undefined
    ? "its backend has no store"
    : "the store of its backend has no conditional writes"
  const remedy = isStoreMisplaced
    ? ORDER
    : `Use ${SETUP} as the backend, with ":memory:" in tests; or give the backend ${SQL}`
  return `it has durable: true, but ${lack}. ${remedy}`
}

/** `isStoreMisplaced`: the sworm's layer has a store that its backend lacks. */
export const whatIsLost = (
  { durable, id, names: wanted, types }: Hosted,
  { isOnlyNode, names, snapshots }: NodeSetup,
  { isStoreMisplaced, isStrict }: { readonly isStoreMisplaced: boolean; readonly isStrict: boolean }
): string | undefined => {
  if (durable === false) return undefined
  const all = [...types.values()]
  const withSnapshots = all.filter(takesSnapshots)
  const doNamesLast = isStrict || isLasting(names)
  const wantsStore = wanted === "durable" || withSnapshots.length > 0
  if (isStoreMisplaced && wantsStore) {
    return `The store that is provided to "${id}" is not used, so a restart loses its states. ${ORDER}`
  }
  if (isOnlyNode && wantsStore && snapshots === undefined && !doNamesLast) {
    return `Memory.layer has no store, so a restart loses the names and states of "${id}". Use ${SETUP} in its place, ` +
      "or declare the sworm with durable: false if that is meant"
  }
  if (wanted === "durable" && isLasting(snapshots) && !doNamesLast) {
    return `Option names: "durable" of sworm "${id}" is not met: this node's store keeps only states, so the names are ` +
      `in memory, and gone after a restart. Provide a store that keeps both: ${SQL}`
  }
  if (wanted === "durable" && !isLasting(snapshots) && doNamesLast && withSnapshots.length > 0) {
    return `The names of "${id}" are durable, but no store keeps the snapshots of ${
      listed(withSnapshots)
    }: after the loss ` +
      `of all nodes, these processes start from their args. Provide a store to the backend, such as ${SQL}`
  }
  const withoutSnapshots = all.filter((type) => type.hasState && !takesSnapshots(type))
  const looksDurable = wanted === "durable" ? doNamesLast : isLasting(snapshots) && withSnapshots.length === 0
  if (looksDurable && withoutSnapshots.length > 0) {
    return `The store does not keep the states of ${listed(withoutSnapshots)} of "${id}", which take no snapshots: ` +
      `a restart loses them. ${DECLARE}`
  }
  const dropped = withSnapshots.filter(({ options }) => !options.handoff)
  if (wanted !== "durable" || dropped.length === 0) return undefined
  return `Option handoff: false drops the states of ${listed(dropped)} of "${id}" with each move, ` +
    `although their names are durable. ${DECLARE}`
}
