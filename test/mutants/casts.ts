/**
 * Faults in the order of casts: those of one sender are handled in order and at most once, wherever the process moves.
 */
import { edit, type Mutant } from "./mutant.ts"

const casts = "src/protocol/rules/casts.ts"
const caster = "src/messaging/calls/castSender.ts"
const receiver = "src/messaging/calls/castReceiver.ts"
const mover = "src/handoff/source.ts"
const tests = "test/engine/messaging/casts.test.ts"

export const castMutants: ReadonlyArray<Mutant> = [
  {
    id: "casts-unordered",
    what: "a cast that arrives too early is delivered at once",
    rule: "H22",
    edits: edit(
      casts,
      "    return isExpected({ last, series }, firstWaiting) ||",
      "    return last >= 0 || isExpected({ last, series }, firstWaiting) ||"
    ),
    test: [tests, "[H22] the second cast reaches the new node before the forwarded first one, and waits for it"]
  },
  {
    id: "casts-repeated",
    what: "a repeated cast is delivered again",
    rule: "H22",
    edits: edit(
      casts,
      "    if (isOutdated(record, cast)) return undefined\n    if (record.early.length",
      "    if (isOutdated(record, cast)) return item\n    if (record.early.length"
    ),
    test: [tests, "[H22] are handled once and in order if frames are repeated and reordered"]
  },
  {
    id: "cast-waits-for-ever",
    what: "later casts wait for a lost one for ever",
    rule: "H22",
    edits: edit(
      casts,
      "  return earliestSinceMs + REORDER_WAIT_MS",
      "  return earliestSinceMs + REORDER_WAIT_MS * Infinity"
    ),
    test: [tests, "wait half a second for a missing earlier cast"]
  },
  {
    id: "casts-here-unnumbered",
    what: "a cast to a process that has moved to the sender's node doesn't wait for earlier ones in flight",
    rule: "H22",
    edits: edit(
      caster,
      "if (cast !== undefined) return receiver.arrive",
      "if (cast !== undefined && now < 0) return receiver.arrive"
    ),
    test: [tests, "[H22] a cast from the new node waits for an earlier one that is still on its way to the old node"]
  },
  {
    id: "casts-leave-unnumbered",
    what: "local casts that wait when a process moves lose their numbers",
    rule: "H22",
    edits: edit(
      caster,
      "    const forward = (): Forwarded => this.#toNumberedCast(outgoing, encoded, this.numbers.next(sworm, name, nowMs()))",
      "    const forward = (): Forwarded => ({\n" +
        "      ...this.#toNumberedCast(outgoing, encoded, this.numbers.next(sworm, name, nowMs())),\n" +
        "      cast: undefined\n    })"
    ),
    test: [
      tests,
      "[H22] casts that wait when the process leaves are handled before those that reach the new node earlier"
    ]
  },
  {
    id: "cast-numbers-not-moved",
    what: "a move doesn't transfer which casts of each sender were handled",
    rule: "H22",
    edits: edit(
      "src/process/image/dedupTable.ts",
      "encodeCasts(casts)",
      "encodeCasts([])"
    ),
    test: [tests, "[H22] the new node doesn't wait for casts that were handled before the move"]
  },
  {
    id: "waiting-casts-as-handled",
    what: "casts that wait in the mailbox count as handled when their process moves",
    rule: "H22",
    edits: edit(
      casts,
      "if (current !== undefined && isOutdated(current",
      "if (current !== undefined && series < 0 && isOutdated(current"
    ),
    test: [
      tests,
      "[H22] casts of three nodes are handled once and in order while the process moves back and forth"
    ]
  },
  {
    id: "early-casts-not-moved",
    what: "casts that arrived too early don't move with their process",
    rule: "H22",
    edits: edit(mover, ", dispatch.casts.takeOutOfOrder(process))", ", [])"),
    test: [tests, "a cast that arrived out of order moves with the process, and is handled after its predecessor"]
  },
  {
    id: "gaps-given-up-in-moves",
    what: "the target of a move doesn't wait for casts that arrive with the commit",
    rule: "H22",
    edits: edit(
      "src/process/lifecycle/incomingMove.ts",
      'status === "prepared" || this.#nextPartDeadlineMs',
      'status === "prepared" && this.#nextPartDeadlineMs'
    ),
    test: [tests, "sent directly to the new node waits until the whole forwarded mailbox has arrived"]
  },
  {
    id: "casts-not-sent-back",
    what: "casts that wait at a copy that ends are dropped, though the name is elsewhere",
    rule: "H22",
    edits: edit(
      receiver,
      "    if (!isUndeliveredCallError(error)) return\n",
      "    if (isUndeliveredCallError(error)) return\n"
    ),
    test: [tests, "the casts that have reached the target node go back to the process"]
  },
  {
    id: "cast-life-not-minded",
    what: "a process that has lost its state waits for casts that were handled before",
    rule: "H22",
    edits: edit(
      casts,
      "this.#hasCompleteHistory ? 0 : Math.min(first, number) - 1",
      "this.#hasCompleteHistory ? 0 : 0 * Math.min(first, number)"
    ),
    test: [tests, "[H22] to a process that was lost with its node don't wait for earlier ones"]
  },
  {
    id: "cast-dropped-silently",
    what: "a cast whose process is not found in time is neither logged nor counted",
    rule: "H22",
    edits: edit("src/messaging/calls/castSender.ts", "drops.add(sworm, name, message.tag, why)", ""),
    test: ["test/engine/durable/names/groups.test.ts", "is logged and counted if the name can't be woken in time"]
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
      "test/engine/durable/names/groups.test.ts",
      "wakes a process that has fallen asleep while the cast was on its way"
    ]
  }
]
