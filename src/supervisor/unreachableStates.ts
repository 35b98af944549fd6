/**
 * Reports processes that a failover has started from their args although they had snapshots. Nodes behind a partition look
 * dead, and their states are merged when they return. So such a state is unreachable at first, and lost only once each of
 * its nodes has left, restarted or been forgotten.
 */
import { Effect } from "effect"
import { sectionOf } from "../membership/views.ts"
import type { Core } from "../node/core.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { mayReturn } from "../storage/snapshots/formerHolders.ts"
import type { ProcessRef } from "../SwormError.ts"
import { inSlices } from "../util/slices.ts"

const LOOK_MS = 1000
/** Limit of the states that are watched. Further ones are reported as unreachable only. */
const MAX_WATCHED = 100_000

const listed = (sections: ReadonlyArray<SectionId>): string => [...new Set(sections.map(nodeOf))].join(", ")

export class UnreachableStates {
  readonly #core: Core
  /** The watched processes, by the nodes that had their states. */
  readonly #watched = new Map<string, Array<ProcessRef>>()
  #count = 0

  constructor(core: Core) {
    this.#core = core
  }

  /** Reports a process whose state only these nodes had. */
  report(ref: ProcessRef, stateHolders: ReadonlyArray<SectionId>): void {
    const { fork, members } = this.#core.parts
    const away = stateHolders.filter((section) => mayReturn(members, section))
    if (away.length === 0) return this.#lost(ref, stateHolders)
    const detail =
      `it starts from its args, because the nodes that keep its state are dead or cut off: ${listed(away)}. ` +
      "If one of them returns, the two states are merged"
    this.#core.reports.emit({ _tag: "StateUnreachable", ref, detail })
    if (this.#count >= MAX_WATCHED) return
    this.#count++
    const key = JSON.stringify(stateHolders)
    const refs = this.#watched.get(key)
    if (refs !== undefined) return void refs.push(ref)
    this.#watched.set(key, [ref])
    fork(this.#watch(key, stateHolders, away))
  }

  #watch(key: string, stateHolders: ReadonlyArray<SectionId>, away: ReadonlyArray<SectionId>): Effect.Effect<void> {
    const { members } = this.#core.parts
    const isBack = (): boolean =>
      away.some((section) => members.view().present.some((member) => sectionOf(member) === section))
    const isDecided = (): boolean => isBack() || !away.some((section) => mayReturn(members, section))
    return Effect.gen({ self: this }, function* () {
      yield* Effect.repeat(Effect.sleep(LOOK_MS), { until: isDecided })
      const refs = this.#watched.get(key)!
      this.#watched.delete(key)
      this.#count -= refs.length
      if (!isBack()) yield* inSlices(refs, (ref) => this.#lost(ref, stateHolders))
    })
  }

  #lost(ref: ProcessRef, stateHolders: ReadonlyArray<SectionId>): void {
    const detail = `it has started from its args, because the nodes that kept its state are gone: ${
      listed(stateHolders)
    }`
    this.#core.reports.emit({ _tag: "StateLost", ref, detail })
  }
}
