import { expect, it } from "@effect/vitest"
import { Ref } from "effect"
import { Followers } from "../../../src/process/followers.ts"
import { stub } from "../../support/stubs.ts"

it("followers see no state that is unfinished, or that an atomic process hasn't stored", () => {
  const shown = (fields: object) =>
    new Followers(
      stub({
        status: "running",
        isFree: true,
        image: { watchState: () => {} },
        state: Ref.makeUnsafe("current"),
        snapshots: { isStoredInEpoch: true, lastState: "stored" },
        ...fields
      })
    ).shownState()?.()
  expect([shown({}), shown({ isAtomic: true, isFree: false })]).toEqual(["current", "stored"])
  const hidden = [{ status: "starting" }, { status: "prepared" }, { status: "restarting" }, { isFree: false }, {
    image: { awaitsInit: true }
  }, { isAtomic: true, snapshots: { lastState: "old" } }]
  expect(hidden.filter(shown)).toEqual([])
})
