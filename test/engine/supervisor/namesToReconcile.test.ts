import { expect, it } from "@effect/vitest"
import { NamesToReconcile } from "../../../src/supervisor/namesToReconcile.ts"
import type { NameSlot } from "../../../src/node/directory/nameSlot.ts"
import { stub } from "../../support/stubs.ts"

it.each([{ claim: { mode: "released" } }, { claim: { mode: "live", extras: { aliases: ["other"] } } }, {
  claim: { mode: "live" },
  tombstone: {}
}])("a name with the entry %j is checked until it has a plain live claim", (only) => {
  const names = new NamesToReconcile(
    stub({
      parts: {
        node: {},
        processes: { get: () => ({ status: "running" }) },
        sections: { replica: { sections: () => [] } }
      }
    })
  )
  const slot = stub<NameSlot>({ only, entryOf: () => only })
  names.update(slot)
  expect([...names.slots()]).toEqual([slot])
  names.update(Object.assign(slot, { only: { claim: { mode: "live", extras: { aliases: [], replicas: {} } } } }))
  expect([...names.slots()]).toEqual([])
})
