/** Faults in membership, and in how nodes join and rejoin: R13, R14, SWIM. */
import { edit, type Mutant } from "./mutant.ts"

const swim = "adapters/gossip/swim/swim.ts"
const detector = "adapters/gossip/swim/failureDetector.ts"
const copied = "test/adapters/etcd/copiedStore.long.test.ts"

export const membershipMutants: ReadonlyArray<Mutant> = [
  {
    id: "no-second-observer",
    what: "one node's suspicion is enough for a death, though others could confirm it",
    rule: "H19",
    edits: edit(
      detector,
      "if (suspicion.observers.size >= 2 || this.#roster.helpers(id).length === 0) return this.declareDead(id, now)",
      "if (suspicion.observers.size >= 0) return this.declareDead(id, now)"
    ),
    test: ["test/adapters/gossip/swim.test.ts", "[H19]"]
  },
  {
    id: "refused-once-is-dead",
    what: "one node's refused connection is enough for a death, though others could confirm it",
    rule: "H19",
    edits: edit(
      detector,
      "const hasSecondObserver = probe.isRefusedByHelper || this.#suspicions.hasOtherObserver(id, this.#roster.self.id)",
      "const hasSecondObserver = probe.isRefusedLocally"
    ),
    test: ["test/adapters/gossip/swim.test.ts", "[H19]"]
  },
  {
    id: "no-refutation",
    what: "a node doesn't refute its own death",
    rule: "R14, H9",
    edits: edit(swim, "    this.#updateSelf({ ...self, incarnation: update.incarnation + 1 })\n", ""),
    test: ["test/adapters/gossip/swim.test.ts", "[P77] that receives an update that says"]
  },
  {
    id: "pause-outlives-peers",
    what: "a node that was declared dead waits for ever for a synced peer, though the last one has died",
    rule: "R14",
    edits: edit(
      "adapters/gossip/failover/failoverPause.ts",
      "isSynced() && !hasPeer",
      'isSynced() && !hasPeer && self === ""'
    ),
    test: ["test/engine/supervisor/lastSurvivor.long.test.ts", "it was declared dead before the others died"]
  },
  {
    id: "evicted-names-copied-late",
    what:
      "names that can't start are copied with the next cleanup after an eviction, when their node may have erased them",
    rule: "R11",
    edits: edit("adapters/gossip/backend.ts", "queueMicrotask(events.tend)", "undefined"),
    test: ["test/engine/supervisor/rejoinForgets.long.test.ts", "quorum survives if its node"]
  },
  {
    id: "dead-peer-not-told",
    what: "a node doesn't repeat the exchange of members with a connected peer that it holds dead",
    rule: "R14",
    edits: edit(
      "adapters/gossip/membership/members.ts",
      `(swim.members.get(peer)?.status ?? "dead") === "dead"`,
      "!swim.members.has(peer)"
    ),
    test: ["test/engine/membership/missedUpdates.test.ts", "two nodes that consider each other dead reunite"]
  },
  {
    id: "older-run-believed",
    what: "updates about an earlier boot of a node are applied",
    rule: "H8, H9",
    edits: edit("src/protocol/rules/members.ts", "? b.boot > a.boot", "? b.boot !== a.boot"),
    test: ["test/adapters/gossip/swim.test.ts", "[H8]"]
  },
  {
    id: "lower-incarnation-believed",
    what: "an old update makes a dead member alive again",
    rule: "R14",
    edits: edit(
      "src/protocol/rules/members.ts",
      "? b.incarnation > a.incarnation",
      "? b.incarnation !== a.incarnation"
    ),
    test: ["test/adapters/gossip/swim.test.ts", "[P76]"]
  },
  {
    id: "warming-skipped",
    what: "a node counts as synced at once, and registers and takes over names before it knows anything",
    rule: "R13, H13",
    edits: edit(
      "adapters/gossip/joining/join.ts",
      "  let previousOtherCount = 0\n",
      "  replication.synced = true\n  let previousOtherCount = 0\n"
    ),
    test: ["test/engine/registry/acknowledgedIsKept.long.test.ts", "[H13]"]
  },
  {
    id: "warming-registers",
    what: "members that aren't synced get names, and register them",
    rule: "R1, R13, H13",
    edits: [
      ...edit(
        "src/membership/memberViews.ts",
        `({ status, synced }) => synced && status !== "leaving"`,
        `({ status }) => status !== "leaving"`
      ),
      ...edit(
        "src/registry/attempts.ts",
        "registrar = sections.synced && members.self().synced ?",
        "registrar = sections !== undefined ?"
      ),
      ...edit(
        "src/registry/registrar.ts",
        "if (!sections.synced || members",
        "if (sections === undefined || members"
      )
    ],
    test: ["test/engine/membership/joining.long.test.ts", "[P73]"]
  },
  {
    id: "all-form",
    what: "every node that finds no synced one forms a cluster, not only the one with the lowest id",
    rule: "R13",
    edits: edit("adapters/gossip/joining/join.ts", "compareText(self, id) <= 0", "compareText(self, id) !== undefined"),
    test: ["test/engine/registry/onceOnly.long.test.ts", "[R13]"]
  },
  {
    id: "wall-clock-waits",
    what: "durations are measured with the wall clock, which can be set",
    rule: "H20, H30",
    edits: edit(
      "src/util/time/clocks.ts",
      "Number(clock.monotonicTimeNanosUnsafe() / 1_000_000n)",
      "clock.currentTimeMillisUnsafe()"
    ),
    test: ["test/engine/util/clocks.test.ts", "only the wall clock jumps"]
  },
  {
    id: "stamps-go-back",
    what: "timestamps follow the wall clock back when it is set",
    rule: "H30",
    edits: edit(
      "src/protocol/rules/hybridClock.ts",
      "this.#last = Math.max(this.#last + 1, nowMs * STAMPS_PER_MS)",
      "this.#last = nowMs * STAMPS_PER_MS"
    ),
    test: ["test/protocol/hybridClock.test.ts", "[H30]"]
  },
  {
    id: "lag-not-forgiven",
    what: "a node that was suspended declares others dead for what it missed itself",
    rule: "R14",
    edits: edit(
      "adapters/gossip/swim/localHealth.ts",
      "    if (lag <= 2 * expectedMs) return 0\n",
      "    if (lag >= 0 * expectedMs) return 0\n"
    ),
    test: ["test/adapters/gossip/swim.test.ts", "extends its current probe and suspicion by the same time"]
  },
  {
    id: "gone-since-heard",
    what: "the age of a death is counted from when a node learns of it, so that it is never forgotten",
    rule: "R11",
    edits: edit(
      "adapters/gossip/swim/roster.ts",
      "else this.#goneAtMsById.set(member.id, now - goneMs)",
      "else this.#goneAtMsById.set(member.id, now)"
    ),
    test: [
      "test/adapters/gossip/swim.test.ts",
      "[R11] evict a dead node together, also those that learned of its death late"
    ]
  },
  {
    id: "dead-dialled-rarely",
    what: "dead nodes are only dialled together with all addresses",
    rule: "R14",
    edits: edit("adapters/gossip/membership/redialing.ts", "      runRedialLoop(id, redial(id))\n", ""),
    test: [
      "test/engine/membership/afterPartition.long.test.ts",
      "that lasted a few seconds, all nodes immediately form one cluster again"
    ]
  },
  {
    id: "seen-not-dialled",
    what: "a dead node that others see waits for its turn to be dialled",
    rule: "R14",
    edits: edit(swim, 'this.#outputs.push({ _tag: "Seen", id })', "void id"),
    test: [
      "test/adapters/gossip/swim.test.ts",
      "[T2] immediately dial a member that they consider dead"
    ]
  },
  {
    id: "all-step-back",
    what: "nodes that flap together leave too few to run the processes",
    rule: "H19",
    edits: edit("adapters/gossip/failover/flapDamping.ts", " && !this.#areTooFewNodesActive()", ""),
    test: ["test/engine/membership/damping.long.test.ts", "too few nodes remain"]
  },
  {
    id: "flapping-dialled-at-once",
    what: "a member that dies again and again is dialled as soon each time",
    rule: "H19",
    edits: edit(
      "adapters/gossip/swim/redials.ts",
      "this.#minMs * FLAP_FACTOR ** flaps",
      "this.#minMs * FLAP_FACTOR ** (0 * flaps)"
    ),
    test: ["test/adapters/gossip/redials.test.ts", "[H19]"]
  },
  {
    id: "redials-unbounded",
    what: "each dead node is dialled as often as if it were the only one",
    rule: "R14",
    edits: edit(
      "adapters/gossip/swim/redials.ts",
      "baseIntervalMs * Math.max(1, deadCount / MAX_DEAD_AT_FULL_RATE)",
      "baseIntervalMs * Math.max(1, 0 * deadCount / MAX_DEAD_AT_FULL_RATE)"
    ),
    test: ["test/adapters/gossip/redials.test.ts", "are limited in rate and concurrency, however many nodes are dead"]
  },
  {
    id: "dials-replace-each-other",
    what: "each of several dials to one node replaces the connection of the one before",
    rule: "R14",
    edits: edit(
      "adapters/websocket/dialHandshake.ts",
      "existingConnection.peer.boot === boot",
      "existingConnection.peer.boot > boot"
    ),
    test: ["test/adapters/websocket/dials.io.portable.test.ts", "have one connection each time, which isn't replaced"]
  },
  {
    id: "dials-never-given-up",
    what: "an abandoned dial leaves its connection open, which then refuses the other side's dial",
    rule: "R14",
    edits: edit(
      "adapters/websocket/WebSockets.ts",
      "return Effect.sync(cancelDial)",
      "return Effect.sync(() => void cancelDial)"
    ),
    test: ["test/adapters/websocket/dials.io.portable.test.ts", "is cancelled immediately if it is interrupted"]
  },
  {
    id: "contested-moves",
    what: "a copy moves away while the other copy of a split waits for it to merge its state",
    rule: "R7",
    edits: edit(
      "src/handoff/rebalancer.ts",
      "isContested(process) ? CONFLICT_RECHECK_MS : 0",
      "isContested(process) ? 0 : 0"
    ),
    test: [
      "test/engine/membership/afterPartition.long.test.ts",
      "duplicate instances are merged before any process is moved"
    ]
  },
  {
    id: "copy-joins-original",
    what: "a node on a copy of the store calls the original's nodes",
    rule: "R13",
    edits: edit("src/membership/strict/session.ts", "if (!members.self().synced) yield*", "if (false) yield*"),
    test: [copied, "processes alone"]
  },
  {
    id: "returning-nodes-wait",
    what: "a node that has lost its lease waits until a member sees it",
    rule: "R13",
    edits: edit("src/membership/strict/session.ts", "if (!members.self().synced) yield*", "yield*"),
    test: [copied, "after a lost lease"]
  },
  {
    id: "joining-nodes-wait",
    what: "nodes that restart together wait until another sees them",
    rule: "R13",
    edits: edit("src/membership/strict/joinAdmission.ts", "!synced && id === peer.id", "false && id === peer.id"),
    test: [copied, "all restart"]
  }
]
