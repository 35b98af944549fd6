/** Faults in the rules of stored sends. */
import { edit, type Mutant } from "./mutant.ts"

const lane = "src/storage/sends/sendLane.ts"
const outbox = "src/storage/sends/outbox.ts"
const receiving = "src/storage/sends/receiving.ts"
const requirements = "src/storage/sends/requirements.ts"
const storedSends = "src/storage/sends/storedSends.ts"
const rules = "src/protocol/rules/sends.ts"
const names = "src/protocol/rules/durableNames.ts"
const sends = "test/engine/storage/sends/sends.test.ts"
const repeated = "test/engine/storage/sends/repeated.test.ts"
const bounds = "test/engine/storage/sends/bounds.long.test.ts"
const ends = "test/engine/storage/sends/deletions.long.test.ts"
const layers = "test/engine/storage/sends/layers.test.ts"
const busy = "test/engine/storage/sends/busySenders.long.test.ts"
const pure = "test/protocol/sends.test.ts"

export const sendMutants: ReadonlyArray<Mutant> = [
  {
    id: "send-before-commit",
    what: "a send leaves before its turn is stored",
    rule: "sends: turn",
    edits: edit("src/storage/sends/outbox.ts", "image.stored?.image.ledger?.pending", "image.parts.ledger?.pending"),
    test: [sends, "its turn dies or is interrupted"]
  },
  {
    id: "send-after-turn",
    what: "a fiber sends after the end of its handler",
    rule: "sends: turn",
    edits: edit(
      "src/storage/sends/storedSends.ts",
      "process.image.ifOpen(writer)",
      "writer"
    ),
    test: [sends, "has outlived its handler"]
  },
  {
    id: "send-untraced",
    what: "the handler of a send begins a trace of its own",
    rule: "sends: turn",
    edits: edit(receiving, "decodeSpan(send.span)", "decodeSpan(null)"),
    test: [sends, "continues the trace"]
  },
  {
    id: "send-handled-again",
    what: "a receiver handles a send that it has on record",
    rule: "sends: once",
    edits: edit(receiving, "number <= (record?.number ?? -1)", "number < (record?.number ?? -1)"),
    test: [repeated, "is delivered again after the loss of all nodes"]
  },
  {
    id: "send-overtakes",
    what: "a send goes before earlier ones",
    rule: "sends: once",
    edits: edit(rules, "[...ledger.pending, send]", "[send, ...ledger.pending]"),
    test: [pure, "keeps its sends in the order"]
  },
  {
    id: "send-forgotten-is-new",
    what: "a number that the receiver has forgotten counts as new",
    rule: "sends: once",
    edits: edit(rules, "number > ledger.forgottenNumber", "number >= ledger.forgottenNumber"),
    test: [pure, "in random histories"]
  },
  {
    id: "send-ticket-for-ever",
    what: "a ticket holds after the receiver has forgotten a later send",
    rule: "sends: once",
    edits: edit(rules, " && ledger.forgottenSerial <= proof.ticket", ""),
    test: [pure, "in random histories"]
  },
  {
    id: "send-to-any-lineage",
    what: "a proof for one process holds for a later one of its name",
    rule: "sends: once",
    edits: edit(rules, "proof?.continuity === continuity &&", "proof !== undefined &&"),
    test: [pure, "decides whether a send is new or"]
  },
  {
    id: "send-never-doubted",
    what: "a receiver takes any send of an unknown sender",
    rule: "sends: once",
    edits: edit(
      receiving,
      "Rules.isNew(ledger, continuity, sends[0]!.number, proof)",
      "Rules.isNew(ledger, continuity, Infinity, proof)"
    ),
    test: [repeated, "drops its record of a finished sender"]
  },
  {
    id: "send-forgotten-unasked",
    what: "a receiver forgets a sender that doesn't answer",
    rule: "sends: once",
    edits: edit("src/storage/sends/senderCleanup.ts", 'outcome._tag !== "Unknown"', "true"),
    test: [repeated, "sender can't store the receipt"]
  },
  {
    id: "send-series-reused",
    what: "all copies of a sender have one series",
    rule: "sends: once",
    edits: edit(storedSends, "`${this.#parts.core.parts.node.section}/${++this.#lastSeries}`", "process.name"),
    test: [repeated, "after a restore from a backup"]
  },
  {
    id: "send-number-by-clock",
    what: "numbers go back with the clock",
    rule: "sends: once",
    edits: edit(
      rules,
      "Math.max(last + 1, Math.floor(wallMs) * NUMBERS_PER_MS)",
      "Math.floor(wallMs) * NUMBERS_PER_MS"
    ),
    test: [pure, "in random histories"]
  },
  {
    id: "send-follows-alias",
    what: "a repetition follows an alias to another process",
    rule: "sends: once",
    edits: edit(lane, "name: first.pinned ?? first.name,", "name: first.name,"),
    test: [repeated, "process that has taken the alias"]
  },
  {
    id: "send-unreadable-returns",
    what: "a send that its receiver can't decode is refused",
    rule: "sends: once",
    edits: edit(
      receiving,
      "retryLater(`its node can't read the send: ${reason}. It is kept for a program that can`)",
      '{ _tag: "Refused", refusal: { reason: "Crashed", detail: reason } }'
    ),
    test: [repeated, "until a release can decode it"]
  },
  {
    id: "send-never-starts",
    what: "a send with args doesn't start its receiver",
    rule: "sends: once",
    edits: edit(lane, "const mayStart = send.start !== undefined &&", "const mayStart = send.start === null &&"),
    test: [sends, "can start its receiver"]
  },
  {
    id: "send-half-handled",
    what: "a send that comes back keeps its changes",
    rule: "sends: return",
    edits: edit("src/storage/sends/turnSteps.ts", "this.#process.image.rollBackStep(this.#turn, before)", ""),
    test: [sends, "is returned with the error"]
  },
  {
    id: "send-changed-in-place",
    what: "a send that comes back keeps its changes in place",
    rule: "sends: return",
    edits: edit("src/process/state/processImage.ts", "this.decode(packSavepoint(before)) ?? ", ""),
    test: [sends, "is returned with the error"]
  },
  {
    id: "send-refusal-unrecorded",
    what: "a refused send counts as handled when it is repeated",
    rule: "sends: return",
    edits: edit(receiving, "send, obstacle?.refusal)", "send, undefined)"),
    test: [repeated, "rejected before the loss of all nodes"]
  },
  {
    id: "send-returns-again",
    what: "a send that has come back stays pending",
    rule: "sends: return",
    edits: edit(outbox, "Rules.withoutReturned(ledger, send)", "ledger"),
    test: [sends, "is returned with the error"]
  },
  {
    id: "send-dies-for-ever",
    what: "a send whose handler dies gets new tries on each node of its receiver",
    rule: "sends: return",
    edits: edit(lane, "attempts.deaths++", "attempts.deaths"),
    test: [sends, "even if the receiver has moved"]
  },
  {
    id: "send-starves",
    what: "a delivery never waits long enough for a mailbox that calls keep busy",
    rule: "sends: return",
    edits: edit(lane, "return this.overdueMessage !== undefined", "return false"),
    test: ["test/engine/storage/sends/backlog.test.ts", "a send is delivered and returned"]
  },
  {
    id: "send-dies-unseen",
    what: "a send whose handler dies after the timeout of its delivery never comes back",
    rule: "sends: return",
    edits: edit(receiving, "defectCounts.add({ series, number }) || ", ""),
    test: [sends, "and has changed nothing"]
  },
  {
    id: "send-unknown-as-absent",
    what: "a send to a name that was ended by force comes back as not handled",
    rule: "sends: return",
    edits: edit(
      lane,
      "mayHaveArrived === false) return proceedWith()",
      "mayHaveArrived !== true) return proceedWith()"
    ),
    test: [repeated, "is returned as OutcomeUnknown"]
  },
  {
    id: "send-repeated-unfenced",
    what: "a delivery is repeated without a fenced write",
    rule: "sends: fencing",
    edits: edit(lane, "for (const ownSend of ownSends) ownSend.isTried = true", ""),
    test: [repeated, "retries a delivery only after a conditional write"]
  },
  {
    id: "send-done-unfenced",
    what: "an outdated copy says that it is done with a send",
    rule: "sends: fencing",
    edits: edit("src/storage/sends/outbox.ts", "if (!this.#hasMadeSend(ledger, query))", "if (false)"),
    test: [repeated, "tells a receiver that another instance's"]
  },
  {
    id: "send-refused-unfenced",
    what: "an outdated copy of a receiver sends a send back",
    rule: "sends: fencing",
    edits: edit(
      "src/storage/sends/receiving.ts",
      "if (unfit === undefined) process.image.changeLedger(Rules.touchedLedger)",
      ""
    ),
    test: [repeated, "send only after a conditional write"]
  },
  {
    id: "send-returned-by-other",
    what: "a copy takes a send back that another has found undeliverable",
    rule: "sends: fencing",
    edits: edit(outbox, " || instanceId !== this.instanceId", ""),
    test: [repeated, "addressed to another instance"]
  },
  {
    id: "send-before-mark",
    what: "a send is stored before its name is marked",
    rule: "sends: marks",
    edits: edit("src/storage/commit/recordWriter.ts", " || isInUse(taken.image.ledger)", ""),
    test: [repeated, "process as having pending sends"]
  },
  {
    id: "send-not-due",
    what: "a name with sends is not woken after the loss of all nodes",
    rule: "sends: marks",
    edits: edit(names, "hasSends === true ? wallMs : leaseMs", "leaseMs"),
    test: [repeated, "is delivered again after the loss of all nodes"]
  },
  {
    id: "send-mark-overwritten",
    what: "a new holder removes the mark before it has stored its state",
    rule: "sends: marks",
    edits: edit(names, "preservesMark === true && hadSends ?", "false ?"),
    test: ["test/protocol/durableNames.test.ts", "keeps the flag until the next"]
  },
  {
    id: "send-mark-lingers",
    what: "a record keeps the mark that its claim has lost",
    rule: "sends: marks",
    edits: edit("src/storage/names/nameWriter.ts", "Rules.hasPreservedMark(after, pending.write)", "false"),
    test: [ends, "clears the flag on the next node"]
  },
  {
    id: "send-first-ledger",
    what: "a new ledger takes sends from before it for new",
    rule: "sends: marks",
    edits: edit(rules, "lastSerial: now, forgottenNumber: now,", "lastSerial: now,"),
    test: [pure, "treats earlier sends and tickets as possible"]
  },
  {
    id: "send-forced-unreported",
    what: "an end by force is not reported",
    rule: "sends: ends",
    edits: edit("src/storage/names/nameWriter.ts", "isForced && pending.isReported !== true", "false"),
    test: [repeated, "is reported once if it is deleted by force"]
  },
  {
    id: "send-mark-unseen",
    what: "nodes of earlier releases can start a process with sends",
    rule: "sends: marks",
    edits: edit(
      "src/protocol/wire/entries.ts",
      "encodeSpec(specWithSendsFlag(claim.spec, claim))",
      "encodeSpec(claim.spec)"
    ),
    test: ["test/protocol/sendsWire.test.ts", "earlier releases don't host"]
  },
  {
    id: "send-count-unbounded",
    what: "a process has any number of pending sends",
    rule: "sends: bounds",
    edits: edit(rules, "pending.length < factor * MAX_PENDING_SENDS &&", ""),
    test: [pure, "decides whether its outbox"]
  },
  {
    id: "send-bytes-unbounded",
    what: "pending sends have any size together",
    rule: "sends: bounds",
    edits: edit(rules, "<= factor * MAX_PENDING_BYTES", "<= Infinity"),
    test: [pure, "decides whether its outbox"]
  },
  {
    id: "send-size-unbounded",
    what: "a send has any size",
    rule: "sends: bounds",
    edits: edit("src/storage/sends/payloads.ts", "if (bytes > MAX_SEND_BYTES)", "if (bytes < 0)"),
    test: [bounds, "for one send is 256 KiB"]
  },
  {
    id: "send-senders-unbounded",
    what: "a receiver remembers any number of senders",
    rule: "sends: bounds",
    edits: edit(receiving, ">= Rules.MAX_SENDERS)", ">= Infinity)"),
    test: [bounds, "has stopped tracking some of them"]
  },
  {
    id: "send-overload-answered",
    what: "a keyed call whose turn had no room is remembered as answered",
    rule: "sends: bounds",
    edits: edit("src/process/messages/idempotentCalls.ts", " || turn?.error !== undefined", ""),
    test: [bounds, "key whose handler ignores the error"]
  },
  {
    id: "send-full-as-death",
    what: "a send to a receiver with a full outbox counts as a death",
    rule: "sends: bounds",
    edits: edit(
      receiving,
      "isOverloaded ? Rules.fullOutboxObstacle(waits().map(({ depth }) => depth)) : undefined",
      "undefined"
    ),
    test: [bounds, "wait for room"]
  },
  {
    id: "send-circle-waits",
    what: "full outboxes in a circle wait for ever",
    rule: "sends: bounds",
    edits: edit(lane, "attempts.wait = { depth: obstacle.depth, ends: [] }", ""),
    test: [bounds, "returns a send to its sender"]
  },
  {
    id: "send-returned-no-room",
    what: "returned has no more room than other handlers",
    rule: "sends: bounds",
    edits: edit(outbox, "this.#returningTurns.add(turn)", ""),
    test: [bounds, "still accepts sends from the `returned` hook"]
  },
  {
    id: "send-receipt-written",
    what: "each receipt costs a write",
    rule: "sends: bounds",
    edits: edit(storedSends, "if (msSinceLastStore < WRITE_AFTER_MS) return", ""),
    test: [bounds, "costs two writes"]
  },
  {
    id: "send-stop-at-once",
    what: "stop doesn't wait for pending sends",
    rule: "sends: ends",
    edits: edit(storedSends, "if (!this.isBound(process)) return false", "if (process !== undefined) return false"),
    test: [ends, "delivers its sends first"]
  },
  {
    id: "send-unregister-at-once",
    what: "unregister and the end of a lease don't wait for pending sends",
    rule: "sends: ends",
    edits: edit("src/registry/deletions.ts", "return process.owner.sends?.settle(process)", "return undefined"),
    test: [ends, "delivers its sends first"]
  },
  {
    id: "send-refund-silent",
    what: "a refund into the state of an ending process is not reported",
    rule: "sends: ends",
    edits: edit(outbox, "onRefund!(send)", "void send"),
    test: [ends, "delivers its sends first"]
  },
  {
    id: "send-reset-silent",
    what: "reset drops the sends of a running process without a report",
    rule: "sends: ends",
    edits: edit("src/process/lifecycle/selfDeletion.ts", "process.owner.sends?.dropped(process)", ""),
    test: [ends, "drops the pending sends of a running process"]
  },
  {
    id: "send-takeover-silent",
    what: "reset drops the sends of a process that no node runs without a report",
    rule: "sends: ends",
    edits: edit("src/supervisor/takeover.ts", "isDropped && latest.from.extras?.hasSends === true", "false"),
    test: [ends, "that no node can start"]
  },
  {
    id: "send-from-unfit",
    what: "a sender that can't keep the promise is accepted",
    rule: "sends: layers",
    edits: edit(requirements, 'whyTypeIsUnfit(id, names === "durable", type) ??\n', "\n"),
    test: [layers, "whichever is built first"]
  },
  {
    id: "send-to-merging",
    what: "the code of a receiver is not checked",
    rule: "sends: layers",
    edits: edit(requirements, "hosted ?? receiver.type", "receiver.type"),
    test: [layers, "whichever is built first"]
  },
  {
    id: "send-store-unfenced",
    what: "a store without conditional writes is accepted",
    rule: "sends: layers",
    edits: edit(requirements, "          (isFenced ? undefined : NOT_FENCED_REASON) ??\n", ""),
    test: [layers, "without a store that has conditional writes"]
  },
  {
    id: "busy-sender-blocks-deletion",
    what: "a receiver waits for a turn of its sender",
    rule: "sends: deletion",
    edits: edit(
      storedSends,
      "return message === IsDone && mayCommitLedger",
      "return message === Deliver && false && mayCommitLedger"
    ),
    test: [busy, "can unregister its receiver in a handler"]
  },
  {
    id: "rollback-restores-send",
    what: "a rollback brings back a send whose receipt is stored",
    rule: "sends: deletion",
    edits: edit("src/process/state/processImage.ts", "    this.process.rolledBack()\n", ""),
    test: [busy, "again when the turn is rolled back"]
  },
  {
    id: "receipt-forgotten-during-turn",
    what: "a receipt is forgotten while a rollback could restore its send",
    rule: "sends: deletion",
    edits: edit(outbox, 'if (typeof writer !== "string") collect(writer.checkpoint.image.ledger)', ""),
    test: [busy, "again when the turn is rolled back"]
  },
  {
    id: "busy-sender-unproven",
    what: "a busy sender answers for the sends of another copy without a write",
    rule: "sends: deletion",
    edits: edit(outbox, "const needsProof = !this.#hasMadeSend(stored(), query)", "const needsProof = false"),
    test: [busy, "an earlier instance is finished"]
  },
  {
    id: "stored-refusal-ignored",
    what: "a send is delivered again although its refusal is stored",
    rule: "sends: deletion",
    edits: edit(lane, "if (refusal !== undefined) return this.#returnToSender(first, refusal, instanceId)", ""),
    test: [busy, "wait for the `returned` hook"]
  },
  {
    id: "deletion-cycle-waits",
    what: "a handler waits for the deletion of the process whose send it handles",
    rule: "sends: deletion",
    edits: edit(
      "src/registry/unregister.ts",
      "if (isDeadlocked(pending)) return Exit.fail(unavailable(pending, WAITS_FOR_CALLER))",
      ""
    ),
    test: [busy, "is that of the handler"]
  }
]
