/** Many durable names that only the store knows, and a store that reads one state at a time. */
import { assert } from "@effect/vitest"
import { Effect, Exit, Metric, Semaphore } from "effect"
import type { SnapshotStore } from "@sworm/sworm"
import { unpack } from "../../../../src/process/image/packedState.ts"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import { joinedBytes } from "../../../../src/protocol/wire/patchedBytes.ts"
import { isEmptyRow } from "../../../../src/protocol/rules/rows.ts"
import { decodeSnapshot } from "../../../../src/protocol/rules/snapshots.ts"
import { dropped } from "../../../../src/messaging/calls/droppedCasts.ts"
import { clusterOn, crashAll, Room, type RoomCluster, type Stores } from "./rooms.ts"

export const namesOf = (count: number, suffix = ""): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, at) => `room ${1000 + at}${suffix}`)

/** Registers rooms, each in the group "all", or with a timer if `armMs` is given. */
export const populate = async (cluster: RoomCluster, names: ReadonlyArray<string>, armMs?: number): Promise<void> => {
  const made = await cluster.get("a", (rooms) => rooms.registerAll(Room, names.map((name) => ({ name, args: {} }))))
  assert.isTrue(made.every(({ exit }) => Exit.isSuccess(exit)))
  await cluster.get("a", (rooms) =>
    Effect.forEach(names, (name) => {
      const room = rooms.client(Room, name)
      return armMs === undefined ? room.Join({ group: "all" }) : room.Arm({ afterMs: armMs })
    }, { concurrency: "unbounded" }))
}

/** Leaves rooms in the store, from a cluster that is lost. */
export const leaveBehind = async (stores: Stores, names: ReadonlyArray<string>, armMs?: number): Promise<void> => {
  const cluster = clusterOn(stores)
  await cluster.form("a")
  await populate(cluster, names, armMs)
  crashAll(cluster)
}

/** A store whose reads of rows take `readMs` each, one after the other. */
export class SerialStore {
  readMs = 0
  /** The highest number of reads that were under way at once. */
  most = 0
  readonly store: SnapshotStore.SnapshotStore

  constructor(store: SnapshotStore.SnapshotStore) {
    const turn = Semaphore.makeUnsafe(1)
    let underWay = 0
    const serial = <A, E>(read: Effect.Effect<A, E>): Effect.Effect<A, E> =>
      Effect.suspend(() => {
        if (this.readMs === 0) return read
        this.most = Math.max(this.most, ++underWay)
        return Effect.ensuring(turn.withPermits(1)(Effect.delay(read, this.readMs)), Effect.sync(() => underWay--))
      })
    this.store = {
      ...store,
      get: (sworm, name) => sworm === "" ? store.get(sworm, name) : serial(store.get(sworm, name)),
      fence: (...args) => serial(store.fence(...args)),
      // A store may leave the row out of an acquisition, so that `get` has to read it.
      acquire: (acquisition) => store.acquire({ ...acquisition, withRow: false })
    }
  }
}

/** The names whose stored state has this line. */
export const withLine = ({ snapshots }: Stores, names: ReadonlyArray<string>, line: string): ReadonlyArray<string> =>
  names.filter((name) => {
    const stored = Effect.runSync(snapshots.get("Rooms", name))
    const row = stored && decodeSnapshot(msgpack.decode(stored))
    if (row === undefined || isEmptyRow(row)) return false
    return (unpack(joinedBytes(row.state)).state as Array<string>).includes(line)
  })

export const warningsOf = (cluster: RoomCluster): string =>
  cluster.world.running.flatMap(({ machine }) => machine.warnings).join("\n")

/** The number of casts that `publish` has dropped on a node. */
export const droppedOn = (cluster: RoomCluster, id: string): number =>
  cluster.look(id, Metric.value(dropped), undefined)!.count
