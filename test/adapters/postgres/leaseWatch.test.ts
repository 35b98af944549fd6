// When a node considers another node's lease expired.
import { expect, it } from "vitest"
import { LeaseWatch } from "../../../adapters/postgres/LeaseWatch.ts"

const lease = { id: "a", ttlSeconds: 10, renewed: "first" }

it("a lease's TTL runs from the response that showed its renewal until a later query is sent", () => {
  const watch = new LeaseWatch()
  expect(watch.findExpired([lease], 50_000, 53_000)).toEqual([])
  expect(watch.findExpired([lease], 62_999, 63_000)).toEqual([])
  expect(watch.findExpired([lease], 63_000, 63_001)).toEqual([lease])
})

it("a renewal restarts the TTL of its own lease only", () => {
  const watch = new LeaseWatch()
  const [renewed, other] = [{ ...lease, renewed: "second" }, { ...lease, id: "b" }]
  watch.findExpired([lease, other], 0, 0)
  expect(watch.findExpired([renewed, other], 10_000, 10_000)).toEqual([other])
  expect(watch.findExpired([renewed], 19_999, 19_999)).toEqual([])
  expect(watch.findExpired([renewed], 20_000, 20_000)).toEqual([renewed])
})

it("a lease that a poll no longer finds is forgotten", () => {
  const watch = new LeaseWatch()
  watch.findExpired([lease], 0, 0)
  watch.findExpired([], 1, 1)
  expect(watch.findExpired([lease], 10_000, 10_000)).toEqual([])
})
