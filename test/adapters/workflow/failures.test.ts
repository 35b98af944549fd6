import { expect, it } from "@effect/vitest"
import { Exit } from "effect"
import { nameError, PassFailures } from "../../../adapters/workflow/failures.ts"

it.each<[unknown, string]>([[null, "null"], [new TypeError("x"), "TypeError: x"], [{
  _tag: "Late",
  name: "ann",
  message: ""
}, "Late"], [{ card: 1 }, "an object"]])(
  "An error is named without its other fields (%#)",
  (error, text) => expect(nameError(error)).toBe(text)
)

type Outcome = Exit.Exit<unknown, unknown>
const [success, failure, defect] = [Exit.void, Exit.fail("declared"), Exit.die("bug")]

it.each<[reason: string, attempts: Array<Outcome>, isCompensation: boolean, body: Outcome, result: Outcome]>([
  ["", [failure], false, failure, failure],
  ["it has died: bug", [defect, success], false, defect, defect],
  ['its activity "Pay" has died: bug', [defect], false, defect, defect],
  ['its compensation "Pay" has failed; it has died: bug', [failure], true, defect, defect],
  ['its finalizer "Pay" has failed: bug', [defect], true, success, defect],
  ["a compensation has died: bug", [], false, failure, defect]
])("The latest attempts decide the reason: %s", (reason, attempts, isCompensation, body, result) => {
  const failures = new PassFailures()
  attempts.forEach((exit, attempt) => failures.noteStepExit(`a/${attempt}/Pay`, exit, isCompensation))
  failures.bodyExit = body
  expect(failures.reasonFor(result)).toBe(reason)
})
