/** The members that host a sworm, as placement sees them, with their loads. */
import type { Members, View } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import type { Candidate } from "../../Placement.ts"
import type { LocalProcesses } from "../../process/localProcesses.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { addCount } from "../../util/addCount.ts"
import type { Directory } from "../directory/directory.ts"

/** The most host lists that are cached. There is one list for each sworm and type. */
const MAX_CACHED_LISTS = 1000

/** Counts the processes of one sworm on a node. */
export interface Loads {
  readonly running: (section: SectionId) => number
  /** Counts the processes that the node has, plus those whose registrations are in progress. */
  readonly assigned: (section: SectionId) => number
}

/** A node that hosts a sworm, with the properties that placement strategies need. */
export class Host implements Candidate {
  readonly id: string
  readonly labels: Readonly<Record<string, string>>
  readonly hash: number
  readonly section: SectionId
  readonly isCordoned: boolean
  /** Maximum number of processes of the sworm on this node. */
  readonly max: number
  readonly #loads: Loads

  constructor(member: MemberRecord, section: SectionId, max: number, loads: Loads) {
    this.id = member.id
    this.labels = member.labels
    this.hash = member.hash
    this.section = section
    this.isCordoned = member.cordoned === true
    this.max = max
    this.#loads = loads
  }

  get load(): number {
    return this.#loads.assigned(this.section)
  }

  get hasRoom(): boolean {
    return this.max === Infinity || this.load < this.max
  }

  /** Whether the node is full even without the registrations in progress, which may still fail. */
  get isFull(): boolean {
    return this.#loads.running(this.section) >= this.max
  }
}

export interface HostsOfSworm {
  readonly all: ReadonlyArray<Host>
  /** The hosts that aren't cordoned. If no host is cordoned, this is the same array as `all`. */
  readonly uncordoned: ReadonlyArray<Host>
}

export interface HostLists extends HostsOfSworm {
  /** The durable hosts, or `undefined` if every host is durable (`durableHosts.ts`). */
  readonly durable: HostsOfSworm | undefined
}

const listsOf = (all: ReadonlyArray<Host>): HostsOfSworm => ({
  all,
  uncordoned: all.some(({ isCordoned }) => isCordoned) ? all.filter(({ isCordoned }) => !isCordoned) : all
})

interface CachedHosts extends HostLists {
  readonly sworm: string
  readonly type: string | undefined
  readonly view: View
  readonly generation: number
}

export interface HostsParts {
  readonly self: () => SectionId
  readonly directory: Directory
  readonly members: Members
  readonly processes: LocalProcesses
}

/** Lists the nodes that host each sworm and process type, and tracks how many processes each node has. */
export class Hosts {
  readonly #parts: HostsParts
  readonly #cachedLists = new Map<string, CachedHosts>()
  /** Caches the host lists of the last sworm and type, since a batch requests the same lists thousands of times. */
  #lastOfSworm: CachedHosts | undefined
  #lastOfType: CachedHosts | undefined
  readonly #startingCounts = new Map<string, number>()

  constructor(parts: HostsParts) {
    this.#parts = parts
  }

  /** Members that host a sworm, or one of its types. */
  of(sworm: string, type?: string): ReadonlyArray<Host> {
    return this.hostListsOfSworm(sworm, type).all
  }

  /** Returns the hosts that may get new processes. Cordoned hosts are returned only if all hosts are cordoned. */
  candidates(sworm: string, type?: string): ReadonlyArray<Host> {
    const { all, uncordoned } = this.hostListsOfSworm(sworm, type)
    return uncordoned.length > 0 ? uncordoned : all
  }

  /** This node, if it hosts the sworm and the type. */
  own(sworm: string, type?: string): Host | undefined {
    const self = this.#parts.self()
    for (const host of this.of(sworm, type)) if (host.section === self) return host
    return undefined
  }

  at(sworm: string, node: string): Host | undefined {
    return this.of(sworm).find(({ id }) => id === node)
  }

  /**
   * Returns the host lists of a sworm or a type. The arrays stay identical until the members or the process types that
   * they host change, but the loads in them are always current.
   */
  hostListsOfSworm(sworm: string, type?: string): HostLists {
    const view = this.#parts.members.view()
    const generation = this.#parts.directory.generation(sworm)
    const last = type === undefined ? this.#lastOfSworm : this.#lastOfType
    if (last?.sworm === sworm && last.type === type && last.view === view && last.generation === generation) return last
    const hosts = this.#getOrBuildLists(sworm, type, view, generation)
    if (type === undefined) this.#lastOfSworm = hosts
    else this.#lastOfType = hosts
    return hosts
  }

  #getOrBuildLists(sworm: string, type: string | undefined, view: View, generation: number): CachedHosts {
    const key = type === undefined ? sworm : keyOf(sworm, type)
    const cachedLists = this.#cachedLists.get(key)
    if (cachedLists?.view === view && cachedLists.generation === generation) return cachedLists
    const loads: Loads = {
      running: (section) => this.#runningCount(sworm, section),
      assigned: (section) => this.load(sworm, section)
    }
    const all = view.active.flatMap((member) => {
      const section = sectionOf(member)
      const offer = this.#parts.directory.offer(sworm, section)
      if (offer === undefined || (type !== undefined && !offer.types.includes(type))) return []
      return [new Host(member, section, offer.maxChildren, loads)]
    })
    const durableHosts = all.filter(({ section }) => this.#parts.directory.storeOf(sworm, section) !== undefined)
    const durable = durableHosts.length === all.length ? undefined : listsOf(durableHosts)
    const hosts = { sworm, type, view, generation, ...listsOf(all), durable }
    // The cache needs a bound, because peers can send any type names.
    if (this.#cachedLists.size > MAX_CACHED_LISTS) this.#cachedLists.clear()
    this.#cachedLists.set(key, hosts)
    return hosts
  }

  // ---- loads

  /** Number of processes of a sworm on a node, including registrations in progress. */
  load(sworm: string, section: SectionId): number {
    const assignedCount = this.#parts.directory.load(sworm, section) +
      (this.#startingCounts.get(keyOf(sworm, section)) ?? 0)
    return Math.max(assignedCount, this.#runningCount(sworm, section))
  }

  /**
   * Returns the number of the sworm's processes on a node. For this node, the local process table is counted, since new
   * processes may not be in the registry yet.
   */
  #runningCount(sworm: string, section: SectionId): number {
    const { directory, processes, self } = this.#parts
    return section === self() ? processes.count(sworm) : directory.load(sworm, section)
  }

  /** Adds a starting process to a node's load, until the returned function is called. */
  expect(sworm: string, section: SectionId): () => void {
    const key = keyOf(sworm, section)
    addCount(this.#startingCounts, key, 1)
    return () => addCount(this.#startingCounts, key, -1)
  }
}
