// Nightly only.
// A node with ten times the calls that it can handle refuses the rest at once, and remains a member.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { same, seeEachOther, start, timeout_ms } from "./harness.ts"

const MS = 2
const FOR_MS = 4000

describe("a node that gets ten times as many calls as it can handle", () => {
  it.live("rejects the excess, is not declared dead, and recovers by itself", () =>
    Effect.gen(function* () {
      const busy = yield* start(same, { id: "busy" })
      const others = [
        yield* start(same, { id: "one", join: [busy.address()] }),
        yield* start(same, { id: "two", join: [busy.address()] })
      ]
      yield* seeEachOther([busy, ...others])
      const borne = yield* Effect.forEach(
        others,
        (node) => node.ask("burden", { on: "busy", perSecond: 10 * 1000 / MS / others.length, ms: MS, forMs: FOR_MS }),
        { concurrency: "unbounded" }
      )
      // either of the two nodes may get all of the answers
      const total = (outcome: string): number => borne.reduce((sum, counts) => sum + (counts[outcome] ?? 0), 0)
      assert.isAbove(total("answered"), 0)
      assert.isAbove(total("overloaded"), total("answered"))
      // a stall of the machine makes accepted calls late: `inboundQueue.test.ts` checks in virtual time that nothing
      // else does
      assert.includeMembers(["answered", "overloaded", "Timeout"], borne.flatMap(Object.keys))
      assert.match(busy.warnings().join("\n"), /\d+ calls were refused/)
      for (const node of [busy, ...others]) {
        const changes = yield* node.ask("changes", {})
        assert.deepStrictEqual(changes.filter(({ status }) => status === "dead"), [])
      }
      const after = yield* others[0]!.ask("burden", { on: "busy", perSecond: 100, ms: 0, forMs: 500 })
      assert.deepStrictEqual(Object.keys(after), ["answered"])
    }), timeout_ms)
})
