/** Faults in storing the changes of streams. */
import { edit, type Mutant } from "./mutant.ts"

const streams = "test/engine/process/turns/streams.long.test.ts"

export const streamMutants: ReadonlyArray<Mutant> = [
  {
    id: "stream-shows-unstored",
    what: "a stream shows an element before its change is stored",
    rule: "changes of a stream",
    edits: edit("src/process/messages/streamWriter.ts", "Effect.andThen(this.#commit(), outcome)", "outcome"),
    test: [streams, "are stored before each element"]
  },
  {
    id: "stream-misses-undo",
    what: "a stream goes on after its change was undone with a turn",
    rule: "changes of a stream",
    edits: edit(
      "src/process/messages/streamWriter.ts",
      'if (this.#pendingChanges !== "none") this.#pendingChanges = "discarded"',
      ""
    ),
    test: [streams, "and makes no more changes"]
  },
  {
    id: "stream-denies-change",
    what: "the error of a stream says that it has changed nothing, after a stored change",
    rule: "changes of a stream",
    edits: edit("src/process/messages/streamWriter.ts", "isMisleading && isChanged", "false"),
    test: [streams, "and doesn't claim that nothing has changed"]
  },
  {
    id: "stream-stop-waits",
    what: "calls are acknowledged after a stream's stop, which then deletes their changes",
    rule: "changes of a stream",
    edits: edit("src/process/messages/mailbox.ts", "isFirst\n      ? 0\n      :", "isFirst ? -1 :"),
    test: [streams, "can stop the process before queued calls"]
  },
  {
    id: "stream-commit-waits",
    what: "the commit of a stream waits behind calls that wait for the stream",
    rule: "changes of a stream",
    edits: edit("src/process/messages/mailbox.ts", "messagesToSkip-- === 0", "messagesToSkip-- === Infinity"),
    test: [streams, "through bounded queues"]
  },
  {
    id: "failed-stream-skips-cleanup",
    what: "the finalizers of a stream that has failed are ignored",
    rule: "changes of a stream",
    edits: edit("src/process/messages/streamWriter.ts", "this.hasEffect && isUninterruptible()", "false"),
    test: [streams, "stream's earlier change was stored"]
  },
  {
    id: "undo-drops-earlier-stream",
    what: "an undo discards what a stream has changed before the turn",
    rule: "changes of a stream",
    edits: edit(
      "src/process/state/processImage.ts",
      "const { checkpoint } = writer",
      "const checkpoint = this.stored ?? writer.checkpoint"
    ),
    test: [streams, "survive the rollback of a later turn"]
  },
  {
    id: "move-drops-streamed-entries",
    what: "a move takes a stream's change of the state along, without its entries",
    rule: "changes of a stream",
    edits: edit("src/handoff/packProcess.ts", "isPending(process.image.parts.lastWrite)", "false"),
    test: [streams, "while the store is unavailable"]
  },
  {
    id: "stream-outruns-move",
    what: "a stream shows a change that was made after a move took the state",
    rule: "changes of a stream",
    edits: [
      ...edit(
        "src/handoff/packProcess.ts",
        "process.lifecycle.noteFinalImage()\n    const isStillValid",
        "const isStillValid"
      ),
      ...edit("src/handoff/packProcess.ts", "))) process.lifecycle.noteFinalImage()", "))) void 0")
    ],
    test: ["test/simulation/programs/scenarios.long.test.ts", "a stream changes the state during a move"]
  },
  {
    id: "stream-outruns-shutdown",
    what: "a stream shows a change that was made after the last snapshot of a shutdown",
    rule: "changes of a stream",
    edits: edit("src/process/lifecycle/lifecycle.ts", "this.noteFinalImage()", ""),
    test: ["test/engine/handoff/lateStreamChanges.long.test.ts", "the shutdown of the last node"]
  }
]
