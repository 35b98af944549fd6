/** Recent changes of names, kept in memory to explain what happened to a process. */
import type { Held } from "../protocol/claims.ts"
import { type Account, accountOf, type HolderChange, type NotedHolder } from "../protocol/history.ts"
import type { SectionId } from "../protocol/ids.ts"
import { stampMillis } from "../protocol/stamp.ts"
import type { Slot } from "./nameEntries.ts"

/** Limit for all names together. */
const SIZE = 2048

interface RecordedChange extends HolderChange {
  readonly sworm: string
  readonly name: string
}

export class History {
  readonly #wallMs: () => number
  readonly #changes: Array<RecordedChange> = []
  #next = 0

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs
  }

  note(slot: Slot, before: Held | undefined, after: Held | undefined): void {
    if (before?.section === after?.section && before?.claim.epoch === after?.claim.epoch) return
    const endReason = after === undefined ? slot.view.endReason : undefined
    this.#add({ atMs: this.#wallMs(), sworm: slot.sworm, name: slot.name, before, after, endReason })
  }

  /** Records the start of a process under a new name, at the time of its stamp. */
  started(sworm: string, name: string, after: NotedHolder): void {
    this.#add({
      atMs: stampMillis(after.claim.continuity),
      sworm,
      name,
      before: undefined,
      after,
      endReason: undefined
    })
  }

  #add(change: RecordedChange): void {
    this.#changes[this.#next] = change
    this.#next = (this.#next + 1) % SIZE
  }

  /** Returns the changes of a name, oldest first; `own` is this node's section. */
  of(sworm: string, name: string, own: SectionId): ReadonlyArray<Account> {
    const ordered = [...this.#changes.slice(this.#next), ...this.#changes.slice(0, this.#next)]
    return ordered.filter((change) => change.name === name && change.sworm === sworm)
      .flatMap((change) => accountOf(change, own) ?? [])
  }
}
