// The size limits of stored values, and of what a timeline shows.
import { expect, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { NOT_STARTED } from "../../../adapters/workflow/execution.ts"
import { decodeEntry, encodeEntry, type JournalEntry } from "../../../adapters/workflow/journalEntries.ts"
import { stuckOutcome } from "../../../adapters/workflow/pass.ts"
import { secretsOfPayload } from "../../../adapters/workflow/secrets.ts"
import { showValue } from "../../../adapters/workflow/showValue.ts"
import { timelineOf } from "../../../adapters/workflow/timeline.ts"
import { stringify, VOID_EXIT } from "../../../adapters/workflow/valueCodecs.ts"
import { times } from "../../support/stubs.ts"

it.each([["x", 524_286], ["€", 174_762]])("A value of 512 KiB in UTF-8 is the largest (%s)", (character, count) => {
  const fits = (text: string): boolean => Effect.runSync(Effect.isSuccess(stringify(text)))
  expect([fits(character.repeat(count)), fits(`${character.repeat(count)}x`)]).toEqual([true, false])
})

it("A reason is cut to 500 characters, and never ends in half a character", () => {
  expect(stuckOutcome(`${"x".repeat(499)}🔑`).reason).toBe(`${"x".repeat(499)}\ufffd`)
})

it.each([[32, 32], [33, 1]])("A payload with %i secrets is stored with %i paths", (count, paths) => {
  const secret = Schema.Redacted(Schema.String)
  expect(secretsOfPayload(Schema.Struct(Object.fromEntries(times(count, (at) => [at, secret]))))).toHaveLength(paths)
})

it.each([[1000, undefined, 1000], [1001, undefined, 1000], [1001, "other", 1000], [1001, "p", 1001]])(
  "A value is cut to 1,000 characters unless it is requested whole (%i characters, %s requested)",
  (length, whole, shownLength) => {
    const entry = { key: "p", secrets: [], text: `"${"x".repeat(length - 2)}"` }
    const { isCut, text } = showValue(entry, { from: 0, showsValues: true, whole })!
    expect([text!.length, isCut]).toEqual([shownLength, shownLength < length])
  }
)

it.each([[{ startMs: 100 }, 100], [{ startMs: 40, secrets: [["value"]] }, 40], [{ startMs: 130 }, 100], [{
  isCompensation: true
}, undefined]])("An entry keeps the notes %j, but never starts after its end", (notes, startMs) => {
  const entry = { key: "a/1/two\nlines", atMs: 100, text: "[\n]", ...notes }
  expect(decodeEntry(encodeEntry(entry))).toEqual({ isCompensation: false, ...entry, startMs })
})

const FAILURE = '{"_tag":"Failure","cause":[]}'
const timeline = (status: "Running" | "Failed", entries: Array<JournalEntry>, from = 0) =>
  timelineOf({ state: { ...NOT_STARTED, status }, entries, running: new Map(), pending: new Map() }, {
    from,
    showsValues: false
  })

it("A timeline has pages of 100 steps, in the order of their starts", () => {
  const entries = times(150, (at) => ({ key: `a/1/${149 - at}`, startMs: 149 - at, atMs: 200 + at, text: VOID_EXIT }))
  const pages = [0, 100].map((from) => timeline("Running", entries, from))
  expect(pages.map(({ count, steps }) => [count, steps.length])).toEqual([[150, 100], [150, 50]])
  expect(pages.flatMap(({ steps }) => steps.map(({ name }) => name))).toEqual(times(150, String))
})

it("A step counts all its attempts, and shows the last 20", () => {
  const entries = times(25, (at) => ({ key: `a/${at + 1}/pay`, startMs: at, atMs: at + 1, text: FAILURE }))
  expect(timeline("Running", entries).steps)
    .toMatchObject([{ attempts: 25, startMs: 0, endMs: 25, lastAttempts: times(20, (at) => ({ startMs: at + 5 })) }])
})

it.each([["Failed", "a/1/", FAILURE, "234"], ["Running", "b/d/", "null", "012"]] as const)(
  "The current steps are the last three failures, or else the first three waits (%s)",
  (status, prefix, text, names) => {
    const entries = times(5, (at) => ({ key: prefix + at, atMs: at + 1, text }))
    const pending = new Map(times(5, (at) => [`d/${at}`, undefined]))
    const source = { state: { ...NOT_STARTED, status }, entries, running: new Map(), pending }
    expect(timelineOf(source, { from: 0, showsValues: false }).current.map(({ name }) => name).join("")).toBe(names)
  }
)
