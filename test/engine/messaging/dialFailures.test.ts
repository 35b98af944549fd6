import { expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { DialFailures } from "../../../src/messaging/transport/dialFailures.ts"
import { stub } from "../../support/stubs.ts"

it("a lasting failure is logged once for each reason, until a dial succeeds", () => {
  let nowMs = 0
  const loggedAtMs: Array<number> = []
  const logger = Logger.layer([Logger.make(() => loggedAtMs.push(nowMs))])
  const failures = new DialFailures(() => nowMs)
  const failAt = (reason: string, ...timesMs: Array<number>) => {
    for (nowMs of timesMs) {
      Effect.runSync(Effect.provide(failures.failed(stub({ address: "b", reason }), 10, ""), logger))
    }
  }
  failAt("Unreachable", 0, 9, 10, 11)
  failAt("Rejected", 12, 13)
  failures.reached("b")
  failAt("Unreachable", 20, 30)
  expect(loggedAtMs).toEqual([10, 12, 30])
})
