// Deletions of more names than fit into one request to a host.
import { assert, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { type SnapshotStore, SwormError } from "@sworm/sworm"
import { decodeDurableName } from "../../../../src/protocol/rules/durableNames.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { namesOf } from "./crowds.ts"
import { layer, Room, Rooms, type RoomsClient, Stores } from "./rooms.ts"

it("a node without a store returns from unregisterAll only once all deletions are stored", async () => {
  const stores = new Stores()
  const names = namesOf(501)
  let isLastRejected = false
  const commit: SnapshotStore.SnapshotStore["commit"] = (change) =>
    isLastRejected && change.name === names.at(-1)
      ? Effect.fail(new SwormError.SnapshotStoreError({ detail: "it is locked" }))
      : stores.snapshots.commit(change)
  const appOf = (id: string) => ({ service: Rooms, layer: id === "web" ? Rooms.layerClient : layer })
  const cluster = new EngineCluster<Rooms, RoomsClient>(appOf, {
    store: (id) => id === "web" ? undefined : { ...stores.storeFor(id), commit }
  })
  cluster.start("a", "web")
  await cluster.until("the host is known", () => cluster.candidates("web").length === 1)
  const storedCount = () => Effect.runSync(stores.names.list("Rooms", { limit: 2000 })).length
  await cluster.get("web", (rooms) => rooms.registerAll(Room, names.map((name) => ({ name, args: {} }))))
  assert.strictEqual(storedCount(), names.length)
  isLastRejected = true
  const deleting = cluster.begin("web", (rooms) => rooms.unregisterAll(names))
  await cluster.always("it waits for the last deletion", () => deleting.exit === undefined, 4000)
  isLastRejected = false
  const outcomes = await cluster.ended(deleting)
  assert.isTrue(Exit.isSuccess(outcomes) && outcomes.value.every(({ exit }) => Exit.isSuccess(exit)))
  const records = Effect.runSync(stores.names.read("Rooms", names))
  assert.isEmpty(records.filter((record) => decodeDurableName(record!.data).claim !== undefined))
}, TIMEOUT_MS)
