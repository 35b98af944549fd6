/**
 * Reports processes that a failover has started from their args although they had snapshots. Nodes behind a partition
 * look dead, and their states are merged when they return. So such a state is unreachable at first, and lost only once
 * each of its nodes has left, restarted or been evicted. This module also reports a failover that has given up on a
 * living node.
 */
import { Effect } from "effect"
import { sectionOf } from "../membership/memberViews.ts"
import type { Core } from "../node/core.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { mayReturn } from "../kinds/formerHolders.ts"
import type { ProcessRef } from "../SwormError.ts"
import { inSlices } from "../util/pacing/timeSlicing.ts"

const POLL_MS = 1000
/**
 * The maximum number of unreachable states whose nodes are watched. Further states are reported as unreachable, but
 * never as lost.
 */
const MAX_WATCHED_STATES = 100_000

const formatNodes = (sections: ReadonlyArray<SectionId>): string => [...new Set(sections.map(nodeOf))].join(", ")

/** Reports states that only unreachable nodes have, and reports them as lost once those nodes can't return. */
export class UnreachableStates {
  readonly #core: Core
  /** The watched processes, by the nodes that had their states. */
  readonly #watchedProcesses = new Map<string, Array<ProcessRef>>()
  #watchedCount = 0

  constructor(core: Core) {
    this.#core = core
  }

  /** Reports that a process has started from its args, because only the nodes in `stateHolders` had its state. */
  report(ref: ProcessRef, stateHolders: ReadonlyArray<SectionId>): void {
    const { fork, members } = this.#core.parts
    const unreachableHolders = stateHolders.filter((section) => mayReturn(members, section))
    if (unreachableHolders.length === 0) return this.reportLost(ref, stateHolders)
    const detail =
      `it starts from its args, because the nodes that keep its state are dead or cut off: ${
        formatNodes(unreachableHolders)
      }. ` +
      "If one of them returns, the rules of a healed partition apply"
    this.#core.reports.emit({ _tag: "StateUnreachable", ref, detail })
    if (this.#watchedCount >= MAX_WATCHED_STATES) return
    this.#watchedCount++
    const key = JSON.stringify(stateHolders)
    const refs = this.#watchedProcesses.get(key)
    if (refs !== undefined) return void refs.push(ref)
    this.#watchedProcesses.set(key, [ref])
    fork(this.#watch(key, stateHolders, unreachableHolders))
  }

  /** Reports that a failover has stopped waiting for living nodes that may have a newer state of the process. */
  reportSilent(ref: ProcessRef, silent: ReadonlyArray<SectionId>, from: "its args" | "the newest state"): void {
    const detail = `it starts from ${from === "its args" ? from : `${from} that it has found`}, and may lack ` +
      `acknowledged changes, because these nodes may have its state and don't respond: ${formatNodes(silent)}. ` +
      "Check the network between the nodes. If one of them returns, the rules of a healed partition apply"
    this.#core.reports.emit({ _tag: "StateUnreachable", ref, detail })
  }

  #watch(
    key: string,
    stateHolders: ReadonlyArray<SectionId>,
    unreachableHolders: ReadonlyArray<SectionId>
  ): Effect.Effect<void> {
    const { members } = this.#core.parts
    const isBack = (): boolean =>
      unreachableHolders.some((section) => members.view().present.some((member) => sectionOf(member) === section))
    const isDecided = (): boolean => isBack() || !unreachableHolders.some((section) => mayReturn(members, section))
    return Effect.gen({ self: this }, function* () {
      yield* Effect.repeat(Effect.sleep(POLL_MS), { until: isDecided })
      const refs = this.#watchedProcesses.get(key)!
      this.#watchedProcesses.delete(key)
      this.#watchedCount -= refs.length
      if (!isBack()) yield* inSlices(refs, (ref) => this.reportLost(ref, stateHolders))
    })
  }

  /** Reports that a process has started without the state of these nodes, which won't return. */
  reportLost(ref: ProcessRef, stateHolders: ReadonlyArray<SectionId>, hasEarlierState = false): void {
    const from = hasEarlierState ? "an earlier state" : "its args"
    const detail = `it has started from ${from}, because the nodes that kept its state are gone: ${
      formatNodes(stateHolders)
    }`
    this.#core.reports.emit({ _tag: hasEarlierState ? "StateDropped" : "StateLost", ref, detail })
  }
}
