import { assert, it } from "@effect/vitest"
import { PageCache } from "../../../../src/durable/collections/pageCache.ts"
import { MAX_REQUEST_BYTES } from "../../../../src/model/rows/pages.ts"
import { byKeys, headOf, pageOf, query } from "./pageCacheFixtures.ts"

it("a cached page of a collection is returned only for the same commit and the same query", () => {
  const [cache, head, page] = [new PageCache(), headOf("w.1"), pageOf("w.1", 1)]
  cache.put(head, query, page)
  assert.deepStrictEqual(cache.get(head, query), page)
  assert.isUndefined(cache.get(headOf("w.2"), query))
  for (const change of [{ limit: 5 }, { isReversed: true }, { from: "ab", to: "c" }, { to: "b" }]) {
    assert.isUndefined(cache.get(head, { ...query, ...change }))
  }
})

it("a cached collection entry is updated by its instance's commits, and a late store response doesn't overwrite it", () => {
  const [cache, first, second] = [new PageCache(), headOf("w.1"), headOf("w.2")]
  cache.put(first, byKeys, pageOf("w.1", 1))
  cache.advance(first, second, pageOf("w.2", 2).items)
  cache.put(second, byKeys, pageOf("w.1", 1))
  assert.deepStrictEqual(cache.get(second, byKeys), pageOf("w.2", 2))
  for (const other of [first, headOf("x.1")]) assert.isUndefined(cache.get(other, byKeys))
  cache.advance(second, second, pageOf("w.2", 1024 * 1024).items)
  assert.isUndefined(cache.get(second, byKeys))
})

it("a collection entry that didn't fit into the store's response is not cached as missing", () => {
  const [cache, head] = [new PageCache(), headOf("w.1")]
  cache.put(head, byKeys, pageOf("w.1", MAX_REQUEST_BYTES))
  assert.isUndefined(cache.get(head, { keys: ["b"] }))
})
