/** Mutants of projections. */
import { edit, type Mutant } from "./mutant.ts"

const TESTS = "test/adapters/projection/cluster.test.ts"
const rule = "projections"

export const projectionMutants: ReadonlyArray<Mutant> = [
  {
    id: "projection-drops-failed-rows",
    what: "a projection's writer removes all markers of a row that the table has not accepted",
    rule,
    edits: edit("src/storage/projections/markerDrain.ts", "page.filter(({ name }) => written.has(name))", "page"),
    test: [TESTS, "while the table rejects some"]
  },
  {
    id: "projection-removes-merged-marker",
    what: "a writer removes a marker into which another writer has since merged a later change",
    rule,
    edits: edit("src/storage/projections/storedProjection.ts", "mergedAfter < version", "true"),
    test: [TESTS, "lose no change if a write that lacks this change"]
  },
  {
    id: "projection-removes-by-last-batch",
    what:
      "a writer removes the markers of a page by the version of its last batch, although a merge preceded that batch",
    rule,
    edits: edit(
      "src/storage/projections/markerDrain.ts",
      "Math.min(...written.values())",
      "Math.max(...written.values())"
    ),
    test: ["test/adapters/projection/twoWriters.test.ts", "between two batches"]
  },
  {
    id: "projection-merges-into-removed-marker",
    what: "a writer merges markers into one that another writer has removed",
    rule,
    edits: edit("src/storage/projections/storedProjection.ts", "itemOfMarker(first!), ", ""),
    test: [TESTS, "lose no change if a write that lacks this change"]
  },
  {
    id: "projection-shares-markers",
    what: "all changes of a name share one marker, so the writer removes the marker of a change that it has not read",
    rule,
    edits: edit("src/storage/snapshots/rowStore.ts", "name, this.newId(),", 'name, "",'),
    test: [TESTS, "during a slow write"]
  },
  {
    id: "projection-skips-busy-row",
    what: "a rebuild skips a process that keeps committing",
    rule,
    edits: edit("src/storage/indexes/builder.ts", "rows.addMarker(prefix, name)", "Effect.void"),
    test: ["test/adapters/projection/cluster.long.test.ts", "of a busy process"]
  },
  {
    id: "projection-trusts-failed-function",
    what: "a row that could not be computed twice counts as unchanged",
    rule,
    edits: edit("src/storage/snapshots/indexEntries.ts", " || !hasFingerprint(prefix, entry)", ""),
    test: [TESTS, "while its function throws"]
  },
  {
    id: "projection-trusts-new-table",
    what: "a writer doesn't check whether a deploy has exchanged its table",
    rule,
    edits: edit("src/storage/projections/tableAccess.ts", "yield* checkSample(this.#writing)", ""),
    test: ["test/adapters/projection/cluster.long.test.ts", "from a wrong table"]
  }
]
