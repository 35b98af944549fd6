/** Reads and damages the stored rows of receivers. */
import { Effect } from "effect"
import { SnapshotStore } from "@sworm/sworm"
import { decodeRow, encodeRow } from "../../../src/protocol/wire/rows.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"

export const rowOf = (name: string) =>
  SnapshotStore.SnapshotStore.use((store) => Effect.map(store.get("Billing", name), (data) => data && decodeRow(data)))

/** Replaces a receiver's state with one that doesn't match its schema. */
export const spoilState = (name: string) =>
  Effect.gen(function* () {
    const [{ commit }, row] = [yield* SnapshotStore.SnapshotStore, yield* rowOf(name)]
    if (row === undefined) return
    const head = { ...row.head, version: row.head.version + 1, id: "damaged.1" }
    const data = encodeRow({ ...row, state: new Uint8Array(msgpack.encode(42)) }, head)
    yield* commit({ sworm: "Billing", name, version: head.version, id: head.id, over: undefined, data, items: [] })
  })

/** Replaces a receiver's row with bytes that are no row. */
export const spoilRow = (name: string) =>
  SnapshotStore.SnapshotStore.use((store) => store.put("Billing", name, new Uint8Array([0xc1])))

export const removeRow = (name: string) => SnapshotStore.SnapshotStore.use((store) => store.remove("Billing", name))
