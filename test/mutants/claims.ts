/** Faults in the order of claims, in a node's decision about a name, and in failover: R3, R4, R5, R8. */
import { edit, type Mutant } from "./mutant.ts"

const claims = "src/protocol/rules/claims.ts"
const decide = "src/protocol/rules/decide.ts"
const reconciler = "src/supervisor/reconciler.ts"
const fence = "src/node/placement/quorum.ts"

export const claimMutants: ReadonlyArray<Mutant> = [
  {
    id: "order-without-start",
    what: "the start of a registration isn't compared for equal epochs",
    rule: "order, H30",
    edits: edit(claims, "  a.claim.start - b.claim.start ||\n", ""),
    test: ["test/protocol/claims.test.ts", "ranks first"]
  },
  {
    id: "order-without-boot",
    what: "boots aren't compared, so two runs of one node are equal",
    rule: "order, H8",
    edits: edit(
      claims,
      "compareText(nodeOf(a.section), nodeOf(b.section)) ||\n  bootOf(b.section) - bootOf(a.section)",
      "compareText(nodeOf(a.section), nodeOf(b.section))"
    ),
    test: ["test/protocol/claims.test.ts", "ranks first"]
  },
  {
    id: "superseded-without-registrations",
    what: "a claim supersedes a later one, whatever registrations it lacks",
    rule: "R8, H16",
    edits: edit(
      claims,
      "compareClaims(a, b) < 0 && includesAll(a.claim.registrations, b.claim.registrations)",
      "compareClaims(a, b) < 0"
    ),
    test: ["test/protocol/claims.test.ts", ""]
  },
  {
    id: "tomb-by-epoch",
    what: "a tombstone covers all claims up to its epoch, instead of the registrations that it names",
    rule: "R3, H3",
    edits: [
      ...edit(
        claims,
        "if (includesAll(deletedIds, heldClaim.claim.registrations))",
        "if (heldClaim.claim.epoch <= deletedEpoch)"
      ),
      ...edit(
        decide,
        "view.deletedIds.length > 0 && includesAll(view.deletedIds, ownClaim.registrations)",
        "ownClaim.epoch <= view.deletedEpoch"
      )
    ],
    seeds: [15],
    test: ["test/protocol/claims.test.ts", "[H3]"]
  },
  {
    id: "covered-runs-on",
    what: "a process whose registration was ended elsewhere continues",
    rule: "R3",
    edits: edit(
      decide,
      'ownClaim.mode === "released") return { _tag: "Stop" }',
      'ownClaim.mode === "released") return undefined'
    ),
    seeds: [15],
    test: ["test/protocol/claims.test.ts", "decide R3"]
  },
  {
    id: "union-dropped",
    what: "takeover and renewal keep only the registrations of the first claim",
    rule: "R4, H16",
    edits: edit(
      claims,
      "union(...claims.map(({ claim }) => claim.registrations))",
      "[...claims[0]!.claim.registrations]"
    ),
    test: ["test/protocol/claims.test.ts", "[H16]"]
  },
  {
    id: "live-copy-not-preferred",
    what: "the home starts an empty copy beside a live one when the first claim's holder is gone",
    rule: "R4, H6",
    edits: edit(
      decide,
      "view.claims.find((held) => isServing(held) && !isGone(held.section))",
      "view.claims.find(() => false)"
    ),
    seeds: [15],
    test: ["test/protocol/claims.test.ts", "[H6]"]
  },
  {
    id: "renew-without-epoch",
    what: "the remaining live copy renews itself at the highest epoch, not above it",
    rule: "R4",
    edits: edit(
      decide,
      "const epoch = view.highestEpoch + 1\n  const isReleasedHere",
      "const epoch = view.highestEpoch\n  const isReleasedHere"
    ),
    test: ["test/protocol/claims.test.ts", "decide R4"]
  },
  {
    id: "takeover-without-epoch",
    what: "a lost node's process starts again at its old epoch",
    rule: "R4",
    edits: [
      ...edit(
        "src/supervisor/takeover.ts",
        "return Math.max(decision.epoch, names.nextEpoch(sworm, name))",
        "return decision.from.epoch"
      ),
      ...edit("src/supervisor/takeover.ts", "Math.max(epoch, latest.epoch)", "epoch"),
      ...edit(
        "src/supervisor/failoverClaim.ts",
        "Math.max(decision.epoch, process.epoch, ",
        "Math.max(decision.epoch, "
      )
    ],
    test: [
      "test/engine/registry/onceOnly.long.test.ts",
      "a restarted process has its new epoch from the start, and `init` sees that epoch"
    ]
  },
  {
    id: "takeover-by-all",
    what: "every synced node takes over a lost node's name, not only its home",
    rule: "R4",
    edits: edit(
      reconciler,
      "home?.id === node.id",
      "home !== undefined"
    ),
    test: [
      "test/engine/registry/onceOnly.long.test.ts",
      "each process of a lost node is restarted by only one of the other nodes"
    ]
  },
  {
    id: "lift-dropped",
    what: "a claim doesn't raise its epoch above all ended ones",
    rule: "R5, H17",
    edits: edit(decide, "if (hasTiedEpoch || view.deletedEpoch >= topClaim.claim.epoch)", "if (hasTiedEpoch)"),
    seeds: [66],
    test: ["test/protocol/claims.test.ts", "[H17]"]
  },
  {
    id: "tie-kept",
    what: "a claim keeps its epoch though a lost claim has the same",
    rule: "R5, H8",
    edits: edit(
      decide,
      "if (hasTiedEpoch || view.deletedEpoch >= topClaim.claim.epoch)",
      "if (view.deletedEpoch >= topClaim.claim.epoch)"
    ),
    test: ["test/protocol/claims.test.ts", ""]
  },
  {
    id: "lost-registrations-left",
    what: "registrations that only claims of lost nodes have are dropped",
    rule: "R5, H16",
    edits: edit(
      decide,
      "hasMoreRegistrations ? registrationsOf([topClaim, ...deadClaims]) : topClaim.claim.registrations",
      "topClaim.claim.registrations"
    ),
    test: ["test/protocol/claims.test.ts", ""]
  },
  {
    id: "boots-ignored",
    what: "a later boot of a node doesn't show that the earlier one is gone",
    rule: "gone, H8",
    edits: edit(
      "adapters/gossip/swim/roster.ts",
      "(member.boot > boot || (",
      "((member.boot >= boot && isGone(member.status)) || ("
    ),
    test: ["test/engine/registry/acknowledgedIsKept.long.test.ts", "[H8]"]
  },
  {
    id: "released-erased-at-once",
    what: "a released claim is erased before all nodes have the one that supersedes it",
    rule: "R8, H10",
    edits: edit(
      reconciler,
      "if (convergence?.seenByAll(by.section, version) ?? true) this",
      "if (version > 0) this"
    ),
    test: ["test/engine/handoff/leftClaims.long.test.ts", "[H10]"]
  },
  {
    id: "erased-for-prepared",
    what: "a released claim is erased for a prepared one, which may be withdrawn",
    rule: "R8",
    edits: edit(decide, `mode !== "prepared" && (mode`, "(mode"),
    test: [
      "test/protocol/withdrawnInstances.test.ts",
      "3. keeps a claim that was released to nobody, or to a node without an instance"
    ]
  },
  {
    id: "not-declined",
    what: "a node without a copy doesn't decline a name that was released to it, and all others wait",
    rule: "R8",
    edits: edit(decide, 'topClaim.claim.mode === "released" && topClaim.claim.successor === self\n', "false\n"),
    test: [
      "test/protocol/claims.test.ts",
      "[R8] released to me, but I have no copy: otherwise I say so, since all others wait for me"
    ]
  },
  {
    id: "epochs-start-over",
    what: "a new claim ignores the epoch floor",
    rule: "floor, H5",
    edits: edit(
      "src/node/ownClaims.ts",
      "Math.max(this.#parts.directory.view(sworm, name).highestEpoch, this.#parts.sections.floor) + 1",
      "this.#parts.directory.view(sworm, name).highestEpoch + 1"
    ),
    test: ["test/engine/registry/acknowledgedIsKept.long.test.ts", "[H5]"]
  },
  {
    id: "below-the-ended-shown",
    what: "a claim is visible before it has raised its epoch above ended ones, so that epochs go back",
    rule: "usable, H17",
    edits: edit(
      "src/node/directory/nameSlot.ts",
      'top.claim.mode !== "released" && top.claim.epoch > deletedEpoch',
      'top.claim.mode !== "released" && deletedEpoch >= 0'
    ),
    test: ["test/engine/registry/tombstoneRemoval.test.ts", "[H17]"]
  },
  {
    id: "quorum-ignored",
    what: "names run and start without their sworm's quorum",
    rule: "H20",
    edits: edit(fence, "if (!Quorum.usesQuorum(hosted)) return true", "if (hosted !== undefined) return true"),
    seeds: [15],
    test: ["test/engine/node/placement/majority.long.test.ts", "[D3]"]
  },
  {
    id: "join-ends-quorum",
    what: "a member counts as unreachable before it has had time to answer",
    rule: "H20",
    edits: edit(fence, "joinedMs.get(id)! < nowMs - this.#stopWithinMs", "true"),
    test: ["test/engine/node/placement/joins.long.test.ts", "a process keeps its state when nodes join"]
  },
  {
    id: "newcomer-never-counts",
    what: "a member that has never answered is left out of the count forever",
    rule: "H20",
    edits: edit(fence, "joinedMs.get(id)! < nowMs - this.#stopWithinMs", "joinedMs.get(id) === -Infinity"),
    test: ["test/engine/node/placement/joins.long.test.ts", "is cut off"]
  },
  {
    id: "minority-chooses-voters",
    what: "a side chooses the next voters without a quorum of the current ones",
    rule: "H20",
    edits: edit(
      "src/node/placement/electorate.ts",
      "return this.#wins(this.#list, side)",
      "return side.size > 0"
    ),
    test: ["test/engine/node/placement/elections.test.ts", "gives no vote to the nodes that join a minority"]
  },
  {
    id: "minority-runs-on",
    what: "the losing side of a split counts members that it has had no contact with for long",
    rule: "H20",
    edits: edit("src/node/placement/contacts.ts", "if (atMs >= sinceMs)", "if (atMs >= 0 * sinceMs)"),
    seeds: [108],
    test: [
      "test/engine/node/placement/neverTwice.test.ts",
      "a node that was suspended for longer than a minority takes to stop runs nothing until it reconnects"
    ]
  },
  {
    id: "quorum-back-before-stopped",
    what: "a quorum that returns counts while processes from before are still being stopped",
    rule: "H20",
    edits: edit(fence, "    if (this.#withholdCounts.has(hosted.id)) return false\n", ""),
    test: [
      "test/engine/node/placement/minority.test.ts",
      "doesn't regain its quorum until each of its processes has begun to close"
    ]
  },
  {
    id: "silence-not-proven",
    what: "the winning side of a split starts a dead node's processes before that has certainly stopped",
    rule: "H20",
    edits: edit(
      fence,
      "this.#trackUnstoppedMembers(hosted).length === 0",
      "this.#trackUnstoppedMembers(hosted).length >= 0"
    ),
    seeds: [15],
    test: [
      "test/engine/node/placement/neverTwice.test.ts",
      "a briefly suspended node continues although it was declared dead, since no failover has begun"
    ]
  },
  {
    id: "left-member-awaited",
    what: "a name goes on waiting for a dead member to stop after that has turned out to have left",
    rule: "H20",
    edits: edit(fence, "      this.#emitAwaitedRemovals()\n      this.#lossLog.update(", "      this.#lossLog.update("),
    test: ["test/simulation/simulation.test.ts", "a bug that a simulation once"]
  },
  {
    id: "prepared-not-fenced",
    what: "a prepared copy serves when its source is declared dead, before that has certainly stopped",
    rule: "R4, H20",
    edits: edit("src/supervisor/reconciler.ts", "isGone: sourceMayRun ?", "isGone: sourceMayRun === undefined ?"),
    test: ["test/engine/handoff/leftClaims.long.test.ts", "[H20]"]
  },
  {
    id: "wrongly-dead-takes-over",
    what: "a node that was declared dead takes names over before it has exchanged data with a synced one",
    rule: "R14",
    edits: edit(
      "src/supervisor/reconciler.ts",
      "this.#mayTakeOver = false",
      "this.#mayTakeOver = true"
    ),
    test: [
      "test/engine/registry/acknowledgedIsKept.long.test.ts",
      "takes over nothing from another dead node before it has synced"
    ]
  },
  {
    id: "asleep-before-burial",
    what: "a durable name leaves memory while a member has an older claim of it in a dead section",
    rule: "R9",
    edits: edit("src/durable/names/sleep.ts", "sinceMs <= passiveBeforeMs && ", ""),
    test: ["test/engine/durable/names/replacedNodes.long.test.ts", "stays in memory until every member has dropped"]
  },
  {
    id: "superseded-claim-kept",
    what: "a dead node's claim of a durable name stays after the claim that superseded it has left memory",
    rule: "R9",
    edits: edit(
      "src/registry/garbageCollector.ts",
      "convergence?.isSuperseded(section) === true",
      "convergence === undefined"
    ),
    test: ["test/engine/durable/names/replacedNodes.long.test.ts", "all nodes even if it falls asleep too early"]
  },
  {
    id: "long-wait-silent",
    what: "released names that wait for a minute are left out of the log",
    rule: "R4",
    edits: edit("src/supervisor/reconciler.ts", "      this.longWaitLog.track(slot)\n", ""),
    test: ["test/engine/supervisor/longWaitLog.long.test.ts", "without a quorum are counted in"]
  },
  {
    id: "sole-copy-locked-out",
    what: "the only copy stays below the token of a fenced value",
    rule: "H5",
    edits: edit("src/supervisor/staleTokenRecovery.ts", "Math.max(stored.epoch + 1, ", "Math.max(0, "),
    test: ["test/engine/services/fenced/fallenEpochs.test.ts", "can write after a failover and a restart of all nodes"]
  },
  {
    id: "overtakes-in-split",
    what: "a refused copy raises its epoch although a dead member may run another",
    rule: "H5",
    edits: edit("src/supervisor/staleTokenRecovery.ts", " &&\n      isOnlyPartitionSide(core, process.hosted)", ""),
    test: ["test/engine/services/fenced/fallenEpochs.test.ts", "on one side of a partition"]
  },
  {
    id: "overtakes-unasked",
    what: "a refused copy raises its epoch although a member has not confirmed it",
    rule: "H5",
    edits: edit("src/supervisor/staleTokenRecovery.ts", "confirmations.includes(false) || ", ""),
    test: ["test/engine/services/fenced/fallenEpochs.test.ts", "on a node that has not noticed a partition"]
  },
  {
    id: "overtakes-later-cluster",
    what: "a refused copy raises its epoch above that of a later cluster",
    rule: "H5",
    edits: edit("src/supervisor/staleTokenRecovery.ts", " && isFromThisOrEarlierCluster(core, stored)", ""),
    test: ["test/engine/services/fenced/fallenEpochs.test.ts", "that belongs to the older of two"]
  },
  {
    id: "overtakes-unread",
    what: "a refused copy raises its epoch, and overwrites a value that it has not seen",
    rule: "H5",
    edits: edit("src/Fenced.ts", "write(token, value), hasSeen)", "write(token, value), () => true)"),
    test: ["test/engine/services/fenced/fallenEpochs.test.ts", "has to read what another instance has written"]
  },
  {
    id: "last-rejoiner-stops",
    what: "the last of three nodes that all rejoin stops its processes, too",
    rule: "R11",
    edits: edit(
      "adapters/gossip/joining/rejoins.ts",
      "return members.some(hasRejoined) &&",
      "return members.length < 0 &&"
    ),
    test: ["test/adapters/gossip/rejoins.test.ts", "is the last to rejoin"]
  }
]
