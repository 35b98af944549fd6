import { expect, it } from "@effect/vitest"
import { isClusterWhole, isUnknownBoot, mayReturn } from "../../../../src/kinds/formerHolders.ts"
import type { Core } from "../../../../src/node/core.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { stub } from "../../../support/stubs.ts"

const membersOf = (member: object) =>
  stub<Core["parts"]["members"]>({ member: () => member, everyone: () => [{ status: "alive" }, member] })

it("only a dead node that has neither restarted nor been evicted may return", () => {
  expect(
    [{}, { boot: 2 }, { forgotten: true }, { status: "left" }].map((fields) =>
      mayReturn(membersOf({ status: "dead", boot: 1, ...fields }), sectionId("a", 1))
    )
  ).toEqual([true, false, false, false])
})

it("only a later boot of a member is unknown", () => {
  expect([1, 2, 3].map((boot) => isUnknownBoot(membersOf({ boot: 2 }), sectionId("a", boot)))).toEqual([
    false,
    false,
    true
  ])
})

it("a cluster with a suspected or dead member isn't whole", () => {
  expect(["alive", "left", "suspect", "dead"].filter((status) => isClusterWhole(membersOf({ status })))).toEqual([
    "alive",
    "left"
  ])
})
