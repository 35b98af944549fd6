import { expect, it } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { HttpRouter } from "effect/http"
import { contentsHandler } from "../../../adapters/observe/processContents.ts"
import { findRoutes } from "../../../adapters/observe/processSearch.ts"
import { storedRoutes } from "../../../adapters/observe/storedNames.ts"
import { Membership } from "../../../src/Membership.ts"
import { Registry } from "../../../src/Registry.ts"
import { internalsKey } from "../../../src/services/inspection/nodeInternals.ts"
import { stub, times } from "../../support/stubs.ts"

/** Sends a request to a node that has `count` names, every second of which is a cart, and as many entries in a collection. */
const get = async (url: string, count: number) => {
  const all = times(
    count,
    (index) => ({ name: `n${index}`, type: index % 2 === 0 ? "Cart" : "User", names: [], ref: {} })
  )
  const entries = () => Stream.fromIterable(all)
  const page = (_: string, { limit }: { limit: number }) => Effect.succeed(all.slice(0, limit))
  const find = (_query: object, { maxResults }: { maxResults: number }) =>
    Effect.succeed({ names: all.slice(0, maxResults) })
  const contents = contentsHandler(stub({ open: () => Effect.succeed({ collections: ["items"], entries, shown: {} }) }))
  const contentsRoute = HttpRouter.add("GET", "/contents", contents)
  const routes = Layer.provide(Layer.mergeAll(storedRoutes, findRoutes, contentsRoute), [
    Layer.succeed(Membership)({ [internalsKey]: { find, isDurable: () => true } } as never),
    Layer.succeed(Registry)(stub({ stored: { all: entries, page } }))
  ])
  const { dispose, handler } = HttpRouter.toWebHandler(routes, { disableLogger: true })
  return await handler(new Request(`http://localhost${url}`)).then((response) => response.json()).finally(dispose)
}

it.each([
  ["A page of stored names has at most 200 names", "/stored?sworm=S&limit=999", 300, 200, "n199"],
  ["A page that isn't full has no cursor", "/stored?sworm=S", 99, 99, undefined],
  ["A filtered page continues after its last match", "/stored?sworm=S&type=Cart&limit=2", 9, 2, "n2"],
  ["A filtered page ends after 10,000 examined names", "/stored?sworm=S&type=None", 10_001, 0, "n9999"],
  ["A search returns at most 500 names", "/find?limit=999", 600, 500, undefined],
  ["A search returns 100 names by default", "/find", 600, 100, undefined]
])("%s", async (_, url, count, length, cursor) => {
  const { names, next } = await get(url, count)
  expect([names.length, next]).toEqual([length, cursor])
})

it("A count ignores the limit, and lists no names", async () => {
  expect(await get("/stored?sworm=S&type=Cart&count=true&limit=2", 9)).toEqual({ names: [], count: 5 })
})

it("A collection has another page only if more than 25 entries remain", async () => {
  for (const count of [25, 26]) {
    const { entries, hasMore } = await get("/contents?sworm=S&name=a", count)
    expect([entries.length, hasMore]).toEqual([25, count === 26])
  }
})
