/**
 * The options with which a sample declares its sworm. The releases before the two kinds of process get their own
 * options, and later code gets those that the upgrade steps demand.
 */
import { SnapshotStore } from "@sworm/sworm"

/** Whether the package has one store service, and lets `durable` alone decide the kind of a sworm. */
export const HAS_KINDS: boolean = "names" in (SnapshotStore.makeMemory?.() ?? {})

const upgraded = <Durable extends boolean>(before: object, durable: Durable): { readonly durable: Durable } =>
  HAS_KINDS ? { durable } : before as never

export const WITH_DURABLE_NAMES = upgraded({ names: "durable" }, true)
/** A sworm that had `snapshot` on a node with a store, and no other option. */
export const WITH_STORED_SNAPSHOTS = upgraded({}, true)
export const IN_MEMORY = upgraded({}, false)
