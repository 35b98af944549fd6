/**
 * Names of dead nodes in cold storage: nearly all that a dead node had. The names whose home is this node are taken out of
 * it, for the reconciler to decide about. The others stay there: no node but their home does anything.
 */
import { Effect } from "effect"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { Core } from "../node/core.ts"
import type { Slot } from "../node/directory/nameEntries.ts"

/** Batch size: messages are read in between, and the names that this node has started answer. */
const MAX_SEEN = 500

/** Whether this node is the home of a name. */
type IsHome = (sworm: string, name: string, type: string) => boolean

interface OrphanSearch {
  /** Names up to this version have been looked at. */
  after: number
  /** Members or hosts have changed since it began, so that other names may belong here. */
  isOutdated: boolean
}

export class ColdOrphans {
  readonly #core: Core
  readonly #isHome: IsHome
  readonly #found: (slot: Slot) => void
  readonly #searches = new Map<SectionId, OrphanSearch>()
  #isUnderWay = false

  /** `found` is called with each name whose home is this node. */
  constructor(core: Core, isHome: IsHome, found: (slot: Slot) => void) {
    this.#core = core
    this.#isHome = isHome
    this.#found = found
  }

  /** Looks for names, after a change of members or hosts. */
  look(): void {
    const { members, sections } = this.#core.parts
    if (sections.replica.coldSize === 0) return
    for (const section of sections.replica.sections()) {
      // until then, nobody takes its names over
      if (!members.isGone(section) || !sections.isSettled(section)) continue
      const search = this.#searches.get(section)
      if (search === undefined) this.#searches.set(section, { after: 0, isOutdated: false })
      else search.isOutdated = true
    }
    if (!this.#isUnderWay) this.#goOn()
  }

  #goOn(): void {
    for (const [section, search] of this.#searches) {
      this.#isUnderWay = this.#lookAtSome(section, search)
      if (!this.#isUnderWay) continue
      return this.#core.parts.fork(Effect.andThen(Effect.yieldNow, Effect.sync(() => this.#goOn())))
    }
  }

  /** Returns whether more names may follow. */
  #lookAtSome(section: SectionId, search: OrphanSearch): boolean {
    const { directory, members, sections: { replica } } = this.#core.parts
    const keys = members.isGone(section) ? replica.coldKeys(section, search.after, MAX_SEEN) : []
    for (const { name, sworm, type } of keys) {
      const slot = this.#isHome(sworm, name, type) ? directory.slot(sworm, name) : undefined
      if (slot !== undefined) this.#found(slot)
    }
    if (keys.length === MAX_SEEN) search.after = keys.at(-1)!.version
    else if (search.isOutdated) this.#searches.set(section, { after: 0, isOutdated: false })
    else this.#searches.delete(section)
    return this.#searches.has(section)
  }
}
