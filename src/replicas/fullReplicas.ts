/**
 * Remembers which snapshots other nodes have had no room for, so that a node isn't sent whole states in vain. A full
 * node still gets the other snapshots: it has room for smaller ones, and for those that replace one of the same size.
 */
import type { LocalProcess } from "../process/localProcess.ts"

/** A node's rejections are forgotten after this time, since the node may have room again. */
const FORGET_AFTER_MS = 10_000

interface RejectedSizes {
  readonly untilMs: number
  /** The size of the last rejected state of each process. */
  readonly byProcess: WeakMap<LocalProcess, number>
  smallestBytes: number
}

export class FullReplicas {
  readonly #nowMs: () => number
  readonly #byNode = new Map<string, RejectedSizes>()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Whether any node has recently rejected a snapshot. */
  hasRejections(): boolean {
    if (this.#byNode.size === 0) return false
    for (const [node, { untilMs }] of this.#byNode) if (untilMs <= this.#nowMs()) this.#byNode.delete(node)
    return this.#byNode.size > 0
  }

  noteRejected(node: string, process: LocalProcess, bytes: number): void {
    const rejections = this.#byNode.get(node) ??
      { untilMs: this.#nowMs() + FORGET_AFTER_MS, byProcess: new WeakMap(), smallestBytes: bytes }
    rejections.byProcess.set(process, bytes)
    rejections.smallestBytes = Math.min(rejections.smallestBytes, bytes)
    this.#byNode.set(node, rejections)
  }

  /** Whether a node would reject a state of this size. `isReplica` means that it has the process's previous snapshot. */
  lacksRoom(node: string, process: LocalProcess, bytes: number, isReplica: boolean): boolean {
    const rejections = this.#byNode.get(node)
    if (rejections === undefined) return false
    return bytes >= (rejections.byProcess.get(process) ?? (isReplica ? Infinity : rejections.smallestBytes))
  }
}
