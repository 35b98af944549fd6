/** What a seed decides: the number of names, the cost of their code, the changes of the cluster and the faults. */
import { mix32 } from "../../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { Dice } from "../../support/faultScripts.ts"

/** The configurations. `keepAll` is gossip with `Placement.keepAll`, and the others have the default options. */
export const setups = ["gossip", "keepAll", "etcd", "postgres"] as const
export type Setup = typeof setups[number]

export const isStrict = (setup: Setup): boolean => setup === "etcd" || setup === "postgres"

/**
 * The steps of a move. The source freezes a process and sends its offer. The target runs `init` and responds that it has
 * prepared an instance. The source sends its release, and the target receives the commit.
 */
export const MOVE_MOMENTS = ["freeze", "offer", "init", "prepared", "release", "commit"] as const
/**
 * The steps of a join. The node starts, has its first connection, and appears in another node's list of members. It
 * receives the first part of the registry, which only gossip sends, and finally counts as synced.
 */
export const JOIN_MOMENTS = ["start", "contact", "member", "registry", "synced"] as const
export type Moment = typeof MOVE_MOMENTS[number] | typeof JOIN_MOMENTS[number]

/** The longest time for which a node is silent to all others. The timings of `Setup` allow for 4 s. */
export const MAX_SILENCE_MS = 3000

/** The node that calls the lists without hosting them, in the seeds that have one. */
export const CLIENT_NODE = "z"

export type Side = string | ReadonlyArray<string>

/** Something that happens to a node. Some actions also concern a peer of that node. */
export type Action =
  /** Starts a node. Each turn of a cold node's event loop takes `turnMs` at first. */
  | { readonly kind: "join"; readonly turnMs?: number; readonly expectsCluster: boolean }
  | { readonly kind: "leave" | "restart" }
  /**
   * Kills a node, and starts it again with the same id after `backAfterMs`. Only a reckless kill happens while the cluster
   * is still recovering from the previous one.
   */
  | { readonly kind: "kill"; readonly backAfterMs?: number; readonly isReckless?: boolean }
  /**
   * Cuts the links between the sides, each of which lists node ids, or is a string of one-letter ids.
   * A node without a side reaches all others. A one-way partition drops only the frames from each side to the later sides.
   */
  | {
    readonly kind: "partition"
    readonly sides: ReadonlyArray<Side>
    readonly isOneWay: boolean
    readonly forMs: number
  }
  /** Breaks the connection to the peer. The two nodes can connect again immediately. */
  | { readonly kind: "reset" }
  /** `cut` concerns the link to the peer, `mute` only the frames to the peer, and `isolate` the links to all nodes. */
  | { readonly kind: "stall" | "cut" | "mute" | "isolate" | "cutStore"; readonly forMs: number }

/** Waits for a step of a move or of a join, and then applies an action to one of the nodes. */
export interface Aim {
  readonly kind: "aim"
  readonly at: Moment
  /** The number of occurrences of the step that pass first. */
  readonly skip: number
  readonly delayMs: number
  /** In a join, the target is the new node, and the source is the member that it deals with. */
  readonly victim: "source" | "target" | "third"
  readonly action: Action
}

export interface Step {
  readonly atMs: number
  /** The node of an action. An aim selects its own node. */
  readonly node: string
  readonly operation: Action | Aim
}

/** The part of a plan that holds throughout its script. */
export interface Conditions {
  readonly seed: number
  readonly setup: Setup
  /** The number of idle lists. A node merges a message of more than 256 names in several steps. */
  readonly idleNames: number
  /** The processor time of each `init` and of each handler. */
  readonly workMs: { readonly init: number; readonly handler: number }
  /** Whether the network may be partitioned, and the cluster may shrink to one host. */
  readonly hasPartitions?: boolean
  /** Replaces the default of a day, which no simulated partition outlasts. */
  readonly forgetAfterMs?: number | undefined
  /** The operator's remedy for a lost node, if the cluster needs one. Default `"forget"`. */
  readonly remedy?: "restart" | "forget"
}

export interface Plan extends Conditions {
  readonly nodes: ReadonlyArray<string>
  readonly script: ReadonlyArray<Step>
}

/** A round has one change of the cluster, and the faults that are aimed at that change. */
const ROUND_MS = 14_000
const FIRST_ROUND_AT_MS = 1000
const AIMED = "aimed"
const CHANGES = [
  "join",
  "leave",
  "replace",
  "restart",
  "kill",
  "leaveDuringJoin",
  "killDuringDeploy",
  "failMove",
  "failMove"
] as const
const CHANGES_WITH_BACKLOG = ["leaveDuringJoin", "leaveDuringJoin", "leaveDuringJoin", "killDuringDeploy"] as const
type Change = typeof CHANGES[number]

const HOSTS = [..."abcdefghijkl"]
const MAX_HOSTS = 7
const SHORT_FORGET_AFTER_MS = 60_000
/** The ranges of a partition's length in seconds: unnoticed, around a death, around a failover, and far beyond it. */
const PARTITION_SECONDS = [[0.1, 1], [1, 6], [4, 12], [4, 12], [8, 20], [8, 20], [15, 45], [15, 45], [45, 100]] as const
const CHANGES_IN_PARTITION = ["join", "join", "leave", "restart", "restart", "crash", "crash", "crash", "kill"] as const

class Planner {
  readonly steps: Array<Step> = []
  readonly #dice: Dice
  readonly #setup: Setup
  readonly #members: Array<string>

  constructor(dice: Dice, setup: Setup, nodes: ReadonlyArray<string>) {
    this.#dice = dice
    this.#setup = setup
    this.#members = [...nodes]
  }

  #ms(min: number, max: number): number {
    return Math.round(this.#dice.between(min, max))
  }

  #add(atMs: number, node: string, operation: Action | Aim): void {
    this.steps.push({ atMs, node, operation })
  }

  #removeMember(): string {
    return this.#members.splice(this.#dice.below(this.#members.length), 1)[0]!
  }

  #kill(): Action {
    return this.#dice.chance(0.4) ? { kind: "kill", backAfterMs: this.#ms(200, 10_000) } : { kind: "kill" }
  }

  #fault(): Action {
    const dice = this.#dice
    if (isStrict(this.#setup) && dice.chance(0.45)) {
      return { kind: "cutStore", forMs: dice.chance(0.75) ? this.#ms(6000, 16_000) : this.#ms(200, MAX_SILENCE_MS) }
    }
    const kind = dice.pick(["stall", "stall", "isolate", "cut", "cut", "mute", "reset"] as const)
    if (kind === "reset") return { kind }
    // The other nodes vouch for both ends of a cut link, so such a cut may outlast the timeout of a move.
    return { kind, forMs: this.#ms(200, kind === "cut" || kind === "mute" ? 9000 : MAX_SILENCE_MS) }
  }

  #aim(atMs: number, at: Moment, victim: Aim["victim"], action: Action): void {
    const skip = MOVE_MOMENTS.some((moment) => moment === at) ? this.#dice.pick([0, 0, 1, 2]) : 0
    const delayMs = this.#dice.chance(0.6) ? 0 : this.#ms(1, 20)
    this.#add(atMs, AIMED, { kind: "aim", at, skip, delayMs, victim, action })
  }

  #joinMoment(): Moment {
    return this.#dice.pick(JOIN_MOMENTS.filter((moment) => moment !== "registry" || !isStrict(this.#setup)))
  }

  /**
   * Makes a move fail after its target has prepared an instance, so that the source resumes the process. The source is
   * then lost: it stays cut from its store, or is killed while the target can't hear from it.
   */
  #failMove(atMs: number): void {
    const dice = this.#dice
    const at = dice.pick(["offer", "offer", "init", "prepared"] as const)
    const aim = (victim: Aim["victim"], delayMs: number, action: Action): void =>
      this.#add(atMs, AIMED, { kind: "aim", at, skip: 0, delayMs, victim, action })
    if (isStrict(this.#setup)) return aim("source", 0, { kind: "cutStore", forMs: this.#ms(9000, 16_000) })
    const delayMs = at === "offer" ? 2 : 0
    aim("source", delayMs, { kind: "reset" })
    aim("target", delayMs, { kind: dice.pick(["isolate", "stall"] as const), forMs: this.#ms(1500, MAX_SILENCE_MS) })
    aim("source", this.#ms(500, MAX_SILENCE_MS), this.#kill())
  }

  /** Removes a member during a join. With a backlog, the new node often stalls then, which makes its backlog larger. */
  #leaveDuringJoin(atMs: number, hasBacklog: boolean): void {
    const dice = this.#dice
    const at = hasBacklog && !isStrict(this.#setup)
      ? dice.pick(["member", "registry", "registry"] as const)
      : this.#joinMoment()
    if (hasBacklog && dice.chance(0.7)) this.#aim(atMs, at, "target", { kind: "stall", forMs: this.#ms(200, 2000) })
    this.#aim(atMs, at, dice.pick(["source", "third", "third"] as const), { kind: "leave" })
  }

  #killDuringDeploy(atMs: number): void {
    const dice = this.#dice
    if (this.#members.length > 3) this.#add(this.#soonAfter(atMs), this.#removeMember(), { kind: "leave" })
    const at = dice.chance(0.4) ? this.#joinMoment() : dice.pick(MOVE_MOMENTS)
    this.#aim(atMs, at, dice.pick(["source", "target", "third"] as const), this.#kill())
  }

  #soonAfter(atMs: number): number {
    return atMs + this.#ms(1, this.#dice.chance(0.5) ? 600 : 3000)
  }

  #addChange(atMs: number, change: Change, hasBacklog: boolean): void {
    switch (change) {
      case "join":
        return
      case "leave":
      case "replace":
        return this.#add(this.#soonAfter(atMs), this.#removeMember(), { kind: "leave" })
      case "restart":
        return this.#add(this.#soonAfter(atMs), this.#dice.pick(this.#members), { kind: "restart" })
      case "kill":
        return this.#add(this.#soonAfter(atMs), this.#removeMember(), this.#kill())
      case "leaveDuringJoin":
        return this.#leaveDuringJoin(atMs, hasBacklog)
      case "killDuringDeploy":
        return this.#killDuringDeploy(atMs)
      case "failMove":
        return this.#failMove(atMs)
    }
  }

  /** Adds a round. With `hasBacklog`, a cold node joins, and a member goes while the new node merges the registry. */
  addRound(atMs: number, newNode: string, hasBacklog: boolean): void {
    const dice = this.#dice
    const change = dice.pick<Change>(hasBacklog ? CHANGES_WITH_BACKLOG : CHANGES)
    const hasJoin = change === "leave" || change === "kill" ? this.#members.length <= 3 : change !== "restart"
    // Further faults would mostly keep a backlog or a failed move from coming about.
    for (let count = dice.pick(hasBacklog || change === "failMove" ? [0, 0, 1] : [1, 1, 2, 3]); count > 0; count--) {
      const at = hasJoin && dice.chance(0.3) ? this.#joinMoment() : dice.pick(MOVE_MOMENTS)
      this.#aim(atMs, at, dice.pick(["source", "source", "target", "target", "third"] as const), this.#fault())
    }
    this.#addChange(atMs, change, hasBacklog)
    if (!hasJoin) return
    const coldness = hasBacklog || dice.chance(0.5) ? { turnMs: this.#ms(hasBacklog ? 30 : 5, 100) } : {}
    this.#add(atMs, newNode, { kind: "join", ...coldness, expectsCluster: dice.chance(0.5) })
    this.#members.push(newNode)
  }

  #sides(): ReadonlyArray<string> {
    const dice = this.#dice
    const members = dice.shuffled(this.#members)
    const sides = members.splice(0, dice.chance(0.25) ? 3 : 2)
    if (dice.chance(0.1)) members.pop()
    // The nodes that may start later need a side too.
    const others = [...HOSTS, CLIENT_NODE].filter((node) => !this.#members.includes(node))
    while (sides.length < 2) sides.push("")
    for (const node of [...members, ...others]) sides[dice.below(sides.length)] += node
    return sides.map((side) => [...side].sort().join(""))
  }

  #partitionMs(forgetAfterMs: number | undefined): number {
    const dice = this.#dice
    if (forgetAfterMs !== undefined && dice.chance(0.5)) return this.#ms(forgetAfterMs, 3 * forgetAfterMs)
    const [min, max] = dice.chance(0.03) ? [120, 900] : dice.pick(PARTITION_SECONDS)
    return this.#ms(1000 * min, 1000 * max)
  }

  /** Adds a join, unless the cluster is full. */
  addJoin(atMs: number): void {
    const node = HOSTS.find((host) => !this.#members.includes(host) && this.steps.every((step) => step.node !== host))
    if (node === undefined || this.#members.length >= MAX_HOSTS) return
    this.#add(atMs, node, { kind: "join", expectsCluster: this.#dice.chance(0.3) })
    this.#members.push(node)
  }

  #addChangeInPartition(atMs: number, hasClient: boolean): void {
    const dice = this.#dice
    const change = dice.pick(CHANGES_IN_PARTITION)
    if (change === "join" || this.#members.length < 2) return this.addJoin(atMs)
    if (change === "leave") return this.#add(atMs, this.#removeMember(), { kind: "leave" })
    if (change === "kill") return this.#add(atMs, this.#removeMember(), { kind: "kill", isReckless: true })
    const node = dice.pick(hasClient ? [...this.#members, CLIENT_NODE] : this.#members)
    const backAfterMs = this.#ms(200, dice.pick([2000, 20_000]))
    this.#add(atMs, node, change === "restart" ? { kind: "restart" } : { kind: "kill", backAfterMs, isReckless: true })
  }

  /** Adds partitions that follow each other, and changes of the cluster during them. Returns the time of the last heal. */
  addPartitions(sinceMs: number, forgetAfterMs: number | undefined, hasClient: boolean): number {
    const dice = this.#dice
    let atMs = sinceMs
    for (let count = dice.pick([1, 1, 2, 2, 3]); count > 0; count--) {
      const forMs = this.#partitionMs(forgetAfterMs)
      const partition: Action = { kind: "partition", sides: this.#sides(), isOneWay: dice.chance(0.2), forMs }
      if (dice.chance(0.15)) {
        this.#aim(atMs, dice.pick([...MOVE_MOMENTS, ...JOIN_MOMENTS]), "source", partition)
        this.addJoin(atMs + 1)
      } else this.#add(atMs, "network", partition)
      for (let changes = dice.pick([0, 0, 1, 1, 2, 3]); changes > 0; changes--) {
        // Most races are near the beginning of a partition, or near its end.
        const afterMs = dice.pick([this.#ms(-500, 12_000), this.#ms(0, forMs), forMs + this.#ms(-3000, 5000)])
        this.#addChangeInPartition(Math.max(0, atMs + afterMs), hasClient)
      }
      atMs += forMs + (count > 1 ? dice.pick([0, 0, this.#ms(-Math.min(forMs, 5000), 0), this.#ms(0, 8000)]) : 0)
    }
    return atMs
  }

  /** Kills nodes for good, either together or one after another. */
  addKills(atMs: number): void {
    const gapMs = this.#dice.pick([0, 0, this.#ms(0, 10_000), 25_000])
    for (let count = 0; count < 3 && this.#members.length > 1 && (count < 2 || this.#dice.chance(0.5)); count++) {
      this.#add(atMs + count * gapMs, this.#removeMember(), { kind: "kill", isReckless: true })
    }
  }

  /** Adds stalls of one node at random times, with at most `maxGapMs` between two stalls. */
  addStalls(node: string, untilMs: number, maxGapMs: number): void {
    for (let atMs = this.#ms(0, maxGapMs); atMs < untilMs; atMs += this.#ms(1000, maxGapMs)) {
      const forMs = this.#ms(200, MAX_SILENCE_MS)
      this.#add(atMs, node, { kind: "stall", forMs })
      atMs += forMs
    }
  }
}

/** Returns a plan in which no node is silent for long enough to count as dead on gossip. */
export const planWithoutPartitions = (seed: number, setup: Setup): Plan => {
  const dice = new Dice(seededRandom(mix32(seed ^ 0x510e)))
  // Few seeds have many names, since those seeds cost the most. A strict backend stores each claim separately, which
  // costs even more.
  const hasBacklog = dice.chance(isStrict(setup) ? 0.06 : 0.22)
  // A backlog needs a node with more than 256 names, which a fourth node would prevent.
  const nodes = ["a", "b", "c", "d"].slice(0, hasBacklog ? 3 : 3 + dice.below(2))
  const idleNames = hasBacklog ? 850 + dice.below(115) : dice.below(12)
  const workMs = { init: dice.pick([0, 0.2, 1, 3]), handler: dice.pick([0.1, 1, 5]) }
  const newNodes = ["e", "f"].slice(0, hasBacklog || dice.chance(0.5) ? 1 : 2)
  const planner = new Planner(dice, setup, nodes)
  for (const [round, node] of newNodes.entries()) {
    planner.addRound(FIRST_ROUND_AT_MS + round * ROUND_MS, node, hasBacklog)
  }
  // A stalled member delays the join, so most seeds with a backlog have no random stalls.
  const maxGapMs = dice.pick(hasBacklog ? [undefined, undefined, undefined, 6000] : [undefined, 6000, 6000, 20_000])
  if (maxGapMs !== undefined) {
    for (const node of [...nodes, ...newNodes]) planner.addStalls(node, newNodes.length * ROUND_MS - 3000, maxGapMs)
  }
  return { seed, setup, nodes, idleNames, workMs, script: planner.steps.sort((a, b) => a.atMs - b.atMs) }
}

export const planWithPartitions = (seed: number, setup: Setup): Plan => {
  const dice = new Dice(seededRandom(mix32(seed ^ 0x9a27)))
  const hasBacklog = dice.chance(0.04)
  const hosts = HOSTS.slice(0, hasBacklog ? 3 : 2 + dice.below(MAX_HOSTS - 1))
  const idleNames = hasBacklog ? 850 + dice.below(115) : dice.below(12)
  const workMs = { init: dice.pick([0, 0.2, 1, 3]), handler: dice.pick([0.1, 1, 5]) }
  const hasClient = dice.chance(0.3)
  const forgetAfterMs = dice.chance(0.2) ? SHORT_FORGET_AFTER_MS : undefined
  const planner = new Planner(dice, setup, hosts)
  const hasRound = hasBacklog || (hosts.length < MAX_HOSTS && dice.chance(0.5))
  if (hasRound) planner.addRound(FIRST_ROUND_AT_MS, HOSTS[hosts.length]!, hasBacklog)
  const healedMs = planner.addPartitions(
    Math.round(dice.between(500, hasRound ? ROUND_MS : 3000)),
    forgetAfterMs,
    hasClient
  )
  if (dice.chance(0.15)) planner.addKills(healedMs + Math.round(dice.between(0, 30_000)))
  if (dice.chance(0.3)) { for (const node of hosts) planner.addStalls(node, Math.min(healedMs, 40_000), 20_000) }
  return {
    seed,
    setup,
    nodes: hasClient ? [...hosts, CLIENT_NODE] : hosts,
    idleNames,
    workMs,
    script: planner.steps.sort((a, b) => a.atMs - b.atMs),
    hasPartitions: true,
    forgetAfterMs,
    remedy: dice.pick(["restart", "forget"] as const)
  }
}

/** Only gossip with its default majority promises to lose nothing in a partition between the nodes. */
export const planOf = (seed: number, setup: Setup): Plan =>
  setup === "gossip" ? planWithPartitions(seed, setup) : planWithoutPartitions(seed, setup)
