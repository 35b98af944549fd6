/** Faults in how names are registered and ended: R1, R2. */
import { edit, type Mutant } from "./mutant.ts"

const registrar = "src/registry/registrar.ts"
const acquisitions = "src/durable/names/acquisitions.ts"
const announcements = "test/engine/durable/names/announcements.test.ts"
const starts = "test/engine/durable/names/starts.test.ts"

export const registrationMutants: ReadonlyArray<Mutant> = [
  {
    id: "registrar-not-asked",
    what: "every node registers names by itself",
    rule: "R1, H14",
    edits: edit(
      "src/registry/registrarOf.ts",
      "  rendezvous(hash32(name), active)?.id",
      "  rendezvous(hash32(name), active) && members.self().id"
    ),
    test: ["test/engine/registry/acknowledgedIsKept.long.test.ts", "[H15]"]
  },
  {
    id: "views-not-compared",
    what: "a registrar ignores that the requesting node knows other members",
    rule: "R1, H15",
    edits: edit(
      registrar,
      "if (!sections.synced || members.view().hash !== viewHash) return tryAgain",
      "if (!sections.synced || members.view().hash === undefined) return tryAgain"
    ),
    test: ["test/engine/registry/lateRegistrations.long.test.ts", "[H15]"]
  },
  {
    id: "previous-not-asked",
    what: "a new registrar doesn't ask its predecessor after a change of members",
    rule: "R1, H15",
    edits: edit(
      "src/registry/previousRegistrars.ts",
      "for (const view of views) {",
      "for (const view of views.slice(0, 0)) {"
    ),
    test: ["test/engine/registry/acknowledgedIsKept.long.test.ts", "[H15]"]
  },
  {
    id: "refusal-of-the-uninformed",
    what: "a node is refused because the other has outdated information",
    rule: "R1",
    edits: edit(
      "src/registry/requestWithCatchUp.ts",
      "Effect.catchIf(\n    firstAttempt,\n    isRejection,",
      "Effect.catchIf(firstAttempt, (error) => isRejection(error) && isRejection === undefined,"
    ),
    test: [
      "test/engine/registry/informed.long.test.ts",
      "about the hosts of a sworm can register a process in that sworm"
    ]
  },
  {
    id: "full-not-passed-over",
    what: "a name is given to the first choice of placement, though that node is full",
    rule: "R1",
    edits: edit(
      "src/node/placement/nodeSelector.ts",
      "|| hasRoom(candidates, firstPick.id)) return firstPick",
      ") return firstPick\n    if (firstPick !== undefined) return firstPick"
    ),
    test: ["test/engine/node/placement/fullNodes.long.test.ts", "process starts where there is room"]
  },
  {
    id: "not-reserved",
    what: "a registrar decides on two registrations of one name at once",
    rule: "R1, H14",
    edits: edit(
      registrar,
      "if (reservation !== undefined) return this.#awaitReservation(",
      "if (reservation !== undefined && reservation.reg === reg) return this.#awaitReservation("
    ),
    test: ["test/engine/registry/acknowledgedIsKept.long.test.ts", "placement picks different nodes"]
  },
  {
    id: "reserved-too-short",
    what: "a name is free again before its registrar sees the claim",
    rule: "R1, H14",
    edits: edit(
      registrar,
      "      if (registered === RETRY) return tryAgain\n",
      "      if (registered === RETRY) return tryAgain\n      if (registered.version > 0) return Exit.succeed(registered)\n"
    ),
    test: ["test/engine/registry/lateRegistrations.long.test.ts", "of the first ten"]
  },
  {
    id: "retried-as-another",
    what: "a repeated registration request counts as a new one",
    rule: "R1, H12",
    edits: edit(
      "src/registry/register.ts",
      "undefined) ?? this.#attempts.begin(pending)",
      "undefined) ?? this.#attempts.begin({ ...pending, reg: `${++this.#lastSeq}${pending.reg}` })"
    ),
    seeds: [33],
    test: ["test/engine/registry/acknowledgedIsKept.long.test.ts", "[H12]"]
  },
  {
    id: "ended-registered-again",
    what: "a late registration request starts a name again that has ended",
    rule: "R1, H12",
    edits: edit(
      "src/registry/registrationOutcome.ts",
      "  if (view.deletedIds.includes(reg)) return Exit.fail(new Unregistered({ sworm, name }))\n",
      ""
    ),
    test: ["test/engine/registry/lateRegistrations.long.test.ts", "[H12]"]
  },
  {
    id: "refusal-believed",
    what: "a registration that may have succeeded is refused by a node that doesn't know it yet",
    rule: "R1, H12",
    edits: edit(
      "src/registry/lostResponses.ts",
      "if (silentRegistrars.size === 0 ||",
      "if (silentRegistrars.size >= 0 ||"
    ),
    test: [
      "test/engine/registry/lostResponses.test.ts",
      "isn't rejected because of a deleted registration that its caller still sees"
    ]
  },
  {
    id: "answered-before-stored",
    what: "a change is acknowledged before a second node has stored it",
    rule: "R1, R2, H1, H2",
    edits: edit(
      "adapters/gossip/replication/pushes.ts",
      "ids.length > 0 || this.#parts.view.others().length === 0",
      "ids.length >= 0"
    ),
    test: ["test/engine/registry/acknowledgedIsKept.long.test.ts", "an acknowledged request"]
  },
  {
    id: "unregister-without-tomb",
    what: "a claim that ends is erased without a tombstone",
    rule: "R2, H2, H4",
    edits: edit(
      "src/protocol/rules/claimTransitions.ts",
      "tombstone: { registrations: addEndedRegistrations(tombstone, event.registrations), epoch, reason }",
      "tombstone: epoch < 0 ? { registrations: [], epoch, reason } : tombstone"
    ),
    seeds: [1],
    test: ["test/engine/registry/acknowledgedIsKept.long.test.ts", "[H2]"]
  },
  {
    id: "tomb-names-top-only",
    what: "a tombstone names the registrations of the first claim only",
    rule: "R2, H16",
    edits: edit(
      "src/registry/deletion/removeInstance.ts",
      "union(...view.claims.map(({ claim }) => claim.registrations))",
      "view.claims[0]?.claim.registrations ?? union()"
    ),
    test: ["test/engine/registry/onceOnly.long.test.ts", "[R2] [H16]"]
  },
  {
    id: "closing-not-marked",
    what: "a name is free while its last copy still closes",
    rule: "R2",
    edits: edit("src/node/closingProcesses.ts", "    if (!closesAsynchronously) ", "    if (closesAsynchronously) "),
    seeds: [40],
    test: [
      "test/engine/registry/deletedNames.test.ts",
      "[R2] while a process closes after its registration has ended"
    ]
  },
  {
    id: "offline-crash-ends-successor",
    what: "a node that returns to a strict backend deletes the successor of a process that crashed meanwhile",
    rule: "R2",
    edits: edit("src/membership/strict/sections.ts", "if (!this.#owns(key) && (", "if (false && ("),
    test: ["test/engine/supervisor/offlineCrash.long.test.ts", "delete a newer instance"]
  },
  {
    id: "offline-crash-forgotten",
    what: "a node that returns to a strict backend forgets the crash of a process whose name it still owns",
    rule: "R2",
    edits: edit("src/membership/strict/sections.ts", "if (!this.#owns(key) && (", "if (true && ("),
    test: ["test/engine/supervisor/offlineCrash.long.test.ts", "no other node has taken over"]
  },
  {
    id: "end-without-tomb",
    what: "a process that ends by itself leaves no tombstone",
    rule: "R2, H26",
    edits: edit(
      "src/registry/deletion/removeInstance.ts",
      "names.apply(sworm, name, tombstone)",
      "stopReason ? this.#core.parts.sections.write(`n${sworm}\\n${name}`, undefined) : names.apply(sworm, name, tombstone)"
    ),
    test: ["test/engine/registry/acknowledgedIsKept.long.test.ts", "[H26]"]
  },
  {
    id: "caller-not-caught-up",
    what: "a registrar doesn't wait for the ends that its caller knows",
    rule: "R1, R2",
    edits: edit(
      registrar,
      "this.#catchUp(request)",
      "this.#catchUp({ ...request, seen: [] })"
    ),
    test: ["test/engine/registry/onceOnly.long.test.ts", "[R1]"]
  },
  {
    id: "end-told-once",
    what: "unregister returns without its registrar if the connection to that breaks",
    rule: "R2",
    edits: edit(
      "src/registry/notifyRegistrars.ts",
      '?.status === "alive" ? tryAgain : Effect.void',
      '?.status === "alive" ? Effect.void : Effect.void'
    ),
    test: ["test/engine/registry/freedNames.test.ts", "for the node that coordinates the name"]
  },
  {
    id: "failure-survives-unregister",
    what: "unregister leaves the record of a failed process current",
    rule: "R2",
    edits: edit(
      "src/registry/deletion/askHolder.ts",
      "Math.max(highestEpoch, failure.epoch) + 1",
      "Math.max(highestEpoch, failure.epoch)"
    ),
    test: ["test/engine/supervisor/unregisteredFailures.long.test.ts", "deletes the record of the failure"]
  },
  {
    id: "returning-node-restores-failure",
    what: "a node that regains its lease writes the record of an unregistered failure again",
    rule: "R2",
    edits: edit("src/membership/strict/sections.ts", "this.#isLostFailure(key, stored) ? undefined : value", "value"),
    test: ["test/engine/supervisor/unregisteredFailures.long.test.ts", "and returns much later"]
  },
  {
    id: "tombstone-goes-before-failure",
    what: "the tombstone of a failed process is dropped while a dead node still has its record",
    rule: "R2",
    edits: edit("src/registry/garbageCollector.ts", "!this.#hidesFailure(slot)", "true"),
    test: ["test/engine/supervisor/unregisteredFailures.long.test.ts", "data is kept for another process"]
  },
  {
    id: "living-owner-replaced",
    what: "a node replaces the owner of a durable name without asking it",
    rule: "R1",
    edits: edit(
      acquisitions,
      `if (ownership !== "left") return ownership === "registering"`,
      `if (false) return ownership === "registering"`
    ),
    test: [announcements, "has become the home of a name"]
  },
  {
    id: "acquisition-outlives-lease",
    what: "a process starts from an acquisition that its node has sent under an earlier lease",
    rule: "R1",
    edits: edit(acquisitions, "backend.term() === term ?", "true ?"),
    test: [announcements, "sent under an earlier lease"]
  },
  {
    id: "failed-init-keeps-name",
    what: "a durable name stays registered after its first init has failed",
    rule: "R1",
    edits: edit("src/durable/begin.ts", "start.life && unstarted.end(", "false && unstarted.end("),
    test: [starts, "a failed init frees the name"]
  },
  {
    id: "alias-not-reserved",
    what: "an alias is given without owning its name in the store",
    rule: "R1",
    edits: edit(
      "src/registry/registrationChanges.ts",
      `return change._tag === "Alias"`,
      `return change._tag === "Alias" && false`
    ),
    test: [starts, "under a name that is an alias"]
  }
]
