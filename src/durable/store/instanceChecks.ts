/**
 * Keeps a replaced instance from responding. A turn that changes something needs no check, since the store rejects its
 * commit. For any other response, the store confirms that the row's last commit is one that the instance has.
 *
 * On a strict backend, an instance loses its lease before it is replaced. On gossip, an instance needs no confirmation while
 * its node has all read leases (`node/placement/readLeases.ts`), it has been confirmed since their last lapse, and no other
 * node claims to run it.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { SharedRounds } from "../../util/concurrency/sharedRounds.ts"
import type { RowStore } from "./rowStore.ts"
import { orMissing } from "./storeRequests.ts"

export class InstanceChecks {
  readonly #core: Core
  readonly #rows: RowStore
  /** The responses of an instance share its reads of the row, and the store batches the reads of all instances. */
  readonly #rounds = new WeakMap<LocalProcess, SharedRounds<boolean>>()

  constructor(core: Core, rows: RowStore) {
    this.#core = core
    this.#rows = rows
  }

  /** Returns an effect that tells whether the store confirms the instance, or `undefined` if no confirmation is needed. */
  confirm(process: LocalProcess): Effect.Effect<boolean> | undefined {
    if (!this.isInDoubt(process)) return undefined
    const round = (): SharedRounds<boolean> =>
      new SharedRounds(Effect.suspend(() => this.#compareWithRow(process)), this.#core.parts.fork)
    return this.#rounds.getOrInsertComputed(process, round).join
  }

  isInDoubt(process: LocalProcess): boolean {
    if (this.#core.parts.authority !== undefined) return false
    const term = this.#termOf(process)
    return term === undefined || term !== process.snapshots!.row!.confirmedTerm
  }

  /** Returns the term for which a confirmation holds, or `undefined` if another instance may commit at any time. */
  #termOf({ name, sworm }: LocalProcess): number | undefined {
    const { parts: { directory, node }, quorum } = this.#core
    const slot = directory.warmSlot(sworm, name)
    const hasRival = slot !== undefined && slot.only === undefined &&
      slot.view.claims.some(({ claim, section }) =>
        claim.mode === "live" && section !== node.section && !directory.isGone(section)
      )
    return hasRival ? undefined : quorum.readLeases.term
  }

  #compareWithRow(process: LocalProcess): Effect.Effect<boolean> {
    const snapshots = process.snapshots!
    const cursor = snapshots.row!
    const term = this.#termOf(process)
    return Effect.match(orMissing(this.#rows.peek(process)), {
      onFailure: () => false,
      onSuccess: (row) => {
        const isCurrent = row !== undefined && cursor.status !== "rejected" && cursor.includes(row.head)
        if (isCurrent) cursor.confirmedTerm = term
        else {
          // The verdict on a rejected commit decides what becomes of the instance.
          snapshots.expire()
          snapshots.schedule(0)
        }
        return isCurrent
      }
    })
  }
}
