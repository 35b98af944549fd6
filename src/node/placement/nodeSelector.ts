/**
 * Decides on which node each process should run: filters the eligible members, and applies the sworm's placement
 * strategy.
 */
import type { Hosted } from "../../model/hosted/hostedSworm.ts"
import type { Candidate, PlacementContext } from "../../Placement.ts"
import { hash32, rendezvous } from "../../protocol/rules/hash.ts"
import { pickWithoutQuorum } from "../../protocol/rules/pickWithoutQuorum.ts"
import { textOf } from "../../protocol/wire/failureText.ts"
import type { LogSubject } from "../../util/log.ts"
import type { Directory } from "../directory/directory.ts"
import { needsDurableHost } from "./durableHosts.ts"
import type { Host, HostsOfSworm } from "./hosts.ts"
import type { Quorum, QuorumParts } from "./quorum.ts"

const NO_NODES: ReadonlyArray<string> = []

export interface NodeSelectorParts extends Pick<QuorumParts, "hosts" | "members" | "processes" | "self"> {
  readonly directory: Pick<Directory, "isStored" | "storeOf" | "view">
  readonly quorum: Quorum
  readonly random: () => number
  readonly warn: (subject: Omit<LogSubject, "node">, text: string) => void
}

/** Selects nodes for processes, taking quorums, cordons and capacity into account. */
export class NodeSelector {
  readonly #parts: NodeSelectorParts

  constructor(parts: NodeSelectorParts) {
    this.#parts = parts
  }

  /** Returns the hosts of a type that may run the process with this name. */
  #hostsOf({ id }: Hosted, name: string, type: string): HostsOfSworm {
    const { directory, hosts } = this.#parts
    const lists = hosts.hostListsOfSworm(id, type)
    return lists.durable !== undefined && needsDurableHost(directory, id, name) ? lists.durable : lists
  }

  /**
   * Returns the nodes on which a process may be placed. Cordoned hosts are included only if the placement strategy
   * accepts no other host.
   */
  #candidatesFor(hosted: Hosted, name: string, type: string): ReadonlyArray<Host> {
    const { all, uncordoned } = this.#hostsOf(hosted, name, type)
    if (uncordoned === all) return all
    const isAccepted = hosted.placement.isSticky === true
      ? uncordoned.some((host) => this.mayHave(hosted, name, host))
      : this.pick(hosted, name, uncordoned) !== undefined
    return isAccepted ? uncordoned : all
  }

  /** Whether this node must not take the process, because this node is cordoned and an uncordoned node can take it. */
  isCordonedForProcess(sworm: string, name: string, type: string): boolean {
    const { members, processes, self } = this.#parts
    const hosted = processes.hosted(sworm)
    return members.self().cordoned === true && hosted !== undefined &&
      !this.#candidatesFor(hosted, name, type).some(({ id }) => id === self)
  }

  /**
   * Returns the home of a name under the current placement. A sticky placement defines no home, so hashing selects the
   * member that is responsible for restarting the process after its node has died. The placement may then put the
   * process elsewhere.
   */
  home(
    hosted: Hosted,
    name: string,
    type: string,
    excludedIds: ReadonlyArray<string> = NO_NODES
  ): Candidate | undefined {
    if (!this.#mayPlace(hosted, type)) return undefined
    const candidates = excluding(this.#candidatesFor(hosted, name, type), excludedIds)
    if (hosted.placement.isSticky !== true) return this.pick(hosted, name, candidates)
    return rendezvous(hash32(name), candidates.filter((host) => this.mayHave(hosted, name, host)))
  }

  /** Whether the sworm's placement strategy allows the process to run on the candidate node. */
  mayHave({ id, placement }: Hosted, name: string, candidate: Candidate): boolean {
    try {
      return placement.allows?.(name, candidate) ?? true
    } catch (error) {
      this.#parts.warn({ sworm: id, name }, `Placement "${placement.name}" failed for "${name}": ${textOf(error)}`)
      return true
    }
  }

  /** Selects the node on which a new process starts. `caller` is the id of the node that has requested the start. */
  target(
    hosted: Hosted,
    name: string,
    type: string,
    caller: string,
    excludedIds: ReadonlyArray<string> = NO_NODES
  ): Candidate | undefined {
    if (!this.#mayPlace(hosted, type)) return undefined
    return this.#pickWithCapacity(hosted, name, excluding(this.#candidatesFor(hosted, name, type), excludedIds), caller)
  }

  /** Selects the node to which a process moves when it has to leave this node. A cordoned node is never selected. */
  pickOtherNode(
    hosted: Hosted,
    name: string,
    type: string,
    excludedIds: ReadonlyArray<string> = NO_NODES
  ): Candidate | undefined {
    if (!this.#mayPlace(hosted, type)) return undefined
    return this.#pickWithCapacity(
      hosted,
      name,
      excluding(this.#hostsOf(hosted, name, type).uncordoned, excludedIds),
      ""
    )
  }

  /**
   * Applies the placement to all candidates. If the selected host is full, the placement is applied again to the hosts
   * with spare capacity. If all are full, the first selection stands.
   */
  #pickWithCapacity(
    hosted: Hosted,
    name: string,
    candidates: ReadonlyArray<Host>,
    caller: string
  ): Candidate | undefined {
    const { random } = this.#parts
    const firstPick = this.pick(hosted, name, candidates, { caller, random, full: undefined })
    if (firstPick === undefined || hasRoom(candidates, firstPick.id)) return firstPick
    const pick = (eligibleHosts: ReadonlyArray<Host>): Candidate | undefined => {
      const full = candidates.filter((host) => !eligibleHosts.includes(host) && this.mayHave(hosted, name, host))
      return this.pick(hosted, name, eligibleHosts, { caller, random, full })
    }
    return pick(candidates.filter((host) => host.hasRoom)) ?? pick(candidates.filter((host) => !host.isFull)) ??
      firstPick
  }

  #mayPlace(hosted: Hosted, type: string): boolean {
    const { hosts, quorum } = this.#parts
    return quorum.mayStart(hosted) && hosts.of(hosted.id, type).length >= (hosted.placement.quorum ?? 0)
  }

  /** Applies the placement to the given hosts only. */
  pick(
    { id, placement }: Hosted,
    name: string,
    candidates: ReadonlyArray<Candidate>,
    context?: PlacementContext
  ): Candidate | undefined {
    try {
      return pickWithoutQuorum(placement)(name, candidates, context)
    } catch (error) {
      // A user's placement may throw. No node is selected then, so the process stays where it is.
      this.#parts.warn({ sworm: id, name }, `Placement "${placement.name}" failed for "${name}": ${textOf(error)}`)
      return undefined
    }
  }
}

const hasRoom = (hosts: ReadonlyArray<Host>, id: string): boolean => {
  for (const host of hosts) if (host.id === id) return host.hasRoom
  return true
}

/** Removes the excluded hosts. Returns the same array if nothing is excluded. */
const excluding = (hosts: ReadonlyArray<Host>, excludedIds: ReadonlyArray<string>): ReadonlyArray<Host> =>
  excludedIds.length === 0 ? hosts : hosts.filter(({ id }) => !excludedIds.includes(id))
