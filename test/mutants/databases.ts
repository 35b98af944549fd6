/** Mutants of the stores in SQL, and of the PostgreSQL backend. */
import { edit, type Mutant } from "./mutant.ts"

export const databaseMutants: ReadonlyArray<Mutant> = [
  {
    id: "late-host-read",
    what: "a password with a slash is read as a port and a database",
    rule: "stores",
    edits: edit("adapters/postgres/address.ts", "if (hasLateHost) throw", "if (false) throw"),
    test: ["test/postgres/address.test.ts", "which shows no password"]
  },
  {
    id: "sweep-from-start",
    what: "each deletion of entries begins at the first key",
    rule: "stores",
    edits: edit(
      "src/storage/snapshots/sweeper.ts",
      "from, to: endOfPrefix(",
      "from: entryPrefix(id), to: endOfPrefix("
    ),
    test: ["test/engine/storage/data/sweeper.test.ts", "each part from the end of the last"]
  },
  {
    id: "orphan-not-counted",
    what: "a session that was given up is replaced while the server still has it",
    rule: "stores",
    edits: edit("adapters/postgres/SessionSlot.ts", "this.#wasUsed = true", "this.#wasUsed = false"),
    test: ["test/postgres/slots.test.ts", "a slot cancels no statement"]
  },
  {
    id: "renewal-cancelled",
    what: "a renewal that waits for a standby is cancelled",
    rule: "stores",
    edits: edit("adapters/postgres/TaggedSession.ts", "? detached(rows)", "? rows"),
    test: ["test/postgres/slots.test.ts", "a slot cancels no statement"]
  },
  {
    id: "logical-reader-standby",
    what: "a reader of logical changes counts as a standby",
    rule: "stores",
    edits: edit("adapters/postgres/checks.ts", "!isLogical && !BACKUP", "!BACKUP"),
    test: ["test/postgres/checks.test.ts", "a server is warned about only if"]
  },
  {
    id: "lost-write-refused",
    what: "a fenced write whose answer was lost is reported as refused",
    rule: "stores",
    edits: edit("adapters/postgres/fencedStore.ts", " && isSame(stored.token, token)", ""),
    test: ["test/postgres/lostAnswers.test.ts", "has an unknown outcome"]
  },
  {
    id: "bad-row-fails-batch",
    what: "a row that the database refuses fails the others of its transaction",
    rule: "stores",
    edits: edit("adapters/sql/GroupCommit.ts", "isOfRows: isAboutRows(error)", "isOfRows: false"),
    test: ["test/sql/groupCommit.test.ts", "fails only the row that the database refuses"]
  },
  {
    id: "unknown-commit-repeated",
    what: "a transaction that may have been committed is repeated in halves",
    rule: "stores",
    edits: edit("adapters/sql/GroupCommit.ts", "isOfRows: isAboutRows(error)", "isOfRows: true"),
    test: ["test/sql/groupCommit.test.ts", "repeats no transaction that may have been committed"]
  }
]
