// The build and the queries of an index also reach the rows and entries after the first page.
import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { Index, SnapshotStore } from "@sworm/sworm"
import { encodeIndexEntry, indexPrefix } from "../../../../src/durable/indexes/rules.ts"
import { putItems, upTo } from "../data/shelves.ts"
import { open } from "./cluster.ts"
import { bySite, indexed, onceBuilt } from "./twins.ts"

const same = assert.deepStrictEqual
const namesOf = (count: number) => upTo(count, 100).map((at) => `twin ${at}`)

/** Stores index entries without the processes to which they belong. */
const putEntries = (names: ReadonlyArray<string>, site: string) =>
  putItems(
    names.map((name) => [encodeIndexEntry(indexPrefix("Fleet", "Twin", "bySite"), [site, 1], name), new Uint8Array()])
  )

it("a build adds more than a page of rows, and removes more than a page of leftover entries", async () => {
  const { join, run, world } = await open("gossip", "old")
  await run("old", indexed.create("x", "oslo"))
  await run(
    "old",
    Effect.gen(function* () {
      const store = yield* SnapshotStore.SnapshotStore
      const row = yield* store.get("Fleet", "x")
      yield* Effect.forEach(namesOf(101), (name) => store.put("Fleet", name, row!), { concurrency: "unbounded" })
      yield* putEntries(namesOf(101), "rome")
    })
  )
  world.crash("old")
  await join("a")
  same(await run("a", onceBuilt), [...namesOf(101), "x"].map((name) => `${name} oslo`))
})

it("a query of more than a page returns each entry once, on a host and on a node with layerClient", async () => {
  const { run } = await open("gossip", "a", "web")
  const names = namesOf(503)
  await run("a", Effect.andThen(onceBuilt, putEntries(names, "oslo")))
  for (const id of ["a", "web"]) {
    const find = async (options: { readonly reverse?: boolean; readonly limit?: number }) => {
      const entries = Stream.take(Index.find(indexed.Fleet, bySite, options), 600)
      return (await run(id, Stream.runCollect(entries))).map(({ name }) => name)
    }
    same(await find({}), names)
    same(await find({ reverse: true, limit: 502 }), names.slice(1).reverse())
    same(await run(id, Index.count(indexed.Fleet, bySite)), 503)
  }
})
