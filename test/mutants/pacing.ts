/** Faults in the work on many names, and in names that can't be woken. */
import { edit, type Mutant } from "./mutant.ts"

export const pacingMutants: ReadonlyArray<Mutant> = [
  {
    id: "takeovers-at-once",
    what: "all failovers read their states at once",
    rule: "pacing",
    edits: edit(
      "src/supervisor/reconciler.ts",
      "this.#readsStore(slot, decision) && this.takeoverQueue.enqueueIfBusy(sworm, name)",
      "false"
    ),
    test: ["test/engine/storage/names/wakeLimiter.long.test.ts", "read their states a few at a time"]
  },
  {
    id: "init-holds-place",
    what: "a failover keeps its place in line during `init`",
    rule: "pacing",
    edits: edit("src/services/listeners.ts", "reconciler.takeoverQueue.releasePermit(process.sworm, process.name)", ""),
    test: ["test/engine/storage/names/wakeLimiter.long.test.ts", "wait for each other's init"]
  },
  {
    id: "calls-wait-in-line",
    what: "a name for which a caller waits starts after all others",
    rule: "pacing",
    edits: edit("src/registry/lookups.ts", "this.#core.awaitedNames.note(sworm, name)", ""),
    test: [
      "test/engine/storage/names/wakeLimiter.long.test.ts",
      "a process for which a caller on another node is waiting"
    ]
  },
  {
    id: "due-name-skipped",
    what: "a due name that can't be woken is not tried again",
    rule: "pacing",
    edits: edit(
      "src/storage/names/dueNames.ts",
      'outcome._tag !== "Failed" || directory.isClaimed(sworm, name)',
      "true"
    ),
    test: [
      "test/engine/storage/names/dueNames.long.test.ts",
      "are retried after a failed wake, although the scan for due"
    ]
  },
  {
    id: "full-node-wakes-all",
    what: "a node that is out of memory wakes all due processes",
    rule: "pacing",
    edits: edit("src/storage/names/dueNames.ts", "if (unstarted.size >= MAX_UNSTARTED) return false", ""),
    test: ["test/engine/storage/names/dueNames.long.test.ts", "stay asleep while the nodes are out of memory"]
  },
  {
    id: "hanging-wake-holds-up",
    what: "names whose waking hangs keep their places",
    rule: "pacing",
    edits: edit("src/storage/names/wakeLimiter.ts", "const STALL_MS = 1000", "const STALL_MS = 60_000"),
    test: ["test/engine/storage/names/dueNames.long.test.ts", "processes whose name records can't be read in time"]
  },
  {
    id: "publish-tries-once",
    what: "a member that is not woken at the first attempt gets no message",
    rule: "pacing",
    edits: edit("src/messaging/calls/groupMessages.ts", "isRetry && nowMs() - lastWakeMs >= WAKE_TIMEOUT_MS", "true"),
    test: ["test/engine/storage/names/groups.test.ts", "waits for a store that is unavailable"]
  },
  {
    id: "publish-wakes-all",
    what: "a publish wakes all members at once",
    rule: "pacing",
    edits: edit(
      "src/storage/names/wakeLimiter.ts",
      "const MAX_CONCURRENT_WAKES = 256",
      "const MAX_CONCURRENT_WAKES = Infinity"
    ),
    test: ["test/engine/storage/names/groups.long.test.ts", "reaches all members, however long waking them takes"]
  },
  {
    id: "waking-member-left-out",
    what: "a member that wakes while the store is listed gets no message",
    rule: "groups",
    edits: [
      ...edit(
        "src/storage/names/nameLister.ts",
        "this.#newerGroups(sworm, name)?.includes(group) !== false",
        "this.#newerGroups(sworm, name) === undefined"
      ),
      ...edit("src/storage/names/nameLister.ts", "this.#core.parts.directory.claimedIn(sworm, group)", "[]")
    ],
    test: ["test/engine/storage/names/groups.test.ts", "that wakes while the members are read from the store"]
  },
  {
    id: "released-member-left-out",
    what: "with an external store, a member that waits for its start gets no message",
    rule: "groups",
    edits: edit("src/node/directory/swormNames.ts", "this.releasedMembers.add(slot)", "void slot"),
    test: ["test/adapters/etcd/groups.long.test.ts", "publish reaches durable members that are about to start again"]
  },
  {
    id: "cast-dropped-silently",
    what: "a cast whose process is not found in time is neither logged nor counted",
    rule: "H22",
    edits: edit("src/messaging/calls/castSender.ts", "drops.add(sworm, name, message.tag, why)", ""),
    test: ["test/engine/storage/names/groups.test.ts", "is logged and counted if the name can't be woken in time"]
  },
  {
    id: "late-cast-wakes-nothing",
    what: "a cast that arrives just after its name has left memory is dropped",
    rule: "H22",
    edits: edit(
      "src/node/makeCore.ts",
      "mayBeAsleep: (sworm) => directory.isStored(sworm)",
      "mayBeAsleep: () => false"
    ),
    test: [
      "test/engine/storage/names/groups.test.ts",
      "wakes a process that has fallen asleep while the cast was on its way"
    ]
  },
  {
    id: "missing-type-unnamed",
    what: "nothing says that no node has the type of a name",
    rule: "durable names",
    edits: edit("src/node/placement/missingTypes.ts", "type === undefined || hosts.of", "true || hosts.of"),
    test: ["test/engine/storage/names/unreadable.test.ts", "whose type no node defines loses no data"]
  },
  {
    id: "unreadable-alias-absent",
    what: "an alias whose record does not decode counts as not registered",
    rule: "durable names",
    edits: edit(
      "src/storage/names/waker.ts",
      "yield* this.#durable.decode(aliased)",
      "yield* Effect.orElseSucceed(this.#durable.decode(aliased), () => undefined)"
    ),
    test: ["test/engine/storage/names/unreadable.test.ts", "whose record can't be decoded is reported and kept"]
  },
  {
    id: "ensure-fails-first",
    what: "`ensure` begins with a call that fails",
    rule: "durable names",
    edits: edit("src/messaging/calls/callWithEnsure.ts", "timeoutMs, register }", "timeoutMs }"),
    test: ["test/engine/storage/lives/newNames.test.ts", "is sent once, and reads the store once"]
  },
  {
    id: "recent-record-trusted",
    what: "a claim that equals the recent record counts as written",
    rule: "durable names",
    edits: edit("src/storage/names/nameWriter.ts", "!isChanged && !isRead", "false"),
    test: ["test/engine/storage/names/recentRecords.test.ts", "compared with the record in the store"]
  },
  {
    id: "recent-record-ended",
    what: "an ended record is replaced by its revision, which may have been used again",
    rule: "durable names",
    edits: edit("src/storage/names/recentRecords.ts", "stored.endedMs !== undefined || ", ""),
    test: ["test/engine/storage/names/recentRecords.test.ts", "with the same revision"]
  }
]
