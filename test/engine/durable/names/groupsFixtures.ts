/** The fixtures that the quick and long tests of durable groups share. */
import type { SnapshotStore } from "@sworm/sworm"
import { leaveBehind, namesOf, SerialStore } from "./crowds.ts"
import { clusterOn, Room, type RoomsClient, startLater, Stores } from "./rooms.ts"

type Store = SnapshotStore.SnapshotStore

export const news = (rooms: RoomsClient) => rooms.publish(Room, "all", "Say", { line: "news" })

/** A new cluster, all of whose members of "all" sleep. */
export const asleep = async (count: number, wrap = (store: Store, _stores: Stores): Store => store) => {
  const stores = new Stores()
  const names = namesOf(count)
  await leaveBehind(stores, names)
  const serial = new SerialStore(wrap(stores.storeFor("a"), stores))
  const cluster = clusterOn(stores, { seed: 2, store: serial.store })
  await startLater(cluster, 3_600_000, "a")
  return { names, serial, stores, cluster }
}
