/**
 * Tracks the failures of linked processes for which each local process has already restarted, and decides whether
 * another restart is due.
 */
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
import type { CoreParts } from "./coreParts.ts"
import type { OwnClaims } from "./ownClaims.ts"

export class LinkedFailures {
  readonly #directory: CoreParts["directory"]
  readonly #names: OwnClaims
  readonly #handledFailures = new WeakMap<LocalProcess, HandledFailures>()

  constructor({ directory }: CoreParts, names: OwnClaims) {
    this.#directory = directory
    this.#names = names
  }

  /** Whether a process must restart because a linked process on which it depends has failed. */
  mustRestart(process: LocalProcess, link: Link): boolean {
    return mustRestartForLink(process.name, link, this.#failedAt(process, link), this.#handledFailures.get(process))
  }

  /** Whether a process must be deleted because a process that it depends on has failed permanently. */
  mustEnd(process: LocalProcess, link: Link): boolean {
    return mustRestartForLink(
      process.name,
      link,
      (other) => this.#givenUpAt(process.sworm, other),
      this.#handledFailures.get(process)
    )
  }

  /**
   * Records that a linked process restarts, and returns the new link data for its claim. If the process itself has
   * failed, that data makes its dependents restart, too.
   */
  recordRestart(process: LocalProcess, link: Link, hasFailed: boolean): Link {
    const { name, sworm } = process
    const failureStamp = hasFailed
      ? Math.max(this.#names.stampAfterLinkedFailures(sworm, link.names), link.answered + 1)
      : undefined
    const handledFailures = recordHandledFailures(
      name,
      link,
      this.#failedAt(process, link),
      this.#handledFailures.get(process),
      failureStamp
    )
    this.#handledFailures.set(process, handledFailures)
    return handledFailures.link
  }

  /**
   * Returns the timestamps of the linked processes' failures for which a process has already restarted. A moving
   * process takes the timestamps to its new node.
   */
  exportStamps(process: LocalProcess, { extras }: Claim): ReadonlyArray<number> | undefined {
    const handledFailures = this.#handledFailures.get(process)
    return extras?.link === undefined || handledFailures === undefined
      ? undefined
      : stampsOf(extras.link, handledFailures)
  }

  /**
   * Restores, for a process that has moved here, the failures of linked processes for which it has already restarted.
   */
  importStamps(process: LocalProcess, { extras }: Claim, stamps: ReadonlyArray<number>): void {
    if (extras?.link !== undefined) this.#handledFailures.set(process, failuresFromStamps(extras.link, stamps))
  }

  /**
   * Returns a lookup of when each linked process last failed. Links can change, so a failure counts only within the
   * link in which it happened.
   */
  #failedAt({ sworm }: LocalProcess, link: Link): FailedAt {
    return (other) => {
      const top = this.#directory.view(sworm, other).claims[0]
      const otherLink = top === undefined ? undefined : extrasOf(top.claim).link
      return otherLink !== undefined && isSameLink(otherLink, link) ? otherLink.failed : undefined
    }
  }

  #givenUpAt(sworm: string, name: string): number | undefined {
    if (this.#directory.view(sworm, name).claims.length > 0 || this.#directory.mayContinue(sworm, name)) {
      return undefined
    }
    let latestStamp: number | undefined
    for (const { stamp } of this.#directory.givenUp.of(sworm, name).values()) {
      latestStamp = Math.max(latestStamp ?? 0, stamp)
    }
    return latestStamp
  }
}
