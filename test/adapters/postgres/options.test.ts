import { expect, it } from "@effect/vitest"
import { pollMsOf, requestMsOf } from "../../../adapters/postgres/Options.ts"

it("the request timeout defaults to a quarter of the lease, and to at most two seconds", () => {
  expect([{ leaseTtl: 4000 }, { leaseTtl: 60_000 }, { requestTimeout: 9000 }].map(requestMsOf)).toEqual([
    1000,
    2000,
    9000
  ])
})

it("the poll interval defaults to 100 ms", () => {
  expect([pollMsOf({}), pollMsOf({ pollInterval: "1 second" })]).toEqual([100, 1000])
})
