/**
 * Knows who has each list's state and who votes, from the faults, the code of the lists and the frames between the nodes.
 * Only three situations may need a restart or an operator, and this module recognizes them without Sworm's diagnosis.
 */
import { bootOf, nodeOf, type SectionId } from "../../../src/protocol/rules/ids.ts"
import type { VoterList } from "../../../src/protocol/rules/voterLists.ts"
import { TIMINGS } from "../../../src/util/time/defaultTimings.ts"
import type { Boot, Cluster } from "./cluster.ts"

export const LOST_STATE = "a process's node and replicas are all lost"
export const LOST_MAJORITY = "the majority is lost"
export const LOST_SENIOR = "the senior of two machines is lost"

export interface Situation {
  readonly kind: typeof LOST_STATE | typeof LOST_MAJORITY | typeof LOST_SENIOR
  /** The nodes that have ended, and have not been started again. */
  readonly missing: ReadonlyArray<string>
}

/** The time in which an undisturbed majority takes the processes and the vote of a dead node. A call must outlast that. */
export const FAILOVER_MS: number = TIMINGS.callTimeout

/** The nodes that must keep the acknowledged changes of one list. */
interface Copies {
  holder: Boot | undefined
  /** For each node with an instance, the node that has last confirmed a snapshot of that instance. */
  readonly replicas: Map<Boot, { readonly boot: Boot; readonly sinceMs: number }>
  keepers: Set<Boot>
  /** The holder and the replica that it has chosen without a majority. */
  unconfirmed?: Set<Boot> | undefined
  /** The keepers at the time when the last of them ended, until the list runs again. */
  lostKeepers: ReadonlyArray<Boot>
}

/** Whether these voters are more than half of all, or half of them with the senior. */
const isMajority = (some: ReadonlyArray<SectionId>, all: ReadonlyArray<SectionId>): boolean => {
  const [senior] = all.toSorted((a, b) => bootOf(a) - bootOf(b) || (a < b ? -1 : 1))
  return 2 * some.length > all.length || (2 * some.length === all.length && some.includes(senior!))
}

export class GroundTruth {
  readonly #cluster: Cluster
  readonly #copies = new Map<string, Copies>()
  /** The latest execution of each append. */
  readonly #appends = new Map<number, { readonly boot: Boot; readonly atMs: number; readonly wasAlone: boolean }>()
  /** The latest list of voters that each boot has sent or received. */
  readonly #voterLists = new Map<Boot, VoterList>()
  /** The dead voters whose votes a majority has had the time to take away. */
  readonly #outvoted = new Set<SectionId>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  // ---- states

  #copiesOf(name: string): Copies {
    return this.#copies.getOrInsertComputed(
      name,
      (): Copies => ({ holder: undefined, replicas: new Map(), keepers: new Set(), lostKeepers: [] })
    )
  }

  /** Returns the living nodes that have the state of a list. */
  keepersOf(name: string): ReadonlyArray<Boot> {
    return [...this.#copiesOf(name).keepers].filter(({ machine }) => !machine.isDead)
  }

  onInit(name: string, boot: Boot): void {
    this.#copiesOf(name).replicas.delete(boot)
  }

  onServing(name: string, boot: Boot): void {
    const copies = this.#copiesOf(name)
    if (copies.holder === boot || boot.end !== undefined) return
    copies.holder = boot
    copies.keepers.add(boot)
    copies.lostKeepers = []
    // The target of a move replicates the state before it serves.
    this.#releaseFormerKeepers(copies, boot)
  }

  /**
   * A process can't release its former replica unless a majority learns of the new one. Through a one-way cut, the
   * majority does, and can't know that its confirmation has been lost.
   */
  #releaseFormerKeepers(copies: Copies, holder: Boot): void {
    const replica = copies.replicas.get(holder)
    copies.unconfirmed = undefined
    if (replica === undefined) return
    if (this.#isHeardByMajority(holder)) copies.keepers = new Set([holder, replica.boot])
    else if (!copies.keepers.has(replica.boot)) copies.unconfirmed = new Set([holder, replica.boot])
  }

  onAppend(value: number, boot: Boot): void {
    this.#appends.set(value, { boot, atMs: this.#cluster.nowMs, wasAlone: boot.livingPeers.size === 0 })
  }

  /** Records that `receiver` has confirmed a snapshot, which `sender` has taken or has passed on. */
  onKept(name: string, sender: Boot, receiver: Boot, isOwn: boolean): void {
    const copies = this.#copiesOf(name)
    if (!isOwn) {
      if (copies.keepers.has(sender)) copies.keepers.add(receiver)
      if (sender.leavingSinceMs !== undefined) copies.keepers.delete(sender)
    } else {
      copies.replicas.set(sender, { boot: receiver, sinceMs: this.#cluster.nowMs })
      if (copies.holder === sender) this.#releaseFormerKeepers(copies, sender)
    }
  }

  /** A change may lack a replica only if its node had no other host. Otherwise the former keepers remain responsible. */
  onAcknowledged(name: string, value: number): void {
    const [copies, append] = [this.#copiesOf(name), this.#appends.get(value)]
    if (append === undefined || copies.holder !== append.boot) return
    const { atMs, boot, wasAlone } = append
    const replica = copies.replicas.get(boot)
    if (replica !== undefined && replica.sinceMs >= atMs) copies.keepers = new Set([boot, replica.boot])
    else if (wasAlone || boot.livingPeers.size === 0) copies.keepers = new Set([boot])
    this.#recordLoss(name, copies)
  }

  onEnded(boot: Boot): void {
    for (const [name, copies] of this.#copies) if (copies.keepers.has(boot)) this.#recordLoss(name, copies)
  }

  /**
   * After a heal, the claims of a minority spread. A replica that a process has chosen there replaces the former one,
   * unless the majority has taken the process over. No other node can know whether that choice was confirmed.
   */
  onHeal(): void {
    for (const [name, copies] of this.#copies) {
      if (copies.unconfirmed === undefined) continue
      copies.keepers = copies.unconfirmed
      copies.unconfirmed = undefined
      this.#recordLoss(name, copies)
    }
  }

  #recordLoss(name: string, copies: Copies): void {
    // A plan without partitions kills one node at a time, which must lose nothing.
    const { nowMs, plan } = this.#cluster
    const list = this.#cluster.list(name)
    const keepers = [...copies.keepers]
    if (!plan.hasPartitions || !list.hasSnapshots || !keepers.every((boot) => this.#isLost(boot, keepers))) return
    copies.lostKeepers = keepers
    list.stateLosses.push({ node: keepers.map(({ node }) => node).join(), sinceMs: nowMs, untilMs: nowMs })
    this.#cluster.note(`the node and the replicas of ${name} are lost`)
  }

  /** A node that has left has lost a state only if it could reach no further host. */
  #isLost({ end }: Boot, keepers: ReadonlyArray<Boot>): boolean {
    return end !== undefined && end.witnesses.every((witness) => !witness.isHost || keepers.includes(witness))
  }

  // ---- voters

  onVoters(boot: Boot, list: VoterList): void {
    const known = this.#voterLists.get(boot)
    const isNews = known === undefined || list.version > known.version ||
      (list.version === known.version && list.proposal !== undefined)
    if (isNews) this.#voterLists.set(boot, list)
  }

  /** Returns the sets of which a side needs a majority: the latest voters that it knows, and any proposed ones. */
  #setsKnownTo(side: ReadonlyArray<Boot>): ReadonlyArray<ReadonlyArray<SectionId>> {
    const lists = side.flatMap((boot) => this.#voterLists.get(boot) ?? [])
    const latest = Math.max(...lists.map(({ version }) => version))
    return lists.filter(({ version }) => version === latest)
      .flatMap(({ proposal, voters }) => [voters, proposal?.voters ?? []]).filter((voters) => voters.length > 0)
  }

  /** Whether a side has a majority of the latest voters that any node has known, even if all of those count. */
  isMajoritySide(side: ReadonlyArray<Boot>): boolean {
    return this.#setsKnownTo([...this.#voterLists.keys()]).every((voters) =>
      isMajority(voters.filter((voter) => side.some(({ section }) => section === voter)), voters)
    )
  }

  #isHeardByMajority({ node: sender }: Boot): boolean {
    const { history, livingBoots } = this.#cluster
    const cuts = history.cuts.filter(({ untilMs }) => untilMs === Infinity)
    const hears = ({ node }: Boot): boolean => !cuts.some(({ from, to }) => from === sender && to === node)
    return cuts.length === 0 || this.isMajoritySide(livingBoots.filter(hears))
  }

  /** Whether the nodes that a caller reaches, directly or through others, are a majority and have the state of a list. */
  canServe(name: string, caller: string): boolean {
    const cluster = this.#cluster
    const side = new Set([cluster.boots.get(caller)!])
    for (const { node } of side) {
      for (const other of cluster.livingBoots) if (!cluster.wasCut(node, other.node, cluster.nowMs)) side.add(other)
    }
    const hasState = !cluster.list(name).hasSnapshots || this.keepersOf(name).some((keeper) => side.has(keeper))
    return hasState && this.isMajoritySide([...side])
  }

  /** Call it before each fault. If a majority has been undisturbed, then the dead nodes must have lost their votes. */
  recordCalm(sinceMs: number): void {
    const { allBoots, history, livingBoots, nowMs } = this.#cluster
    const calmSinceMs = Math.max(sinceMs, ...history.cuts.map(({ untilMs }) => untilMs))
    if (nowMs - calmSinceMs < FAILOVER_MS || !this.isMajoritySide(livingBoots)) return
    for (const { end, section } of allBoots) if (end !== undefined && section) this.#outvoted.add(section)
  }

  // ---- situations

  /** Returns the situation that keeps the healed cluster from running any process, if there is one. */
  lostMajority(): Situation | undefined {
    const { allBoots, living, livingBoots } = this.#cluster
    const bootOfVoter = (voter: SectionId): Boot => allBoots.find(({ section }) => section === voter)!
    // A node's farewell may have ended with the nodes that have received it.
    const hasLeft = (voter: SectionId): boolean =>
      bootOfVoter(voter).end?.witnesses.some(({ machine }) => !machine.isDead) === true
    for (const set of this.#setsKnownTo(livingBoots)) {
      const voters = set.filter((voter) => !hasLeft(voter) && !this.#outvoted.has(voter))
      const missing = voters.map(nodeOf).filter((node) => !living.includes(node))
      if (missing.length === 0 || isMajority(voters.filter((voter) => !bootOfVoter(voter).end), voters)) continue
      return { kind: voters.length === 2 && missing.length === 1 ? LOST_SENIOR : LOST_MAJORITY, missing }
    }
    return undefined
  }

  /** Returns the situation that keeps one list from running, if there is one. */
  lostState(name: string): Situation | undefined {
    const { living } = this.#cluster
    const missing = this.#copiesOf(name).lostKeepers.map(({ node }) => node).filter((node) => !living.includes(node))
    return missing.length === 0 ? undefined : { kind: LOST_STATE, missing }
  }
}
