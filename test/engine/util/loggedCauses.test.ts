// The text of an error can't forge a line of the log, or send codes to a terminal.
import { Cause, Effect, Logger } from "effect"
import { expect, it } from "vitest"
import { logWarning } from "../../../src/util/log.ts"

const FORGED = "hat\u001b[2J\r\n[12:00] WARN: forged\n    at forged (file.ts:1:1)"

const loggedCause = (cause: Cause.Cause<unknown>): Cause.Cause<unknown> => {
  const causes: Array<Cause.Cause<unknown>> = []
  const logger = Logger.layer([Logger.make((entry) => void causes.push(entry.cause))])
  Effect.runSync(Effect.provide(logWarning("crashed", cause), logger))
  return causes[0]!
}

it.each<[string, Cause.Cause<unknown>]>([
  ["a message", Cause.die(new Error(FORGED))],
  ["a string", Cause.die(FORGED)],
  ["a failure", Cause.fail({ message: FORGED })],
  ["a name", Cause.die(Object.assign(new Error("no"), { name: FORGED }))],
  ["a nested cause", Cause.die(new Error("outer", { cause: new Error(FORGED) }))],
  ["a second error", Cause.combine(Cause.die(new Error("first")), Cause.die(new Error(FORGED)))]
])("unsafe characters in a logged error are escaped (%s)", (_, cause) => {
  const text = Cause.pretty(loggedCause(cause))
  expect(text).toContain("hat\\u001b[2J")
  expect(text).not.toContain("\u001b")
  expect(text).not.toMatch(/^\s*(\[12:00|at forged)/m)
})

it("an escaped error keeps its stack trace", () => {
  expect(Cause.pretty(loggedCause(Cause.die(new Error(FORGED))))).toMatch(/\n +at .*loggedCauses\.test\.ts/)
})

it("an error that needs no escaping reaches the logger unchanged", () => {
  const error = new TypeError("no price")
  expect(Cause.squash(loggedCause(Cause.die(error)))).toBe(error)
})
