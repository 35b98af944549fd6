/** Faults in how adopted names begin, end and come back. */
import { edit, type Mutant } from "./mutant.ts"

const adopting = "src/registry/adopt.ts"
const returning = "src/supervisor/rejoin.ts"
const scopes = "test/engine/registry/adoptedScopes.long.test.ts"

export const adoptedMutants: ReadonlyArray<Mutant> = [
  {
    id: "adopted-replaces-unasked",
    what: "after a split, the later adoption wins without replace",
    rule: "R7",
    edits: edit("src/protocol/rules/decide.ts", "local.replaces === true", 'ownClaim.mode === "adopted"'),
    test: ["test/engine/registry/replaceAdoption.long.test.ts", "adopt a name without `replace`"]
  },
  {
    id: "adopted-replaced-returns",
    what: "a holder that was replaced while it was cut off gets its name back",
    rule: "R4",
    edits: edit("src/registry/adopt.ts", "if (wasReplaced &&", "if (false &&"),
    test: ["test/engine/registry/replaceAdoption.long.test.ts", "its replacement has closed"]
  },
  {
    id: "adopted-earlier-survives",
    what: "after a split, the earlier of two adoptions may keep the name",
    rule: "R7",
    edits: edit("src/protocol/rules/decide.ts", "ownClaim.continuity > topClaim.claim.continuity", "false"),
    test: ["test/engine/registry/replaceAdoption.long.test.ts", "sides of a partition have adopted"]
  },
  {
    id: "adopted-replaces-process",
    what: "an adopt with replace ends a process",
    rule: "R1",
    edits: edit("src/registry/replaceAdoption.ts", 'mode !== "adopted" || ', ""),
    test: ["test/engine/registry/replaceAdoption.long.test.ts", "or alias of a regular process"]
  },
  {
    id: "adopted-replaces-later",
    what: "an adopt that has waited replaces a later one",
    rule: "R1",
    edits: edit("src/registry/replaceAdoption.ts", " || continuity > since", ""),
    test: ["test/engine/registry/replaceAdoption.long.test.ts", "the later of two"]
  },
  {
    id: "adopted-uninterruptible",
    what: "an adopt that has timed out goes on, and gets the name",
    rule: "R1",
    edits: edit(adopting, "adoption.begin()", "Effect.uninterruptible(adoption.begin())"),
    test: [scopes, "of that `adopt` is still open"]
  },
  {
    id: "adopted-failed-stays",
    what: "an adopt that fails leaves its claim",
    rule: "R1",
    edits: edit(adopting, "const tombstone = claim &&", "const tombstone = !hasBegun ? undefined : claim &&"),
    test: [scopes, "of that `adopt` is still open"]
  },
  {
    id: "adopted-late-claim",
    what: "a late request claims a name that nothing waits for",
    rule: "R1",
    edits: edit("src/registry/start.ts", "?.accept(reg) === true", "?.accept(reg) !== false"),
    test: [scopes, "of that `adopt` is still open"]
  },
  {
    id: "adopted-takes-earlier",
    what: "an adoption takes the registration of the one before",
    rule: "R1",
    edits: edit(adopting, "reg !== this.#requestedId", "reg === undefined"),
    test: [scopes, "closes at any step of its `adopt`"]
  },
  {
    id: "adopted-refused-by-closed",
    what: "a closed scope is the reason for NameTaken",
    rule: "R1, R2",
    edits: edit(
      "src/registry/lostResponses.ts",
      "currentEpoch === undefined || currentEpoch > epoch",
      "currentEpoch !== undefined && currentEpoch > epoch"
    ),
    test: [scopes, "can be adopted again after its old"]
  },
  {
    id: "adopted-ends-with-process",
    what: "an adoption ends with the process that had its name",
    rule: "R2",
    edits: edit(adopting, "if (this.#ownsClaim) this.#parts", "this.#parts"),
    test: [scopes, "on its node at the same time"]
  },
  {
    id: "adopted-ends-with-next",
    what: "a lost name ends for good with its next holder",
    rule: "R3, R4",
    edits: edit(
      "src/supervisor/reconciler.ts",
      `isLost = ownEntry!.mode === "adopted"`,
      `isLost = ownEntry!.mode === "adopted" && reason === "OwnerGone"`
    ),
    test: [scopes, "is restored when its node returns"]
  },
  {
    id: "adopted-lost-twice",
    what: "a second loss of the lease drops the groups of an adopted name",
    rule: "R4",
    edits: edit(adopting, 'if (this.#status === "holding") this.#lostClaim', "this.#lostClaim"),
    test: [scopes, "again before the name is restored"]
  },
  {
    id: "adopted-stays-above",
    what: "an adopted name doesn't yield to a process",
    rule: "R7",
    edits: edit(
      "src/protocol/rules/decide.ts",
      "conflictsWithProcess(view, ownClaim))",
      'conflictsWithProcess(view, ownClaim) && self === "")'
    ),
    test: ["test/protocol/claims.test.ts", "my adopted copy yields"]
  },
  {
    id: "adopted-rejoins-closed",
    what: "a node that rejoins registers a name whose scope has closed",
    rule: "R11",
    edits: edit(returning, "!== ownName.adopted) continue", "=== null) continue"),
    test: [scopes, "while its evicted node rejoins"]
  },
  {
    id: "adopted-kept-for-others",
    what: "the adopted name of a forgotten node is started as a process",
    rule: "R11",
    edits: edit(returning, `    if (top.claim.mode === "adopted") continue\n`, ""),
    test: [scopes, "is not started as a process"]
  }
]
