/**
 * Saves the states of processes that no other node can start, for example because it can't decode them. When their node
 * leaves, it replicates them to other nodes in encoded form. The node that takes over the name resumes from such a state, or
 * waits for a node that can (rule R4 in protocol.md).
 */
import { Effect, Semaphore } from "effect"
import type { Core } from "../node/core.ts"
import { packImage } from "../process/image/formats.ts"
import { encodeState } from "../process/image/stateForm.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { hash32, score } from "../protocol/rules/hash.ts"
import { claimId, type SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot } from "../protocol/rules/snapshots.ts"
import { finalSnapshot } from "../kinds/snapshots.ts"
import type { SnapshotSender } from "./snapshotSender.ts"

/** The number of states that are encoded and sent at a time. */
const CONCURRENCY = 16

/**
 * Returns a function that freezes a process, and saves its state. A process is frozen before it waits for the other
 * states, since a turn that began meanwhile could wait for a process that has closed.
 */
export const makeEntrust = (core: Core, sender: SnapshotSender): (process: LocalProcess) => Effect.Effect<void> => {
  const permits = Semaphore.makeUnsafe(CONCURRENCY)
  const limited = Effect.timeoutOption(core.parts.options.handoffTimeoutMs)
  return Effect.fnUntraced(function* (process) {
    const frozen = yield* limited(process.lifecycle.freeze("eviction"))
    if (frozen._tag === "Some") yield* permits.withPermit(limited(replicateFinalState(core, sender, process)))
  })
}

/** Replicates the state of a frozen process to other nodes, and lists those nodes in the process's claim. */
const replicateFinalState = (core: Core, sender: SnapshotSender, process: LocalProcess): Effect.Effect<void> => {
  const { node } = core.parts
  const { name, snapshots, sworm } = process
  const replicateTo = (section: SectionId, snapshot: Snapshot): Effect.Effect<boolean> => {
    const sending = { whole: () => ({ sworm, name, snapshot }), changes: undefined, bytes: snapshot.state.byteLength }
    const isReplicated = Effect.map(sender.send(section, sending), ({ outcome }) => outcome === "kept")
    return Effect.orElseSucceed(isReplicated, () => false)
  }
  return Effect.gen(function* () {
    const claim = core.names.entry(sworm, name)?.claim
    const image = process.image.capture()
    const encoded = encodeState(process.type, image)
    if (!process.lifecycle.isStopped || claim?.mode !== "live" || encoded._tag === "Failure") return
    process.lifecycle.noteFinalImage()
    // The snapshot gets an epoch above that of the running instance, so that it supersedes every earlier snapshot.
    const epoch = core.names.nextEpoch(sworm, name)
    const id = { epoch, continuity: claim.continuity, holder: node.section }
    const snapshot = finalSnapshot(core, process, "entrusted", packImage(encoded.value, image), id)
    const hash = hash32(name)
    const otherHosts = core.hosts.of(sworm).filter(({ id }) => id !== node.id)
      .sort((a, b) => score(hash, b.hash) - score(hash, a.hash))
    // The leaving node's copy is lost, so the state needs an additional replica to survive the same number of crashes.
    const replicaCount = 1 + (snapshots?.plan.replicas ?? 0)
    const nodes: Array<string> = []
    for (const { section } of otherHosts) {
      if (nodes.length < replicaCount && (yield* replicateTo(section, snapshot))) nodes.push(section)
    }
    if (nodes.length === 0 || core.names.entry(sworm, name)?.claim?.mode !== "live") return
    // If the process type takes no snapshots, the claim lists this snapshot as superseded now, because no later
    // snapshot would do so.
    const superseded = snapshots === undefined ? [claimId(epoch, node.section)] : snapshot.after
    const change = { _tag: "Replicated", replicas: { epoch, seq: snapshot.seq, nodes, after: superseded } } as const
    core.names.apply(sworm, name, { _tag: "Change", change })
  })
}
