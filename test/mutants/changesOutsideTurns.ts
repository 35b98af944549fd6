/** Faults in the storing of changes outside turns. */
import { edit, type Mutant } from "./mutant.ts"

const rule = "what is stored when"
const tests = "test/engine/process/places/changesOutsideTurns.long.test.ts"

export const looseChangeMutants: ReadonlyArray<Mutant> = [
  {
    id: "loose-change-waits",
    what: "a change of a forked fiber waits for the next turn",
    rule,
    edits: edit("src/process/state/processSnapshots.ts", "if (this.#hasSchedule)", "if (false)"),
    test: [tests, "is stored within a second"]
  },
  {
    id: "freeze-cancels-snapshot",
    what: "a freeze cancels the scheduled snapshot of an earlier change",
    rule,
    edits: edit("src/supervisor/processOwner.ts", "if (!process.isFrozen) snapshotQueue", "snapshotQueue"),
    test: [tests, "shutdown waits for a finalizer"]
  },
  {
    id: "no-last-commit",
    what: "a leaving node closes its processes without a commit",
    rule,
    edits: edit("src/handoff/stopProcesses.ts", '"leaving", !skipped.has(process)', '"leaving", false'),
    test: [tests, "is stored at a shutdown"]
  },
  {
    id: "shutdown-stores-cleanup",
    what: "a clean stop stores a state that the stop hook has emptied",
    rule,
    edits: edit("src/process/lifecycle/lifecycle.ts", "code.finishRun()", 'code.closeNow("Shutdown")'),
    test: [tests, "empties the state"]
  },
  {
    id: "sleeps-during-hook",
    what: "a process leaves memory while its stop hook runs",
    rule,
    edits: edit("src/storage/names/sleep.ts", " && hasClosed", ""),
    test: [tests, "the stop hook is"]
  },
  {
    id: "loose-change-unreported",
    what: "a process is closed with an unstored change, and nothing is logged",
    rule,
    edits: edit("src/process/state/atomic.ts", "this.history.hasChangeOutsideTurn || losesStop", "losesStop"),
    test: [tests, "is logged as lost if its node"]
  }
]
