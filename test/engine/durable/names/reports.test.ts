// Events and errors say what has become of a durable name.
import { assert, it } from "@effect/vitest"
import { EngineCluster } from "../../engineCluster.ts"
import { Account, AccountCluster, NAME } from "../../process/turns/accounts.ts"
import {
  clusterOn,
  clusterOptions,
  messageOf,
  Room,
  Rooms,
  type RoomsClient,
  Sleeper,
  Stores,
  withoutRoom
} from "./rooms.ts"

it("a permanent process that calls `stop` reports that its state is dropped", async () => {
  const books = new AccountCluster()
  await books.cluster.form("a")
  await books.cluster.get("a", (bank) => bank.register(NAME, Account, { init: [] }, { restart: "permanent" }))
  await books.done("a", "+line", "stop")
  await books.cluster.until("it is reported", () => books.told("StateDropped").length > 0)
  assert.deepStrictEqual(await books.lines("a"), [])
  assert.lengthOf(books.told("StateDropped"), 1)
  assert.match(books.told("StateDropped")[0]!, /stop.*"permanent"/)
})

it("a NameTaken error names the stored process's type, even if no node defines that type", async () => {
  const stores = new Stores()
  const earlier = clusterOn(stores)
  await earlier.form("a")
  await earlier.get("a", (rooms) => rooms.register("lobby", Room, {}))
  const later = new EngineCluster<Rooms, RoomsClient>({ service: Rooms, layer: withoutRoom }, clusterOptions(stores, 1))
  await later.form("b")
  const message = messageOf(await later.ask("b", (rooms) => rooms.register("lobby", Sleeper, {})))
  assert.match(message, /NameTaken.*"Room"/)
  assert.notInclude(message, "it runs on")
})
