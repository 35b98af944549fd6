import { expect, it } from "@effect/vitest"
import { ColdNameHolder, RecentHolders } from "../../../../src/node/directory/recentHolders.ts"
import { times } from "../../../support/stubs.ts"

it("every fourth location is cached under its sworm, until it is deleted", () => {
  const [cache, names] = [new RecentHolders(), times(8, String)]
  for (const sworm of "st") for (const name of names) cache.offer(sworm, new ColdNameHolder(sworm, name, "n", 1, 1))
  cache.delete("s", "4")
  expect(["s", "t", "u"].map((sworm) => names.filter((name) => cache.get(sworm, name)))).toEqual([
    ["0"],
    ["0", "4"],
    []
  ])
})
