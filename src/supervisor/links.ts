/**
 * Linked processes restart and fail together, on whichever nodes they run. Each node watches the claims of the
 * processes that its own processes are linked to, and compares the timestamps of their failures. The check looks at the
 * current claims instead of at events, so a lost message can't cause a missed restart.
 */
import type { Kinds } from "../kinds/kind.ts"
import { reportFailure } from "../kinds/stateLoss.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Link } from "../protocol/rules/claims.ts"
import { keyOf } from "../protocol/table/keyOf.ts"

/** Restarts or deletes this node's processes when a process that they are linked to has failed. */
export class Links {
  readonly #core: Core
  readonly #kinds: Kinds
  /**
   * The linked processes that may have to restart, by sworm. They are checked after all registry changes that arrived
   * together have been applied.
   */
  readonly #namesToCheck = new Map<string, Set<string>>()
  readonly #undecidedFailures = new Map<string, Pick<NameSlot, "name" | "sworm">>()

  constructor(core: Core, kinds: Kinds) {
    this.#kinds = kinds
    this.#core = core
  }

  /** Restarts the processes that are linked to a name whose claim has changed, if that change shows a failure. */
  onClaimChanged({ sworm, view }: NameSlot): void {
    const link = view.claims[0]?.claim.extras?.link
    if (link !== undefined) this.#scheduleCheck(sworm, link.names)
  }

  /** Called when a process serves again, to perform the restarts that had to wait while the process was busy. */
  onServing(process: LocalProcess): void {
    if (this.#linkOf(process) !== undefined) this.#scheduleCheck(process.sworm, [process.name])
  }

  /**
   * Called when a process on any node has exceeded its restart limit. If it has lost its name, the linked processes
   * without snapshots fail permanently, too.
   */
  onPermanentFailure(sworm: string, name: string): void {
    if (this.#core.parts.directory.mayContinue(sworm, name)) {
      return void this.#undecidedFailures.set(keyOf(sworm, name), { sworm, name })
    }
    this.#undecidedFailures.delete(keyOf(sworm, name))
    for (const process of [...this.#core.parts.processes.of(sworm)]) {
      if (this.#linkOf(process)?.names.includes(name) === true) this.#check(sworm, [process.name])
    }
  }

  /**
   * Checks the links of a permanently failed process again, if the check was postponed because another instance could
   * still continue. Without an argument, checks all such processes.
   */
  recheckUndecided(changed?: Pick<NameSlot, "name" | "sworm">): void {
    if (
      this.#undecidedFailures.size === 0 ||
      (changed && !this.#undecidedFailures.has(keyOf(changed.sworm, changed.name)))
    ) return
    for (const { name, sworm } of changed ? [changed] : [...this.#undecidedFailures.values()]) {
      queueMicrotask(() => this.onPermanentFailure(sworm, name))
    }
  }

  /**
   * Schedules a check whether these linked processes must restart. The check is deferred, so that failures which arrive
   * together, as after the loss of a node, cause only one restart.
   */
  #scheduleCheck(sworm: string, names: ReadonlyArray<string>): void {
    if (this.#namesToCheck.size === 0) {
      queueMicrotask(() => {
        const changed = [...this.#namesToCheck]
        this.#namesToCheck.clear()
        for (const [sworm, names] of changed) this.#check(sworm, names)
      })
    }
    const changed = this.#namesToCheck.get(sworm)
    if (changed === undefined) this.#namesToCheck.set(sworm, new Set(names))
    else for (const name of names) changed.add(name)
  }

  #linkOf({ name, sworm }: LocalProcess): Link | undefined {
    return this.#core.names.entry(sworm, name)?.claim?.extras?.link
  }

  #check(sworm: string, names: Iterable<string>): void {
    const { linkedFailures, parts: { owner, processes }, reports } = this.#core
    for (const name of names) {
      const process = processes.get(sworm, name)
      const link = process === undefined ? undefined : this.#linkOf(process)
      if (process === undefined || link === undefined) continue
      if (!process.outlastsCrashLoops && linkedFailures.mustEnd(process, link)) {
        owner.part.ended(process, "GivenUp", "a process that it is linked to was given up")
      } else if (linkedFailures.mustRestart(process, link) && process.isMovable) {
        reportFailure(
          this.#core,
          this.#kinds.of(process.hosted).exit,
          process,
          "it restarts, because a process that it is linked to has failed"
        )
        process.lifecycle.restartForLink()
        reports.emit({ _tag: "Followed", ref: process.ref })
      }
    }
  }
}
