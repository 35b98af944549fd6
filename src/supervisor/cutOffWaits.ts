/**
 * Tracks the processes that wait for dead nodes, because those nodes may be cut off with the only state. One loop
 * watches the nodes, so that the processes needn't repeat their searches while nothing changes.
 */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { inSlices } from "../util/pacing/timeSlicing.ts"
import { polling } from "../util/time/pollingLoops.ts"

const POLL_MS = 500

type WaitingName = Pick<NameSlot, "name" | "sworm">

interface CutOffWait extends WaitingName {
  readonly nodes: ReadonlyArray<SectionId>
}

/** Ends the wait of a process as soon as one of its nodes has returned or has certainly ended. */
export class CutOffWaits {
  readonly #core: Core
  readonly #onEnded: (name: WaitingName) => void
  readonly #waits = new Map<string, CutOffWait>()
  /** Invariant: the set includes the nodes of all waits. */
  readonly #nodes = new Set<SectionId>()
  readonly #poll = polling(POLL_MS, () => this.#nodes.size > 0, () => this.#check())

  constructor(core: Core, onEnded: (name: WaitingName) => void) {
    this.#core = core
    this.#onEnded = onEnded
  }

  add({ name, sworm }: WaitingName, nodes: ReadonlyArray<SectionId>): void {
    this.#waits.set(keyOf(sworm, name), { sworm, name, nodes })
    for (const node of nodes) this.#nodes.add(node)
    this.#poll(this.#core.parts.fork)
  }

  /** Drops the wait of a process that runs again or was deleted. */
  delete({ name, sworm }: WaitingName): void {
    if (this.#waits.delete(keyOf(sworm, name)) && this.#waits.size === 0) this.#nodes.clear()
  }

  #check(): Effect.Effect<void> {
    const nodes = [...this.#nodes]
    return Effect.flatMap(this.#core.cutOffNodes.among(nodes), (cutOff) => {
      const decided = nodes.filter((node) => !cutOff.includes(node))
      if (decided.length === 0) return Effect.void
      for (const node of decided) this.#nodes.delete(node)
      const ended = [...this.#waits.values()].filter((wait) => wait.nodes.some((node) => decided.includes(node)))
      for (const wait of ended) this.delete(wait)
      return inSlices(ended, this.#onEnded)
    })
  }
}
