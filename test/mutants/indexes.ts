/** Mutants of indexes. */
import { edit, type Mutant } from "./mutant.ts"

const TESTS = "test/engine/storage/indexes/indexes.test.ts"
const UNSEEN = "test/engine/storage/indexes/unseenHosts.long.test.ts"
const rule = "indexes"

export const indexMutants: ReadonlyArray<Mutant> = [
  {
    id: "index-outlives-lease",
    what: "a host without an index trusts its check of an earlier lease",
    rule,
    edits: edit("src/storage/indexes/indexManager.ts", "authority?.holds() === false", "authority === null"),
    test: [UNSEEN, "the index has regained its lease"]
  },
  {
    id: "index-built-blindly",
    what: "a host builds an index without knowing the present members",
    rule,
    edits: edit("src/storage/indexes/hostedIndex.ts", "if (catchUp)", "if (false)"),
    test: [UNSEEN, "list of members may be outdated"]
  },
  {
    id: "index-entry-dropped",
    what: "a host removes the entry of an index that it lacks, and leaves the build valid",
    rule,
    edits: edit("src/storage/indexes/indexManager.ts", "this.#hasIndexFor(sworm, entry)", "true"),
    test: [UNSEEN, "haven't seen removes an entry"]
  },
  {
    id: "stateless-name-unindexed",
    what: "a build leaves out names that have never stored a state",
    rule,
    edits: edit("src/storage/indexes/builder.ts", 'phase: "names"', 'phase: "whole"'),
    test: [TESTS, "sleeps without a stored state"]
  },
  {
    id: "first-state-unindexed",
    what: "the life of an indexed process begins with an empty row",
    rule,
    edits: edit("src/storage/names/lives.ts", "withFirstState(process, claim, row)", "row"),
    test: [TESTS, "node is killed as its registration commits"]
  },
  {
    id: "takeover-unindexed",
    what: "an indexed process that starts from its args stores nothing before its first turn",
    rule,
    edits: edit("src/process/state/processSnapshots.ts", "indexesOf(type).length > 0", "false"),
    test: [TESTS, "fails over without a stored state"]
  },
  {
    id: "refused-change-stays",
    what: "a change in place is not undone while an earlier snapshot is being written",
    rule,
    edits: edit(
      "src/process/state/processImage.ts",
      "mayReplaceObjects && ",
      "mayReplaceObjects && !this.history.isSealedSince(this.stored?.version ?? 0) && "
    ),
    test: [TESTS, "ignores a mutation that is rejected"]
  },
  {
    id: "index-not-voided",
    what: "a program without an index leaves its build valid",
    rule,
    edits: edit("src/storage/indexes/indexManager.ts", "if (!this.#hasIndexFor(sworm, prefix))", "if (false)"),
    test: [TESTS, "a program without the index ran"]
  },
  {
    id: "index-beside-lacking-host",
    what: "an index is built and queried while a host lacks it",
    rule,
    edits: edit(
      "src/storage/indexes/hostedIndex.ts",
      "!announcedIndexes(this.#core, member, sworm).includes(prefix)",
      "false"
    ),
    test: [TESTS, "while a host lacks it"]
  },
  {
    id: "orphan-entries-stay",
    what: "a build keeps the entries that no row lists",
    rule,
    edits: edit("src/storage/indexes/builder.ts", "row?.head.indexed.includes(entry) !== true", "false"),
    test: [TESTS, "damaged row"]
  }
]
