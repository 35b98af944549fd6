import { expect, it } from "@effect/vitest"
import { UndecodableNames } from "../../../src/supervisor/undecodableNames.ts"
import type { NameSlot } from "../../../src/node/directory/nameSlot.ts"
import { stub, times } from "../../support/stubs.ts"

it("an outage is published once, and withdrawn once when the process runs on a living node", () => {
  const written: Array<string | undefined> = []
  const names = new UndecodableNames(
    stub({
      reports: { emit: () => {} },
      parts: {
        directory: { whyNot: () => written.at(-1) },
        members: { isGone: (section: string) => section === "dead" },
        sections: { write: (_: string, why?: string) => written.push(why) }
      }
    }),
    () => {}
  )
  const slotOf = (mode: string, section: string) =>
    stub<NameSlot>({ sworm: "s", name: "p", view: { claims: [{ claim: { mode }, section }] } })
  times(2, () => names.publishStoreOutage(slotOf("live", "dead"), "down"))
  names.withdrawIfResolved(slotOf("live", "dead"))
  names.withdrawIfResolved(slotOf("released", "alive"))
  expect(written.splice(0)).toEqual(["its state is in the snapshot store, for which it waits: down"])
  times(2, () => names.withdrawIfResolved(slotOf("live", "alive")))
  expect(written).toEqual([undefined])
})
