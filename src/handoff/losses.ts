/** Processes that end with a leaving node, because no other has taken them: counted, reported as events, and logged. */
import { Effect, Metric } from "effect"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import type { Core } from "../node/core.ts"
import { statesLost } from "../node/reports.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import { mayReturn } from "../storage/snapshots/formerHolders.ts"
import { warn } from "../util/log.ts"
import { endsName } from "../process/status.ts"

/** Maximum number of events in one go: a subscriber that is 4,096 behind misses the oldest. */
const BATCH = 1000
const MAX_NAMED = 3

/** Whether the state of a process is lost with this node: no other node and no store has a snapshot of it. */
export const endsHere = (core: Core, process: LocalProcess): boolean => {
  const { lifecycle, options, snapshots, type } = process
  const { hasSnapshotStore, members } = core.parts
  if (!type.hasState || !options.handoff || !lifecycle.hasServed || endsName(lifecycle.stopReason)) return false
  if (hasSnapshotStore && snapshots?.isEachCall === true) return false
  if (snapshots?.packed === undefined) return true
  return !hasSnapshotStore && replicasOf(core, process).every(members.isGone)
}

const replicasOf = ({ names, parts }: Core, { name, sworm }: LocalProcess): ReadonlyArray<SectionId> =>
  (extrasOf(names.entry(sworm, name)?.claim ?? {}).replicas?.nodes ?? []).filter((one) => one !== parts.node.section)

/** Whether the state ends here, and no replica that may only be cut off has it. */
export const isLost = (core: Core, process: LocalProcess): boolean =>
  endsHere(core, process) && !replicasOf(core, process).some((section) => mayReturn(core.parts.members, section))

/** Counts processes that end with this node, and publishes an event for each lost state. Returns the processes with such a state. */
const recordEnded = Effect.fnUntraced(function* (core: Core, processes: ReadonlyArray<LocalProcess>, detail: string) {
  const lost = processes.filter((process) => isLost(core, process))
  core.ended.processes += processes.length
  core.ended.states += lost.length
  yield* Metric.update(statesLost, lost.length)
  for (const [at, { ref }] of lost.entries()) {
    core.parts.events.publish({ _tag: "StateLost", ref, detail })
    if (at % BATCH === BATCH - 1) yield* Effect.yieldNow
  }
  return lost
})

/** Reports the states that are lost although other nodes start these processes again. */
export const reportLosses = (core: Core, processes: ReadonlyArray<LocalProcess>): Effect.Effect<void> => {
  if (processes.length === 0) return Effect.void
  const detail = "its node left before another node had taken it; elsewhere it starts from its args"
  return Effect.flatMap(recordEnded(core, processes, detail), (lost) => warn(lossLine(processes.length, lost)))
}

/** Reports the states that end with the last node of a cluster. The log is silent where the program expects that loss. */
export const reportLastLosses = (core: Core, processes: ReadonlyArray<LocalProcess>): Effect.Effect<void> =>
  Effect.flatMap(recordEnded(core, processes, "the last node of its cluster has left, and no store has it"), (lost) => {
    const unexpected = lost.filter(({ hosted }) => hosted.durable !== false)
    if (unexpected.length === 0 || core.parts.isOneProgram) return Effect.void
    const advice = unexpected.every(({ hosted }) => hosted.durable === true)
      ? "Their first snapshots were not stored: stop nodes only while the store is available"
      : "If other nodes run, they are in another cluster. Declare the sworm with durable: true to keep its states, " +
        "or with durable: false if this loss is expected"
    return warn(`The last node of this cluster leaves, and ${lostStates(unexpected)}. ${advice}`)
  })

/** Reports the states that end with this node because their type has refused to move them. */
export const reportStaying = (core: Core, processes: ReadonlyArray<LocalProcess>): void => {
  const detail = "its node leaves, and its beginHandoff answered ignore. Elsewhere it starts from its args"
  for (const process of processes) {
    if (core.staying.has(process) && endsHere(core, process)) {
      core.reports.emit({ _tag: "StateDropped", ref: process.ref, detail })
    }
  }
}

const lostStates = (lost: ReadonlyArray<LocalProcess>): string => {
  const named = lost.slice(0, MAX_NAMED).map(({ name, sworm }) => `"${name}" of "${sworm}"`).join(", ")
  const more = lost.length > MAX_NAMED ? ` and ${lost.length - MAX_NAMED} more` : ""
  return `${lost.length} states are lost: ${named}${more}`
}

const lossLine = (count: number, lost: ReadonlyArray<LocalProcess>): string => {
  const said = `${count} processes could not be handed over`
  if (lost.length === 0) return `${said}: other nodes start them from their snapshots or args`
  return `${said}, and ${
    lostStates(lost)
  }. Other nodes start them from their args. Stop a node only when another one ` +
    "that hosts its sworms is ready"
}
