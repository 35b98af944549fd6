import { assert, it } from "@effect/vitest"
import * as today from "../../../src/protocol/rules/durableNames.ts"
import { importReleased } from "../version.ts"

it("release 9e2a6c6 reads a name's record that has a lease renewal", async () => {
  const old = await importReleased<typeof today>("9e2a6c6", "src/protocol/rules/durableNames.js")
  for (const forcedEndMs of [undefined, 5000]) {
    const record = { epoch: 3, holder: "a", claim: undefined, ended: [{ registration: "r", atMs: 7 }], forcedEndMs }
    const bytes = today.encodeDurableName({ ...record, renewedMs: 9000 })
    assert.strictEqual(today.decodeDurableName(bytes).renewedMs, 9000)
    assert.deepStrictEqual(old.decodeDurableName(bytes), { ...record, forcedEndMs: forcedEndMs ?? 0 })
  }
})
