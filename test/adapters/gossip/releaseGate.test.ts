import { expect, it } from "@effect/vitest"
import { makeReleaseGate } from "../../../adapters/gossip/joining/releaseGate.ts"
import { stub } from "../../support/stubs.ts"

/** Each peer is named after the verdict on its release. */
const gateOf = (synced: boolean, peers: Array<string>, arePeersSynced = true) => {
  const present = ["self", ...peers].map((id) => ({ id, synced: arePeersSynced }))
  return makeReleaseGate(
    stub<NonNullable<Parameters<typeof makeReleaseGate>[0]>>({
      isCurrent: (id: string) => id === "current",
      verdictOn: ({ id }: { id: string }) => ["older", "compatible"].find((verdict) => verdict === id)
    }),
    () =>
      stub({
        self: () => ({ id: "self", synced }),
        view: () => ({ present }),
        member: (peer: string) => present.find(({ id }) => id === peer)
      }),
    stub({ peers: () => [{ id: "visitor", visitor: {} }, { id: "stranger" }] })
  )
}

it("a node joins through a previous release only if every member is known to be compatible", () => {
  expect([[], ["older"], ["unknown"]].map((others) => gateOf(false, ["compatible", ...others]).mayJoin("compatible")))
    .toEqual([true, false, false])
})

it("an older release keeps out only the node that hasn't joined yet", () => {
  expect([false, true].map((synced) => gateOf(synced, ["older"]).outside())).toEqual([
    expect.stringContaining("older"),
    undefined
  ])
  expect([false, true].map((synced) => gateOf(true, ["older"], synced).mayJoin("older"))).toEqual([false, true])
})

it("of the peers that aren't members, visitors and nodes of this release pass", () => {
  expect(["current", "visitor", "stranger"].map(gateOf(true, []).mayJoin)).toEqual([true, true, false])
})
