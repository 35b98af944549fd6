// Queries of an index with a limit, in reverse, and from a cursor.
import { assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { Index } from "@sworm/sworm"
import { open } from "./cluster.ts"
import { bySite, indexed, onceBuilt } from "./twins.ts"

const same = assert.deepStrictEqual

/** More entries than one request to the store returns, with only three keys, in the order of the index. */
const ENTRIES = ["bern", "oslo", "rome"].flatMap((site) =>
  Array.from({ length: 175 }, (_, at) => ({ name: `${100 + at} in ${site}`, key: [site, 1] as const }))
)

describe("a query of an index, on a host and on a node with layerClient", () => {
  let cluster: Awaited<ReturnType<typeof open>>
  const query = (options: object) => Stream.runCollect(Index.find(indexed.Fleet, bySite, options))
  const count = (options: object) => Index.count(indexed.Fleet, bySite, options)
  const find = async (options: Index.FindOptions) => {
    const onHost = await cluster.run("a", query(options))
    same(await cluster.run("web", Effect.all([query(options), count(options)])), [onHost, onHost.length])
    return onHost
  }

  beforeAll(async () => {
    cluster = await open("gossip", "a", "web")
    await cluster.run("a", onceBuilt)
    await cluster.run(
      "a",
      Effect.forEach(ENTRIES, ({ key, name }) => indexed.register(name, ...key), { concurrency: 50 })
    )
  })

  describe.each([false, true])("with reverse: %s", (reverse) => {
    const all = reverse ? ENTRIES.toReversed() : ENTRIES

    it.for([1, 499, 500, 501, 1000, undefined])("returns the first entries up to the limit %s", async (limit) => {
      same(await find({ limit, reverse }), all.slice(0, limit))
    })

    it("returns each entry once, even if a page ends between entries with equal keys", async () => {
      for (let at = 0; at <= all.length; at += 75) {
        same(await find({ cursor: all[at - 1], limit: 75, reverse }), all.slice(at, at + 75))
      }
    })

    it("stays within its range, wherever the cursor is", async () => {
      for (const range of [{ prefix: ["oslo"] }, { after: "bern", before: "rome" }]) {
        same(await find({ ...range, cursor: all[0], reverse }), all.slice(175, 350))
        same(await find({ ...range, cursor: all[199], reverse }), all.slice(200, 350))
        same(await find({ ...range, cursor: all[400], reverse }), [])
      }
    })

    it("continues after a cursor whose entry no longer exists", async () => {
      const cursor = { name: "110 has ended", key: ["bern", 1] }
      same(await find({ cursor, limit: 1, reverse }), [ENTRIES[reverse ? 9 : 10]!])
    })
  })

  it.for([
    ...[0, -1, 1.5, NaN, "10"].map((limit) => ({ limit })),
    ...["name", null, { name: "a" }, { key: ["oslo", 1] }, { name: "a", key: [NaN] }].map((cursor) => ({ cursor })),
    { reverse: "yes" }
  ])("rejects invalid options with InvalidInput: %j", async (options) => {
    same((await cluster.run("a", Effect.flip(query(options))))._tag, "InvalidInput")
  })
})
