/** Faults in how a node on etcd acquires names, writes about them and releases them. */
import { edit, type Mutant } from "./mutant.ts"

const names = "src/membership/strict/authority.ts"
const restated = "test/engine/membership/strict/claimRepair.test.ts"
const renewedLate = "test/adapters/etcd/leaseRenewedLate.test.ts"

export const etcdMutants: ReadonlyArray<Mutant> = [
  {
    id: "etcd-overtaken-is-stored",
    what: "a change that a later one has overtaken counts as stored, whether the later one is or not",
    rule: "etcd",
    edits: edit(
      "src/membership/strict/sections.ts",
      "getOrInsert(this.#pendingByKey, key, () => []).push(version)",
      "getOrInsert(this.#pendingByKey, key, () => []).splice(0, Infinity, version).forEach((one) => this.#pendingVersions.delete(one))"
    ),
    test: [restated, "fails if the later write never reaches the store"]
  },
  {
    id: "etcd-back-before-stopped",
    what: "a node with a new lease continues its processes from before",
    rule: "etcd",
    edits: edit(
      "src/handoff/rebalancer.ts",
      "    if (core.parts.authority?.holds() === false) closeReassigned()\n",
      ""
    ),
    test: ["test/adapters/etcd/leaseRegained.test.ts", "starts its processes again at higher epochs"]
  },
  {
    id: "etcd-given-up-unread",
    what: "a name is released before the earlier writes about it have arrived",
    rule: "etcd",
    edits: edit(names, "    if (!record.isNew && mirror.appliedRevision < revision) return\n", ""),
    test: [restated, "until all earlier writes for that name have reached the store"]
  },
  {
    id: "etcd-refused-forgets",
    what: "a refused claim is dropped, though only it says how to start the process",
    rule: "etcd",
    edits: edit(
      "src/membership/strict/sections.ts",
      `mode === "live" || mode === "adopted" ? this.#claimToPreserve(key, before?.claim) : undefined`,
      "mode === undefined ? before?.claim : undefined"
    ),
    test: [restated, "keeps its earlier entry until a newer one exists"]
  },
  {
    id: "etcd-taken-for-nothing",
    what: "a name stays taken when its start was interrupted",
    rule: "etcd",
    edits: edit(
      names,
      "    for (const name of this.#acquiredNames) if (!isBusy(name)) this.#dropAcquisition(name)\n",
      ""
    ),
    test: [restated, "is going to start its process any more"]
  },
  {
    id: "etcd-late-answer-frees",
    what: "the late response to an abandoned start frees the name under the next one",
    rule: "etcd",
    edits: edit(
      names,
      "if (!acquisition.isWanted) return this.#freeIfUnused(key)",
      "if (!acquisition.isWanted) return this.release(sworm, name)"
    ),
    test: [restated, "start has timed out before the reservation is confirmed"]
  },
  {
    id: "etcd-looked-at-singly",
    what: "names that other nodes have taken are read one by one",
    rule: "etcd",
    edits: edit(
      "src/membership/strict/commits.ts",
      "Effect.andThen(this.#refreshOwners(batch), secondAttempt)",
      "Effect.forEach(batch, (one) => this.#writeAlone(one), { discard: true })"
    ),
    test: [
      "test/engine/membership/strict/commits.test.ts",
      "need few transactions if many are outdated, and delay no others"
    ]
  },
  {
    id: "etcd-not-looked-at",
    what: "a change is refused because of a node's own data when the store can't be read",
    rule: "etcd",
    edits: edit(
      "src/membership/strict/commits.ts",
      "this.#parts.onError(read.failure)\n",
      "this.#parts.onError(read.failure)\n        return yield* backOff(attempts)\n"
    ),
    test: [
      "test/engine/membership/strict/commits.test.ts",
      "aren't rejected on the basis of the node's cache while etcd is unavailable"
    ]
  },
  {
    id: "etcd-writer-parked",
    what: "a node whose lease is renewed just after it has run out by its clock never writes again",
    rule: "etcd",
    edits: edit(
      "src/membership/strict/commits.ts",
      "if (ownKey === undefined) continue",
      "if (ownKey === undefined) return yield* Effect.never"
    ),
    test: [renewedLate, "writes the change that has waited meanwhile"]
  },
  {
    id: "etcd-never-admitted",
    what: "a process that has resumed just before such a renewal never serves",
    rule: "etcd",
    edits: edit("src/membership/strict/session.ts", "authority.leaseRenewed()", "void authority"),
    test: [renewedLate, "serves calls to a process whose move has failed"]
  }
]
