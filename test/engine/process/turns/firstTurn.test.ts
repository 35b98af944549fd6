/** Tests the commit of a group change during a turn of a process that has stored nothing yet. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { add, addInPlace, type Call, die, openLists, sleep, type Step } from "./lists.ts"

const NEW = "new@a"
const join: Step = (_, sworm) => sworm.join("group", NEW)

const open = async () => {
  const lists = await openLists({ snapshot: "eachCall" })
  await lists.cluster.get("a", (sworm) => sworm.register(NEW, lists.List, {}))
  const readLater: Call = (sworm) => Effect.delay(sworm.client(lists.List, NEW).Read(), 500)
  return { ...lists, readLater }
}

it("a read sees no change of a first turn that joins a group and later crashes", async () => {
  const { burst, readLater, to } = await open()
  const outcomes = await burst("a", to(NEW, add("lost"), join, sleep(1000), die), readLater, to(NEW))
  expect(outcomes).toEqual(["Crashed", "", ""])
})

it("a read sees no change that an interrupted first turn has made in place", async () => {
  const { burst, readLater, to } = await open()
  await burst("a", to(NEW, addInPlace("lost"), () => Effect.interrupt))
  expect(await burst("a", to(NEW, join, sleep(1000)), readLater)).toEqual(["", ""])
})
