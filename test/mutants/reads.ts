/** Mutants of the reading of collections. */
import { edit, type Mutant } from "./mutant.ts"

const TESTS = "test/engine/storage/data/reads.test.ts"
const LARGE = "test/engine/storage/data/largeValues.long.test.ts"
const rule = "collections"

export const readMutants: ReadonlyArray<Mutant> = [
  {
    id: "range-removes-too-many",
    what: "removeRange exceeds its limit",
    rule: "collections",
    edits: edit("src/Collection.ts", "of found.slice(0, limit)", "of found"),
    test: ["test/engine/storage/data/reads.test.ts", "removed up to a limit"]
  },
  {
    id: "range-counts-twice",
    what: "count includes the last key of a page twice",
    rule: "collections",
    edits: edit("src/Collection.ts", "keyAfter(page.at(-1)![0])", "page.at(-1)![0]"),
    test: ["test/engine/storage/data/reads.test.ts", "counted over several pages"]
  },
  {
    id: "range-ignores-misspelling",
    what: "removeRange ignores a misspelt bound",
    rule: "collections",
    edits: edit("src/Collection.ts", "if (mistake !== undefined)", "if (false)"),
    test: ["test/engine/storage/data/reads.test.ts", "misspelt bound"]
  },
  {
    id: "fallback-answers-read",
    what: "a handler with Reads answers with its fallback while the store is away",
    rule,
    edits: edit("src/process/state/collectionReaders.ts", "Effect.tap(Deferred.await(reader)),", ""),
    test: [TESTS, "fails the call with StoreUnavailable"]
  },
  {
    id: "outage-crashes-turn",
    what: "a handler that dies of a failed read crashes its process",
    rule,
    edits: edit(
      "src/process/state/processImage.ts",
      "if (this.error !== undefined) return true",
      "if (this.error !== undefined) return !Exit.hasDies(exit)"
    ),
    test: [TESTS, "fails the call with StoreUnavailable"]
  },
  {
    id: "reads-swept-generation",
    what: "a read accepts the answer of a commit that has cleared its collection",
    rule,
    edits: edit("src/process/state/processCollections.ts", " && hasSameGeneration(this.generations)", ""),
    test: [TESTS, "entries were removed is repeated"]
  },
  {
    id: "commits-starve-read",
    what: "commits overtake a repeated read again",
    rule,
    edits: edit("src/process/state/commitLock.ts", "this.#gate!.whenOpen(exclusiveCommit)", "exclusiveCommit"),
    test: [TESTS, "still returns a complete set of entries"]
  },
  {
    id: "interrupted-commit-frees-lock",
    what: "a waiting commit that is interrupted takes the place of the running one with it",
    rule,
    edits: edit("src/process/state/commitLock.ts", "filter((other) => other !== place)", "slice(2)"),
    test: ["test/engine/util/fiberless.test.ts", "waits for the lock is interrupted"]
  },
  {
    id: "scan-ignores-clear",
    what: "a scan ends early when its collection is cleared",
    rule,
    edits: edit("src/storage/snapshots/storeScan.ts", "id !== head!.id", "false"),
    test: [TESTS, "a running States.entries fails"]
  },
  {
    id: "scan-ends-at-full-page",
    what: "a scan takes a page that was cut for its size for the last one",
    rule,
    edits: edit("src/storage/snapshots/storeScan.ts", " && !isFullPage(page)", ""),
    test: [LARGE, "misses nothing"]
  },
  {
    id: "left-out-state-missing",
    what: "a state that an answer had no room for counts as missing",
    rule,
    edits: edit("adapters/sql/snapshotStore.ts", "isResponseFull ?", "false ?"),
    test: ["test/adapters/sql/statements.test.ts", "large states"]
  },
  {
    id: "page-mixes-commits",
    what: "the requests of one page read different commits",
    rule,
    edits: edit("src/process/state/processCollections.ts", "earlierPages.id !== id", "false"),
    test: [LARGE, "sees a consistent version of the entries"]
  }
]
