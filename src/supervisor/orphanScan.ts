/**
 * Searches the registry's cold storage, which has nearly all names of a dead node, for the names whose home is this
 * node. Those names are decoded so that the reconciler can restart their processes. The other names stay in cold
 * storage, because only the home acts on a name.
 */
import { Effect } from "effect"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { Core } from "../node/core.ts"

/**
 * The number of a dead node's names that are searched in one batch. Between batches, this node reads messages, and its
 * new processes respond to calls.
 */
const BATCH_SIZE = 500

/** Whether this node is the home of a name. */
type IsHomeNode = (sworm: string, name: string, type: string) => boolean

interface OrphanSearch {
  /** The search has examined the dead node's section up to this version. */
  afterVersion: number
  /**
   * Whether members or hosts have changed since the search began. If so, the search runs again, because homes may have
   * changed.
   */
  isOutdated: boolean
}

/** Searches cold storage for the names of dead nodes that this node must take over. */
export class OrphanScan {
  readonly #core: Core
  readonly #isHome: IsHomeNode
  readonly #onFound: (slot: NameSlot) => void
  readonly #searches = new Map<SectionId, OrphanSearch>()
  #isSearching = false

  /** `onFound` is called with each name whose home is this node. */
  constructor(core: Core, isHome: IsHomeNode, onFound: (slot: NameSlot) => void) {
    this.#core = core
    this.#isHome = isHome
    this.#onFound = onFound
  }

  /** Starts a search of each dead node's names. Called after a change of members or hosts. */
  search(): void {
    const { members, sections } = this.#core.parts
    if (sections.replica.coldSize === 0) return
    for (const section of sections.replica.sections()) {
      // No node takes over the names of a dead node before that node's last writes have arrived.
      if (!members.isGone(section) || sections.lastWritesOf(section) === "pending") continue
      const search = this.#searches.get(section)
      if (search === undefined) this.#searches.set(section, { afterVersion: 0, isOutdated: false })
      else search.isOutdated = true
    }
    if (!this.#isSearching) this.#continueSearch()
  }

  #continueSearch(): void {
    for (const [section, search] of this.#searches) {
      this.#isSearching = this.#searchBatch(section, search)
      if (!this.#isSearching) continue
      return this.#core.parts.fork(Effect.andThen(Effect.yieldNow, Effect.sync(() => this.#continueSearch())))
    }
  }

  /** Searches the next batch of a dead node's names, and returns whether more names may follow. */
  #searchBatch(section: SectionId, search: OrphanSearch): boolean {
    const { directory, members, sections: { replica } } = this.#core.parts
    const keys = members.isGone(section) ? replica.coldKeys(section, search.afterVersion, BATCH_SIZE) : []
    for (const { name, sworm, type } of keys) {
      const slot = this.#isHome(sworm, name, type) ? directory.slot(sworm, name) : undefined
      if (slot !== undefined) this.#onFound(slot)
    }
    if (keys.length === BATCH_SIZE) search.afterVersion = keys.at(-1)!.version
    else if (search.isOutdated) this.#searches.set(section, { afterVersion: 0, isOutdated: false })
    else this.#searches.delete(section)
    return this.#searches.has(section)
  }
}
