/** The entries that all sections have for a name. */
import { Option } from "effect"
import { type Claim, type Held, type NameEntry, type NameView, viewOf } from "../../protocol/rules/claims.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { Entry } from "../../Registry.ts"
import type { ProcessRef } from "../../SwormError.ts"

const NONE: ReadonlyArray<never> = []

/** The entries of one name, and caches of what follows from them. */
export class Slot {
  readonly sworm: string
  readonly name: string
  /** The first entry is stored without an array: nearly all of very many names have one only. */
  #section: SectionId | undefined
  #entry: NameEntry | undefined
  #others: ReadonlyArray<readonly [SectionId, NameEntry]> = NONE
  /** Counts changes. */
  changes = 0
  /** The name has gone to cold storage, or was read from there: this slot does not follow its changes. */
  isCold = false
  #view: NameView | undefined
  /** Caches of `top` and `found`, filled by the first look-up. */
  #top: Held | undefined | null = null
  #found: Option.Option<ProcessRef> | undefined
  /** Section of the holder; valid once `found` was computed. */
  #holder: SectionId | undefined

  constructor(sworm: string, name: string) {
    this.sworm = sworm
    this.name = name
  }

  get view(): NameView {
    return this.#view ??= viewOf(this.entries)
  }

  /** Drops caches that are rarely needed. */
  rest(): void {
    this.#view = undefined
    this.#top = null
  }

  set(section: SectionId, entry: NameEntry | undefined): void {
    this.changes++
    this.#view = undefined
    this.#top = null
    this.#found = undefined
    this.#holder = undefined
    const others = this.#others
    if (this.#section !== undefined && this.#section !== section) {
      const at = others.findIndex(([id]) => id === section)
      if (entry === undefined) this.#others = others.filter(([id]) => id !== section)
      else this.#others = at < 0 ? [...others, [section, entry]] : others.with(at, [section, entry])
    } else if (entry !== undefined) {
      this.#section = section
      this.#entry = entry
    } else {
      const [next, ...rest] = others
      this.#section = next?.[0]
      this.#entry = next?.[1]
      this.#others = rest
    }
  }

  get entries(): ReadonlyArray<readonly [SectionId, NameEntry]> {
    return this.#section === undefined ? NONE : [[this.#section, this.#entry!], ...this.#others]
  }

  get isEmpty(): boolean {
    return this.#section === undefined
  }

  /** The entry, if exactly one section has one. */
  get only(): NameEntry | undefined {
    return this.#others.length === 0 ? this.#entry : undefined
  }

  /** The first claim in the documented order, whether it serves or not. */
  get first(): Claim | undefined {
    const { only } = this
    // fast path for one entry without a tombstone, as nearly all names have
    return this.isEmpty || (only !== undefined && only.tombstone === undefined)
      ? only?.claim
      : this.view.claims[0]?.claim
  }

  entryOf(section: SectionId): NameEntry | undefined {
    if (this.#section === section) return this.#entry
    return this.#others.length === 0 ? undefined : this.#others.find(([id]) => id === section)?.[1]
  }

  /**
   * The claim of the holder, dead or alive. Released claims hold nothing. A claim below the epoch of a tombstone does not
   * count until its node has raised it, so that no observer sees epochs decrease (H17).
   */
  get top(): Held | undefined {
    if (this.#top !== null) return this.#top
    if (this.isEmpty) return this.#top = undefined
    const { only } = this
    // fast path for one entry without a tombstone, as nearly all names have
    if (only?.claim !== undefined && only.tombstone === undefined) {
      return this.#top = only.claim.mode === "released" ? undefined : { section: this.#section!, claim: only.claim }
    }
    const { claims: [top], endedEpoch } = this.view
    const isUsable = top !== undefined && top.claim.mode !== "released" && top.claim.epoch > endedEpoch
    return this.#top = isUsable ? top : undefined
  }

  /** The holder's `ProcessRef`, dead or alive, created once for all look-ups. */
  get found(): Option.Option<ProcessRef> {
    if (this.#found !== undefined) return this.#found
    const top = this.top
    if (top === undefined) return this.#found = Option.none()
    this.#holder = top.section
    return this.#found = Option.some(this.refOf(top))
  }

  refOf({ claim: { epoch }, section }: Held): ProcessRef {
    return { sworm: this.sworm, name: this.name, node: nodeOf(section), epoch }
  }

  get ref(): ProcessRef | undefined {
    return Option.getOrUndefined(this.found)
  }

  /** Section of the holder. Available without the claim, which look-ups do not need. */
  get holder(): SectionId | undefined {
    return this.#found === undefined ? this.top?.section : this.#holder
  }
}

/** Converts a claim to the public `Entry`. */
export const entryOf = ({ name, sworm }: Slot, { claim, section }: Held): Entry => ({
  ref: { sworm, name, node: nodeOf(section), epoch: claim.epoch },
  type: claim.spec?.type,
  metadata: claim.metadata,
  groups: claim.groups,
  names: [name, ...extrasOf(claim).aliases]
})

/** Whether a look-up gives the same result. */
export const isSameCopy = (a: Held | undefined, b: Held | undefined): boolean =>
  a === undefined || b === undefined
    ? a === b
    : a.claim.epoch === b.claim.epoch && nodeOf(a.section) === nodeOf(b.section)
