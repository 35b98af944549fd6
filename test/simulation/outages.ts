/**
 * This module records which nodes were lost together. Nodes count as lost _together_ if the cluster has not recovered
 * between the losses. The cluster counts as recovered 6 s after the last crash, disconnection, freeze or period of
 * unreliable delivery, and 2 s after the last node has started or left.
 *
 * After a recovery, each state is on its replicas again.
 */
import { Membership } from "@sworm/sworm"
import { Effect } from "effect"
import { FAIR } from "../../src/testing/simulation/World.ts"
import type { Fault } from "../support/faultScripts.ts"
import type { Node } from "./nodes.ts"
import type { Departure, Oracle } from "./oracle.ts"
import type { World } from "./simulate.ts"

/** Time to recover from a crash or a network fault: to detect it or to dial again, to take over, and to replicate. */
const RECOVERY_MS = 6000
/** Time to recover from a start or a leave, which the node announces. */
const ANNOUNCED_MS = 2000

/** The other nodes that a node could use as replicas, by its own view. */
export const peersOf = (world: World, node: Node): ReadonlyArray<string> =>
  (world.look(node, Effect.flatMap(Membership.Membership, ({ members }) => members)) ?? [])
    .filter(({ id, status, synced }) => id !== node.id && synced && (status === "alive" || status === "suspect"))
    .map(({ id }) => id)

export class Outages {
  readonly #world: World
  readonly #oracle: Oracle
  readonly #silenceMs: number
  readonly #cuts = new Set<string>()
  #isStormy = false
  /** When the cluster has recovered from the crashes and network faults so far. */
  #recoveredMs = 0
  /** When it has recovered from the starts and leaves so far. */
  #announcedMs = 0
  /** Nodes that are leaving, with the nodes that could take their processes when they began. */
  readonly #leaving = new Map<Node, ReadonlyArray<Node>>()

  /** `silenceMs`: the time in which nodes detect a silent connection. */
  constructor(world: World, oracle: Oracle, silenceMs: number) {
    this.#world = world
    this.#oracle = oracle
    this.#silenceMs = silenceMs
  }

  /** Records the leaves that have ended. Must be called before each fault. */
  watch(): void {
    const { nodes, running, timeline: { nowMs } } = this.#world
    const isFrozen = [...nodes.values()].some(({ machine }) => machine.isHeld && !machine.isDead)
    if (isFrozen || this.#isStormy || this.#cuts.size > 0) this.#disturb(nowMs)
    for (const [node, successors] of this.#leaving) {
      const { endedMs, sinceMs } = node.leaving!
      if (endedMs === undefined) continue
      const isOrderly = this.#recoveredMs <= sinceMs && successors.some((other) => running.includes(other))
      this.#depart(node, isOrderly ? "handed over" : "lost", endedMs)
      this.#announcedMs = Math.max(this.#announcedMs, endedMs + ANNOUNCED_MS)
    }
  }

  /** Records a fault that is about to be inflicted. */
  before(fault: Fault): void {
    const { nodes, ready, timeline: { nowMs } } = this.#world
    if (nowMs >= Math.max(this.#recoveredMs, this.#announcedMs) && this.#leaving.size === 0) {
      this.#oracle.recoveries.push({ atMs: nowMs, nodes: ready.map(({ id }) => id) })
    }
    const node = "node" in fault ? nodes.get(fault.node) : undefined
    const runs = node !== undefined && !node.machine.isDead && node.leaving?.exit === undefined
    switch (fault._tag) {
      case "Crash":
        if (!runs) return
        this.#depart(node, "lost", nowMs)
        return this.#disturb(nowMs)
      case "Leave": {
        if (!runs || node.leaving !== undefined) return
        const peers = peersOf(this.#world, node)
        return void this.#leaving.set(node, ready.filter(({ id }) => peers.includes(id)))
      }
      case "Start":
        if (!runs) this.#announcedMs = nowMs + ANNOUNCED_MS
        return
      case "Cut":
        return void this.#cuts.add(`${fault.from}>${fault.to}`)
      case "Mend":
        return void this.#cuts.delete(`${fault.from}>${fault.to}`)
      case "Part":
        for (const side of fault.sides) {
          const others = fault.sides.flat().filter((id) => !side.includes(id))
          for (const from of side) for (const to of others) this.#cuts.add(`${from}>${to}`)
        }
        return
      case "Heal":
        return this.#cuts.clear()
      case "Weather":
        return void (this.#isStormy = fault.weather !== FAIR)
      case "Forget":
        return this.#disturb(nowMs + this.#silenceMs)
    }
  }

  /** Records that all faults of the network are repaired. */
  calm(): void {
    this.#cuts.clear()
    this.#isStormy = false
  }

  /** Records that a node has returned after its eviction. */
  returned(id: string): void {
    const { nodes, timeline: { nowMs } } = this.#world
    this.#oracle.departures.push({ node: id, how: "evicted", atMs: nowMs, held: this.#heldBy(nodes.get(id)!, nowMs) })
    this.#disturb(nowMs)
  }

  #disturb(untilMs: number): void {
    this.#recoveredMs = Math.max(this.#recoveredMs, untilMs + RECOVERY_MS)
  }

  #depart(node: Node, how: Departure["how"], atMs: number): void {
    this.#leaving.delete(node)
    this.#oracle.departures.push({ node: node.id, how, atMs, held: this.#heldBy(node, node.leaving?.sinceMs ?? atMs) })
  }

  /** The names that had a copy on the node at this time or later. */
  #heldBy({ machine }: Node, sinceMs: number): ReadonlyArray<string> {
    return this.#oracle.copies.filter((copy) => copy.machine === machine && (copy.endedMs ?? Infinity) >= sinceMs)
      .map(({ name, sworm }) => `${sworm}/${name}`)
  }
}
