/**
 * Applies the steps of a script. An action that would leave too few hosts, or would partition a cluster whose plan has no
 * partitions, is skipped, so every part of a script is a valid script.
 */
import type { Simulation } from "@sworm/sworm/testing"
import type { Cluster, Occurrence } from "./cluster.ts"
import type { Cut } from "./history.ts"
import { type Action, type Aim, MAX_SILENCE_MS, type Side, type Step } from "./plan.ts"

/** The time for which a node runs and is reachable between two silences. */
const MIN_GAP_MS = 1000
const AIM_EXPIRES_MS = 10_000
const COLD_TURNS = 60
const MIN_SERVING_NODES = 2
/** The time for which the cuts of a suspected node may continue. Gossip waits at least 3 s before it declares a death. */
const SUSPICION_GRACE_MS = 500
const POLL_MS = 10

type Link = Pick<Cut, "from" | "to">

const linksBetween = (sides: ReadonlyArray<Side>, isOneWay: boolean): ReadonlyArray<Link> =>
  sides.flatMap((side, at) => {
    const receivers = sides.filter((_, other) => isOneWay ? other > at : other !== at).flatMap((other) => [...other])
    return [...side].flatMap((from) => receivers.map((to): Link => ({ from, to })))
  })

export class Faults {
  /** The aims that have hit their step. */
  readonly hits: Array<Aim> = []
  readonly #cluster: Cluster
  readonly #cuts = new Set<Cut>()
  readonly #silentUntilMs = new Map<string, number>()
  #killedMs = -Infinity
  #pendingCount = 0
  /** When the latest action has happened, or the latest stall or cut has ended. */
  lastChangeMs = 0

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    cluster.onSuspicion = (node) =>
      this.#after(SUSPICION_GRACE_MS, () => {
        const cuts = [...this.#cuts].filter(({ from, to }) => from === node || to === node)
        if (cuts.length > 0) cluster.note(`the cuts of ${node} end, because it is suspected`)
        this.#heal(cuts)
      })
  }

  /** Whether all steps have happened and all faults have ended. */
  get isOver(): boolean {
    return this.#pendingCount === 0
  }

  schedule({ atMs, node, operation }: Step): void {
    this.#after(atMs, () => operation.kind === "aim" ? this.#arm(operation) : this.#apply(operation, node, undefined))
  }

  #after(millis: number, act: () => void): void {
    this.#pendingCount++
    this.#cluster.after(millis, () => {
      this.#pendingCount--
      act()
    })
  }

  // ---- aims

  #arm(aim: Aim): void {
    const { stepListeners } = this.#cluster
    let toSkip = aim.skip
    const listener = (occurrence: Occurrence): void => {
      if (occurrence.moment !== aim.at || toSkip-- > 0) return
      stepListeners.delete(listener)
      // The action waits for the end of the current turn, even without a delay.
      this.#after(aim.delayMs, () => this.#fire(aim, occurrence))
    }
    stepListeners.add(listener)
    this.#cluster.after(AIM_EXPIRES_MS, () => stepListeners.delete(listener))
  }

  #fire(aim: Aim, occurrence: Occurrence): void {
    const { living, plan } = this.#cluster
    const otherThan = (...nodes: ReadonlyArray<string | undefined>): string | undefined => {
      const others = living.filter((node) => !nodes.includes(node))
      return others[plan.seed % others.length]
    }
    const source = occurrence.source ?? otherThan(occurrence.target)
    const target = occurrence.target ?? otherThan(source)
    const victim = { source, target, third: otherThan(source, target) }[aim.victim]
    if (victim === undefined) return
    this.#cluster.note(`step "${aim.at}" from ${source} to ${target}`)
    if (this.#apply(aim.action, victim, victim === target ? source : target)) this.hits.push(aim)
  }

  // ---- actions

  /** Returns `false` if the action is skipped. */
  #apply(action: Action, node: string, peer: string | undefined): boolean {
    if (!this.#isAllowed(action, node, peer)) return false
    this.force(action, node, peer)
    return true
  }

  /** Applies an action, however few hosts it leaves. */
  force(action: Action, node: string, peer?: string): void {
    const duration = "forMs" in action ? ` for ${action.forMs} ms` : ""
    const hasPeer = action.kind === "cut" || action.kind === "mute" || action.kind === "reset"
    const subject = action.kind === "partition" ? action.sides.join(action.isOneWay ? " > " : " | ") : node
    this.#cluster.truth.recordCalm?.(this.lastChangeMs)
    this.lastChangeMs = this.#cluster.nowMs
    this.#cluster.note(`${action.kind} ${subject}${hasPeer ? ` to ${peer}` : ""}${duration}`)
    if (this.#isSilence(action)) this.#silentUntilMs.set(node, this.#cluster.nowMs + action.forMs)
    this.#execute(action, node, peer!)
  }

  /** Whether no member, or no store, hears from the node during the action, which must not count as a death. */
  #isSilence(action: Action): action is Action & { readonly forMs: number } {
    return action.kind === "stall" || action.kind === "isolate" ||
      (action.kind === "cutStore" && action.forMs <= MAX_SILENCE_MS)
  }

  #isAllowed(action: Action, node: string, peer: string | undefined): boolean {
    const { history, living, nowMs, plan, serving, servingHosts, world } = this.#cluster
    if (action.kind === "partition") return true
    if (action.kind === "join") return !living.includes(node)
    if (!living.includes(node)) return false
    if (this.#isSilence(action) && nowMs < (this.#silentUntilMs.get(node) ?? -Infinity) + MIN_GAP_MS) return false
    const leavesEnough =
      servingHosts.filter((other) => other !== node).length >= (plan.hasPartitions ? 1 : MIN_SERVING_NODES)
    switch (action.kind) {
      case "leave":
      case "restart":
        return leavesEnough && serving.includes(node)
      case "kill":
        return leavesEnough && (action.isReckless === true || this.#hasRecoveredFromKill())
      case "cutStore":
        return !history.storeCuts.some((cut) => cut.node === node && cut.untilMs >= nowMs)
      case "stall":
      case "isolate":
        return true
      default:
        return peer !== undefined && world.nodes.has(peer)
    }
  }

  /** Whether each list with snapshots has acknowledged a change since the last kill, and so has a replica again. */
  #hasRecoveredFromKill(): boolean {
    const killedMs = this.#killedMs
    return killedMs === -Infinity ||
      [...this.#cluster.history.lists.values()].every(({ hasSnapshots, responses }) =>
        !hasSnapshots || responses.some(({ sinceMs, value }) => value !== undefined && sinceMs > killedMs)
      )
  }

  #execute(action: Action, node: string, peer: string): void {
    const bothWays = (other: string): ReadonlyArray<Link> => [{ from: node, to: other }, { from: other, to: node }]
    switch (action.kind) {
      case "join":
        return this.#throttle(this.#cluster.start(node, action.expectsCluster), action.turnMs)
      case "leave":
        return this.#leave(node, () => {})
      case "restart":
        return this.#leave(node, () => this.#startAgain(node))
      case "kill":
        return this.#kill(node, action.backAfterMs)
      case "stall":
        return this.#stall(node, action.forMs)
      case "reset":
        return this.#cluster.boots.get(node)!.attachment?.transport.disconnect(peer, "it was reset")
      case "cut":
        return this.#cut(bothWays(peer), action.forMs)
      case "mute":
        return this.#cut([{ from: node, to: peer }], action.forMs)
      case "isolate":
        return this.#cut(this.#cluster.living.filter((other) => other !== node).flatMap(bothWays), action.forMs)
      case "cutStore":
        return this.#cutStore(node, action.forMs)
      case "partition":
        return this.#cut(linksBetween(action.sides, action.isOneWay), action.forMs)
    }
  }

  #startAgain(node: string): void {
    this.#apply({ kind: "join", expectsCluster: false }, node, undefined)
  }

  /** Slows down the first turns of a node's event loop, as a throttled processor or a cold start does. */
  #throttle(machine: Simulation.Machine, turnMs: number | undefined): void {
    if (turnMs === undefined) return
    const untilMs = this.#cluster.nowMs + Math.max(MAX_SILENCE_MS, COLD_TURNS * turnMs)
    const turn = (): void => {
      if (this.#cluster.nowMs >= untilMs) return
      machine.work(turnMs)
      machine.soon(turn)
    }
    machine.soon(turn)
  }

  #leave(node: string, onExit: () => void): void {
    const { boots, world } = this.#cluster
    const boot = boots.get(node)!
    const { machine } = boot
    const leaving = world.leave(node)!
    boot.leavingSinceMs = this.#cluster.nowMs
    const poll = (): void => {
      if (machine.isDead) return
      if (leaving.exit === undefined) return this.#after(POLL_MS, poll)
      this.#cluster.note(`${node} has left`)
      world.exit(node)
      this.lastChangeMs = this.#cluster.nowMs
      this.#cluster.recordEnd(node, "left")
      // Without a host to take them, a node's lists end with the node.
      if (!boot.end!.witnesses.some(({ isHost }) => isHost) && this.#cluster.plan.hasPartitions) {
        this.#recordLoss(node, this.#namesOn(node), boot.leavingSinceMs!)
      }
      onExit()
    }
    poll()
  }

  #kill(node: string, backAfterMs: number | undefined): void {
    const { boots, nowMs, world } = this.#cluster
    this.#killedMs = nowMs
    this.#recordLoss(node, this.#namesOn(node), nowMs)
    world.crash(node)
    this.#cluster.recordEnd(node, "killed")
    for (const execution of boots.get(node)!.executions) execution.endedMs ??= nowMs
    if (backAfterMs !== undefined) this.#after(backAfterMs, () => this.#startAgain(node))
  }

  #stall(node: string, forMs: number): void {
    const { boots, history, nowMs, world } = this.#cluster
    const { machine } = boots.get(node)!
    history.stalls.push({ node, sinceMs: nowMs, untilMs: nowMs + forMs })
    world.hold(node, true)
    this.#after(forMs, () => machine.isDead || world.hold(node, false))
  }

  #cut(links: ReadonlyArray<Link>, forMs: number): void {
    const { history, nowMs } = this.#cluster
    const cuts = links.map((link): Cut => ({ ...link, sinceMs: nowMs, untilMs: Infinity }))
    for (const cut of cuts) {
      this.#cuts.add(cut)
      history.cuts.push(cut)
      this.#cluster.world.network.cut(cut.from, cut.to)
    }
    this.#after(forMs, () => this.#heal(cuts))
  }

  #heal(cuts: ReadonlyArray<Cut>): void {
    const { network } = this.#cluster.world
    const ending = cuts.filter((cut) => this.#cuts.delete(cut))
    for (const cut of ending) {
      network.heal(cut.from, cut.to)
      this.lastChangeMs = cut.untilMs = this.#cluster.nowMs
    }
    this.#cluster.truth.onHeal?.()
    // Healing restores both directions of a link, which another cut may still cover.
    const reopened = [...this.#cuts].filter(({ from, to }) => network.isLinked(from, to))
    for (const { from, to } of reopened) network.cut(from, to)
  }

  #cutStore(node: string, forMs: number): void {
    const { history, nowMs: sinceMs } = this.#cluster
    const names = this.#namesOn(node)
    history.storeCuts.push({ node, sinceMs, untilMs: sinceMs + forMs })
    this.#cluster.setStoreCut(node, true)
    this.#after(forMs, () => {
      this.#cluster.setStoreCut(node, false)
      if (forMs <= MAX_SILENCE_MS) return
      const arrived = [...history.lists.values()]
        .filter(({ starts }) => starts.some((start) => start.node === node && start.atMs >= sinceMs))
      this.#recordLoss(node, [...names, ...arrived.map(({ name }) => name)], sinceMs)
    })
  }

  // ---- the lists of a lost node

  #namesOn(node: string): ReadonlyArray<string> {
    return [...this.#cluster.history.lists.values()].filter(({ holders }) => holders.has(node)).map(({ name }) => name)
  }

  #recordLoss(node: string, names: ReadonlyArray<string>, sinceMs: number): void {
    const loss = { node, sinceMs, untilMs: this.#cluster.nowMs }
    for (const name of new Set(names)) this.#cluster.list(name).nodeLosses.push(loss)
  }
}
