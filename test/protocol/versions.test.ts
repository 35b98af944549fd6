import { describe, expect, it } from "vitest"
import { haveCommonVersion, isVersionMismatch, versionMismatchReason } from "../../src/protocol/rules/versions.ts"

describe("[U4] versions of the protocol", () => {
  it.each(
    [
      [[1, 1], [1, 1], true],
      [[1, 1], [1, 3], true],
      [[1, 2], [2, 3], true],
      [[1, 4], [2, 3], true],
      [[1, 1], [2, 3], false],
      [[4, 4], [1, 3], false]
    ] as const
  )("%j and %j have a version in common: %s", ([a, b], [c, d], isCommon) => {
    const [one, other] = [{ oldest: a, newest: b }, { oldest: c, newest: d }]
    expect([haveCommonVersion(one, other), haveCommonVersion(other, one)]).toEqual([isCommon, isCommon])
  })

  it("a rejection is recognized, and fits into the 123 bytes of a close frame", () => {
    const reason = versionMismatchReason({ oldest: 1, newest: 7 }, { oldest: 8, newest: 8 })
    expect([isVersionMismatch(reason), isVersionMismatch("no handshake in time")]).toEqual([true, false])
    expect(reason.length).toBeLessThanOrEqual(123)
  })
})
