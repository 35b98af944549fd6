import { expect, it } from "@effect/vitest"
import { SortedKeys } from "../../../src/model/rows/sortedKeys.ts"
import { times } from "../../support/stubs.ts"

it.each([
  [{ limit: 2 }, ["a", "b"]],
  [{ after: "b", limit: 2 }, ["b1", "b2"]],
  [{ prefix: "b", after: "a", limit: 9 }, ["b", "b1", "b2"]],
  [{ prefix: "b", after: "b1", limit: 9 }, ["b2"]],
  [{ after: "c", limit: 9 }, ["\uffff", "😀"]]
])("the page %j is in UTF-8 order", (page, expected) => {
  const keys = new SortedKeys()
  for (const key of ["😀", "b2", "b", "a", "\uffff", "b1", "b", "a1"]) keys.add(key)
  times(2, () => keys.delete("a1"))
  expect(keys.page(page)).toEqual(expected)
})

it("ranges span leaves in both directions", () => {
  const [keys, all] = [new SortedKeys(), times(1600, (index) => `${1000 + index}`)]
  for (const key of all) keys.add(key)
  expect([...keys.between("1100", "2500")]).toEqual(all.slice(100, 1500))
  expect([...keys.between("1100", "2500", true)]).toEqual(all.slice(100, 1500).reverse())
  for (const key of all) keys.delete(key)
  expect(keys.isEmpty).toEqual(true)
})
