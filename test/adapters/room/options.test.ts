import { expect, it } from "@effect/vitest"
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { settingsOf } from "../../../adapters/room/options.ts"

const settingsWith = (options: object) =>
  settingsOf("Chat", { join: Rpc.make("Join"), event: Schema.String, ...options })

it.each(
  [
    ["maxConnections", 10_000, undefined],
    ["maxEventBytes", 120 * 1024, 120 * 1024],
    ["maxPresenceBytes", 2048, undefined],
    ["maxReplayEvents", 1000, 5000],
    ["maxReplayBytes", 256 * 1024, 4096 * 1024],
    ["maxLagBytes", 4096 * 1024, undefined]
  ] as const
)("%s is a positive integer with the default %i and the maximum %s", (option, defaultValue, maximum) => {
  expect(settingsWith({})[option]).toBe(defaultValue)
  for (const value of [1, maximum ?? 2 ** 40]) expect(settingsWith({ [option]: value })[option]).toBe(value)
  for (const value of [0, 1.5, (maximum ?? Infinity) + 1]) {
    expect(() => settingsWith({ [option]: value })).toThrow(option)
  }
})

it("The grace period is finite, at least a second, and 30 seconds by default", () => {
  expect([undefined, "1 second"].map((grace) => settingsWith({ grace }).graceMs)).toEqual([30_000, 1000])
  for (const grace of [999, Infinity]) expect(() => settingsWith({ grace })).toThrow("grace")
})
