/** Faults in the audit of idle copies. */
import { edit, type Mutant } from "./mutant.ts"

const audit = "src/storage/names/ownershipAudit.ts"
const lostSide = "test/engine/storage/sends/lostSide.long.test.ts"

export const auditMutants: ReadonlyArray<Mutant> = [
  {
    id: "due-work-of-lost-side",
    what: "an idle copy ignores the due work of its lost rival",
    rule: "durable names: audit",
    edits: edit(audit, "dueMs < wallMs() - AUDIT_MS) return true", "wallMs() < 0) return true"),
    test: [lostSide, "fires the timers that the lost instance has stored"]
  },
  {
    id: "read-copy-stays-behind",
    what: "an outdated copy that is only read never catches up",
    rule: "durable names: audit",
    edits: edit(audit, "process.takeWasUsed() || process.isFollowed", "false"),
    test: [lostSide, "state even if it only gets reads"]
  },
  {
    id: "idle-copies-compete",
    what: "two idle copies in a split overtake each other in turns",
    rule: "durable names: audit",
    edits: edit(audit, "process.takeWasUsed() || process.isFollowed", "true"),
    test: [lostSide, "partition don't disturb each other"]
  }
]
