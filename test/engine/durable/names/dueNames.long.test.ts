// Timers of names that only the store knows, if these can't be woken at first.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { SnapshotStore } from "@sworm/sworm"
import { Method } from "../../../../src/messaging/requests/table.ts"
import { hash32, rendezvous } from "../../../../src/protocol/rules/hash.ts"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import { Channel } from "../../../../src/protocol/wire/wire.ts"
import { BACKSTOP_MS } from "../../../../src/durable/names/dueNames.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { leaveBehind, namesOf, warningsOf, withLine } from "./crowds.ts"
import { clusterOn, startLater, Stores } from "./rooms.ts"

/** Returns the store with a step around each lookup of a name. */
const withLookUps = (
  { snapshots }: Stores,
  around: <A, E>(name: string, lookUp: Effect.Effect<A, E>) => Effect.Effect<A, E>
): SnapshotStore.SnapshotStore => ({
  ...snapshots,
  isInMemory: false,
  lookUp: (sworm, name, withRow) => around(name, snapshots.lookUp(sworm, name, withRow)),
  acquire: (acquisition) => around(acquisition.name, snapshots.acquire(acquisition))
})

describe("sleeping processes with due timers", { timeout: TIMEOUT_MS }, () => {
  it.each(["a", "b"])("are woken once their node reaches the store again after a long outage (node %s)", async (id) => {
    const stores = new Stores()
    const names = namesOf(10, `@${id}`)
    await leaveBehind(stores, names, 60_000)
    const cluster = clusterOn(stores, { seed: 2 })
    await cluster.form("a", "b")
    stores.cut.add(id)
    // ends between two rewinds of the search, which would find the names, too
    await cluster.pass(100_000)
    assert.isBelow(withLine(stores, names, "rang").length, names.length)
    stores.cut.clear()
    await cluster.pass(8000)
    assert.deepStrictEqual(withLine(stores, names, "rang"), names)
  })

  it("are retried after a failed wake, although the scan for due timers has moved on", async () => {
    const stores = new Stores()
    const names = namesOf(3)
    await leaveBehind(stores, names, 10_000)
    let isReadable = false
    const store = withLookUps(stores, (_, lookUp) => isReadable ? lookUp : Effect.die("away"))
    const cluster = clusterOn(stores, { seed: 2, store })
    await cluster.form("a")
    await cluster.pass(30_000)
    assert.isEmpty(withLine(stores, names, "rang"))
    isReadable = true
    await cluster.pass(5000)
    assert.deepStrictEqual(withLine(stores, names, "rang"), names)
  })

  it("stay asleep while the nodes are out of memory, except for a bounded number", async () => {
    const stores = new Stores()
    const names = namesOf(400)
    await leaveBehind(stores, names, 60_000)
    let usedBytes = 90
    const read = new Set<string>()
    const cluster = clusterOn(stores, {
      seed: 2,
      memory: () => () => [{ of: "heap", usedBytes, limitBytes: 100 }],
      store: withLookUps(stores, (name, lookUp) => (read.add(name), lookUp))
    })
    await startLater(cluster, 3_600_000, "a")
    await cluster.pass(12_000)
    assert.strictEqual(read.size, 256)
    assert.include(warningsOf(cluster), "little memory left")
    usedBytes = 10
    await cluster.until("all have rung", () => withLine(stores, names, "rang").length === names.length, 15_000)
  })

  it("are all woken without a delay if only the node that searches for them is out of memory", async () => {
    const stores = new Stores()
    const scanner = rendezvous(hash32("Rooms"), ["a", "b", "c"].map((id) => ({ id, hash: hash32(id) })))!.id
    const names = namesOf(300, `@${scanner}`)
    await leaveBehind(stores, names, 20_000)
    const cluster = clusterOn(stores, {
      seed: 2,
      memory: (id) => () => [{ of: "heap", usedBytes: id === scanner ? 90 : 10, limitBytes: 100 }]
    })
    await cluster.form("a", "b", "c")
    await cluster.until("one has rung", () => withLine(stores, names.slice(0, 1), "rang").length === 1)
    await cluster.pass(BACKSTOP_MS - 1000)
    assert.lengthOf(withLine(stores, names, "rang"), names.length)
  })

  it("cause no more clock checks between nodes when there are ten times as many of them", async () => {
    const countRequests = async (size: number): Promise<number> => {
      const stores = new Stores()
      const names = namesOf(size)
      await leaveBehind(stores, names, 60_000)
      const cluster = clusterOn(stores, { seed: 2 })
      let requests = 0
      cluster.world.network.trace(({ body, channel }) => {
        if (channel !== Channel.request) return
        const messages = (msgpack.decode(body) as ReadonlyArray<ReadonlyArray<unknown>>).slice(1)
        requests += messages.filter(([kind, , method]) => kind === 0 && method === Method.clock.number).length
      })
      await cluster.form("a", "b")
      await cluster.until("all have rung", () => withLine(stores, names, "rang").length === size, 120_000)
      return requests
    }
    const few = await countRequests(5)
    assert.isAbove(few, 0)
    assert.isAtMost(await countRequests(50), few)
  })

  it("are woken without waiting for other processes whose name records can't be read in time", async () => {
    const stores = new Stores()
    const names = namesOf(260)
    await leaveBehind(stores, names.slice(0, -1), 60_000)
    await leaveBehind(stores, names.slice(-1), 70_000)
    const last = names.at(-1)!
    const store = withLookUps(stores, (name, lookUp) => name === last ? lookUp : Effect.never)
    const cluster = clusterOn(stores, { seed: 2, store })
    await startLater(cluster, 3_600_000, "a")
    await cluster.until("the last one has rung", () => withLine(stores, [last], "rang").length === 1, 3000)
    await cluster.pass(5000)
    assert.match(warningsOf(cluster), /"room 1\d+" of "Rooms" is due and can't be woken: .* It is tried again/)
  })
})
