/**
 * Implements the exit of an instance whose process continues elsewhere or later. An exit makes the last commit, gives
 * the state to the process's kind, closes and removes the instance, and releases its claim. `closePolicies.ts` says
 * what each step does.
 */
import { Effect, Exit } from "effect"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import { CLOSE_POLICIES, type CloseCause, type ClosePolicy } from "./closePolicies.ts"
import type { Departure, FinalStateKeeper } from "./finalStateKeeper.ts"

const LOCK_RETRY_MS = 50

/** Closes instances whose processes continue elsewhere or later. */
export class Exits {
  readonly #core: Core
  readonly #keeperOf: (process: LocalProcess) => Pick<FinalStateKeeper, "keep">

  constructor(core: Core, keeperOf: (process: LocalProcess) => Pick<FinalStateKeeper, "keep">) {
    this.#core = core
    this.#keeperOf = keeperOf
  }

  /**
   * Begins to close an instance immediately, by the plan for `cause`. If that plan releases the claim after the close,
   * the caller must run the returned effect. Otherwise, the effect only waits for the process's hooks.
   */
  exit(process: LocalProcess, cause: CloseCause, move?: Departure, mayCommit = true): Effect.Effect<void> {
    const { closingProcesses, reports } = this.#core
    const plan: ClosePolicy = CLOSE_POLICIES[cause]
    if (plan.claim !== "released after the close") {
      this.#keeperOf(process).keep(process, plan)
      // A superseded instance closes in the background, so its name is marked as closing, and a new registration waits
      // for the hooks.
      if (plan.reason === "Superseded") closingProcesses.mark(process)
      this.#remove(process, plan)
      if (plan.reason === "Superseded") reports.emit({ _tag: "Stopped", ref: process.ref })
      return closingProcesses.close(process, plan.reason)
    }
    const hasState = process.isUnstartedAfterMove ? process.deferredStart!.state !== undefined : process.isServing
    const shouldCommit = plan.commits && mayCommit && hasState && process.isAtomic
    return (shouldCommit ? process.lifecycle.freeze("shutdown") : Exit.void).pipe(
      Effect.flatMapEager(() => this.close(process, cause, move)),
      Effect.mapEager(() => this.#remove(process, plan, move?.target))
    )
  }

  /** Runs `exit` for an instance under the lock of its name, once no other operation has that lock. */
  exitWhenFree(process: LocalProcess, cause: CloseCause, mayCommit = false): Effect.Effect<void> {
    return this.whenFree(process, () => this.exit(process, cause, undefined, mayCommit))
  }

  /**
   * Runs `exit` under the lock of a process's name, unless the instance has been removed by the time that it is free.
   */
  whenFree(process: LocalProcess, exit: () => Effect.Effect<void>): Effect.Effect<void> {
    const { nameLocks, parts: { processes } } = this.#core
    const { name, sworm } = process
    return Effect.suspend(() => {
      if (processes.get(sworm, name) !== process) return Effect.void
      return nameLocks.run(sworm, name, exit) ?? Effect.delay(this.whenFree(process, exit), LOCK_RETRY_MS)
    })
  }

  /**
   * Closes an instance immediately, without a commit and without the name's lock. The caller must call `exit`
   * afterwards, which removes the instance.
   */
  close(process: LocalProcess, cause: CloseCause, move?: Departure): Effect.Effect<void> {
    this.#keeperOf(process).keep(process, CLOSE_POLICIES[cause], move)
    return this.#core.closingProcesses.closeInForeground(process, CLOSE_POLICIES[cause].reason)
  }

  #remove(process: LocalProcess, { claim }: ClosePolicy, successor?: SectionId): void {
    const { name, sworm } = process
    const { names, parts: { processes } } = this.#core
    if (processes.get(sworm, name) !== process) return
    processes.remove(process)
    names.attempt(sworm, name, claim === "erased" ? { _tag: "Erase" } : { _tag: "Release", successor })
  }
}
