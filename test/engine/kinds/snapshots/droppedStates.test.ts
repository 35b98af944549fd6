import { expect, it } from "@effect/vitest"
import { reportDropped } from "../../../../src/replicas/droppedStates.ts"
import type { Core } from "../../../../src/node/core.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { stub, times } from "../../../support/stubs.ts"

it("a conflict reports the losing state, unless that state is the same", () => {
  const reportsOf = ({ continuity = 1, everyMs = 0, state = "theirs" }) => {
    const details: Array<string> = []
    const core = stub<Core>({
      parts: { node: {} },
      reports: { emit: ({ detail }: { detail: string }) => details.push(detail) }
    })
    const theirs = { section: sectionId("b", 1), continuity, state }
    reportDropped(core, stub({ type: { hasState: true, options: { snapshot: { everyMs } } } }), [
      stub({ section: sectionId("a", 1), continuity: 1, state: "mine" }),
      stub(theirs)
    ], stub(theirs))
    return details
  }
  expect([{ state: "mine" }, { continuity: 2, state: "mine" }].flatMap(reportsOf)).toEqual([])
  expect([{ continuity: 2 }, { everyMs: 1 }, {}].flatMap(reportsOf)).toEqual(
    times(3, () => expect.stringContaining(`from "b" is kept, and replaces the state from "a"`))
  )
})
