import { expect, it } from "vitest"
import { PendingSet } from "../../../src/util/concurrency/pendingSet.ts"

it("takes the matching items once, in their order, and leaves the others", () => {
  const set = new PendingSet<number>()
  for (const item of [3, 1, 4, 1, 6]) set.add(item)
  const taken: Array<number> = []
  set.takeEach((item) => item > 2, (item) => taken.push(item))
  expect([taken, set.takeAll(), set.takeAll()]).toEqual([[3, 4, 6], [1, 1], []])
})

it("removes only the insertion that is undone, also while items are being taken", () => {
  const set = new PendingSet<string>()
  const removeFirst = set.add("a")
  set.add("a")
  const removeLast = set.add("b")
  removeFirst()
  removeFirst()
  const taken: Array<string> = []
  set.takeEach(() => true, (item) => {
    taken.push(item)
    removeLast()
  })
  expect(taken).toEqual(["a"])
})
