// The memory limit of the collection cache, with many processes.
import { assert, it } from "@effect/vitest"
import { PageCache } from "../../../../src/durable/collections/pageCache.ts"
import { byKeys, headOf, pageOf, query } from "./pageCacheFixtures.ts"

it.each([100, 1000])(
  "the collection cache keeps the latest pages or entries of %i processes, within 4 MiB",
  (length) => {
    for (const asked of [query, byKeys]) {
      const cache = new PageCache()
      const heads = Array.from({ length }, (_, at) => headOf(`w${at}.1`))
      for (const head of heads) cache.put(head, asked, pageOf(head.id, 128 * 1024))
      const cached = heads.filter((head) => cache.get(head, asked) !== undefined)
      assert.closeTo(cached.length, 23, 9)
      assert.deepStrictEqual(cached, heads.slice(-cached.length))
    }
  }
)
