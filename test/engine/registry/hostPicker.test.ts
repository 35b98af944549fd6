import { expect, it } from "@effect/vitest"
import { HostPicker } from "../../../src/registry/hostPicker.ts"
import { stub, times } from "../../support/stubs.ts"

it.each([
  [0, false, "T", "no node hosts"],
  [1, false, "T", "its quorum is 2"],
  [2, false, "T", "too few of its nodes"],
  [2, true, "Missing", "has the process type"],
  [2, true, "T", "placement picks none"]
])("with %i hosts, quorum %s and type %s, the reason is: %s", (count, holds, type, reason) => {
  const picker = new HostPicker(
    stub({
      hosts: { of: (_: string, wanted = "T") => wanted === "T" ? times(count, String) : [] },
      quorum: { holds: () => holds },
      parts: { requests: { answer: () => {} }, processes: { hosted: () => ({ placement: { quorum: 2 } }) } }
    })
  )
  expect(picker.whyNoHost("s", "one", type)).toContain(reason)
})
