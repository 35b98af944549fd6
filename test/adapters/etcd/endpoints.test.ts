import { expect, it } from "@effect/vitest"
import { Endpoints } from "../../../adapters/etcd/endpoints.ts"

it("requests move to the next endpoint only when the current endpoint fails", () => {
  const endpoints = new Endpoints(["a", "b", "c"])
  for (const [failed, current] of [["a", "b"], ["b", "c"], ["a", "c"], ["c", "a"]] as const) {
    endpoints.failed(failed)
    expect(endpoints.current).toEqual(current)
  }
  endpoints.succeeded("c")
  expect(endpoints.current).toEqual("c")
})
