import { expect, it } from "@effect/vitest"
import { inboxObstacles } from "../../../adapters/observe/inboxScan.ts"

it.each([[{ lagMs: 60_000 }, []], [{ lagMs: 60_001 }, ["late message"]], [{ deadLetters: 1 }, ["dead letter"]], [{
  failing: 1
}, ["failing message"]]])("An inbox with %j has the problems %j", (fields, kinds) => {
  expect(inboxObstacles([{ inbox: "a", deadLetters: 0, failing: 0, lagMs: 0, ...fields }]).map(({ kind }) => kind))
    .toEqual(kinds)
})
