/** Faults for each of the five rules of lives, and for the late ends of registrations without one. */
import { edit, type Mutant } from "./mutant.ts"

const rules = "test/engine/storage/lives/rules.test.ts"
const lateEnds = "test/engine/storage/lives/lateDeletions.long.test.ts"
const lateErasures = "test/engine/storage/lives/lateErasures.test.ts"

export const lifeMutants: ReadonlyArray<Mutant> = [
  {
    id: "early-change-of-stranger",
    what: "any caller's change of a starting process is acknowledged at once",
    rule: "H28",
    edits: edit("src/registry/registrationChanges.ts", " && fiber.getRef(CurrentProcess) === process", ""),
    test: ["test/engine/storage/lives/unfinishedStarts.test.ts", "acknowledges no change"]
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
    edits: edit("src/registry/deletions.ts", "process?.lifecycle.cancelFreeze()", ""),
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
    test: ["test/engine/storage/lives/leases.test.ts", "were queued during a failed move"]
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
    test: ["test/engine/storage/lives/lateChanges.test.ts", "coordinating node that was suspended"]
  },
  {
    id: "start-outlives-lease",
    what: "a process that waits to serve stays open after the end of its node's lease",
    rule: "R1",
    edits: edit("src/membership/strict/authority.ts", 'process.status === "starting"', "false"),
    test: ["test/engine/storage/lives/unfinishedStarts.test.ts", "loses its lease"]
  },
  {
    id: "life-without-order",
    what: "the number of a life is not its epoch",
    rule: "lives: 1",
    edits: edit(
      "src/registry/start.ts",
      "withLife(baseClaim.registrations, baseClaim.epoch)",
      "withLife(baseClaim.registrations, 1)"
    ),
    test: [rules, "gets a higher sequence number"]
  },
  {
    id: "life-beside-earlier-host",
    what: "a life begins although a host keeps none",
    rule: "lives: 1",
    edits: edit(
      "src/storage/names/lives.ts",
      "(member) => this.nodeDeletesTransactionally(sworm, sectionOf(member))",
      "() => true"
    ),
    test: [rules, "registered in a store transaction once"]
  },
  {
    id: "life-never-converted",
    what: "a registration without a number gets none",
    rule: "lives: 1",
    edits: edit(
      "src/storage/commit/committer.ts",
      "if (!isTransactional(claim)) lives.convert",
      "if (false) lives.convert"
    ),
    test: [rules, "registered in a store transaction once"]
  },
  {
    id: "life-begins-without-record",
    what: "the first transaction of a life leaves out its record",
    rule: "lives: 2",
    edits: edit("src/storage/names/lives.ts", "{ items: [], record }", "{ items: [] }"),
    test: [rules, "is created in one transaction"]
  },
  {
    id: "life-begins-empty",
    what: "a life begins with empty collections although it continues a stored row",
    rule: "lives: 2",
    edits: edit("src/storage/names/lives.ts", "stored.restored !== undefined", "false"),
    test: [rules, "continues a row without a record"]
  },
  {
    id: "erasure-hits-next-registration",
    what: "the tombstone of a lost node erases the row of the next registration",
    rule: "H26",
    edits: edit("src/storage/commit/rowEraser.ts", "= isLocalRegistration ?", "= true ?"),
    test: [lateErasures, "affect the next registration"]
  },
  {
    id: "state-outlives-entries",
    what: "a copy writes its state over an end that has erased its entries",
    rule: "H26",
    edits: edit("src/storage/commit/rowWriter.ts", "if (isErased &&", "if (false &&"),
    test: [lateErasures, "a state never remains in the store"]
  },
  {
    id: "read-of-lost-commit",
    what: "a state is shown with the entries of a store that has gone back",
    rule: "stores",
    edits: edit("src/process/state/processCollections.ts", "isBefore({ id }, head)", "false"),
    test: ["test/engine/storage/lives/lostTurns.test.ts", "has lost a collection entry"]
  },
  {
    id: "state-outlives-first-turns",
    what: "a state is stored again although the store has lost all its entries",
    rule: "stores",
    edits: edit("src/storage/commit/rowWriter.ts", "if (hasLostEntries) return", "if (false) return"),
    test: ["test/engine/storage/lives/lostEntries.long.test.ts", "seems to have a different store"]
  },
  {
    id: "move-forgets-version",
    what: "the target of a move stores its state over a row that has gone back",
    rule: "stores",
    edits: edit("src/model/rows/rowCursor.ts", "moved?.version ?? 0", "0"),
    test: ["test/engine/storage/lives/lostEntries.long.test.ts", "process moves detects the lost writes"]
  },
  {
    id: "refused-sleep-loops",
    what: "an idle copy that its row refuses never takes that row",
    rule: "stores",
    edits: edit("src/storage/names/sleep.ts", "mustReload &&", "false &&"),
    test: ["test/engine/storage/lives/lostEntries.long.test.ts", "database has lost one of its turns"]
  },
  {
    id: "alias-ends-unseen",
    what: "the monitor of an alias misses the end of its sleeping process",
    rule: "lives",
    edits: edit("src/node/directory/watches.ts", "process?.name !== slot.name && ", ""),
    test: ["test/engine/registry/removedAliases.long.test.ts", "while the process sleeps"]
  },
  {
    id: "life-ends-without-record",
    what: "the last transaction of a life leaves out its record",
    rule: "lives: 3",
    edits: edit("src/storage/snapshots/rowDeletion.ts", "base, row, { items, record })", "base, row, { items })"),
    test: [rules, "is deleted in one transaction"]
  },
  {
    id: "unregister-ends-old-life",
    what: "`unregister` succeeds with a life that had ended before",
    rule: "lives: 3",
    edits: edit("src/registry/deletions.ts", 'outcome === "over" ? null', "false ? null"),
    test: [rules, "outdated one that its node knows"]
  },
  {
    id: "strict-end-unconditional",
    what: "on a strict backend a copy ends its name without a commit",
    rule: "lives: 3",
    edits: edit(
      "src/storage/commit/committer.ts",
      "return this.#parts.sharing.isStoreBacked(process) ?",
      "return this.storesClaimChangesInRow(process) ?"
    ),
    lives: true,
    seeds: [70],
    test: [lateEnds, "deletes no data of the next instance"]
  },
  {
    id: "lives-meet",
    what: "the claim of a later life doesn't end that of an earlier one",
    rule: "lives: 4",
    edits: edit("src/protocol/rules/claims.ts", "liveClaims.some((life) => outlives(life, claim))", "false"),
    test: [rules, "a name ends the earlier process"]
  },
  {
    id: "forgotten-life-returns",
    what: "a copy writes its record again after the store has forgotten its end",
    rule: "lives: 4",
    edits: edit("src/protocol/rules/durableNames.ts", "atMs - livedMs >= DELETION_RETENTION_MS", "false"),
    test: [rules, "a long-deleted process stays deleted"]
  },
  {
    id: "life-replaces-row",
    what: "after a refusal a copy replaces the row of its life",
    rule: "lives: 5",
    edits: edit("src/storage/commit/conflictResolution.ts", 'isReset ? "replace" : "take"', '"replace"'),
    test: [lateEnds, "loads the newer stored state"]
  },
  {
    id: "reset-undoes-stop",
    what: "`reset` revives a process whose `stop` waits for its sends",
    rule: "lives: 5",
    edits: edit("src/process/state/processImage.ts", " && !preservesStop", ""),
    test: [rules, "reset doesn't revive a stopped"]
  },
  {
    id: "reset-forgets-senders",
    what: "a process that is reset handles a repeated send again",
    rule: "lives",
    edits: edit("src/process/lifecycle/selfDeletion.ts", "this.forgetsSenders ? emptiedLedger", "true ? emptiedLedger"),
    test: ["test/engine/storage/sends/repeated.test.ts", "not handled again after a reset"]
  },
  {
    id: "cleared-row-repeated",
    what: "a copy takes a row with a cleared collection for the one that it knows",
    rule: "commits: 2",
    edits: edit("src/storage/commit/conflictResolution.ts", " + collectionsOf(type.declared).size", ""),
    test: [lateEnds, "loads the newer stored state"]
  },
  {
    id: "expiry-ends-all",
    what: "an expiry ends all registrations that its node knows",
    rule: "R2",
    edits: edit("src/registry/deletions.ts", "claim: names.entry(sworm, name)?.claim ?? ownClaim", "claim: undefined"),
    test: [lateEnds, "next registration of its name"]
  },
  {
    id: "cached-copy-reregisters",
    what: "a cached copy registers itself again after another has stored its expiry",
    rule: "R3",
    edits: edit("src/supervisor/reconciler.ts", "|| !this.#parts.sharing.isStoreBacked(process)", "|| true"),
    test: [lateEnds, "instance whose lease has restarted"]
  },
  {
    id: "ending-process-returned",
    what: "`whereisOrRegister` returns a process that is ending",
    rule: "lives",
    edits: edit("src/registry/notDeletedChecks.ts", " && !isDeletedOrAboutToBe(process)", ""),
    test: ["test/engine/storage/lives/ensuring.long.test.ts", "a stop that waits for a send"]
  },
  {
    id: "unknown-side-ignored",
    what: "`whereisOrRegister` reads the row only while a known member is away",
    rule: "lives",
    edits: edit(
      "src/registry/notDeletedChecks.ts",
      "|| !isTransactional(ownClaim))",
      "|| !isTransactional(ownClaim) || isClusterWhole(members))"
    ),
    test: ["test/engine/storage/lives/ensuring.long.test.ts", "on a node that this node never saw"]
  },
  {
    id: "order-drops-answer",
    what: "an order stores the image again without the answer that waits for it",
    rule: "lives",
    edits: edit(
      "src/process/state/processSnapshots.ts",
      "this.#lastStoredResponses?.includes(answer)",
      "answer === undefined"
    ),
    test: ["test/engine/storage/lives/waitingResponses.test.ts", "a group membership to be stored"]
  },
  {
    id: "old-alias-followed",
    what: "a call follows the alias of an ended life, which its registrar still has",
    rule: "lives",
    edits: edit("src/registry/lookups.ts", " && isOutdated(location)", " && false"),
    test: ["test/engine/storage/lives/aliases.test.ts", "reaches no process"]
  },
  {
    id: "repetition-follows-alias",
    what: "a call that may have run follows its alias to another process",
    rule: "lives",
    edits: edit(
      "src/messaging/calls/caller.ts",
      "sentTo === undefined ? requestedName : earlierAttempts?.name ?? requestedName",
      "requestedName"
    ),
    test: ["test/engine/registry/removedAliases.long.test.ts", "is retried at the original process"]
  },
  {
    id: "view-follows-alias",
    what: "a follower sees the next process that gets its alias",
    rule: "lives",
    edits: edit("src/process/views/followedViews.ts", "this.#registeredName ??= currentName", "currentName"),
    test: ["test/engine/registry/removedAliases.long.test.ts", "ends the view subscriptions"]
  },
  {
    id: "refused-follower-gets-value",
    what: "a follower whose stream can't be opened gets the value of earlier ones",
    rule: "lives",
    edits: edit("src/process/views/followedViews.ts", "opening, Exit.fail(error)", "opening, Exit.void"),
    test: ["test/engine/process/views/following.test.ts", "fails, and emits no outdated value"]
  },
  {
    id: "ended-name-seems-asleep",
    what: "a monitor takes back a final event",
    rule: "lives",
    edits: edit("src/node/directory/watches.ts", "last?.isFinal === false", "true"),
    test: ["test/engine/registry/removedAliases.long.test.ts", "final Down after an unregister"]
  },
  {
    id: "failed-end-drops-answer",
    what: "after a failed end, the image is stored again without the reply that waits for that end",
    rule: "lives",
    edits: edit("src/storage/commit/committer.ts", "deletionReply ?? [], ", ""),
    test: ["test/engine/storage/lives/waitingResponses.test.ts", "waited for a failed deletion"]
  },
  {
    id: "reset-stores-outdated-end",
    what: "a reset stores the end that an outdated copy has decided",
    rule: "lives",
    edits: edit(
      "src/process/lifecycle/lifecycle.ts",
      "process.selfDeletion.isUnconfirmed",
      "process.selfDeletion.isCommitting"
    ),
    test: [lateEnds, "outdated instance has called `stop`"]
  },
  {
    id: "old-look-up-shared",
    what: "a caller takes the answer of a look-up that began before its call",
    rule: "lives",
    edits: edit("src/storage/names/waker.ts", 'woken !== "absent" || hasWaited', "true"),
    test: [rules, "before the name was registered"]
  },
  {
    id: "deletion-not-frozen",
    what: "a process handles calls while the store deletes it",
    rule: "R2",
    edits: edit("src/registry/deletions.ts", 'if (isFrozenForDeletion) yield* process.lifecycle.freeze("end")', ""),
    test: ["test/engine/storage/lives/callsDuringDeletion.test.ts", "fails without running"]
  }
]
