/** The last step of a failover (`takeover.ts`): the claim of the new instance, and the events that report its state. */
import type { FoundState, RestoreRequest } from "../kinds/kind.ts"
import { applyRestored, isUndecodable, type RestoredState } from "../kinds/restoredState.ts"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { extrasOf, withExtras } from "../protocol/rules/claimExtras.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import type { Decision } from "../protocol/rules/decide.ts"
import type { ProcessRef } from "../SwormError.ts"
import { countTakeover } from "./probations.ts"

export type TakeOver = Decision & { readonly _tag: "TakeOver" }

type Discards = RestoreRequest["discards"]

/** Returns the state with which the new instance starts, or `undefined` if it starts from its args. */
export const continuedState = ({ state }: FoundState, discards: Discards): RestoredState | undefined =>
  discards === "all" || isUndecodable(state) ? undefined : state

/** Writes the claim of a process that has started from a restored state or from its args. */
export const claimAfterFailover = (
  core: Core,
  process: LocalProcess,
  decision: TakeOver,
  found: FoundState,
  discards: Discards
): void => {
  const { name, snapshots, sworm } = process
  const { names, parts: { stamps, wallMs } } = core
  const restored = continuedState(found, discards)
  const from = found.claimFrom?.(decision.from) ?? decision.from
  const previous = isUndecodable(found.state) ? found.state.found : found.state
  // Other nodes may have used higher epochs during `init`.
  const epoch = Math.max(decision.epoch, process.epoch, (previous?.epoch ?? 0) + 1, names.nextEpoch(sworm, name))
  // A dropped state is recorded as merged, too. Otherwise it would later be merged in, as the state of a duplicate
  // instance on a dead node.
  if (previous !== undefined) snapshots?.ancestry.recordMerge(previous.after, true)
  if (discards !== undefined) snapshots?.ancestry.discardUnseenStates(epoch)
  // A complete snapshot contains every acknowledged call, so the lineage continues, and callers without a response may
  // retry. Without a snapshot, that holds only for an `"eachCall"` process that never stored one, because that process
  // has acknowledged nothing. A reset begins a new lineage, and so does a start that may have missed a snapshot.
  const continuesLineage = restored?.isComplete ??
    (discards === undefined && found.isUncertain !== true && process.isAtomic && extrasOf(from).replicas === undefined)
  const claim = withRenewedExtras(core, process, {
    epoch,
    start: from.start,
    registrations: decision.registrations,
    mode: "live",
    merged: restored?.merged ?? [],
    continuity: continuesLineage ? restored?.continuity ?? from.continuity : stamps.next(wallMs()),
    spec: from.spec,
    metadata: from.metadata,
    groups: from.groups,
    extras: from.extras
  })
  if (restored?.isComplete === true) applyRestored(core, process, restored)
  const first = names.withEarlyChanges(process, found.install?.(process, claim, from) ?? claim)
  names.apply(sworm, name, { _tag: "Start", claim: countTakeover(core, process, first) })
  const ref = { sworm, name, node: process.node, epoch }
  report(core, ref, from, found, discards)
  // An atomic process without a snapshot has acknowledged nothing. `report` covers resets and unreachable snapshots.
  const hasNoSnapshot = found.state === undefined && found.report === undefined && discards === undefined
  if (hasNoSnapshot && process.type.hasState && !process.isAtomic) core.reports.stateGone(ref)
}

/** Renews the optional fields of a claim. Its link records a failure, so that the linked processes restart. */
const withRenewedExtras = (core: Core, process: LocalProcess, claim: Claim): Claim => {
  if (claim.extras === undefined) return claim
  const { aliases, link, replicas } = claim.extras
  // Aliases that another process has taken while this process slept are dropped, because a strict backend would reject
  // the whole claim.
  const lostAliases = aliases.filter((alias) => core.parts.authority?.isOthers(process.sworm, alias, process.name))
  for (const alias of lostAliases) core.reports.emit({ _tag: "AliasLost", ref: process.ref, alias })
  return withExtras(claim, {
    aliases: lostAliases.length === 0 ? aliases : aliases.filter((alias) => !lostAliases.includes(alias)),
    isDown: false,
    link: link === undefined ? undefined : core.linkedFailures.recordRestart(process, link, true),
    // If the process type takes no snapshots, the new claim omits the replicas, which were written only for this
    // failover.
    replicas: process.snapshots && replicas
  })
}

const report = ({ reports }: Core, ref: ProcessRef, from: Claim, found: FoundState, discards: Discards): void => {
  const { state } = found
  const restored = continuedState(found, discards)
  reports.emit({ _tag: "Started", ref })
  if (restored?.skipped !== undefined) {
    reports.emit({ _tag: "StateDropped", ref, detail: `it was reset: ${restored.skipped}` })
  }
  if (restored !== undefined) reports.emit({ _tag: "Restored", ref, ageMs: restored.ageMs })
  found.report?.(ref)
  if (isUndecodable(state) && discards !== "all") {
    const detail = `it starts from its args, because it was reset: ${state.undecodable}`
    reports.emit({ _tag: "StateLost", ref, detail })
  }
  if ((discards === "all" || isUndecodable(state)) && from.extras?.hasSends === true) {
    reports.sendsReset(ref, isUndecodable(state) ? undefined : state?.ledger?.pending.length)
  }
}
