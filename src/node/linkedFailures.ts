/** Failures of linked processes: which of them the processes of this node have restarted for, and which are due. */
import type { Claim, Link } from "../protocol/rules/claims.ts"
import {
  extrasOf,
  type FailedAt,
  failuresFromStamps,
  type HandledFailures,
  isSameLink,
  mustRestartForLink,
  recordHandledFailures,
  stampsOf
} from "../protocol/rules/claimExtras.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Names } from "./names.ts"
import type { CoreParts } from "./parts.ts"

export class LinkedFailures {
  readonly #directory: CoreParts["directory"]
  readonly #names: Names
  readonly #answers = new WeakMap<LocalProcess, HandledFailures>()

  constructor({ directory }: CoreParts, names: Names) {
    this.#directory = directory
    this.#names = names
  }

  /** Whether a process must restart because one that it depends on has failed. */
  isDue(process: LocalProcess, link: Link): boolean {
    return mustRestartForLink(process.name, link, this.#failedAt(process, link), this.#answers.get(process))
  }

  /** Whether a process must end because one that it depends on was given up. */
  isOver(process: LocalProcess, link: Link): boolean {
    return mustRestartForLink(
      process.name,
      link,
      (other) => this.#givenUpAt(process.sworm, other),
      this.#answers.get(process)
    )
  }

  /** The link of a process that restarts. If it has failed itself, its dependents restart, too. */
  restarted(process: LocalProcess, link: Link, hasFailed: boolean): Link {
    const { name, sworm } = process
    const failed = hasFailed ? Math.max(this.#names.stampAfter(sworm, link.names), link.answered + 1) : undefined
    const answers = recordHandledFailures(name, link, this.#failedAt(process, link), this.#answers.get(process), failed)
    this.#answers.set(process, answers)
    return answers.link
  }

  /** What a process takes along when it moves. */
  leave(process: LocalProcess, { extras }: Claim): ReadonlyArray<number> | undefined {
    const answers = this.#answers.get(process)
    return extras?.link === undefined || answers === undefined ? undefined : stampsOf(extras.link, answers)
  }

  /** A process has arrived with what it had answered where it was. */
  arrive(process: LocalProcess, { extras }: Claim, stamps: ReadonlyArray<number>): void {
    if (extras?.link !== undefined) this.#answers.set(process, failuresFromStamps(extras.link, stamps))
  }

  /** A failure counts only within the link in which it happened: links can change. */
  #failedAt({ sworm }: LocalProcess, link: Link): FailedAt {
    return (other) => {
      const top = this.#directory.view(sworm, other).claims[0]
      const theirs = top === undefined ? undefined : extrasOf(top.claim).link
      return theirs !== undefined && isSameLink(theirs, link) ? theirs.failed : undefined
    }
  }

  #givenUpAt(sworm: string, name: string): number | undefined {
    if (this.#directory.view(sworm, name).claims.length > 0 || this.#directory.mayContinue(sworm, name)) {
      return undefined
    }
    let latest: number | undefined
    for (const { stamp } of this.#directory.givenUp.of(sworm, name).values()) latest = Math.max(latest ?? 0, stamp)
    return latest
  }
}
