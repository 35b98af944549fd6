// A receiver that has forgotten a sender takes no delivery of it for new.
import { assert, it } from "vitest"
import {
  EMPTY_LEDGER,
  isNew,
  type Ledger,
  ticketOf,
  withoutRecords,
  withRecord
} from "../../src/protocol/rules/sends.ts"

const handled = (ledger: Ledger, number: number): Ledger =>
  withRecord(ledger, { sworm: "Bank", name: "ada", life: "1/a/1", number, to: "bo", refusal: undefined })

it("a ticket ends when a record is forgotten that is older, and has got a send since", () => {
  const before = handled(EMPTY_LEDGER, 1)
  const proof = { continuity: 1, ticket: ticketOf(before) }
  assert.isTrue(isNew(withoutRecords(before, () => true), 1, 1, proof))
  assert.isFalse(isNew(withoutRecords(handled(before, 2), () => true), 1, 2, proof))
})
