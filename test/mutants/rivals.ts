/** Faults in the meeting of a copy with one that has started on the other side of a split. */
import { edit, type Mutant } from "./mutant.ts"

const bothRegister = "test/engine/process/turns/bothRegister.long.test.ts"
const secondCluster = "test/engine/process/turns/secondCluster.long.test.ts"

export const rivalMutants: ReadonlyArray<Mutant> = [
  {
    id: "second-registration-written",
    what: "the later of two registrations replaces the record by its epoch",
    rule: "rule 5",
    edits: edit("src/protocol/rules/durableNames.ts", "!isLater || losesToRival", "!isLater"),
    test: ["test/protocol/durableNames.test.ts", "the first of two registrations"]
  },
  {
    id: "blank-survivor-wins",
    what: "a surviving copy that has stored nothing drops the other's state",
    rule: "rule 5",
    edits: edit("src/storage/snapshots/mergeInstance.ts", "isBlank(process, claim) && other", "false && other"),
    test: [bothRegister, "before the other record arrives"]
  },
  {
    id: "blank-superseded-wins",
    what: "a superseded copy that has stored nothing replaces the other's state",
    rule: "rule 5",
    edits: edit("src/supervisor/conflictResolver.ts", "survivorClaim?.continuity ?? 0", "0"),
    test: [bothRegister, "before the other record arrives"]
  },
  {
    id: "fence-climbed-by-ones",
    what: "a copy needs days to get past a fence",
    rule: "rule 5",
    edits: edit("src/protocol/rules/rows.ts", "version: guessedVersion,", "version: version + 1,"),
    test: [secondCluster, "node that started days later"]
  }
]
