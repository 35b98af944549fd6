// Nightly only.
// Index queries of a node with `layerClient` while hosts and stores fail. `pages.long.test.ts` has the results of such queries.
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { vi } from "vitest"
import { Index, SnapshotStore } from "@sworm/sworm"
import { Method } from "../../../../src/messaging/requests/table.ts"
import { type ItemWrite } from "../../../../src/model/rows/transactions.ts"
import { encodeIndexEntry, indexPrefix } from "../../../../src/durable/indexes/rules.ts"
import { open, refusal } from "./cluster.ts"
import { bySite, indexed, listed, onceBuilt } from "./twins.ts"

const same = assert.deepStrictEqual

describe.each(["strict", "gossip"] as const)(
  "an index query from a client on the %s backend",
  { timeout: 60_000 },
  (backend) => {
    it("tries another host right after a kill, and reports an unavailable store", async () => {
      const { run, world } = await open(backend, "a", "b", "c", "web")
      await run("web", Effect.andThen(onceBuilt, indexed.register("pump", "oslo")))
      world.crash("a")
      same(await run("web", listed), ["pump oslo"])
      world.stores.change({ away: "refusing" }, { store: "snapshots" })
      same((await run("web", refusal)).reason, "Store")
    })

    it("says whether the hosts, the index or the process type is missing", async () => {
      const { join, pass, run } = await open(backend, "web")
      assert.match((await run("web", refusal)).message, /no node hosts the sworm/)
      await join("old")
      await pass(2000)
      assert.match((await run("web", refusal)).message, /HostLacksIt.*"old"/)
      same(
        (await run("web", Effect.flip(Index.count(indexed.Fleet, { ...bySite, typeName: "Other" }))))._tag,
        "InvalidInput"
      )
    })

    it("counts entries without transferring them, even if counting takes longer than a request's timeout", async () => {
      const { run, world } = await open(backend, "a", "web")
      await run("web", onceBuilt)
      const [prefix, data] = [indexPrefix("Fleet", "Twin", "bySite"), Uint8Array.of(0)]
      const items = Array.makeBy(10_100, (at): ItemWrite => [encodeIndexEntry(prefix, ["bern", at], `${at}`), data])
      const filler = { sworm: "Filler", name: "", version: 1, id: "1", over: undefined, data, items }
      await run("a", SnapshotStore.SnapshotStore.use((store) => store.commit(filler)))
      world.stores.change({ delay: { minMs: 100, maxMs: 100 } }, { store: "snapshots" })
      const replies = vi.spyOn(Method.index.reply, "encode")
      same(await run("web", Index.count(indexed.Fleet, bySite)), 10_100)
      same(await run("web", Index.count(indexed.Fleet, bySite, { limit: 4321, reverse: true })), 4321)
      assert.isAbove(replies.mock.calls.length, 2)
      for (const [reply] of replies.mock.calls) assert.deepNestedInclude(reply, { entries: [] })
      replies.mockRestore()
    })
  }
)
