/** The registry entries that the nodes have written for one name. */
import { Option } from "effect"
import { type Claim, type Held, type NameEntry, type NameView, viewOf } from "../../protocol/rules/claims.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { Entry } from "../../Registry.ts"
import type { ProcessRef } from "../../SwormError.ts"

const NONE: ReadonlyArray<never> = []

/**
 * Holds the registry entries that the nodes have written for one name, and caches the values that are derived from
 * them.
 */
export class NameSlot {
  readonly sworm: string
  readonly name: string
  /** The first entry is stored inline, which saves an array for nearly every name, since most have only one entry. */
  #firstEntrySectionId: SectionId | undefined
  #entry: NameEntry | undefined
  #otherEntries: ReadonlyArray<readonly [SectionId, NameEntry]> = NONE
  /**
   * Counts the changes of this name's registry entries. `ChangedNames` compares the count to recognize outdated queue
   * entries.
   */
  changes = 0
  /** Whether the name is in cold storage. If so, this object is a temporary copy that later changes don't update. */
  isCold = false
  #view: NameView | undefined
  /** The cached values of `top` and `found`. A `#cachedTop` of `null` means that `top` hasn't been computed yet. */
  #cachedTop: Held | undefined | null = null
  #cachedRef: Option.Option<ProcessRef> | undefined
  /** The section id of the node that runs the process. The value is valid only after `found` has been computed. */
  #holderSection: SectionId | undefined

  constructor(sworm: string, name: string) {
    this.sworm = sworm
    this.name = name
  }

  get view(): NameView {
    return this.#view ??= viewOf(this.entries)
  }

  /** Drops caches that are rarely needed. */
  dropCaches(): void {
    this.#view = undefined
    this.#cachedTop = null
  }

  set(section: SectionId, entry: NameEntry | undefined): void {
    this.changes++
    this.#view = undefined
    this.#cachedTop = null
    this.#cachedRef = undefined
    this.#holderSection = undefined
    const otherEntries = this.#otherEntries
    if (this.#firstEntrySectionId !== undefined && this.#firstEntrySectionId !== section) {
      const index = otherEntries.findIndex(([id]) => id === section)
      if (entry === undefined) this.#otherEntries = otherEntries.filter(([id]) => id !== section)
      else {this.#otherEntries = index < 0
          ? [...otherEntries, [section, entry]]
          : otherEntries.with(index, [section, entry])}
    } else if (entry !== undefined) {
      this.#firstEntrySectionId = section
      this.#entry = entry
    } else {
      const [next, ...rest] = otherEntries
      this.#firstEntrySectionId = next?.[0]
      this.#entry = next?.[1]
      this.#otherEntries = rest
    }
  }

  get entries(): ReadonlyArray<readonly [SectionId, NameEntry]> {
    return this.#firstEntrySectionId === undefined
      ? NONE
      : [[this.#firstEntrySectionId, this.#entry!], ...this.#otherEntries]
  }

  get isEmpty(): boolean {
    return this.#firstEntrySectionId === undefined
  }

  /** The registry entry of the name, if exactly one node has written an entry. */
  get only(): NameEntry | undefined {
    return this.#otherEntries.length === 0 ? this.#entry : undefined
  }

  /** The claim that ranks highest according to `compareClaims`, whether or not its process is serving. */
  get first(): Claim | undefined {
    const { only } = this
    // Nearly all names have one entry and no tombstone, so this case avoids building the view.
    return this.isEmpty || (only !== undefined && only.tombstone === undefined)
      ? only?.claim
      : this.view.claims[0]?.claim
  }

  entryOf(section: SectionId): NameEntry | undefined {
    if (this.#firstEntrySectionId === section) return this.#entry
    return this.#otherEntries.length === 0 ? undefined : this.#otherEntries.find(([id]) => id === section)?.[1]
  }

  /**
   * The claim of the node that holds the name, even if that node is dead. A claim that its node has released doesn't
   * count. A claim whose epoch isn't above a tombstone's is ignored until its node raises the epoch, so that no
   * observer sees epochs decrease (failure history H17 in protocol.md).
   */
  get top(): Held | undefined {
    if (this.#cachedTop !== null) return this.#cachedTop
    if (this.isEmpty) return this.#cachedTop = undefined
    const { only } = this
    // Nearly all names have one entry and no tombstone, so this case avoids building the view.
    if (only?.claim !== undefined && only.tombstone === undefined) {
      return this.#cachedTop = only.claim.mode === "released"
        ? undefined
        : { section: this.#firstEntrySectionId!, claim: only.claim }
    }
    const { claims: [top], deletedEpoch } = this.view
    const isUsable = top !== undefined && top.claim.mode !== "released" && top.claim.epoch > deletedEpoch
    return this.#cachedTop = isUsable ? top : undefined
  }

  /**
   * The `ProcessRef` of the instance that has this name, even if its node is dead. All lookups share this one object.
   */
  get found(): Option.Option<ProcessRef> {
    if (this.#cachedRef !== undefined) return this.#cachedRef
    const top = this.top
    if (top === undefined) return this.#cachedRef = Option.none()
    this.#holderSection = top.section
    return this.#cachedRef = Option.some(this.refOf(top))
  }

  refOf({ claim: { epoch }, section }: Held): ProcessRef {
    return { sworm: this.sworm, name: this.name, node: nodeOf(section), epoch }
  }

  get ref(): ProcessRef | undefined {
    return Option.getOrUndefined(this.found)
  }

  /** The section id of the node that holds the name. Once `found` is cached, this getter computes nothing. */
  get holder(): SectionId | undefined {
    return this.#cachedRef === undefined ? this.top?.section : this.#holderSection
  }
}

/** Converts a claim to the public `Entry`. */
export const entryOf = ({ name, sworm }: NameSlot, { claim, section }: Held): Entry => ({
  ref: { sworm, name, node: nodeOf(section), epoch: claim.epoch },
  type: claim.spec?.type,
  metadata: claim.metadata,
  groups: claim.groups,
  names: [name, ...extrasOf(claim).aliases]
})

/** Whether two claims denote the same instance, so that a lookup returns the same `ProcessRef` for both. */
export const isSameInstance = (a: Held | undefined, b: Held | undefined): boolean =>
  a === undefined || b === undefined
    ? a === b
    : a.claim.epoch === b.claim.epoch && nodeOf(a.section) === nodeOf(b.section)
