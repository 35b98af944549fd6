/** The processes of this node, by sworm and name, and the sworms that it hosts. */
import { keyOf } from "../util/keyOf.ts"
import { LargeMap } from "../protocol/table/largeMap.ts"
import { HASH_SEED } from "../util/hashSeed.ts"
import type { AdoptedProcess } from "./adoptedProcess.ts"
import type { Hosted } from "../model/hosted/hosted.ts"
import type { LocalProcess } from "./localProcess.ts"

export class LocalProcesses {
  readonly #sworms = new Map<string, Hosted>()
  readonly #processes = new Map<string, LargeMap<LocalProcess>>()
  /** Adopted objects that handle messages, by key. */
  readonly #adopted = new Map<string, AdoptedProcess>()
  /** Number of processes whose states are replicated or stored. */
  #snapshotted = 0

  /** Caches the last look-up: a registration asks for the same name six times. */
  #lastName: string | undefined
  #lastSworm = ""
  #last: LocalProcess | undefined
  #swormOfNames: string | undefined
  #names: LargeMap<LocalProcess> | undefined

  host(sworm: Hosted): void {
    this.#sworms.set(sworm.id, sworm)
  }

  unhost(sworm: string): void {
    this.#sworms.delete(sworm)
  }

  hosted(sworm: string): Hosted | undefined {
    return this.#sworms.get(sworm)
  }

  sworms(): IterableIterator<Hosted> {
    return this.#sworms.values()
  }

  get(sworm: string, name: string): LocalProcess | undefined {
    if (name !== this.#lastName || sworm !== this.#lastSworm) {
      this.#lastName = name
      this.#lastSworm = sworm
      this.#last = this.#namesOf(sworm)?.get(name)
    }
    return this.#last
  }

  /** Caches the last sworm: most programs have few, and ask for the same one many times. */
  #namesOf(sworm: string): LargeMap<LocalProcess> | undefined {
    if (sworm !== this.#swormOfNames) {
      this.#swormOfNames = sworm
      this.#names = this.#processes.get(sworm)
    }
    return this.#names
  }

  /** Returns the process or adopted object that handles messages to this name. */
  answering(sworm: string, name: string): LocalProcess | undefined {
    return this.get(sworm, name) ?? (this.#adopted.size === 0 ? undefined : this.adopted(sworm, name))
  }

  /** Whether this node does nothing under the name but run its process. */
  isSettled(sworm: string, name: string): boolean {
    const process = this.answering(sworm, name)
    return process === undefined || process.status === "running"
  }

  adopted(sworm: string, name: string): AdoptedProcess | undefined {
    return this.#adopted.get(keyOf(sworm, name))
  }

  welcome(adopted: AdoptedProcess): void {
    this.#adopted.set(adopted.key, adopted)
  }

  dismiss(adopted: AdoptedProcess): void {
    if (this.#adopted.get(adopted.key) === adopted) this.#adopted.delete(adopted.key)
  }

  add(process: LocalProcess): void {
    let names = this.#namesOf(process.sworm)
    if (names === undefined) this.#processes.set(process.sworm, this.#names = names = new LargeMap(HASH_SEED))
    names.set(process)
    if (process.snapshots !== undefined) this.#snapshotted++
    this.#lastName = process.name
    this.#lastSworm = process.sworm
    this.#last = process
  }

  /** Removes this process, but not a newer one with the same name. */
  remove(process: LocalProcess): void {
    const names = this.#namesOf(process.sworm)
    if (names?.get(process.name) === process) {
      names.delete(process.name)
      if (process.snapshots !== undefined) this.#snapshotted--
    }
    this.#lastName = undefined
    this.#last = undefined
  }

  /** Whether the state of some process is replicated or stored. */
  get hasSnapshots(): boolean {
    return this.#snapshotted > 0
  }

  /** Number of a sworm's processes, including those that are starting. */
  count(sworm: string): number {
    return this.#namesOf(sworm)?.size ?? 0
  }

  *of(sworm: string): Generator<LocalProcess> {
    yield* this.#processes.get(sworm)?.values() ?? []
  }

  /** All processes, except those of the sworms that `skips` accepts. */
  *all(skips?: (sworm: string) => boolean): Generator<LocalProcess> {
    for (const [sworm, names] of this.#processes) if (skips?.(sworm) !== true) yield* names.values()
  }
}
