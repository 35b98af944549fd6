import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { UnreachableStates } from "../../../src/replicas/unreachableStates.ts"
import { sectionId } from "../../../src/protocol/rules/ids.ts"
import { stub, timeParts, times } from "../../support/stubs.ts"

it.effect.each([
  { boot: 1, lost: [] },
  { boot: 2, lost: ["StateLost", "StateLost"] }
])(
  "each time the holder of unreachable states returns with boot $boot, $lost follows",
  ({ boot, lost }) =>
    Effect.gen(function* () {
      let member: { id: string; boot: number; status: string }
      const tags: Array<string> = []
      const members = { member: () => member, view: () => ({ present: member.status === "alive" ? [member] : [] }) }
      const states = new UnreachableStates(
        stub({
          parts: { ...yield* timeParts, members },
          reports: { emit: ({ _tag }: { _tag: string }) => tags.push(_tag) }
        })
      )
      for (let round = 0; round < 2; round++) {
        member = { id: "a", boot: 1, status: "dead" }
        times(2, () => states.report(stub({}), [sectionId("a", 1)]))
        yield* TestClock.adjust(3000)
        expect(tags.splice(0)).toEqual(["StateUnreachable", "StateUnreachable"])
        member = { id: "a", boot, status: "alive" }
        yield* TestClock.adjust(2000)
        expect(tags.splice(0)).toEqual(lost)
      }
    })
)
