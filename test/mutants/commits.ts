/** A fault for each of the seven rules of commits. */
import { edit, type Mutant } from "./mutant.ts"

const rules = "test/engine/storage/commit/rules.long.test.ts"

export const commitMutants: ReadonlyArray<Mutant> = [
  {
    id: "commit-by-epoch",
    what: "a higher epoch replaces a row that its writer has not read",
    rule: "commits: 1",
    edits: edit(
      "src/storage/snapshots/rowStore.ts",
      "epoch: version,",
      "epoch: this.#change.snapshot.epoch * 1000 + version,"
    ),
    test: [rules, "one that its instance has read"]
  },
  {
    id: "order-not-committed",
    what: "metadata, groups and aliases pass by the row",
    rule: "commits: 2",
    edits: edit("src/registry/registrationChanges.ts", "isPendingChange(change) && ", "false && "),
    test: [rules, "setMetadata, join, alias"]
  },
  {
    id: "outdated-end-holds",
    what: "an outdated copy ends its name although the store has refused that",
    rule: "commits: 3",
    edits: edit(
      "src/process/lifecycle/selfDeletion.ts",
      "Effect.map(settled, (outcome) => outcome === STORED)",
      "Effect.as(settled, true)"
    ),
    test: [rules, "a process is not deleted if the `run`"]
  },
  {
    id: "own-commit-unknown",
    what: "a copy takes its commit for another's if the answer was lost",
    rule: "commits: 4",
    edits: edit("src/model/rows/rowCursor.ts", "this.#writerId === undefined ? origin", "true ? origin"),
    test: [rules, "response is lost is acknowledged"]
  },
  {
    id: "merging-type-cached",
    what: "a type with `resolveConflict` takes the row instead of merging it",
    rule: "commits: 5",
    edits: edit("src/storage/snapshots/storeSharing.ts", " && implementation?.resolveConflict === undefined", ""),
    test: [rules, "an outdated instance loads or"]
  },
  {
    id: "lost-ticket-stays",
    what: "a node goes on announcing a ticket that its store has lost",
    rule: "commits: 3",
    edits: edit("src/storage/snapshots/storeSharing.ts", "return this.#draw()", "return Effect.void"),
    test: ["test/engine/storage/snapshots/lostTickets.test.ts", "its lost marker in the store"]
  },
  {
    id: "missing-row-ends",
    what: "a missing row counts as the end of its name",
    rule: "commits: 6",
    edits: edit(
      "src/storage/commit/rowWriter.ts",
      "const hasChangeByOtherInstance =",
      "if (row === undefined) outdated.deletedElsewhere(process)\nconst hasChangeByOtherInstance ="
    ),
    test: [rules, "the store records its deletion"]
  },
  {
    id: "lower-epoch-goes-first",
    what: "a copy overtakes a higher epoch that is still writing",
    rule: "commits: 7",
    edits: edit("src/protocol/rules/rows.ts", 'return "yield"', "return instance.resolution"),
    test: [rules, "the other has stopped writing"]
  }
]
