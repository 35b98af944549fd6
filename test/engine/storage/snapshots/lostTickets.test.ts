// A failover to a standby that lags can lose the ticket of a running node. The hosts still have one store.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { SnapshotStore } from "@sworm/sworm"
import { ITEMS } from "../../../../src/model/rows/transactions.ts"
import { formatStoreLog, parseStoreLog } from "../../../../src/durable/migrations/ticketLog.ts"
import { variants } from "../../../support/variants.ts"
import { open } from "../indexes/cluster.ts"
import { indexed, listed } from "../indexes/twins.ts"

const loseLastTicket = Effect.gen(function* () {
  const store = yield* SnapshotStore.SnapshotStore
  const { count, id, tickets } = parseStoreLog(new TextDecoder().decode(yield* store.get(ITEMS, "store id")))
  const data = new TextEncoder().encode(formatStoreLog({ id, count: count - 1, tickets: tickets.slice(1) }))
  yield* store.remove(ITEMS, "store id")
  yield* store.fenced!.put(ITEMS, "store id", data, { epoch: count - 1, copy: tickets[1]! })
})

const withLostTicketOfB = async (backend: "strict" | "gossip") => {
  const cluster = await open(backend, "a")
  await cluster.join("b")
  await cluster.run("a", Effect.andThen(indexed.create("pump", "oslo"), loseLastTicket))
  const assertShared = async (): Promise<void> => {
    await cluster.pass(5000)
    for (const { id } of cluster.world.running) assert.deepStrictEqual(await cluster.run(id, listed), ["pump oslo"])
  }
  return { ...cluster, assertShared }
}

it.each(variants([["strict", "a"], ["strict", "b"], ["gossip", "a"], ["gossip", "b"]] as const))(
  "hosts still detect that they share a store after it has lost the marker that a node wrote (%s, %s restarts)",
  async (backend, id) => {
    const { assertShared, join, leave } = await withLostTicketOfB(backend)
    await leave(id)
    await join(id)
    await assertShared()
  }
)

it("a node that gets a new lease rewrites its lost marker in the store, so a new node detects that they share the store", async () => {
  const { assertShared, join, pass, world } = await withLostTicketOfB("strict")
  world.stores.change({ away: "refusing" })
  await pass(6000)
  world.stores.heal()
  await pass(5000)
  await join("c")
  assert.notInclude(world.running.find(({ id }) => id === "c")!.machine.warnings.join(), "another snapshot store")
  await assertShared()
})
