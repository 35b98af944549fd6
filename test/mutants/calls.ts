/** Faults in calls, which are executed at most once and get a response or fail, and in their idempotency keys. */
import { edit, type Mutant } from "./mutant.ts"

const calls = "src/protocol/rules/calls.ts"
const responseCache = "src/protocol/rules/responseCache.ts"
const idempotentCalls = "src/process/messages/idempotentCalls.ts"
const keyOptions = "test/engine/process/messages/keyOptions.long.test.ts"

export const callMutants: ReadonlyArray<Mutant> = [
  {
    id: "calls-repeated",
    what: "a repeated call is executed again",
    rule: "H21",
    edits: edit(calls, "    if (existingCall !== undefined) return existingCall\n", ""),
    seeds: [3],
    test: ["test/protocol/calls.test.ts", "[H21]"]
  },
  {
    id: "handled-as-untaken",
    what: "a call whose handler fails with the error of another call counts as not handled, and is repeated",
    rule: "H21",
    edits: edit("src/process/messages/replies.ts", "return exitForCaller(exit, envelope.refusal)", "return exit"),
    test: [
      "test/engine/registry/deletedNames.test.ts",
      "isn't confused with a handler's error about a process of the same name in another sworm"
    ]
  },
  {
    id: "floor-not-minded",
    what: "a late copy of a call that its caller has settled is executed again",
    rule: "H21",
    edits: edit(calls, '    if (isCallBelowWatermark(record, process, seq)) return { _tag: "Settled" }\n', ""),
    seeds: [141],
    test: ["test/protocol/calls.test.ts", "[H21]"]
  },
  {
    id: "answers-forgotten",
    what: "answers are forgotten at the deadline of their calls, whose late copies are executed again",
    rule: "H21",
    edits: edit(calls, "isExpired = deadlineMs + MAX_DUPLICATE_DELAY_MS", "isExpired = deadlineMs"),
    test: [
      "test/protocol/calls.test.ts",
      "[H21] remembers an answer until a minute after the call's deadline, because duplicates may be that late"
    ]
  },
  {
    id: "repeated-after-loss",
    what: "a call in flight to a lost node is repeated at the next one",
    rule: "H21",
    edits: edit(
      "src/messaging/calls/caller.ts",
      `if (location !== "moving" && sentTo !== undefined && location?.continuity !== sentTo.continuity) {`,
      `if (location !== "moving" && sentTo !== undefined && location === undefined) {`
    ),
    seeds: [27],
    test: [
      "test/engine/handoff/whatMovesAlong.test.ts",
      "a resent call to a name that no longer exists fails as possibly executed"
    ]
  },
  {
    id: "restart-disowns-queued-call",
    what: "a holder denies a call that has waited through a restart of its process",
    rule: "H21",
    edits: edit(
      "src/messaging/calls/receiver.ts",
      " || this.delivery.calls.find(caller, asCount(frame[1])) !== undefined",
      ""
    ),
    test: ["test/engine/messaging/callsAcrossRestarts.long.test.ts", "was queued when the process crashed"]
  },
  {
    id: "move-is-no-attempt",
    what: "a call that has moved with its process is repeated as if it had never been sent",
    rule: "H21",
    edits: edit(
      "src/messaging/calls/caller.ts",
      "deadlineMs, earlierAttempts)))",
      "deadlineMs, { name, sentTo: undefined })))"
    ),
    test: ["test/engine/messaging/deadlyCalls.test.ts", "process kills at most two nodes"]
  },
  {
    id: "move-target-uncounted",
    what: "a node that is lost with a call doesn't count if a move has brought the call there",
    rule: "H21",
    edits: edit("src/messaging/calls/caller.ts", "this.#pendingCalls.recordMovesTo(node, this.#parts.directory)", ""),
    test: ["test/engine/messaging/deadlyCalls.test.ts", "process kills at most two nodes"]
  },
  {
    id: "not-here-is-sure",
    what: "a refusal because the process is elsewhere counts for all copies of a call, also for an accepted one",
    rule: "H21",
    edits: edit(
      "src/messaging/calls/caller.ts",
      `return reply._tag === "Lost" || this.#pendingCalls.isUncertain(seq)`,
      `return reply._tag === "Lost" || (seq < 0 && this.#pendingCalls.isUncertain(seq))`
    ),
    test: [
      "test/engine/handoff/whatMovesAlong.test.ts",
      "a resent call to a name that no longer exists fails as possibly executed"
    ]
  },
  {
    id: "one-refusal-is-all",
    what: "a call that was sent twice counts as refused when one copy was",
    rule: "H21",
    edits: edit(
      "src/messaging/calls/pendingCalls.ts",
      "++call.rejectedFrames >= call.sentFrames",
      "++call.rejectedFrames >= 1"
    ),
    test: ["test/engine/messaging/pendingCalls.test.ts", "fail as not executed if each attempt was rejected"]
  },
  {
    id: "refusal-forgotten",
    what: "a late copy of a refused call is executed",
    rule: "H21",
    edits: edit(calls, "    if (this.#isRejected(caller, seq)) return REJECTED_CALL_RECORD\n", ""),
    test: ["test/protocol/calls.test.ts", "[H21] rejects each retry of a rejected call with the same error"]
  },
  {
    id: "copies-count-as-work",
    what: "copies of a waiting call count as additional work, and the call is refused with them",
    rule: "H21",
    edits: edit("src/messaging/calls/receiver.ts", "    if (this.inbox.addDuplicate(caller, frame)) return\n", ""),
    test: [
      "test/engine/messaging/rejections.long.test.ts",
      "calls that were rejected after a stall aren't executed, although their callers had resent them"
    ]
  },
  {
    id: "calls-numbered-anew",
    what: "a node that restarts numbers its calls from 1 again",
    rule: "H21",
    edits: edit("src/messaging/calls/caller.ts", "callNumberBaseAtBoot(parts.startedMs)", "callNumberBaseAtBoot(0)"),
    test: ["test/engine/messaging/earlierRun.long.test.ts", "a call from before its restart"]
  },
  {
    id: "requests-numbered-anew",
    what: "a node that restarts numbers its requests from 1 again",
    rule: "H21",
    edits: edit("src/messaging/requests/exchange.ts", "callNumberBaseAtBoot(startedMs)", "callNumberBaseAtBoot(0)"),
    test: ["test/engine/messaging/requests.test.ts", "from before its node restarted"]
  },
  {
    id: "open-call-settled",
    what: "the watermark of a name settles calls that are still open",
    rule: "H21",
    edits: edit("src/protocol/rules/openCalls.ts", " && !openCalls.includes(seq)", ""),
    test: ["test/protocol/openCalls.test.ts", "no open call is dropped"]
  },
  {
    id: "callers-share-keys",
    what: "two callers with one key share an answer, though the message names callers",
    rule: "H21",
    edits: edit(idempotentCalls, "id, callerExit.value, handle)", "id, undefined, handle)"),
    test: [keyOptions, "is executed once per caller, even after a move and a failover"]
  },
  {
    id: "other-payload-answered",
    what: "a key with another payload gets the first answer, though the message demands the same",
    rule: "H21",
    edits: edit("src/process/messages/idempotentCalls.ts", "first.includes(fingerprint)", "true"),
    test: [keyOptions, "is rejected with a different payload, on any node"]
  },
  {
    id: "rollout-repeats-keys",
    what: "an answer without a caller is not found once the message names callers",
    rule: "H21",
    edits: edit(responseCache, "?.get(id) : this.#responses.get(id)", "?.get(id) : undefined"),
    test: [keyOptions, "is not executed twice while a deploy adds the scoping"]
  },
  {
    id: "moved-keys-expire-early",
    what: "answers that come from another node are kept for ten minutes, whatever their type says",
    rule: "H21",
    edits: edit("src/process/image/formats.ts", "type?.options.rememberKeysMs", "undefined"),
    test: [keyOptions, "keeps responses for the configured time"]
  },
  {
    id: "spilled-keys-expire-early",
    what: "spilled answers are dropped by the rememberKeys of the program that wrote them",
    rule: "H21",
    edits: edit("src/durable/commit/rowItems.ts", " - process.type.options.rememberKeysMs", ""),
    test: ["test/engine/durable/data/deploys.test.ts", "responses that are only in the store"]
  },
  {
    id: "answers-swept-early",
    what: "the sweeper drops answers when their task is due, although a deploy has raised rememberKeys",
    rule: "H21",
    edits: edit("src/durable/store/expiredResponses.ts", "ageMs < rememberMs", "false"),
    test: ["test/engine/durable/data/expiry.test.ts", "later deploy has raised rememberKeys"]
  },
  {
    id: "callers-forgotten-in-failover",
    what: "a wrong wall clock drops the responses of a node that has just died",
    rule: "H21",
    edits: edit("src/kinds/dedupPruner.ts", ' || statusOf(holder) === "dead"', ""),
    test: ["test/engine/durable/data/expiry.test.ts", "clock in a failover or a partition"]
  }
]
