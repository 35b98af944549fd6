/** Carries out operations as an orchestrator does: step by step, waiting for readiness, and replacing killed nodes. */
import { Effect, Exit, Option, Stream } from "effect"
import type { Handoff } from "@sworm/sworm"
import { mix32 } from "../../../../src/protocol/rules/hash.ts"
import type { Boot, Cluster } from "../cluster.ts"
import type { Faults } from "../faults.ts"
import type { Chronicle } from "./chronicle.ts"
import type { Fault, Operation, Part, Plan, Pool } from "./plan.ts"

/** The time within which a node must become ready, stop or finish a drain. It outlasts the longest fault. */
const PATIENCE_MS = 70_000
/** The longest time between two calls of a list. */
const CALL_GAP_MS = 3500
/** More nodes than an operation starts. A partition needs their ids in advance. */
const FUTURE_NODES = 8

export interface Role {
  readonly pool: Pool
  readonly parts: ReadonlyArray<Part>
}

/** One step of an operation. It skips the nodes that have been killed. */
interface Stage {
  readonly nodes: ReadonlyArray<string>
  /** Runs before a fault can be aimed at the step. */
  readonly prepare?: () => Promise<void>
  readonly run: () => Promise<void>
}

export interface DeployerParts {
  readonly cluster: Cluster<Chronicle>
  readonly faults: Faults
  /** The role of each node, which the deployer sets before it starts the node. */
  readonly roles: Map<string, Role>
  /** Called when a node has become ready. */
  readonly onReady: (parts: ReadonlyArray<Part>) => void
  /** Called if nodes don't become ready, which may be the reason to call an operator. */
  readonly onDelay: () => Promise<void>
}

/** Ends a week that can't continue. Its message is the violation. */
export class Halt extends Error {}

export class Deployer {
  readonly #parts: DeployerParts
  readonly #cluster: Cluster<Chronicle>
  readonly #programs: Record<Pool, ReadonlyArray<Part>>
  #nodeCount = 0
  #isFaultDue = false

  constructor(parts: DeployerParts, programs: Plan["programs"]) {
    this.#parts = parts
    this.#cluster = parts.cluster
    this.#programs = { ...programs }
  }

  /** Starts the first nodes one after another. */
  async found(pools: ReadonlyArray<Pool>): Promise<void> {
    for (const pool of pools) await this.#start(this.#newIds(1), pool).run()
  }

  /** Carries out an operation with its fault, and returns once the fault has ended and the pools are complete. */
  async operate(pool: Pool, operation: Operation): Promise<void> {
    const { adds, fault, task } = operation
    const sizes = { workers: this.#nodesOf("workers").length, web: this.#nodesOf("web").length }
    if (task.kind === "scale to zero") sizes[pool] = task.backTo
    const parts = [...new Set([...this.#programs[pool], ...adds === undefined ? [] : [adds]])]
    if (task.kind !== "canary") this.#programs[pool] = parts
    this.#cluster.note(`-- ${pool}: ${Object.values(task).join(", ")}${adds === undefined ? "" : `, adds ${adds}`}`)
    const stages = this.#stagesOf(pool, operation, parts)
    for (const [at, { nodes, prepare, run }] of stages.entries()) {
      await prepare?.()
      if (fault !== undefined && at === Math.floor(fault.step * stages.length)) await this.#schedule(fault, nodes)
      await run()
    }
    await this.#cluster.pass(PATIENCE_MS, () => !this.#isFaultDue && this.#parts.faults.isOver)
    for (const one of ["workers", "web"] as const) {
      await this.#start(this.#newIds(sizes[one] - this.#nodesOf(one).length), one).run()
    }
  }

  #stagesOf(pool: Pool, { pauseMs, slowCallMs, task }: Operation, parts: ReadonlyArray<Part>): ReadonlyArray<Stage> {
    const old = this.#nodesOf(pool)
    const start = (nodes: ReadonlyArray<string>): Stage => this.#start(nodes, pool, parts)
    const stop = (nodes: ReadonlyArray<string>): Stage => this.#stop(nodes, slowCallMs)
    const pause = (nodes: ReadonlyArray<string>): Stage => ({ nodes, run: () => this.#cluster.pass(pauseMs) })
    switch (task.kind) {
      case "rolling deploy":
        return old.flatMap((node) => {
          const stages = [stop([node]), start(task.order === "keep ids" ? [node] : this.#newIds(1))]
          return task.order === "start first" ? stages.reverse() : stages
        })
      case "blue-green deploy": {
        const retirement = task.retirement === "stop"
          ? [stop(old)]
          : [this.#drain(old), pause(old), this.#switchOff(old)]
        return [start(this.#newIds(old.length)), ...retirement]
      }
      case "canary": {
        const canary = this.#newIds(1)
        return [start(canary), pause(canary), stop(canary)]
      }
      case "drain": {
        const drained = old.slice(0, 1)
        if (task.then === "uncordon") return [this.#drain(drained), pause(drained), this.#uncordon(drained)]
        // The processes of a pool's only node need another node first.
        const [replace, retire] = [start(this.#newIds(1)), [
          this.#drain(drained),
          pause(drained),
          this.#switchOff(drained)
        ]]
        return old.length === 1 ? [replace, ...retire] : [...retire, replace]
      }
      case "scale to zero": {
        const [stopping, starting] = [stop(old), start(this.#newIds(task.backTo))]
        return [stopping, { ...starting, prepare: pause([]).run }]
      }
    }
  }

  #newIds(count: number): ReadonlyArray<string> {
    return Array.from({ length: count }, () => `n${++this.#nodeCount}`)
  }

  /** Returns the running nodes of a pool, the oldest first. */
  #nodesOf(pool: Pool): ReadonlyArray<string> {
    return this.#cluster.living.filter((node) => this.#parts.roles.get(node)!.pool === pool)
  }

  #running(nodes: ReadonlyArray<string>): ReadonlyArray<Boot> {
    return this.#cluster.livingBoots.filter(({ node }) => nodes.includes(node))
  }

  // ---- steps

  #start(nodes: ReadonlyArray<string>, pool: Pool, parts: ReadonlyArray<Part> = this.#programs[pool]): Stage {
    const { cluster, faults, onDelay, onReady, roles } = this.#parts
    const unready = (): ReadonlyArray<Boot> =>
      this.#running(nodes).filter((boot) => {
        const life = cluster.truth.lifeOf(boot)
        if (life.readyMs === Infinity && boot.isReady?.() && cluster.serving.includes(boot.node)) {
          life.readyMs = cluster.nowMs
          cluster.note(`${boot.node} is ready`)
          onReady(parts)
        }
        return life.readyMs === Infinity
      })
    const run = async (): Promise<void> => {
      for (const node of nodes) {
        roles.set(node, { pool, parts })
        faults.force({ kind: "join", expectsCluster: false }, node)
        cluster.truth.onStarted(cluster.boots.get(node)!, parts)
      }
      await cluster.pass(PATIENCE_MS, () => unready().length === 0)
      if (unready().length > 0) await onDelay()
      await cluster.pass(PATIENCE_MS, () => unready().length === 0)
      if (unready().length > 0) throw new Halt(`stuck: ${unready()[0]!.node} has not become ready`)
    }
    return { nodes, run }
  }

  #stop(nodes: ReadonlyArray<string>, slowCallMs?: number): Stage {
    const { cluster, faults } = this.#parts
    const prepare = async (): Promise<void> => {
      const [boot] = this.#running(nodes)
      if (boot === undefined || slowCallMs === undefined) return
      boot.nextDelayMs = slowCallMs
      await cluster.pass(CALL_GAP_MS, () => boot.nextDelayMs === undefined)
      if (boot.nextDelayMs === undefined) cluster.note(`${boot.node} begins a call of ${slowCallMs} ms`)
      boot.nextDelayMs = undefined
    }
    const run = async (): Promise<void> => {
      for (const boot of this.#running(nodes)) {
        const life = cluster.truth.lifeOf(boot)
        life.retiringMs = Math.min(life.retiringMs, cluster.nowMs)
        life.retiredMs = Math.min(life.retiredMs, cluster.nowMs)
        faults.force({ kind: "leave" }, boot.node)
      }
      await cluster.pass(PATIENCE_MS, () => this.#running(nodes).length === 0)
      const [stuck] = this.#running(nodes)
      if (stuck !== undefined) throw new Halt(`stuck: ${stuck.node} has not finished its shutdown`)
    }
    return { nodes, prepare, run }
  }

  /** Runs a command on each node, and waits until it has ended there, or the node has. */
  async #command(
    name: string,
    nodes: ReadonlyArray<string>,
    commandOf: (boot: Boot, handoff: Handoff.Handoff) => Effect.Effect<unknown, unknown>
  ): Promise<void> {
    const cluster = this.#cluster
    const runs = this.#running(nodes).map((boot) => {
      cluster.note(`${name} ${boot.node}`)
      return cluster.world.run(boot.node, commandOf(boot, boot.handoff!))!
    })
    const ofRunningNodes = (): typeof runs => runs.filter(({ node }) => cluster.living.includes(node))
    await cluster.pass(PATIENCE_MS, () => ofRunningNodes().every(({ exit }) => exit !== undefined))
    const failed = ofRunningNodes().find(({ exit }) => exit === undefined || Exit.isFailure(exit))
    if (failed !== undefined) throw new Halt(`stuck: ${failed.node} has not completed its ${name}: ${failed.exit}`)
  }

  #drain(nodes: ReadonlyArray<string>): Stage {
    const cluster = this.#cluster
    const drain = (boot: Boot, handoff: Handoff.Handoff): Effect.Effect<void, unknown> => {
      const life = cluster.truth.lifeOf(boot)
      life.retiringMs = cluster.nowMs
      return Effect.map(Stream.runLast(handoff.drain()), (last) => {
        const { duties, left, stays } = Option.getOrThrow(last)
        const isDrained = left === 0 && !duties.some(({ isPassing }) => isPassing)
        if (isDrained) life.retiredMs = cluster.nowMs
        cluster.note(`${boot.node} is ${isDrained ? "drained" : `not drained: ${(stays[0] ?? duties[0])?.detail}`}`)
      })
    }
    return { nodes, run: () => this.#command("drain", nodes, drain) }
  }

  #uncordon(nodes: ReadonlyArray<string>): Stage {
    const cluster = this.#cluster
    const uncordon = (boot: Boot, handoff: Handoff.Handoff): Effect.Effect<unknown, unknown> =>
      Effect.map(
        handoff.uncordon(),
        () =>
          Object.assign(cluster.truth.lifeOf(boot), {
            readyMs: cluster.nowMs,
            retiringMs: Infinity,
            retiredMs: Infinity
          })
      )
    return { nodes, run: () => this.#command("uncordon", nodes, uncordon) }
  }

  /** Switches the drained machines off. A node for which `sworm drain` would have failed is stopped gracefully. */
  #switchOff(nodes: ReadonlyArray<string>): Stage {
    const { cluster, faults } = this.#parts
    const run = (): Promise<void> => {
      const drained = this.#running(nodes).filter((boot) => cluster.truth.lifeOf(boot).retiredMs < Infinity)
      for (const boot of drained) cluster.truth.onSwitchOff(boot)
      for (const { node } of drained) {
        cluster.note(`the machine of ${node} is switched off`)
        faults.force({ kind: "kill" }, node)
      }
      return this.#stop(nodes).run()
    }
    return { nodes, run }
  }

  // ---- faults

  async #schedule(fault: Fault, nodes: ReadonlyArray<string>): Promise<void> {
    this.#isFaultDue = true
    this.#cluster.after(Math.max(0, fault.delayMs), () => {
      this.#isFaultDue = false
      this.#inflict(fault, nodes)
    })
    if (fault.delayMs < 0) await this.#cluster.pass(-fault.delayMs)
  }

  #inflict({ among, choice, forMs, kind }: Fault, nodes: ReadonlyArray<string>): void {
    const { cluster, faults } = this.#parts
    const candidates = among === "step" && this.#running(nodes).length > 0 ? this.#running(nodes) : cluster.livingBoots
    const victim = candidates[choice % candidates.length]
    if (victim === undefined) return
    cluster.truth.onFault(forMs, kind === "partition" ? undefined : victim)
    if (kind === "kill") return faults.force({ kind }, victim.node)
    if (kind === "stall") return faults.force({ kind, forMs }, victim.node)
    const ids = Array.from({ length: this.#nodeCount + FUTURE_NODES }, (_, at) => `n${at + 1}`)
      .filter((id) => cluster.living.includes(id) || !cluster.boots.has(id) || nodes.includes(id))
    const isCutOff = (id: string, at: number): boolean =>
      id === victim.node || (kind === "partition" && mix32(choice + at) % 5 < 2)
    const sides = [ids.filter(isCutOff), ids.filter((id, at) => !isCutOff(id, at))]
    faults.force({ kind: "partition", sides, isOneWay: false, forMs }, "network")
  }
}
