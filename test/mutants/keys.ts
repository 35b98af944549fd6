/** Mutants of messages with a key: callers, payloads, and how long answers are remembered. */
import { edit, type Mutant } from "./mutant.ts"

const answers = "src/protocol/rules/responseCache.ts"
const calls = "src/process/messages/idempotentCalls.ts"
const tests = "test/engine/process/messages/keyOptions.long.test.ts"

export const keyMutants: ReadonlyArray<Mutant> = [
  {
    id: "callers-share-keys",
    what: "two callers with one key share an answer, though the message names callers",
    rule: "H21",
    edits: edit(calls, "id, callerExit.value, handle)", "id, undefined, handle)"),
    test: [tests, "is executed once per caller, even after a move and a failover"]
  },
  {
    id: "other-payload-answered",
    what: "a key with another payload gets the first answer, though the message demands the same",
    rule: "H21",
    edits: edit(answers, "firstFingerprint !== fingerprint", "false"),
    test: [tests, "is rejected with a different payload, on any node"]
  },
  {
    id: "rollout-repeats-keys",
    what: "an answer without a caller is not found once the message names callers",
    rule: "H21",
    edits: edit(answers, "?.get(id) : this.#responses.get(id)", "?.get(id) : undefined"),
    test: [tests, "is not executed twice while a deploy adds the scoping"]
  },
  {
    id: "moved-keys-expire-early",
    what: "answers that come from another node are kept for ten minutes, whatever their type says",
    rule: "H21",
    edits: edit("src/process/image/formats.ts", "type?.options.rememberKeysMs", "undefined"),
    test: [tests, "keeps responses for the configured time"]
  },
  {
    id: "spilled-keys-expire-early",
    what: "spilled answers are dropped by the rememberKeys of the program that wrote them",
    rule: "H21",
    edits: edit("src/storage/commit/rowItems.ts", " - process.type.options.rememberKeysMs", ""),
    test: ["test/engine/storage/data/deploys.test.ts", "responses that are only in the store"]
  },
  {
    id: "answers-swept-early",
    what: "the sweeper drops answers when their task is due, although a deploy has raised rememberKeys",
    rule: "H21",
    edits: edit("src/storage/snapshots/expiredResponses.ts", "ageMs < rememberMs", "false"),
    test: ["test/engine/storage/data/expiry.test.ts", "later deploy has raised rememberKeys"]
  },
  {
    id: "callers-forgotten-in-failover",
    what: "a wrong wall clock drops the responses of a node that has just died",
    rule: "H21",
    edits: edit("src/storage/snapshots/dedupPruner.ts", ' || statusOf(holder) === "dead"', ""),
    test: ["test/engine/storage/data/expiry.test.ts", "clock in a failover or a partition"]
  }
]
