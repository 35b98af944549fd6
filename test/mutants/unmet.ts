/** Mutants of the warnings of options that a setup can't meet. */
import { edit, type Mutant } from "./mutant.ts"

const unmet = "src/services/unmetOptions.ts"
const tests = "test/engine/services/unmetOptions.long.test.ts"

export const unmetMutants: ReadonlyArray<Mutant> = [
  {
    id: "names-in-memory-silent",
    what: "durable names are kept in memory beside a lasting store of states, without a warning",
    rule: "reports",
    edits: edit("src/services/durabilityChecks.ts", "isPersistent(names)", "names !== undefined"),
    test: [tests, "only the names or only the states are stored persistently"]
  },
  {
    id: "lack-never-over",
    what: "a lack of replicas that has ended counts towards the next one",
    rule: "reports",
    edits: edit(
      unmet,
      "text === undefined ? undefined : requirement.sinceMs ?? nowMs()",
      "requirement.sinceMs ?? nowMs()"
    ),
    test: [tests, "warn once when too few nodes have hosted a process type for a minute"]
  }
]
