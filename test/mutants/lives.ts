/** Faults in changes and deletions that overlap a start, a move or the next registration of their name. */
import { edit, type Mutant } from "./mutant.ts"

const lateEnds = "test/engine/durable/lives/lateDeletions.long.test.ts"
const lateErasures = "test/engine/durable/lives/lateErasures.test.ts"

export const lifeMutants: ReadonlyArray<Mutant> = [
  {
    id: "early-change-of-stranger",
    what: "any caller's change of a starting process is acknowledged at once",
    rule: "H28",
    edits: edit("src/registry/registrationChanges.ts", " && fiber.getRef(CurrentProcess) === process", ""),
    test: ["test/engine/durable/lives/unfinishedStarts.test.ts", "acknowledges no change"]
  },
  {
    id: "own-change-waits-for-move",
    what: "a handler's change of its name waits for the move that waits for the handler",
    rule: "H28",
    edits: edit("src/process/lifecycle/lifecycle.ts", 'this.step === "handlers" || ', ""),
    test: ["test/engine/handoff/ownChanges.long.test.ts", "succeeds although it is about"]
  },
  {
    id: "finalizer-waits-for-move",
    what: "a change by a finalizer of run waits for the move that waits for the finalizer",
    rule: "H28",
    edits: edit("src/process/lifecycle/lifecycle.ts", ' || this.step === "run"', ""),
    test: ["test/engine/handoff/ownChanges.long.test.ts", "succeeds although it is about"]
  },
  {
    id: "own-end-waits-for-move",
    what: "a handler's unregister waits for the move that waits for the handler",
    rule: "H28",
    edits: edit("src/registry/deletion/deleteAtHolder.ts", "process?.lifecycle.cancelFreeze()", ""),
    test: ["test/engine/handoff/ownChanges.long.test.ts", "ends"]
  },
  {
    id: "hook-waits-for-itself",
    what: "a change by init or stop waits for the operation that waits for that hook",
    rule: "H28",
    edits: edit("src/registry/registrationChanges.ts", "isOperationWaitingForCaller || isStopping", "false"),
    test: ["test/engine/handoff/ownChanges.long.test.ts", "is refused"]
  },
  {
    id: "waiting-renewal-is-late",
    what: "a renewal that waits for a move doesn't count",
    rule: "H28",
    edits: edit("src/registry/registrationChanges.ts", "this.#leases.prolong(sworm, name)", "void 0"),
    test: ["test/engine/durable/lives/leases.test.ts", "were queued during a failed move"]
  },
  {
    id: "lease-outlives-claim",
    what: "a new claim inherits the deadline of one that was taken away",
    rule: "H28",
    edits: edit("src/registry/leases.ts", "leaseMsOf(previousClaim) === undefined || ", "previousClaim && "),
    test: ["test/engine/registry/leases.long.test.ts", "had released the registry entry"]
  },
  {
    id: "late-alias-for-next-life",
    what: "a registrar that was frozen gives an alias to the name's next life",
    rule: "H28",
    edits: edit("src/registry/registrar.ts", "request.maxLife", "undefined"),
    test: ["test/engine/durable/lives/lateChanges.test.ts", "coordinating node that was suspended"]
  },
  {
    id: "start-outlives-lease",
    what: "a process that waits to serve stays open after the end of its node's lease",
    rule: "R1",
    edits: edit("src/membership/strict/authority.ts", 'process.status === "starting"', "false"),
    test: ["test/engine/durable/lives/unfinishedStarts.test.ts", "loses its lease"]
  },
  {
    id: "state-outlives-entries",
    what: "a copy writes its state over an end that has erased its entries",
    rule: "H26",
    edits: edit("src/durable/commit/rowWriter.ts", "if (isErased &&", "if (false &&"),
    test: [lateErasures, "a state never remains in the store"]
  },
  {
    id: "strict-end-unconditional",
    what: "on a strict backend a copy ends its name without a commit",
    rule: "lives: 3",
    edits: edit(
      "src/durable/commit/committer.ts",
      "return this.#parts.rowWriter.end(process, spendsKeys)",
      "return this.hasDetailsInRows ? this.#parts.rowWriter.end(process, spendsKeys) : storedStep"
    ),
    lives: true,
    seeds: [70],
    test: ["test/engine/durable/lives/rules.test.ts", "is deleted in one transaction"]
  },
  {
    id: "expiry-ends-all",
    what: "an expiry ends all registrations that its node knows",
    rule: "R2",
    edits: edit(
      "src/registry/deletion/deleteAtHolder.ts",
      "claim: names.entry(sworm, name)?.claim ?? ownClaim",
      "claim: undefined"
    ),
    test: [lateEnds, "next registration of its name"]
  },
  {
    id: "deletion-not-frozen",
    what: "a process handles calls while the store deletes it",
    rule: "R2",
    edits: edit(
      "src/registry/deletion/deleteAtHolder.ts",
      'if (isFrozenForDeletion) yield* process.lifecycle.freeze("end")',
      ""
    ),
    test: ["test/engine/durable/lives/callsDuringDeletion.test.ts", "fails without running"]
  },
  {
    id: "renewal-judged-by-other-name",
    what: "a renewal fails because of the node's last write for another name",
    rule: "H28",
    edits: edit("src/node/ownClaims.ts", "return this.versionWith(sworm, name)", "return this.#version"),
    test: ["test/adapters/etcd/deletedNames.test.ts", "hold up renewals"]
  },
  {
    id: "sleeping-alias-taken",
    what: "an alias is given without asking the name store",
    rule: "R1",
    edits: edit(
      "src/registry/registrar.ts",
      "spec !== undefined || !this.#core.parts.directory.isStored(sworm)",
      "true"
    ),
    test: ["test/engine/durable/names/asleepOrAwake.test.ts", "keeps its alias"]
  }
]
