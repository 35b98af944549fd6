import { expect, it } from "@effect/vitest"
import { whyHostsDropSends } from "../../../../src/node/placement/durableHosts.ts"
import { withSendsSuffix } from "../../../../src/protocol/rules/claimExtras.ts"
import { stub } from "../../../support/stubs.ts"

it("stored sends are an obstacle only if other hosts exist, and none of them has durable names", () => {
  const why = (hasSends: boolean, ids: Array<string>, excludedId?: string) =>
    whyHostsDropSends(
      stub({ of: () => ids.map((id) => ({ id, section: id })) }),
      stub({
        firstClaim: () => ({ extras: { hasSends } }),
        offer: (_: string, id: string) => ({ types: id === "durable" ? ["T", withSendsSuffix("T")] : ["T"] })
      }),
      "s",
      "p",
      excludedId
    )
  expect(why(true, ["plain", "durable"], "durable")).toContain("would erase")
  expect([why(true, ["plain", "durable"]), why(true, []), why(false, ["plain"])]).toEqual([
    undefined,
    undefined,
    undefined
  ])
})
