import { assert, describe, it } from "vitest"
import { commonVersion, versionsText } from "../../src/protocol/rules/versions.ts"

describe("[U4] versions of the protocol", () => {
  const cases = [
    [[1, 1], [1, 1], 1],
    [[1, 1], [1, 3], 1],
    [[1, 2], [2, 3], 2],
    [[1, 4], [2, 3], 3],
    [[1, 1], [2, 3], undefined],
    [[4, 4], [1, 3], undefined]
  ] as const
  for (const [[a, b], [c, d], common] of cases) {
    const [one, other] = [{ oldest: a, newest: b }, { oldest: c, newest: d }]
    it(`${versionsText(one)} and ${versionsText(other)} have in common: ${common ?? "none"}`, () => {
      assert.strictEqual(commonVersion(one, other), common)
      assert.strictEqual(commonVersion(other, one), common)
    })
  }
})
