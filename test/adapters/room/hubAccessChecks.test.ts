import { expect, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { SwormError } from "@sworm/sworm"
import { recheckMembers } from "../../../adapters/room/hubAccessChecks.ts"

const failure = (reason: SwormError.CallError["reason"], mayHaveRun: boolean) =>
  Effect.fail(new SwormError.CallError({ name: "a", reason, detail: "", mayHaveRun }))

it.each<[string, boolean, Effect.Effect<string, unknown>]>([
  ["the same user", false, Effect.succeed("ann")],
  ["another user", true, Effect.succeed("bob")],
  ["a denial", true, Effect.fail("denied")],
  ["a middleware that dies", true, failure("Crashed", true)],
  ["a paused room", false, failure("Crashed", false)],
  ["a timeout", false, failure("Timeout", true)]
])("A check that finds %s ends the stream: %s", (_, isEnded, owner) => {
  const stream = { headers: {}, recheck: vi.fn(() => Effect.void) }
  const member = { owner: "ann", end: vi.fn(), enterRequest: (run: () => unknown) => run(), stream }
  Effect.runSync(recheckMembers("a", { "~Owner": () => owner } as never, { owner: {} } as never, [member as never]))
  expect(member.stream.recheck).toHaveBeenCalledOnce()
  expect(member.end).toHaveBeenCalledTimes(Number(isEnded))
})
