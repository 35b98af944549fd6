/** The table of this node's processes, by sworm and name, and of the sworms that this node hosts. */
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { LargeMap } from "../protocol/table/largeMap.ts"
import type { AdoptedProcess } from "./adoptedProcess.ts"
import { ProcessCensus } from "./census.ts"
import { HASH_SEED } from "./hashSeed.ts"
import type { LocalProcess } from "./localProcess.ts"

export class LocalProcesses {
  readonly census: ProcessCensus = new ProcessCensus((process) => this.get(process.sworm, process.name) === process)
  readonly #sworms = new Map<string, Hosted>()
  readonly #processes = new Map<string, LargeMap<LocalProcess>>()
  /** The adopted processes that have message handlers, by sworm and name. */
  readonly #adopted = new Map<string, AdoptedProcess>()
  /** Number of processes whose states are replicated or stored. */
  #snapshottedCount = 0

  /** The last lookup is cached, since a registration looks up the same name six times. */
  #lastName: string | undefined
  #lastSworm = ""
  #lastProcess: LocalProcess | undefined
  #cachedSworm: string | undefined
  #cachedProcesses: LargeMap<LocalProcess> | undefined

  host(sworm: Hosted): void {
    this.#sworms.set(sworm.id, sworm)
  }

  unhost(sworm: string): void {
    this.#sworms.delete(sworm)
  }

  hosted(sworm: string): Hosted | undefined {
    return this.#sworms.get(sworm)
  }

  sworms(): MapIterator<Hosted> {
    return this.#sworms.values()
  }

  get(sworm: string, name: string): LocalProcess | undefined {
    if (name !== this.#lastName || sworm !== this.#lastSworm) {
      this.#lastName = name
      this.#lastSworm = sworm
      this.#lastProcess = this.#processesOf(sworm)?.get(name)
    }
    return this.#lastProcess
  }

  /**
   * Returns the processes of a sworm. The last result is cached, since most programs use one sworm many times in a row.
   */
  #processesOf(sworm: string): LargeMap<LocalProcess> | undefined {
    if (sworm !== this.#cachedSworm) {
      this.#cachedSworm = sworm
      this.#cachedProcesses = this.#processes.get(sworm)
    }
    return this.#cachedProcesses
  }

  /** Returns the process or adopted object that handles messages to this name. */
  getProcessOrAdopted(sworm: string, name: string): LocalProcess | undefined {
    return this.get(sworm, name) ?? (this.#adopted.size === 0 ? undefined : this.adopted(sworm, name))
  }

  /** True if the name has a running process on this node, or has no process at all. */
  isSettled(sworm: string, name: string): boolean {
    const process = this.getProcessOrAdopted(sworm, name)
    return process === undefined || process.status === "running"
  }

  adopted(sworm: string, name: string): AdoptedProcess | undefined {
    return this.#adopted.get(keyOf(sworm, name))
  }

  addAdopted(adopted: AdoptedProcess): void {
    this.#adopted.set(adopted.key, adopted)
  }

  removeAdopted(adopted: AdoptedProcess): void {
    if (this.#adopted.get(adopted.key) === adopted) this.#adopted.delete(adopted.key)
  }

  add(process: LocalProcess): void {
    let swormProcesses = this.#processesOf(process.sworm)
    if (swormProcesses === undefined) {
      this.#processes.set(process.sworm, this.#cachedProcesses = swormProcesses = new LargeMap(HASH_SEED))
    }
    const replaced = this.get(process.sworm, process.name)
    if (replaced !== undefined) this.census.removed(replaced)
    swormProcesses.set(process)
    this.census.added(process)
    if (process.snapshots !== undefined) this.#snapshottedCount++
    this.#lastName = process.name
    this.#lastSworm = process.sworm
    this.#lastProcess = process
  }

  /** Removes this process, but not a newer one with the same name. */
  remove(process: LocalProcess): void {
    const swormProcesses = this.#processesOf(process.sworm)
    if (swormProcesses?.get(process.name) === process) {
      swormProcesses.delete(process.name)
      this.census.removed(process)
      if (process.snapshots !== undefined) this.#snapshottedCount--
    }
    this.#lastName = undefined
    this.#lastProcess = undefined
  }

  /** Whether the state of some process is replicated or stored. */
  get hasSnapshots(): boolean {
    return this.#snapshottedCount > 0
  }

  /** Number of a sworm's processes, including those that are starting. */
  count(sworm: string): number {
    return this.#processesOf(sworm)?.size ?? 0
  }

  *of(sworm: string): Generator<LocalProcess> {
    yield* this.#processes.get(sworm)?.values() ?? []
  }

  /** Iterates over all processes, except those of the sworms for which `shouldSkip` returns `true`. */
  *all(shouldSkip?: (sworm: string) => boolean): Generator<LocalProcess> {
    for (const [sworm, swormProcesses] of this.#processes) {
      if (shouldSkip?.(sworm) !== true) yield* swormProcesses.values()
    }
  }
}
