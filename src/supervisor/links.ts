/**
 * Linked processes restart and fail together, on whatever nodes they run. Each holder watches the claims that its own
 * processes depend on, and compares stamps there: a level, not an event, so no message can be missed.
 */
import type { Link } from "../protocol/rules/claims.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Core } from "../node/core.ts"
import type { Slot } from "../node/directory/nameEntries.ts"
import { reportFailure } from "../storage/snapshots/backups.ts"
import { keyOf } from "../util/keyOf.ts"

export class Links {
  readonly #core: Core
  /** Names of processes to look at, by sworm, once all changes that arrived together are known. */
  readonly #changed = new Map<string, Set<string>>()
  readonly #undecided = new Map<string, Pick<Slot, "name" | "sworm">>()

  constructor(core: Core) {
    this.#core = core
  }

  /** Restarts processes that are linked to a name whose claim has changed. */
  look({ sworm, view }: Slot): void {
    const link = view.claims[0]?.claim.extras?.link
    if (link !== undefined) this.#lookSoon(sworm, link.names)
  }

  /** A process serves again: restarts that it was too busy for are due now. */
  serves(process: LocalProcess): void {
    if (this.#linkOf(process) !== undefined) this.#lookSoon(process.sworm, [process.name])
  }

  /** A process has exceeded its restart limit, on whatever node: those linked to it end, too. */
  givenUp(sworm: string, name: string): void {
    if (this.#core.parts.directory.mayContinue(sworm, name)) {
      return void this.#undecided.set(keyOf(sworm, name), { sworm, name })
    }
    this.#undecided.delete(keyOf(sworm, name))
    for (const process of [...this.#core.parts.processes.of(sworm)]) {
      if (this.#linkOf(process)?.names.includes(name) === true) this.#lookAt(sworm, [process.name])
    }
  }

  /** Looks again at a name that was given up while another copy could continue, or without an argument at all such names. */
  lookAtUndecided(changed?: Pick<Slot, "name" | "sworm">): void {
    if (this.#undecided.size === 0 || (changed && !this.#undecided.has(keyOf(changed.sworm, changed.name)))) return
    for (const { name, sworm } of changed ? [changed] : [...this.#undecided.values()]) {
      queueMicrotask(() => this.givenUp(sworm, name))
    }
  }

  /** Several failures that arrive together, as after the loss of a node, need one restart. */
  #lookSoon(sworm: string, names: ReadonlyArray<string>): void {
    if (this.#changed.size === 0) {
      queueMicrotask(() => {
        const changed = [...this.#changed]
        this.#changed.clear()
        for (const [sworm, names] of changed) this.#lookAt(sworm, names)
      })
    }
    const changed = this.#changed.get(sworm)
    if (changed === undefined) this.#changed.set(sworm, new Set(names))
    else for (const name of names) changed.add(name)
  }

  #linkOf({ name, sworm }: LocalProcess): Link | undefined {
    return this.#core.names.entry(sworm, name)?.claim?.extras?.link
  }

  #lookAt(sworm: string, names: Iterable<string>): void {
    const { linkedFailures, parts: { owner, processes }, reports } = this.#core
    for (const name of names) {
      const process = processes.get(sworm, name)
      const link = process === undefined ? undefined : this.#linkOf(process)
      if (process === undefined || link === undefined) continue
      if (process.hosted.names !== "durable" && linkedFailures.isOver(process, link)) {
        owner.part.ended(process, "GivenUp", "a process that it is linked to was given up")
      } else if (linkedFailures.isDue(process, link) && process.isMovable) {
        reportFailure(this.#core, process, "it restarts, because a process that it is linked to has failed")
        process.lifecycle.follow()
        reports.emit({ _tag: "Followed", ref: process.ref })
      }
    }
  }
}
