/** The members that host a sworm, as placement sees them, with their loads. */
import type { Candidate } from "../../Placement.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import type { LocalProcesses } from "../../process/localProcesses.ts"
import type { Directory } from "../directory/directory.ts"
import type { Members, View } from "../../membership/backend.ts"
import { keyOf } from "../../util/keyOf.ts"
import { sectionOf } from "../../membership/views.ts"
import { addCount } from "../../util/addCount.ts"

/** Limit of cached host lists, by sworm and type. */
const MAX_KNOWN = 1000

/** Number of processes of one sworm on a node. */
export interface Loads {
  readonly held: (section: SectionId) => number
  /** Includes registrations in progress. */
  readonly given: (section: SectionId) => number
}

/** A member as placement sees it. */
export class Host implements Candidate {
  readonly id: string
  readonly labels: Readonly<Record<string, string>>
  readonly hash: number
  readonly section: SectionId
  readonly isCordoned: boolean
  /** Maximum number of processes of the sworm on this node. */
  readonly max: number
  readonly #load: Loads

  constructor(member: MemberRecord, section: SectionId, max: number, load: Loads) {
    this.id = member.id
    this.labels = member.labels
    this.hash = member.hash
    this.section = section
    this.isCordoned = member.cordoned === true
    this.max = max
    this.#load = load
  }

  get load(): number {
    return this.#load.given(this.section)
  }

  get hasRoom(): boolean {
    return this.max === Infinity || this.load < this.max
  }

  /** Whether the node is full without registrations in progress, which may still fail. */
  get isFull(): boolean {
    return this.#load.held(this.section) >= this.max
  }
}

export interface HostsOfSworm {
  readonly all: ReadonlyArray<Host>
  /** Hosts that are not cordoned: the same array as `all` if none is. */
  readonly open: ReadonlyArray<Host>
}

interface CachedHosts extends HostsOfSworm {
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

export class Hosts {
  readonly #parts: HostsParts
  readonly #known = new Map<string, CachedHosts>()
  /** Caches the host lists of the last sworm and type: batches ask for the same thousands of times. */
  #lastOfSworm: CachedHosts | undefined
  #lastOfType: CachedHosts | undefined
  readonly #starting = new Map<string, number>()

  constructor(parts: HostsParts) {
    this.#parts = parts
  }

  /** Members that host a sworm, or one of its types. */
  of(sworm: string, type?: string): ReadonlyArray<Host> {
    return this.known(sworm, type).all
  }

  /** Hosts that may get new processes: cordoned ones only if there are no others. */
  candidates(sworm: string, type?: string): ReadonlyArray<Host> {
    const { all, open } = this.known(sworm, type)
    return open.length > 0 ? open : all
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

  /** Returns the same arrays while the members are the same; loads are always current. */
  known(sworm: string, type?: string): HostsOfSworm {
    const view = this.#parts.members.view()
    const generation = this.#parts.directory.generation(sworm)
    const last = type === undefined ? this.#lastOfSworm : this.#lastOfType
    if (last?.sworm === sworm && last.type === type && last.view === view && last.generation === generation) return last
    const hosts = this.#look(sworm, type, view, generation)
    if (type === undefined) this.#lastOfSworm = hosts
    else this.#lastOfType = hosts
    return hosts
  }

  #look(sworm: string, type: string | undefined, view: View, generation: number): CachedHosts {
    const key = type === undefined ? sworm : keyOf(sworm, type)
    const known = this.#known.get(key)
    if (known?.view === view && known.generation === generation) return known
    const loads: Loads = {
      held: (section) => this.#held(sworm, section),
      given: (section) => this.load(sworm, section)
    }
    const all = view.active.flatMap((member) => {
      const section = sectionOf(member)
      const offer = this.#parts.directory.offer(sworm, section)
      if (offer === undefined || (type !== undefined && !offer.types.includes(type))) return []
      return [new Host(member, section, offer.maxChildren, loads)]
    })
    const open = all.some(({ isCordoned }) => isCordoned) ? all.filter(({ isCordoned }) => !isCordoned) : all
    const hosts = { sworm, type, view, generation, all, open }
    // bounded, since peers name the types
    if (this.#known.size > MAX_KNOWN) this.#known.clear()
    this.#known.set(key, hosts)
    return hosts
  }

  // ---- loads

  /** Number of processes of a sworm on a node, including registrations in progress. */
  load(sworm: string, section: SectionId): number {
    const given = this.#parts.directory.load(sworm, section) + (this.#starting.get(keyOf(sworm, section)) ?? 0)
    return Math.max(given, this.#held(sworm, section))
  }

  /** A node counts its own processes itself: they may not be in the registry yet. */
  #held(sworm: string, section: SectionId): number {
    const { directory, processes, self } = this.#parts
    return section === self() ? processes.count(sworm) : directory.load(sworm, section)
  }

  /** Counts a process that is not in the registry yet; call the returned function to end that. */
  expect(sworm: string, section: SectionId): () => void {
    const key = keyOf(sworm, section)
    addCount(this.#starting, key, 1)
    return () => addCount(this.#starting, key, -1)
  }
}
