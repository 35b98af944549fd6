import { expect, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { checkAudience, encoderOf, isSizeLimitDetail } from "../../../adapters/room/outputEncoding.ts"
import type { RoomSelf } from "../../../adapters/room/records.ts"
import { stub, times } from "../../support/stubs.ts"

const self = { ...stub<RoomSelf>({ name: "room" }), entries: { reject: Effect.die } }

/** Returns the reason for which the turn is rolled back, if it is. */
const rejectionOf = (output: Effect.Effect<unknown>): string | undefined =>
  Effect.runSync(Effect.catchDefect(Effect.as(output, undefined), (detail) => Effect.succeed(String(detail))))

it.each(["event", "signal"] as const)("The JSON of each %s may have exactly maxEventBytes bytes", (kind) => {
  const [within, beyond] = ["€€", "€€."].map((text) => rejectionOf(encoderOf(kind, Schema.String, 8)(self, text)))
  expect([within, beyond]).toEqual([undefined, expect.stringContaining("has 9 bytes, and maxEventBytes allows 8")])
  expect([beyond!, `secret: ${beyond}`, `${beyond} "secret"`].map(isSizeLimitDetail)).toEqual([true, false, false])
})

it("An event and both of its lists of receivers may have 128 KiB, with nine bytes for each id", () => {
  const audience = { to: times(600, (id) => id), except: times(400, (id) => id) }
  const [within, beyond] = [0, 1].map((excess) =>
    rejectionOf(checkAudience(self, "event", "x".repeat(128 * 1024 - 9000 + excess), audience))
  )
  expect([within, isSizeLimitDetail(beyond!)]).toEqual([undefined, true])
})

it.each([{ to: [1, 1.5] }, { to: [1], except: [2, 2 ** 53] }])("The audience %j has an invalid id", (audience) => {
  expect(rejectionOf(checkAudience(self, "signal", "1", audience))).toContain("which are integers")
})
