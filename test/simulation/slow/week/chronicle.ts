/** Records the lives of a week's nodes, their votes and the faults, from which `excuses.ts` judges. */
import type { VoterList } from "../../../../src/protocol/rules/voterLists.ts"
import type { Boot, Cluster, Truth } from "../cluster.ts"
import { type Incident, isFragile, isLastWitness, type Life, mayLoseStates } from "./excuses.ts"
import type { Part } from "./plan.ts"
import { partOf, type SwormId, VOTING_PARTS } from "./program.ts"

const SWORMS = Object.keys(VOTING_PARTS) as ReadonlyArray<SwormId>

export class Chronicle implements Truth {
  readonly incidents: Array<Incident> = []
  readonly #cluster: Cluster
  readonly #lives = new Map<Boot, Life>()
  /** For each sworm, the latest list of voters that each boot has sent or received. */
  readonly #voterLists = new Map<string, Map<Boot, VoterList>>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  get lives(): ReadonlyArray<Life> {
    return [...this.#lives.values()]
  }

  lifeOf(boot: Boot): Life {
    return this.#lives.get(boot)!
  }

  onStarted(boot: Boot, parts: ReadonlyArray<Part>): void {
    const never = { readyMs: Infinity, retiringMs: Infinity, retiredMs: Infinity, endedMs: Infinity }
    this.#lives.set(boot, { node: boot.node, parts, startedMs: boot.sinceMs, ...never, names: new Set() })
  }

  onInit(name: string, boot: Boot): void {
    this.lifeOf(boot).names.add(name)
  }

  onKept(name: string, _: Boot, receiver: Boot): void {
    this.lifeOf(receiver).names.add(name)
  }

  onVoters(boot: Boot, list: VoterList, sworm: string): void {
    const lists = this.#voterLists.getOrInsert(sworm, new Map())
    const known = lists.get(boot)
    const isNews = known === undefined || list.version > known.version ||
      (list.version === known.version && list.proposal !== undefined)
    if (!isNews) return
    const isFirst = list.version > 0 && lists.values().every(({ version }) => version !== list.version)
    lists.set(boot, list)
    if (isFirst) {
      this.#cluster.note(`the voters of ${sworm} are [${this.#livesOf(list.voters).map(({ node }) => node)}]`)
    }
  }

  onEnded(boot: Boot): void {
    const [cluster, life] = [this.#cluster, this.lifeOf(boot)]
    life.endedMs = cluster.nowMs
    const wasCut = cluster.wasCut.bind(cluster)
    const parts = life.parts.filter((part) => mayLoseStates(life, part, this.lives, this.incidents, wasCut))
    const loss = { node: boot.node, sinceMs: Math.min(life.retiringMs, life.endedMs), untilMs: life.endedMs }
    for (const list of cluster.history.lists.values()) {
      if (parts.includes(partOf(list.name))) list.stateLosses.push(loss)
    }
  }

  /** Call it immediately before a fault. */
  onFault(forMs: number, boot: Boot | undefined): Incident {
    const [{ nowMs }, victim] = [this.#cluster, boot && this.lifeOf(boot)]
    const fragileSworms = SWORMS.filter((sworm) =>
      this.#setsOf(sworm).some((voters) => isFragile(this.lives, sworm, voters, victim, nowMs))
    )
    const incident: Incident = { sinceMs: nowMs, untilMs: nowMs + forMs, victim, fragileSworms }
    this.incidents.push(incident)
    return incident
  }

  /** Call it immediately before a drained node is switched off. */
  onSwitchOff(boot: Boot): void {
    const [life, { nowMs }] = [this.lifeOf(boot), this.#cluster]
    const isWitness = SWORMS.some((sworm) => this.#setsOf(sworm).some((voters) => isLastWitness(life, voters, nowMs)))
    if (isWitness) this.incidents.push({ sinceMs: nowMs, untilMs: nowMs, victim: life, fragileSworms: [] })
  }

  /** Returns the latest voters that a running node knows, and any proposed ones. */
  #setsOf(sworm: SwormId): ReadonlyArray<ReadonlyArray<Life>> {
    const lists = this.#cluster.livingBoots.flatMap((boot) => this.#voterLists.get(sworm)?.get(boot) ?? [])
    if (lists.length === 0) return [[]]
    const latest = Math.max(...lists.map(({ version }) => version))
    return lists.filter(({ version }) => version === latest)
      .flatMap(({ proposal, voters }) => proposal === undefined ? [voters] : [voters, proposal.voters])
      .map((voters) => this.#livesOf(voters))
  }

  #livesOf(voters: VoterList["voters"]): ReadonlyArray<Life> {
    return [...this.#lives].filter(([{ section }]) => voters.includes(section!)).map(([, life]) => life)
  }
}
