/** Mutants of the stores in SQL, and of the PostgreSQL backend. */
import { edit, type Mutant } from "./mutant.ts"

export const databaseMutants: ReadonlyArray<Mutant> = [
  {
    id: "late-host-read",
    what: "a password with a slash is read as a port and a database",
    rule: "stores",
    edits: edit("adapters/postgres/address.ts", "if (hasLateHost) throw", "if (false) throw"),
    test: ["test/adapters/postgres/address.test.ts", "that is invalid gives"]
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
    test: ["test/engine/storage/data/sweeper.test.ts", "a cleared collection is deleted in batches"]
  },
  {
    id: "orphan-not-counted",
    what: "a session that was given up is replaced while the server still has it",
    rule: "stores",
    edits: edit("adapters/postgres/SessionSlot.ts", "this.#wasUsed = true", "this.#wasUsed = false"),
    test: ["test/adapters/postgres/slots.test.ts", "a connection slot cancels"]
  },
  {
    id: "renewal-cancelled",
    what: "a renewal that waits for a standby is cancelled",
    rule: "stores",
    edits: edit("adapters/postgres/TaggedSession.ts", "? runDetached(rows)", "? rows"),
    test: ["test/adapters/postgres/slots.test.ts", "a connection slot cancels"]
  },
  {
    id: "lost-write-runs-twice",
    what: "a transaction whose response is lost is committed a second time",
    rule: "stores",
    edits: edit("adapters/postgres/store.ts", "[...when, ...unchangedConditions]", "when"),
    test: ["test/adapters/postgres/idle.real.test.ts", "whose transaction has committed, the write"]
  },
  {
    id: "idle-session-warns",
    what: "a transaction on a session that the server has ended is not retried by the store",
    rule: "stores",
    edits: edit(
      "adapters/postgres/store.ts",
      "this.#retryWrite(transaction, seenRevision, connectionError)",
      "Effect.fail(connectionError)"
    ),
    test: ["test/adapters/postgres/idle.real.test.ts", "a node starts a process without a warning"]
  },
  {
    id: "freed-name-looks-vacant",
    what: "a wake trusts a record that another owner may have replaced since the look-up",
    rule: "stores",
    edits: edit("src/membership/strict/authority.ts", " && !mirror.mayBeFreedAfter(key, since)", ""),
    test: ["test/engine/membership/strict/claimRepair.test.ts", "is outdated if another node has freed the name"]
  },
  {
    id: "look-up-always-trusted",
    what: "a wake never reads its record again",
    rule: "stores",
    edits: edit("src/storage/names/waker.ts", "wasVacant?.() === true", "wasVacant !== undefined"),
    test: ["test/engine/storage/names/strictWakes.test.ts", "is read from the store again at the next wake"]
  },
  {
    id: "lost-owner-not-swept",
    what: "the sweep skips the names of a member that is gone",
    rule: "stores",
    edits: edit("src/membership/strict/storeBackend.ts", "authority.memberGone(memberSection)", "void memberSection"),
    test: ["test/engine/storage/names/strictWakes.test.ts", "is freed by another node"]
  },
  {
    id: "logical-reader-standby",
    what: "a reader of logical changes counts as a standby",
    rule: "stores",
    edits: edit("adapters/postgres/serverChecks.ts", "!isLogical && !BACKUP", "!BACKUP"),
    test: ["test/adapters/postgres/serverChecks.test.ts", "a server is warned about only if"]
  },
  {
    id: "lost-claim-rewritten",
    what: "a returning node writes the timers of a lost turn",
    rule: "stores",
    edits: edit("src/membership/strict/sections.ts", "isTransactional(entry?.claim) ? before : ", ""),
    test: [
      "test/engine/storage/lives/lostTurns.test.ts",
      "a returning node discards a process's first timer that the database has lost"
    ]
  },
  {
    id: "lost-end-rewritten",
    what: "a returning node writes an end that the database has lost",
    rule: "stores",
    edits: edit(
      "src/membership/strict/sections.ts",
      "?.tombstone\n    ) {\n      return true",
      "?.tombstone) {\n      return false"
    ),
    test: ["test/engine/storage/lives/lostTurns.test.ts", "deletion that the database has lost"]
  },
  {
    id: "lost-section-kept",
    what: "a node keeps entries of another that the database has lost",
    rule: "stores",
    edits: edit("src/membership/strict/storeMirror.ts", "!this.#replicaMatches(section, listed)", "false"),
    test: ["test/engine/storage/lives/lostTurns.test.ts", "writes that the database has lost"]
  },
  {
    id: "lost-timer-taken",
    what: "a process that goes back to its row keeps later timers",
    rule: "stores",
    edits: edit("src/storage/snapshots/snapshotMerger.ts", "isTaken: true, claimed", "isTaken: true"),
    test: ["test/engine/storage/lives/lostTurns.test.ts", "a running process that reloads"]
  },
  {
    id: "lost-write-refused",
    what: "a fenced write whose answer was lost is reported as refused",
    rule: "stores",
    edits: edit("adapters/postgres/fencedStore.ts", " && isSame(stored.token, token)", ""),
    test: ["test/adapters/postgres/lostResponses.test.ts", "has an unknown outcome"]
  },
  {
    id: "bad-row-fails-batch",
    what: "a row that the database refuses fails the others of its transaction",
    rule: "stores",
    edits: edit("adapters/sql/GroupCommit.ts", "isCausedByRows: isRowError(error)", "isCausedByRows: false"),
    test: ["test/adapters/sql/groupCommit.test.ts", "fails only the row that the database rejects"]
  },
  {
    id: "unknown-commit-repeated",
    what: "a transaction that may have been committed is repeated in halves",
    rule: "stores",
    edits: edit("adapters/sql/GroupCommit.ts", "isCausedByRows: isRowError(error)", "isCausedByRows: true"),
    test: ["test/adapters/sql/groupCommit.test.ts", "retries no transaction that may have been committed"]
  }
]
