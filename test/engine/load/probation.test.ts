// Which deliveries a quarantine holds back.
import { assert, it } from "@effect/vitest"
import type { Envelope } from "../../../src/process/messages/envelope.ts"
import { attemptOfSend } from "../../../src/process/lifecycle/probation.ts"
import { EMPTY_LEDGER, withRecord } from "../../../src/durable/sends/rules.ts"

it.each([
  ["known", [7], false],
  ["known", [6, 7, 8], false],
  ["known", [8], true],
  ["other", [7], true]
])(
  "only sends that weren't handled before count towards quarantine (%s series, numbers %j, counted: %s)",
  (series, numbers, isAttempt) => {
    const [from, to] = [{ sworm: "Boxes", name: "office" }, "box"]
    const ledger = withRecord(EMPTY_LEDGER, { ...from, to, series: "known", number: 7, refusal: undefined })
    const process = { name: to, image: { parts: { ledger } } }
    const payload = { from, to, series, sends: numbers.map((number) => ({ number })) }
    const envelope = { message: { tag: "Deliver" }, payload } as Envelope
    assert.strictEqual(attemptOfSend(process, envelope, () => {}) !== undefined, isAttempt)
  }
)
