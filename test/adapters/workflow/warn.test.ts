import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { warn } from "../../../adapters/workflow/warn.ts"
import { logged } from "../../support/logged.ts"

it("A warning escapes every control character, and keeps other text", () => {
  const { effect, lines } = logged(warn("é😀\n\n\u001b\u2028\u202e\u2066\ud800"))
  Effect.runSync(effect)
  expect(lines).toEqual(["é😀\\n\\n\\u001b\\u2028\\u202e\\u2066\\ud800"])
})
