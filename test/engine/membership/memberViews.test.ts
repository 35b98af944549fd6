import { expect, it } from "@effect/vitest"
import { MemberViews, viewOf } from "../../../src/membership/memberViews.ts"
import { stub, times } from "../../support/stubs.ts"

const member = (id: string, fields = {}) =>
  stub<Parameters<typeof viewOf>[0][number]>({ id, boot: 1, status: "alive", synced: true, ...fields })

it("the active members are synced, aren't leaving, and are sorted by id", () => {
  const { active } = viewOf([
    member("d", { status: "suspect" }),
    member("c", { synced: false }),
    member("b", { status: "leaving" }),
    member("a")
  ])
  expect(active.map(({ id }) => id)).toEqual(["a", "d"])
})

it("the last eight distinct views are kept for the grace period", () => {
  let nowMs = 0
  const views = new MemberViews([], 100, () => nowMs)
  const previousBoots = () => views.previous.map(({ active }) => active[0]?.boot)
  for (nowMs = 1; nowMs <= 10; nowMs++) times(2, () => views.change([member("a", { boot: nowMs })]))
  expect(previousBoots()).toEqual([9, 8, 7, 6, 5, 4, 3, 2])
  nowMs = 109
  expect(previousBoots()).toEqual([9, 8])
})
