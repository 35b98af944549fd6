/** A stand-in for the process of one execution, for tests of its handlers and its journal. */
import { Effect, Ref } from "effect"
import { type ExecutionState, NOT_STARTED } from "../../../adapters/workflow/execution.ts"
import { decodeEntry } from "../../../adapters/workflow/journalEntries.ts"
import { type ExecutionSelf, ResidentExecution } from "../../../adapters/workflow/stateChanges.ts"

export const RETENTION_MS = 60_000

export class ExecutionProcess {
  readonly self: ExecutionSelf
  /** The delay or the time of each timer that is set. */
  readonly timers: Record<string, number> = {}
  isBusy = false
  /** How long each commit takes. */
  commitMs = 0
  commitCount = 0

  constructor(state: Partial<ExecutionState> = {}) {
    const set = (tag: string, ms: number) => Effect.sync(() => this.timers[tag] = ms)
    this.self = {
      name: "one",
      state: Ref.makeUnsafe({ ...NOT_STARTED, ...state }),
      held: new ResidentExecution(RETENTION_MS),
      logParts: { newId: () => "journal" },
      commit: (change: Effect.Effect<unknown>) =>
        Effect.tap(change, () => {
          this.commitCount++
          return this.commitMs === 0 ? Effect.void : Effect.sleep(this.commitMs)
        }),
      timers: {
        at: set,
        after: set,
        cancel: (tag: string) => Effect.sync(() => delete this.timers[tag]),
        markBusy: (isBusy: boolean) => Effect.sync(() => this.isBusy = isBusy)
      }
    } as never
  }

  get state(): ExecutionState {
    return Ref.getUnsafe(this.self.state)
  }

  /** The keys of the journal's entries. */
  get keys(): ReadonlyArray<string> {
    return this.state.journal.tail.map((entry) => decodeEntry(entry).key)
  }
}
