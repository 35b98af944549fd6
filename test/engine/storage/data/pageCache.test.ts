import { assert, it } from "@effect/vitest"
import { PageCache } from "../../../../src/model/rows/pageCache.ts"
import type { FoundItems } from "../../../../src/model/rows/transactions.ts"

const query = { from: "a", to: "bc", limit: 50 }
const pageOf = (id: string, bytes: number): FoundItems => ({ id, items: [["a", new Uint8Array(bytes)]] })

it("A cached page is found only by its commit and its query", () => {
  const [cache, page] = [new PageCache(), pageOf("w.1", 1)]
  cache.put(query, page)
  assert.strictEqual(cache.get("w.1", query), page)
  assert.isUndefined(cache.get("w.2", query))
  for (const change of [{ limit: 5 }, { isReversed: true }, { from: "ab", to: "c" }, { to: "b" }]) {
    assert.isUndefined(cache.get("w.1", { ...query, ...change }))
  }
})

it.each([100, 1000])("The cache keeps the latest of %i pages, within 4 MiB", (length) => {
  const cache = new PageCache()
  const ids = Array.from({ length }, (_, at) => `w.${at}`)
  for (const id of ids) cache.put(query, pageOf(id, 128 * 1024))
  const cached = ids.filter((id) => cache.get(id, query) !== undefined)
  assert.closeTo(cached.length, 23, 9)
  assert.deepStrictEqual(cached, ids.slice(-cached.length))
})
