/** Decides where names belong: filters the members that may have them, and applies the sworm's placement. */
import { textOf } from "../../protocol/wire/failures.ts"
import type { Candidate, PlacementContext } from "../../Placement.ts"
import { hash32, rendezvous } from "../../protocol/rules/hash.ts"
import type { Hosted } from "../../model/hosted/hosted.ts"
import { pickOf } from "../../util/withoutQuorum.ts"
import { markedType } from "../../protocol/rules/claimExtras.ts"
import type { Directory } from "../directory/directory.ts"
import type { Host, HostsOfSworm } from "./hosts.ts"
import type { Quorum, QuorumParts } from "./quorum.ts"
import type { LogSubject } from "../../util/log.ts"

const NOBODY: ReadonlyArray<string> = []

export interface PlacingParts extends Pick<QuorumParts, "hosts" | "members" | "processes" | "self"> {
  readonly directory: Pick<Directory, "view">
  readonly quorum: Quorum
  readonly random: () => number
  readonly warn: (subject: Omit<LogSubject, "node">, text: string) => void
}

export class Placing {
  readonly #parts: PlacingParts

  constructor(parts: PlacingParts) {
    this.#parts = parts
  }

  /** The hosts of a type. Those without durable names don't count for a process with stored sends. */
  #hostsOf({ id, names }: Hosted, name: string, type: string): HostsOfSworm {
    const { directory, hosts } = this.#parts
    const hasSends = names === "durable" && directory.view(id, name).claims[0]?.claim.extras?.hasSends === true
    return hosts.known(id, hasSends ? markedType(type) : type)
  }

  /** Candidates for a name: cordoned hosts only if the placement accepts none of the others. */
  #choice(hosted: Hosted, name: string, type: string): ReadonlyArray<Host> {
    const { all, open } = this.#hostsOf(hosted, name, type)
    if (open === all) return all
    const isAccepted = hosted.placement.isSticky === true
      ? open.some((one) => this.mayHave(hosted, name, one))
      : this.pick(hosted, name, open) !== undefined
    return isAccepted ? open : all
  }

  /** Whether this node is cordoned, and another candidate is not. */
  isClosedTo(sworm: string, name: string, type: string): boolean {
    const { members, processes, self } = this.#parts
    const hosted = processes.hosted(sworm)
    return members.self().cordoned === true && hosted !== undefined &&
      !this.#choice(hosted, name, type).some(({ id }) => id === self)
  }

  /**
   * The home of a name under the current placement. Sticky placements define no home, so hashing selects the member that
   * restarts an orphaned name, wherever the placement then puts it.
   */
  home(hosted: Hosted, name: string, type: string, without: ReadonlyArray<string> = NOBODY): Candidate | undefined {
    if (!this.#mayPlace(hosted, type)) return undefined
    const choice = besides(this.#choice(hosted, name, type), without)
    if (hosted.placement.isSticky !== true) return this.pick(hosted, name, choice)
    return rendezvous(hash32(name), choice.filter((one) => this.mayHave(hosted, name, one)))
  }

  /** Whether the placement accepts a candidate for the name at all. */
  mayHave({ id, placement }: Hosted, name: string, candidate: Candidate): boolean {
    try {
      return placement.allows?.(name, candidate) ?? true
    } catch (error) {
      this.#parts.warn({ sworm: id, name }, `Placement "${placement.name}" failed for "${name}": ${textOf(error)}`)
      return true
    }
  }

  /** Selects the node that starts a name, on behalf of the requesting node. */
  target(
    hosted: Hosted,
    name: string,
    type: string,
    caller: string,
    without: ReadonlyArray<string> = NOBODY
  ): Candidate | undefined {
    if (!this.#mayPlace(hosted, type)) return undefined
    return this.#among(hosted, name, besides(this.#choice(hosted, name, type), without), caller)
  }

  /** Selects a node to which a process can leave this one: never a cordoned node. */
  elsewhere(
    hosted: Hosted,
    name: string,
    type: string,
    without: ReadonlyArray<string> = NOBODY
  ): Candidate | undefined {
    if (!this.#mayPlace(hosted, type)) return undefined
    return this.#among(hosted, name, besides(this.#hostsOf(hosted, name, type).open, without), "")
  }

  /**
   * Applies the placement to all hosts; if the selected one is full, to those with room. If there are none, it is
   * selected nevertheless.
   */
  #among(
    hosted: Hosted,
    name: string,
    choice: ReadonlyArray<Host>,
    caller: string
  ): Candidate | undefined {
    const { random } = this.#parts
    const first = this.pick(hosted, name, choice, { caller, random, full: undefined })
    if (first === undefined || hasRoom(choice, first.id)) return first
    const pick = (among: ReadonlyArray<Host>): Candidate | undefined => {
      const full = choice.filter((one) => !among.includes(one) && this.mayHave(hosted, name, one))
      return this.pick(hosted, name, among, { caller, random, full })
    }
    return pick(choice.filter((one) => one.hasRoom)) ?? pick(choice.filter((one) => !one.isFull)) ?? first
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
      return pickOf(placement)(name, candidates, context)
    } catch (error) {
      // a user's placement may throw: the name stays where it is
      this.#parts.warn({ sworm: id, name }, `Placement "${placement.name}" failed for "${name}": ${textOf(error)}`)
      return undefined
    }
  }
}

const hasRoom = (hosts: ReadonlyArray<Host>, id: string): boolean => {
  for (const host of hosts) if (host.id === id) return host.hasRoom
  return true
}

/** Drops excluded hosts; returns the same array if there are none. */
const besides = (hosts: ReadonlyArray<Host>, without: ReadonlyArray<string>): ReadonlyArray<Host> =>
  without.length === 0 ? hosts : hosts.filter(({ id }) => !without.includes(id))
