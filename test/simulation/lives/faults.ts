/** Injects the faults of a script. Each ends by itself, or with `calm`. */
import { Simulation } from "@sworm/sworm/testing"
import * as FaultScripts from "../../support/faultScripts.ts"
import type { Cluster } from "./cluster.ts"
import type { Fault } from "./plan.ts"

/** A split lasts this much longer than its `forMs`, so that other nodes take over. */
const TAKEOVER_MS = 10_000
/** The longest time that a late request takes to the store. */
export const LATE_MS = 12_000
/** The store's methods that belong to operations on names, unlike polls and heartbeats. */
const COUNTED = ["commit", "write", "read", "txn"]

export class Faults {
  readonly #cluster: Cluster
  readonly #conditions = new Map<string, Simulation.StoreCondition>()
  #splits = 0
  #isCalm = false

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  inject(stepNode: string, fault: Fault): void {
    const { witness, world } = this.#cluster
    const node = witness.holders.get(fault.holderOf ?? "") ?? stepNode
    let left = fault.afterRequests ?? 0
    if (left === 0) return this.#begin(node, fault)
    const unobserve = world.stores.observe((request) => {
      if (request.node !== node || !COUNTED.includes(request.method) || --left > 0) return
      unobserve()
      this.#after(0, () => this.#begin(node, fault))
    })
  }

  /** Ends all faults, and starts the nodes that are down. */
  calm(): void {
    const cluster = this.#cluster
    this.#isCalm = true
    FaultScripts.calm(cluster.world)
    for (const { id, leaving, services } of cluster.world.nodes.values()) {
      if (leaving !== undefined || services === undefined) cluster.kill(id)
      cluster.start(id)
    }
  }

  #begin(node: string, fault: Fault): void {
    const cluster = this.#cluster
    const { afterRequests, forMs, kind } = fault
    cluster.faults.push({ ...fault, node, atMs: cluster.nowMs })
    switch (kind) {
      case "kill":
        return this.#kill(node, forMs / 3)
      case "killAll":
        return cluster.setup.nodes.forEach((each) => this.#kill(each, forMs / 10))
      case "leave":
        cluster.leave(node)
        return this.#after(forMs / 2, () => this.#kill(node, 30))
      case "hold":
        cluster.world.hold(node, true)
        return this.#after(forMs, () => cluster.world.hold(node, false))
      case "split":
        return this.#split(node, TAKEOVER_MS + forMs)
      case "isolate":
        this.#split(node, TAKEOVER_MS + forMs)
        // the store returns first, so that the node writes before its peers can tell it anything
        return this.#store(node, TAKEOVER_MS + forMs / 2, { away: "refusing" })
      case "away":
        return this.#store(node, forMs, { away: "refusing" })
      case "slow":
        return this.#store(node, forMs, { delay: { minMs: 1, maxMs: Math.max(400, forMs / 10) } })
      case "late":
        // in the middle of an operation, only its next request is late, and later ones overtake that
        return afterRequests === undefined
          ? this.#store(node, forMs / 10, { delay: { minMs: 1, maxMs: LATE_MS } })
          : this.#store(node, 6, { delay: { minMs: 1, maxMs: Math.min(LATE_MS, forMs / 2) } })
      case "flaky":
        return this.#store(node, forMs, { failures: 0.2, lostAnswers: 0.3 })
    }
  }

  #kill(node: string, forMs: number): void {
    this.#cluster.kill(node)
    this.#after(forMs, () => this.#cluster.start(node))
  }

  /** Cuts a node off from its peers, in place of an earlier split. */
  #split(node: string, forMs: number): void {
    const { network } = this.#cluster.world
    const split = ++this.#splits
    network.heal()
    network.partition([node], this.#cluster.others(node))
    this.#after(forMs, () => {
      if (split === this.#splits) network.heal()
    })
  }

  /** Sets how the store behaves for a node, in place of an earlier condition. */
  #store(node: string, forMs: number, condition: Simulation.StoreCondition): void {
    const { stores } = this.#cluster.world
    stores.change(condition, { node })
    this.#conditions.set(node, condition)
    this.#after(forMs, () => {
      if (this.#conditions.get(node) === condition) stores.change(undefined, { node })
    })
  }

  #after(millis: number, run: () => void): void {
    this.#cluster.world.timeline.at(this.#cluster.nowMs + millis, () => {
      if (!this.#isCalm) run()
    })
  }
}
