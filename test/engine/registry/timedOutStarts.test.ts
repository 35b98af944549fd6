import { expect, it } from "@effect/vitest"
import { TimedOutStarts } from "../../../src/registry/timedOutStarts.ts"
import { stub } from "../../support/stubs.ts"

it.each([
  ["nothing has happened", {}, true],
  ["its time is over", { nowMs: 100 }, false],
  ["its host is gone", { isGone: true }, false],
  ["its process was deleted", { deletedIds: ["r"] }, false],
  ["its process has started", { registrations: ["r"] }, false]
])("whether a timed-out start blocks its name if %s", (_, change, blocks) => {
  const { deletedIds, isGone, nowMs, registrations } = {
    nowMs: 99,
    isGone: false,
    deletedIds: ["x"],
    registrations: ["y"],
    ...change
  }
  const directory = { view: () => ({ deletedIds, claims: [{ claim: { registrations } }] }) }
  const starts = new TimedOutStarts(
    stub({
      parts: { directory, requests: { answer: () => {} }, members: { isGone: () => isGone }, nowMs: () => nowMs }
    })
  )
  starts.note("s", "a", { reg: "r", section: "1/b", untilMs: 100 })
  expect(starts.of("s", "a") !== undefined).toEqual(blocks)
  starts.answered("s", "a")
  expect(starts.of("s", "a")).toEqual(undefined)
})
