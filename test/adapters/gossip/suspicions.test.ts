import { expect, it } from "@effect/vitest"
import { Suspicions } from "../../../adapters/gossip/swim/suspicions.ts"
import { stub } from "../../support/stubs.ts"

const suspect = () => {
  const suspicions = new Suspicions(stub({ suspicionMinMs: 1000, suspicionMaxMs: 5000 }))
  suspicions.begin("x", 100)
  return suspicions
}

const expectDeadline = (suspicions: Suspicions, atMs: number) => {
  expect([atMs - 1, atMs].map((nowMs) => [...suspicions.due(nowMs)].length)).toEqual([0, 1])
}

it.each([
  ["lasts longest with a single observer", "a", 9, 5100],
  ["is not shortened by the same observer twice", "aa", 9, 5100],
  ["is shortened by a second observer", "ab", 9, 3100],
  ["is shortest after three confirmations", "abcd", 9, 1100],
  ["is not shortened by a fourth confirmation", "abcde", 9, 1100],
  ["is shortest once the only helper has confirmed it", "ab", 1, 1100],
  ["is shortest if no helper could confirm it", "a", 0, 1100]
])("a suspicion %s", (_, observers, helpers, atMs) => {
  const suspicions = suspect()
  for (const observer of observers) suspicions.confirm("x", observer, helpers, 200)
  expectDeadline(suspicions, atMs)
})

it("a suspicion can be delayed and ended", () => {
  const suspicions = suspect()
  suspicions.delay(400)
  expectDeadline(suspicions, 5500)
  suspicions.end("x")
  expect([...suspicions.due(Infinity)]).toEqual([])
})

it("an observer can retract its confirmation", () => {
  const suspicions = suspect()
  for (const observer of "ab") suspicions.confirm("x", observer, 3, 200)
  suspicions.retract("x", "b")
  expect(["a", "b"].map((self) => suspicions.hasOtherObserver("x", self))).toEqual([false, true])
})

it("a confirmation keeps the time that was added for a stall of this node", () => {
  const suspicions = suspect()
  suspicions.delay(4000)
  for (const observer of "ab") suspicions.confirm("x", observer, 3, 4200)
  expectDeadline(suspicions, 7100)
})
