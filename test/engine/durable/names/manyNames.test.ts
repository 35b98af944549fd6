// Work that reads the name store page by page also reaches the names after the first page.
import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import type { StoredName } from "../../../../src/model/rows/nameRecords.ts"
import { decodeDurableName, encodeDurableName } from "../../../../src/protocol/rules/durableNames.ts"
import { leaveBehind, namesOf, warningsOf, withLine } from "./crowds.ts"
import { clusterOn, startLater, Stores } from "./rooms.ts"

const same = assert.deepStrictEqual
const HOUR_MS = 3_600_000
/** This name sorts after those of `namesOf`. */
const LAST = "zebra"
/** A record with this data costs little, because no process can start from it. */
const UNREADABLE = { data: Uint8Array.of(0xc1) }

/** Leaves the room `LAST` in a new store, with a timer if `armMs` is given, and returns its record. */
const storeLastRoom = async (armMs?: number) => {
  const stores = new Stores()
  await leaveBehind(stores, [LAST], armMs)
  const record = Effect.runSync(stores.names.read("Rooms", [LAST]))[0]!
  const write = (records: ReadonlyArray<StoredName>) => Effect.runSync(stores.names.write(records))
  const copyTo = (names: ReadonlyArray<string>, changes: Partial<StoredName> = {}) =>
    write(names.map((name) => ({ ...record, name, revision: 1, ...changes })))
  return { stores, record, write, copyTo }
}

it("a timer fires promptly although a full page of other records is due at the same time", async () => {
  const { copyTo, stores } = await storeLastRoom(60_000)
  copyTo(namesOf(500), UNREADABLE)
  const cluster = clusterOn(stores, { seed: 2 })
  await startLater(cluster, HOUR_MS, "a")
  await cluster.until("it has rung", () => withLine(stores, [LAST], "rang").length === 1, 5000)
})

it("a timer that a wrong clock has set is reported although a full page of other timers precedes it", async () => {
  const { copyTo, record, stores, write } = await storeLastRoom(1000 * HOUR_MS)
  copyTo(namesOf(100))
  const room = decodeDurableName(record.data)
  const extras = {
    ...room.claim!.extras!,
    timers: room.claim!.extras!.timers.map((one) => ({ ...one, everyMs: 1000 }))
  }
  const data = encodeDurableName({ ...room, claim: { ...room.claim!, extras } })
  write([{ ...record, revision: record.revision + 1, data }])
  const cluster = clusterOn(stores, { seed: 2 })
  await cluster.form("a")
  await cluster.until("it is reported", () => warningsOf(cluster).includes(`"${LAST}" of "Rooms" skips its runs`), 5000)
})

it("more sleeping processes than fit into a page are each listed once", async () => {
  const { copyTo, stores } = await storeLastRoom()
  copyTo(namesOf(200))
  const cluster = clusterOn(stores, { seed: 2 })
  await cluster.form("a")
  const listed = await cluster.get("a", (rooms) => Stream.runCollect(Stream.take(rooms.list(), 300)))
  same(listed.map(({ name }) => name), [...namesOf(200), LAST])
})

it("a listing continues after a full page of deleted processes whose states are not erased yet", async () => {
  const { copyTo, record, stores } = await storeLastRoom()
  copyTo(namesOf(200), { data: encodeDurableName({ ...decodeDurableName(record.data), claim: undefined }) })
  const cluster = clusterOn(stores, { seed: 2 })
  await cluster.form("a")
  same((await cluster.get("a", (rooms) => Stream.runCollect(rooms.list()))).map(({ name }) => name), [LAST])
})
