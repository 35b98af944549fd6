/** Mutants of inboxes, and one of projections, that their shared fault storm must catch. */
import { edit, type Mutant } from "./mutant.ts"

const test = ["test/adapters/inbox/storm.long.test.ts", "after the fault storm"] as const

export const inboxMutants: ReadonlyArray<Mutant> = [
  {
    id: "inbox-returns-wrong-message",
    what: "an inbox takes its oldest ended send for the returned one, although earlier sends have receipts",
    rule: "inboxes",
    edits: edit("adapters/inbox/inboxTurn.ts", "ended.pop()", "ended.shift()"),
    test
  },
  {
    id: "inbox-forgets-sending-id",
    what: "an inbox doesn't recognize the id of a message that is being delivered",
    rule: "inboxes",
    edits: edit("adapters/inbox/storedMessages.ts", "other.id === id", "other.id === undefined"),
    test
  },
  {
    id: "projection-forgets-failed-write",
    what: "a projection's writer removes the markers of rows that it could not write during an outage",
    rule: "projections",
    edits: edit("src/storage/projections/markerDrain.ts", "page.filter(({ name }) => written.has(name))", "page"),
    test
  }
]
