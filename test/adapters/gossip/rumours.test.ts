import { expect, it } from "@effect/vitest"
import { Rumours } from "../../../adapters/gossip/swim/rumours.ts"
import { stub, times } from "../../support/stubs.ts"

type Member = ReturnType<Rumours["pick"]>[number]

const membersOf = (count: number, status = "alive") =>
  new Map(times(count, (id) => [`${id}`, stub<Member>({ id: `${id}`, status })] as const))

it.each([[3, 4], [4, 6], [8, 8]])("among %i members, the latest update is sent %i times", (count, sends) => {
  const rumours = new Rumours(2)
  rumours.enqueue("1")
  rumours.pick(membersOf(count), "0")
  rumours.enqueue("1")
  expect(times(20, () => rumours.pick(membersOf(count), "0")).flat().length).toEqual(sends)
})

it("a message carries the 16 updates that were sent least often", () => {
  const rumours = new Rumours(2)
  times(18, (id) => rumours.enqueue(`${id}`))
  expect(rumours.pick(membersOf(18), "0").length).toEqual(16)
  expect(rumours.pick(membersOf(18), "0").slice(0, 3).map(({ id }) => id)).toEqual(["16", "17", "0"])
})

it("a suspected target always gets its own entry", () => {
  expect(new Rumours(2).pick(membersOf(3, "suspect"), "1")).toEqual([{ id: "1", status: "suspect" }])
})
