/** Faults in the handling of an overloaded store. */
import { edit, type Mutant } from "./mutant.ts"

export const sheddingMutants: ReadonlyArray<Mutant> = [
  {
    id: "store-sheds-nothing",
    what: "calls are admitted however long the queue of the store is",
    rule: "pacing",
    edits: edit("src/process/messages/mailbox.ts", "process.loadMonitor.store.isSlow &&", "false &&"),
    test: ["test/engine/load/busyStore.long.test.ts", "and rejected calls don't run"]
  },
  {
    id: "store-sheds-no-wake",
    what: "an overloaded store is asked for every name that is called",
    rule: "pacing",
    edits: edit("src/storage/names/waker.ts", "store.whyStartRejected(timeoutMs)", '""'),
    test: ["test/engine/load/busyStore.long.test.ts", "new names"]
  },
  {
    id: "store-sheds-no-registration",
    what: "an overloaded store gets every registration",
    rule: "pacing",
    edits: edit("src/registry/register.ts", "isAdmitted || !", "true || !"),
    test: ["test/engine/load/busyStore.long.test.ts", "registrations"]
  },
  {
    id: "catch-up-ignores-pace",
    what: "a start gives the watch of a busy store no more time",
    rule: "pacing",
    edits: edit("src/membership/strict/authority.ts", "3 * (leaseClock.now().monotonicMs - sinceMs)", "0"),
    test: ["test/engine/load/busyStore.long.test.ts", "are as slow as its transactions"]
  },
  {
    id: "queued-write-repeated",
    what: "a write is given up in a queue that moves",
    rule: "pacing",
    edits: edit("src/node/adaptiveTimeout.ts", "return isLong ?", "return false ?"),
    test: ["test/engine/load/busyStore.long.test.ts", "a burst"]
  },
  {
    id: "overload-logged-as-failure",
    what: "the log says that an overloaded store fails",
    rule: "pacing",
    edits: edit("src/node/storeFailures.ts", "this.#queue.isLong &&", "false &&"),
    test: ["test/engine/load/busyStore.long.test.ts", "a burst"]
  },
  {
    id: "slow-store-sheds",
    what: "a store that is slow at any load counts as overloaded",
    rule: "pacing",
    edits: edit(
      "src/util/pacing/storeQueue.ts",
      " || !isQueued",
      ""
    ),
    test: ["test/engine/load/storeQueue.test.ts", "slow at any load"]
  },
  {
    id: "drained-queue-sheds",
    what: "the time between two slow commits counts as the pace of the store",
    rule: "pacing",
    edits: edit("src/util/pacing/storeQueue.ts", "if (this.#requestsStillOpen > 0) return", "if (true) return"),
    test: ["test/engine/load/storeQueue.test.ts", "two slow commits"]
  },
  {
    id: "overload-keeps-estimate",
    what: "the slow answers of an overload still count after its queue has drained",
    rule: "pacing",
    edits: edit("src/util/pacing/storeQueue.ts", "this.startsInProgress === 0 && ", "false && "),
    test: ["test/engine/load/storeQueue.test.ts", "a store that batches"]
  },
  {
    id: "refusals-discard-estimate",
    what: "a queue that refusals have emptied counts as a recovery",
    rule: "pacing",
    edits: edit(
      "src/util/pacing/storeQueue.ts",
      "this.startsInProgress === 0 && !this.#hasDetectedQueue(nowMs)",
      "this.startsInProgress === 0"
    ),
    test: ["test/engine/load/storeQueue.test.ts", "times its capacity"]
  },
  {
    id: "overload-outlasts-recovery",
    what: "an overload goes on although the store keeps up with all calls",
    rule: "pacing",
    edits: edit("src/util/pacing/storeQueue.ts", "sentMs - this.overloadedMs > DECAY_MS", "false"),
    test: ["test/engine/load/storeQueue.test.ts", "a store that batches"]
  },
  {
    id: "stores-share-votes",
    what: "the latency of one store counts as a queue because the other store is quicker",
    rule: "pacing",
    edits: edit("src/util/pacing/storeQueue.ts", "this.#voteOf(kind).add(", 'this.#voteOf("names read").add('),
    test: ["test/engine/load/storeQueue.test.ts", "the other store is quicker"]
  },
  {
    id: "slow-wakes-prove-nothing",
    what: "wakes pile up while each single request is quick enough",
    rule: "pacing",
    edits: edit("src/util/pacing/storeQueue.ts", "upcomingRequests > this.#peakStarts &&", "false &&"),
    test: ["test/engine/load/storeQueue.test.ts", "rejects calls only if wakes take longer"]
  },
  {
    id: "jitter-sheds",
    what: "the jitter of a distant store proves an overload",
    rule: "pacing",
    edits: edit("src/util/pacing/storeQueue.ts", "Math.max(TARGET_WAIT_MS,", "Math.max(0,"),
    test: ["test/engine/load/storeQueue.test.ts", "jitter"]
  },
  {
    id: "refusals-go-on",
    what: "refusals that help nobody never end",
    rule: "pacing",
    edits: edit("src/util/pacing/storeQueue.ts", "isLate || this.#meanResponseMs", "true || this.#meanResponseMs"),
    test: ["test/engine/load/storeQueue.test.ts", "stays slow"]
  },
  {
    id: "messages-weigh-same",
    what: "quick messages are judged by the pace of slow ones",
    rule: "pacing",
    edits: edit("src/util/pacing/backlog.ts", "this.#costs?.weightOf(kind) ?? 1", "1"),
    test: ["test/engine/load/busyStore.long.test.ts", "quick calls"]
  },
  {
    id: "batch-not-repeated",
    what: "a transaction that times out fails all its rows",
    rule: "pacing",
    edits: edit("adapters/sql/GroupCommit.ts", "isRepeated === true ||", "true ||"),
    test: ["test/adapters/sql/narrowLink.test.ts", "that times out in smaller"]
  },
  {
    id: "batch-fills-link",
    what: "transactions stay large on a narrow link",
    rule: "pacing",
    edits: edit("adapters/sql/BatchSize.ts", "(transferMs > TARGET_DURATION_MS)", "(false)"),
    test: ["test/adapters/sql/narrowLink.test.ts", "keeps transactions short"]
  },
  {
    id: "busy-watch-restarted",
    what: "the watch of a busy store is restarted before each answer",
    rule: "pacing",
    edits: edit("src/membership/strict/session.ts", "watchCount++ === 0", "true"),
    test: ["test/engine/load/busySleepers.long.test.ts", "while further requests arrive"]
  },
  {
    id: "slow-wake-reads-twice",
    what: "a slow wake reads its row again",
    rule: "pacing",
    edits: edit("src/storage/snapshots/stateRestorer.ts", ", PREFETCH_TTL_MS)", ")"),
    test: ["test/engine/load/busySleepers.long.test.ts", "each process that a call wakes"]
  },
  {
    id: "overloaded-wake-writes-twice",
    what: "a wake writes its unchanged row to an overloaded store",
    rule: "pacing",
    edits: edit("src/process/state/processSnapshots.ts", "mayWait ?", "false ?"),
    test: ["test/engine/load/busySleepers.long.test.ts", "each process that a call wakes"]
  },
  {
    id: "queued-read-repeated",
    what: "a read is given up in a queue that moves",
    rule: "pacing",
    edits: edit("src/node/adaptiveTimeout.ts", "record === undefined && isLong", "false"),
    test: ["test/engine/load/busySleepers.long.test.ts", "again during a burst of calls"]
  },
  {
    id: "sleeps-fill-store",
    what: "all idle names write their rows to an overloaded store at once",
    rule: "pacing",
    edits: edit("src/storage/names/sleep.ts", "loadMonitor.store.isOverloaded ?", "false ?"),
    test: ["test/engine/load/busySleepers.long.test.ts", "fall asleep"]
  },
  {
    id: "read-fills-link",
    what: "reads stay large on a narrow link",
    rule: "pacing",
    edits: edit("adapters/sql/GroupRead.ts", "bytes / sizes.length", "0"),
    test: ["test/adapters/sql/narrowLink.test.ts", "keeps reads short"]
  },
  {
    id: "congestion-ends-connection",
    what: "slow answers of PostgreSQL extend no time limit",
    rule: "pacing",
    edits: edit("adapters/postgres/Congestion.ts", "EXTENSION_FACTOR * this.#slowResponseMs", "0"),
    test: ["test/adapters/postgres/congestion.test.ts", "a limit of 2 s"]
  }
]
