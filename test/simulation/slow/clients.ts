/** The callers of the lists, which record each response in the history. */
import { Effect } from "effect"
import { hash32 } from "../../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { Dice } from "../../support/faultScripts.ts"
import type { Cluster } from "./cluster.ts"
import { FAILOVER_MS } from "./groundTruth.ts"
import type { Response } from "./history.ts"
import { namesOf } from "./program.ts"

const ACTIVE_NAMES = [...namesOf("kept", 18), ...namesOf("busy", 4), ...namesOf("plain", 2)]
const LATE_NAMES = 3
/** The number of idle lists that a node calls as soon as it has joined. */
const SWEPT_NAMES = 100
const PATIENCE_MS = 60_000
/** This long after the last fault or heal, the lists are called less often, which keeps a long partition affordable. */
const QUIET_AFTER_MS = 25_000
const QUIET_SLOWDOWN = 8

export class Clients {
  readonly #cluster: Cluster
  readonly #idleNames: ReadonlyArray<string>
  readonly #lastChangeMs: () => number
  readonly #unaudited = new Set<string>()
  #lastValue = 0
  #lateCount = 0
  #pendingCount = 0
  #isStopped = false

  constructor(cluster: Cluster, lastChangeMs: () => number) {
    this.#lastChangeMs = lastChangeMs
    this.#cluster = cluster
    this.#idleNames = namesOf("idle", cluster.plan.idleNames)
  }

  /** Registers all lists but the late ones, and gives each its first value. */
  async fill(): Promise<void> {
    const [node] = this.#cluster.serving
    for (const name of [...ACTIVE_NAMES, ...this.#idleNames]) this.#call(node!, name, ++this.#lastValue)
    await this.#cluster.pass(PATIENCE_MS, () => this.#pendingCount === 0)
  }

  /** Calls each active list about every two seconds through a random node, whether or not its last call has returned. */
  start(): void {
    const cluster = this.#cluster
    for (const name of ACTIVE_NAMES) this.keepCalling(name)
    cluster.stepListeners.add(({ moment, target }) => {
      if (moment === "synced") this.#whenServing(target!, () => this.#greet(target!))
    })
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Calls each list until it responds. A list with snapshots gets an append, which needs its replica too. */
  startAudit(names: ReadonlyArray<string> = [...this.#cluster.history.lists.keys()]): void {
    const cluster = this.#cluster
    for (const [at, name] of names.entries()) {
      const [list, callers] = [cluster.list(name), cluster.callersOf(name)]
      const call = (): void =>
        this.#call(
          callers[at % callers.length]!,
          list.name,
          list.hasSnapshots ? ++this.#lastValue : undefined,
          (response) => {
            if (response === undefined) return cluster.after(1000, call)
            list.audit = response
            this.#unaudited.delete(list.name)
          }
        )
      list.audit = undefined
      this.#unaudited.add(list.name)
      call()
    }
  }

  /** Waits for the audit, and returns the names of the lists that have not responded. */
  async awaitAudit(): Promise<ReadonlyArray<string>> {
    await this.#cluster.pass(PATIENCE_MS, () => this.#unaudited.size === 0)
    return [...this.#unaudited]
  }

  keepCalling(name: string): void {
    const cluster = this.#cluster
    // Each list has its own dice, so that its calls stay at the same times when the script is shortened.
    const dice = new Dice(seededRandom(hash32(name, cluster.plan.seed)))
    const next = (): void => {
      if (this.#isStopped) return
      this.#call(dice.pick(cluster.callersOf(name)), name, dice.chance(0.25) ? undefined : ++this.#lastValue)
      const isQuiet = cluster.nowMs > this.#lastChangeMs() + QUIET_AFTER_MS
      waitFrom(cluster.nowMs, dice.between(100, 3500), isQuiet ? QUIET_SLOWDOWN : 1)
    }
    const waitFrom = (sinceMs: number, gapMs: number, gapCount: number): void =>
      cluster.after(
        gapMs,
        () => gapCount === 1 || this.#lastChangeMs() > sinceMs ? next() : waitFrom(sinceMs, gapMs, gapCount - 1)
      )
    cluster.after(dice.between(0, 1000), next)
  }

  #whenServing(node: string, act: () => void): void {
    const cluster = this.#cluster
    if (this.#isStopped || !cluster.living.includes(node)) return
    if (cluster.serving.includes(node)) act()
    else cluster.after(5, () => this.#whenServing(node, act))
  }

  /** Uses a node that has just joined: calls idle lists through it, and registers new names through all nodes. */
  #greet(node: string): void {
    const stride = Math.ceil(this.#idleNames.length / SWEPT_NAMES)
    for (const name of this.#idleNames.filter((_, at) => at % stride === 0)) this.#call(node, name, ++this.#lastValue)
    this.#lateCount += LATE_NAMES
    for (const name of namesOf("late", this.#lateCount).slice(-LATE_NAMES)) {
      for (const caller of this.#cluster.serving) this.#call(caller, name, ++this.#lastValue)
      this.keepCalling(name)
    }
  }

  /** Appends `value`, or reads the list if there is no value. `onEnd` gets no response if the call has failed. */
  #call(node: string, name: string, value: number | undefined, onEnd?: (response?: Response) => void): void {
    const cluster = this.#cluster
    const { nowMs: sinceMs, program, world } = cluster
    const list = cluster.list(name)
    const end = (response: Response | undefined, outcome: string): void => {
      this.#pendingCount--
      if (response !== undefined) list.responses.push(response)
      if (response?.value !== undefined) cluster.truth.onAcknowledged?.(name, response.value)
      const request = value === undefined ? `read ${name}` : `append ${value} to ${name}`
      const isSettled = cluster.plan.hasPartitions && !this.#isStopped && sinceMs > this.#lastChangeMs() + FAILOVER_MS
      const isOwed = isSettled && cluster.truth.canServe?.(name, node)
      if (isOwed && cluster.history.cuts.some(({ untilMs }) => untilMs === Infinity)) cluster.history.owedCallCount++
      if (isOwed && response === undefined) {
        list.needlessFailures.push({
          atMs: cluster.nowMs,
          text: `through ${node} at ${Math.round(cluster.nowMs)} ms: ${outcome}`
        })
      }
      world.trace.remark(cluster.nowMs, `${node}: ${request}, since ${sinceMs.toFixed(1)} -> ${outcome}`)
      onEnd?.(response)
    }
    const call = Effect.match(program.call(name, value), {
      onFailure: (error) => end(undefined, String(error)),
      onSuccess: (values) => end({ node, sinceMs, endedMs: cluster.nowMs, value, values }, `[${values.join()}]`)
    })
    if (world.run(node, call) !== undefined) this.#pendingCount++
  }
}
