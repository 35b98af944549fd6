/** Faults in replication, and in dropping replicated data: R9 to R12. */
import { edit, type Mutant } from "./mutant.ts"

const replica = "src/protocol/rules/replica.ts"
const deltas = "src/protocol/rules/deltas.ts"
const replication = "adapters/gossip/replication/replication.ts"
const garbageCollector = "src/registry/garbageCollector.ts"
const collection = "src/protocol/rules/garbageCollection.ts"

/** An edit of `deltas.ts` that can tell the node's own section from the others. */
const inOthers = (before: string, after: string): Mutant["edits"] => [
  ...edit(
    replica,
    "this.#sections.set(own, new Section(0, this.#hashSeed))",
    "this.#sections.set(own, Object.assign(new Section(0, this.#hashSeed), { isOwn: true }))"
  ),
  ...edit(deltas, before, after)
]

export const replicationMutants: ReadonlyArray<Mutant> = [
  {
    id: "gap-stored",
    what: "a delta that starts above the known version is stored, with a gap",
    rule: "R12, H11",
    edits: edit(replica, '    if (delta.from > localVersion) return "gap"\n', ""),
    seeds: [3],
    test: ["test/protocol/replica.test.ts", "[P62]"]
  },
  {
    id: "delta-backwards",
    what: "the entries of a delta are sent newest first",
    rule: "R12",
    edits: [
      ...edit(
        deltas,
        "let left = maxBytes\n  for (const item of section.since(from)) {",
        "let left = maxBytes\n  for (const item of [...section.since(from)].reverse()) {"
      ),
      ...edit(
        deltas,
        "let to = from\n    for (const item of section.since(from)) {",
        "let to = from\n    for (const item of [...section.since(from)].reverse()) {"
      )
    ],
    seeds: [1],
    test: ["test/protocol/replica.test.ts", "oldest first"]
  },
  {
    id: "old-entries-stored",
    what: "older entries of a delta replace newer ones",
    rule: "R12",
    edits: edit(
      replica,
      "for (const entry of delta.entries) if (entry[1] > localVersion) ",
      "for (const entry of delta.entries) "
    ),
    test: ["test/protocol/replica.test.ts", "overlaps"]
  },
  {
    id: "copies-said-equal",
    what: "a peer whose copy differs is told that it is equal",
    rule: "R12",
    edits: [
      ...edit(
        replication,
        "        if (message.hash !== this.replica.digestHash()) {\n",
        "        if (message.hash !== message.hash) {\n"
      ),
      ...edit(replication, "        if (message.hash !== this.replica.digestHash()) break\n", "")
    ],
    test: ["test/engine/membership/missedUpdates.test.ts", "[R12]"]
  },
  {
    id: "never-compared",
    what: "copies are never compared, so that lost updates stay lost",
    rule: "R12",
    edits: edit(
      "adapters/gossip/replication/antiEntropy.ts",
      "      if (peer !== undefined) replication.compareWith(peer)\n",
      "      void peer\n"
    ),
    seeds: [20]
  },
  {
    id: "relayed-without-tombs",
    what: "tombstones of other nodes are not passed on",
    rule: "R12, H11",
    edits: inOthers(
      "      if (writer.size - startOffset > maxBytes && (count > 0 || !isFirst)) {",
      `        const { tombstone } = Object(typeof item === "number" ? undefined : item.value) as { tombstone?: unknown }
        if (!("isOwn" in section) && tombstone !== undefined) {
          writer.truncate(size)
          to = version
          continue
        }
        if (writer.size - startOffset > maxBytes && (count > 0 || !isFirst)) {`
    ),
    seeds: [19],
    test: ["test/protocol/replica.test.ts", "[H11]"]
  },
  {
    id: "covered-not-relayed",
    what: "claims of other nodes are not passed on",
    rule: "R12, H11",
    edits: inOthers(
      "      if (writer.size - startOffset > maxBytes && (count > 0 || !isFirst)) {",
      `        const { claim } = Object(typeof item === "number" ? { claim: item } : item.value) as { claim?: unknown }
        if (!("isOwn" in section) && claim !== undefined) {
          writer.truncate(size)
          to = version
          continue
        }
        if (writer.size - startOffset > maxBytes && (count > 0 || !isFirst)) {`
    ),
    seeds: [1],
    test: ["test/protocol/replica.test.ts", "[H11]"]
  },
  {
    id: "swept-too-early",
    what: "marks of erased keys are dropped before all nodes know of the erasure",
    rule: "R12, H11",
    edits: [
      ...edit(
        replication,
        "this.replica.sweep(Math.min(this.#versionStoredByAll.version, ...reportedVersions))",
        "this.replica.sweep(Math.max(this.replica.version(ownSection), ...reportedVersions))"
      ),
      ...edit(replication, "    if (nowMs - this.#versionStoredByAll.sinceMs < SWEEP_AFTER_MS) return\n", "")
    ],
    test: ["test/engine/registry/tombstoneRemoval.test.ts", "[R12] [H11]"]
  },
  {
    id: "never-swept",
    what: "marks of erased keys are kept for ever",
    rule: "R12",
    edits: edit(
      replication,
      "this.replica.sweep(Math.min(this.#versionStoredByAll.version, ...reportedVersions))",
      "this.replica.sweep(Math.min(0, ...reportedVersions))"
    ),
    test: ["test/engine/registry/deletedNames.long.test.ts", "names keep being registered and unregistered"]
  },
  {
    id: "dead-dropped-at-once",
    what: "a dead node's section is dropped although it has data that exists nowhere else",
    rule: "R9, H4",
    edits: [
      ...edit(garbageCollector, '      if (reason === "takeover") {', "      if (this.#core === undefined) {"),
      ...edit(garbageCollector, "    if (isNeeded) return\n", "")
    ],
    seeds: [10]
  },
  {
    id: "dead-claims-dropped",
    what: "a dead node's section is dropped although nobody has taken over a claim in it",
    rule: "R9",
    edits: edit(collection, `    if (!isSuperseded) return { _tag: "Claim" }`, `    if (!isSuperseded) return NOTHING`),
    seeds: [10],
    test: ["test/protocol/garbageCollection.test.ts", "[R9]"]
  },
  {
    id: "dead-tombs-dropped",
    what: "a dead node's section is dropped although no living one has its tombstones",
    rule: "R9, H4",
    edits: edit(
      collection,
      `  return {\n    _tag: "Tombstone",\n`,
      `  if (epoch >= 0) return NOTHING\n  return {\n    _tag: "Tombstone",\n`
    ),
    test: ["test/protocol/garbageCollection.test.ts", "[R9]"]
  },
  {
    id: "superseded-by-prepared",
    what: "a dead node's claim is dropped for one that is only prepared",
    rule: "R9, H10",
    edits: edit(collection, `other.claim.mode !== "prepared" && !deadSections.isGone(`, "!deadSections.isGone("),
    test: ["test/protocol/garbageCollection.test.ts", "[R9]"]
  },
  {
    id: "burial-not-minded",
    what: "a dropped section is stored again when a peer still sends it",
    rule: "R9",
    edits: edit(
      replica,
      'if (delta.section === this.own || this.#droppedVersions.has(delta.section)) return "all"',
      `if (delta.section === this.own) return "all"`
    ),
    test: ["test/protocol/garbageCollection.test.ts", "[R9]"]
  },
  {
    id: "tombs-by-age",
    what: "a tombstone is dropped by its age, whatever it still covers",
    rule: "R10, H4",
    edits: [
      ...edit(
        collection,
        "if (entry.tombstone !== undefined && isGone(section)) return false\n  return !covers(entries, view, tombstone)",
        "if (entry === undefined && isGone(section)) return false\n  return view !== undefined"
      ),
      ...edit(
        garbageCollector,
        "if (convergence?.haveAll(round.versions, round.sinceMs, isLiving) ?? true) {",
        "if (members !== undefined && round.sinceMs > -Infinity) {"
      )
    ],
    test: ["test/protocol/garbageCollection.test.ts", "[R10]"]
  },
  {
    id: "tombs-unseen",
    what: "a tombstone is dropped before all nodes have confirmed it",
    rule: "R10, H4, H25",
    edits: edit(
      garbageCollector,
      "if (convergence?.haveAll(round.versions, round.sinceMs, isLiving) ?? true) {",
      "if (members !== undefined && round.sinceMs > -Infinity) {"
    ),
    test: ["test/engine/registry/tombstoneRemoval.test.ts", "[R10] [H4]"]
  },
  {
    id: "tombs-without-floor",
    what: "dropping a tombstone doesn't raise the epoch floor",
    rule: "R10, H5",
    edits: edit(
      garbageCollector,
      "    convergence?.raiseFloor(tombstone.epoch)\n",
      "    void convergence\n"
    ),
    test: ["test/engine/registry/tombstoneRemoval.test.ts", "[R10] [H5]"]
  },
  {
    id: "tombs-never-dropped",
    what: "tombstones are kept for ever",
    rule: "R10",
    edits: edit(garbageCollector, '    this.#core.names.apply(sworm, name, { _tag: "Drop", but: [] })\n', ""),
    seeds: [20],
    test: ["test/engine/registry/tombstoneRemoval.test.ts", "[R10]"]
  },
  {
    id: "return-remembering",
    what: "a forgotten node continues with its old data about others",
    rule: "R11, H24",
    edits: edit("adapters/gossip/backend.ts", "          replication.replica.dropSectionsOfOtherNodes()\n", ""),
    test: ["test/engine/supervisor/rejoinForgets.test.ts", "[R11] [H24]"]
  },
  {
    id: "tombs-of-busy-names",
    what: "a tombstone is never dropped while its name is registered again and again",
    rule: "R10",
    edits: edit(
      garbageCollector,
      'this.#core.names.apply(sworm, name, { _tag: "Drop", but: registrations.slice(agedCount) })\n',
      ""
    ),
    test: [
      "test/engine/registry/deletedNames.long.test.ts",
      "leaves deletion records that are dropped one after the other"
    ]
  },
  {
    id: "return-not-below",
    what: "a forgotten node waits for a claim that others have kept for it",
    rule: "R11",
    edits: edit(
      "src/protocol/rules/decide.ts",
      '    if (topClaim.claim.mode === "released" && topClaim.claim.successor === self) {\n      return { _tag: "Renew"',
      `    if (false as boolean) {\n      return { _tag: "Renew"`
    ),
    test: [
      "test/protocol/claims.test.ts",
      "[R11] released to me, whose copy has continued below it: others had kept the claim for me"
    ]
  },
  {
    id: "declines-only-alone",
    what: "a successor without a copy doesn't decline a name while another copy is below",
    rule: "R8",
    edits: edit(
      "src/protocol/rules/decide.ts",
      "if (survivor.section !== self) return declineDecision",
      "if (survivor.section !== self) return undefined"
    ),
    test: ["test/protocol/withdrawnInstances.test.ts", "declines the name, even while another instance"]
  },
  {
    id: "return-claiming",
    what: "a forgotten node claims names that others have taken meanwhile",
    rule: "R11, H24",
    edits: edit(
      "src/supervisor/rejoin.ts",
      `!wasDeleted && others.every((other) => isWaiting(other.claim, node.section))`,
      `!wasDeleted && others.length >= 0`
    ),
    test: ["test/engine/supervisor/rejoin.test.ts", "[H24]"]
  },
  {
    id: "return-epochs",
    what: "a returning node doesn't tell others which epochs were used on its side",
    rule: "R11, H5",
    edits: edit("src/supervisor/rejoin.ts", "      publishDeletions(core, knownNames)\n", ""),
    test: [
      "test/engine/registry/tombstoneLimit.long.test.ts",
      "finds no process with a lower epoch than those that it has used itself"
    ]
  },
  {
    id: "forgotten-heard",
    what: "data of a forgotten node is accepted before it has rejoined",
    rule: "R11",
    edits: [
      ...edit("adapters/gossip/replication/replication.ts", "if (!this.#view.isAccepted(from.id)) return", ""),
      ...edit(
        "adapters/gossip/replication/replication.ts",
        "peer === undefined || !this.#view.isAccepted(from.id)",
        "peer === undefined"
      )
    ],
    test: [
      "test/engine/registry/tombstoneRemoval.test.ts",
      "an evicted node's data about other nodes is not accepted until it has rejoined"
    ]
  },
  {
    id: "forgotten-part-merged",
    what: "a part that waits for its turn is merged though its sender has been forgotten meanwhile",
    rule: "R11",
    edits: edit(
      "adapters/gossip/replication/replication.ts",
      " || !this.#view.isAccepted(from.id)) return false",
      ") return false"
    ),
    test: [
      "test/engine/registry/tombstoneRemoval.test.ts",
      "a queued registry update is dropped if its sender is evicted meanwhile"
    ]
  },
  {
    id: "forgotten-before-known",
    what: "data about a dead node is dropped before all members know of the eviction",
    rule: "R11",
    edits: edit(
      "adapters/gossip/swim/roster.ts",
      "const haveAllAgreed = this.others().every(({ id }) => this.#agreeingMembers.has(id))",
      "const haveAllAgreed = true"
    ),
    test: ["test/adapters/gossip/forgotten.long.test.ts", "keeps tombstones until all nodes know of the eviction"]
  },
  {
    id: "forgotten-by-few",
    what: "the smaller part of the members evicts the others",
    rule: "R11",
    edits: edit("adapters/gossip/swim/roster.ts", "this.present().length < deadMembers.length || ", ""),
    test: ["test/engine/registry/tooManyTombstones.long.test.ts", "the smaller one, which evicts no node"]
  },
  {
    id: "old-news-heeded",
    what: "an eviction is believed from any node, also from one that was cut off itself",
    rule: "R11",
    edits: edit(
      "adapters/gossip/swim/partitionHealing.ts",
      "if (roster.hasStayedAlive(id, now)) return true",
      "if (id !== undefined) return true"
    ),
    test: ["test/adapters/gossip/forgotten.long.test.ts", "makes a node rejoin only if its own data is outdated"]
  },
  {
    id: "company-of-the-forgotten",
    what: "a node that has joined a forgotten one is believed",
    rule: "R11",
    edits: edit(
      "adapters/gossip/swim/partitionHealing.ts",
      "if (knownMember !== undefined && knownMember.boot >= sender.boot && knownMember.synced) return false",
      "if (now >= 0) return false"
    ),
    test: [
      "test/engine/registry/tombstoneLimit.long.test.ts",
      "so does a new node that joined its side of the partition"
    ]
  },
  {
    id: "missed-marks-unnoticed",
    what: "a copy that has missed the marks of erased keys keeps those keys for ever",
    rule: "R11, R12",
    edits: edit(
      "src/protocol/rules/replica.ts",
      "delta.swept > Math.max(localVersion, section.sweptAtCreation)",
      "delta.swept > Infinity"
    ),
    test: ["test/protocol/replica.test.ts", "[R11] a replica that has missed dropped"]
  }
]
