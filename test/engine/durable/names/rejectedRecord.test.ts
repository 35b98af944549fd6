// A record that the store rejects, as a trigger or a constraint may, holds up no other name.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { type SnapshotStore, SwormError } from "@sworm/sworm"
import { clusterOn, Room, Stores } from "./rooms.ts"

it("a name record that the store rejects holds up neither its batch nor later writes", async () => {
  const stores = new Stores()
  const refusal = Effect.fail(new SwormError.SnapshotStoreError({ detail: "a constraint" }))
  const batchSizes: Array<number> = []
  const write: SnapshotStore.SnapshotStore["names"]["write"] = (records) => {
    if (!records.some(({ groups }) => groups.includes("bad"))) return Effect.delay(stores.names.write(records), 50)
    batchSizes.push(records.length)
    return Effect.delay(refusal, 50)
  }
  // On gossip, a `join` would write its record in the transaction of its own row.
  const cluster = clusterOn(stores, {
    store: { ...stores.snapshots, names: { ...stores.names, write } },
    strict: () => ({})
  })
  await cluster.form("a")
  const names = ["one", "bad", "two", "three"]
  for (const name of [...names, "later"]) await cluster.get("a", (rooms) => rooms.register(name, Room, {}))
  const join = (name: string) => cluster.begin("a", (rooms) => rooms.join(name, name))
  const hasJoined = (name: string): boolean => Effect.runSync(stores.names.read("Rooms", [name]))[0]!.groups.length > 0
  names.forEach(join)
  await cluster.until("the others are stored", () => ["one", "two", "three"].every(hasJoined), 1000)
  join("later")
  await cluster.until("the later one is stored", () => hasJoined("later"), 1000)
  assert.isFalse(hasJoined("bad"))
  assert.isAbove(Math.max(...batchSizes), 1, "the rejected record has shared a batch")
})
