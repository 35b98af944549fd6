/**
 * States that no other node can read. When their node leaves, other nodes keep them as they are. The node that takes
 * over the name resumes from such a state, or waits for a node that can read it (PROTOCOL R4).
 */
import { Effect, Ref } from "effect"
import type { Core } from "../node/core.ts"
import { encodeState, packImage } from "../process/image/formats.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { hash32, score } from "../protocol/rules/hash.ts"
import { claimId, type SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot } from "../protocol/rules/snapshots.ts"
import { finalSnapshot } from "../storage/snapshots/finalSnapshots.ts"
import { SnapshotSender } from "../storage/snapshots/sending.ts"
import { describe } from "../util/describe.ts"
import { about, warn } from "../util/log.ts"
import type { InTime } from "./leaveBudget.ts"
import { isLost, reportLosses } from "./losses.ts"
import type { Refusals } from "./refusals.ts"

const CONCURRENCY = 16

/** Has other nodes keep the state of a process, and lists them in its claim. Returns `false` if no node has kept it. */
const entrust = (core: Core, sender: SnapshotSender, process: LocalProcess): Effect.Effect<boolean> => {
  const { node } = core.parts
  const { name, snapshots, sworm } = process
  const keepAt = (section: SectionId, snapshot: Snapshot): Effect.Effect<boolean> => {
    const sending = { whole: () => ({ sworm, name, snapshot }), changes: undefined, bytes: snapshot.state.byteLength }
    const isKept = Effect.map(sender.send(section, sending), ({ outcome }) => outcome === "kept")
    return Effect.orElseSucceed(isKept, () => false)
  }
  const keep = Effect.gen(function* () {
    const claim = core.names.entry(sworm, name)?.claim
    const image = process.image.capture()
    const encoded = encodeState(process.type, image)
    if (!process.lifecycle.isStopped || claim?.mode !== "live" || encoded._tag === "Failure") return false
    process.lifecycle.noteFinalImage()
    // above the epoch of the claim, and so above any snapshot of it
    const epoch = core.names.nextEpoch(sworm, name)
    const id = { epoch, continuity: claim.continuity, holder: node.section }
    const snapshot = finalSnapshot(core, process, "entrusted", packImage(encoded.value, image), id)
    const hash = hash32(name)
    const others = core.hosts.of(sworm).filter(({ id }) => id !== node.id)
      .sort((a, b) => score(hash, b.hash) - score(hash, a.hash))
    const wanted = Math.max(1, snapshots?.plan.replicas ?? 1)
    const nodes: Array<string> = []
    for (const { section } of others) {
      if (nodes.length < wanted && (yield* keepAt(section, snapshot))) nodes.push(section)
    }
    if (nodes.length === 0 || core.names.entry(sworm, name)?.claim?.mode !== "live") return false
    // without snapshots of its type, nothing else would mark this one as superseded later
    const spent = snapshots === undefined ? [claimId(epoch, node.section)] : snapshot.after
    const change = { _tag: "Kept", replicas: { epoch, seq: snapshot.seq, nodes, after: spent } } as const
    core.names.apply(sworm, name, { _tag: "Change", change })
    return true
  })
  return Effect.andThen(process.lifecycle.freeze("eviction"), keep)
}

/**
 * Saves or reports the states of processes that this node could not hand off, before it closes them. `failures` has those that no
 * node could have taken.
 */
export const partWith = (
  core: Core,
  refusals: Refusals,
  processes: ReadonlyArray<LocalProcess>,
  failures: ReadonlyMap<LocalProcess, string>,
  inTime: InTime
): Effect.Effect<void> => {
  const undecodable = processes.filter((process) => refusals.whyNot(process) !== undefined)
  for (const [process, failure] of failures) {
    if (!processes.includes(process)) continue
    const { ref } = process
    core.reports.emit(
      isLost(core, process)
        ? { _tag: "StateLost", ref, detail: `${failure}. Elsewhere it starts from its args` }
        : { _tag: "StateDropped", ref, detail: `${failure}. Elsewhere it continues from its last snapshot` }
    )
  }
  const rest = new Set(processes.filter((process) => !failures.has(process)))
  const sender = new SnapshotSender(core.parts.requests)
  const entrusted = Effect.forEach(
    undecodable,
    (process) => Effect.map(entrust(core, sender, process), (isKept) => void (isKept && rest.delete(process))),
    { concurrency: CONCURRENCY, discard: true }
  )
  const limited = inTime(() => Effect.timeoutOption(entrusted, core.parts.options.handoffTimeoutMs))
  return Effect.flatMap(limited, () => reportLosses(core, [...rest]))
}

/** Maximum number of states that are checked when the last node ends. */
const MAX_LOOKED_AT = 100

/** Warns of a state that does not fit its schema. On the last node of a cluster no failed move would show that. */
export const warnOfUnfit = (processes: ReadonlyArray<LocalProcess>): Effect.Effect<void> => {
  for (
    const { name, node, state, sworm, type } of processes.filter(({ type }) => type.hasState).slice(0, MAX_LOOKED_AT)
  ) {
    const encoded = type.state.encode(Ref.getUnsafe(state))
    if (encoded._tag === "Success") continue
    return about(
      { sworm, name, node },
      warn(`The state of "${name}" of "${sworm}" could not move to another node: ${describe(encoded)}`)
    )
  }
  return Effect.void
}
