import { expect, it } from "@effect/vitest"
import { WriteLog } from "../../src/protocol/table/writeLog.ts"
import { times } from "../support/stubs.ts"

it("the log yields the remaining writes after a version, across trimmed and emptied blocks", () => {
  const [log, versions] = [new WriteLog<number>(), times(2100, (index) => index + 1)]
  const isKept = (version: number) => version > 2048 || (version <= 1024 && version % 8 === 0)
  for (const version of versions) log.push(version, version)
  for (const version of versions) if (!isKept(version)) times(2, () => log.drop(version))
  for (const after of [0, 8, 1023, 1024, 2049, 2100]) {
    expect([...log.since(after)]).toEqual(versions.slice(after).filter(isKept))
  }
  log.replace(2100, -1)
  expect([...log.since(2098)]).toEqual([2099, -1])
})
