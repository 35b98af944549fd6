/**
 * Compares the processes of this node with their records in the store, on a gossip backend. An instance learns
 * that it is outdated only when a store rejects its write, and an idle instance writes nothing. If the other side of a
 * network partition was lost, an idle instance would hide that side's stored states, timers and sends forever. The
 * audit therefore writes the record again, and the rejection is handled as usual
 * (`durable/commit/rejectedInstances.ts`).
 *
 * While the other instance may still run, the claim is written again only if the process is in use, or the record is
 * overdue. Otherwise, two idle instances would keep overtaking each other.
 *
 * A process is audited in every round if it is in use or its record is overdue. Other processes are audited rarely, and
 * after a change of the cluster.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { applyWrite, dueApartFromResuming, type DurableName } from "../../protocol/rules/durableNames.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { inGroups } from "../../util/pacing/timeSlicing.ts"
import { repeatWhile } from "../../util/time/pollingLoops.ts"
import { isClusterWhole } from "../../kinds/formerHolders.ts"
import { AFTER_RESUMING } from "./dueNames.ts"
import type { DurableNames } from "./durableNames.ts"

export const AUDIT_MS = 30_000
const ROUNDS_PER_FULL_AUDIT = 12
/** The number of names that the audit checks at a time. */
const PAGE_SIZE = 500
/** The pause after each page of names, which limits the audit to 10,000 names per second. */
const PAUSE_MS = 50

/** Audits the processes of a sworm as long as this node hosts it. */
export const auditSworm = (core: Core, durable: DurableNames, sworm: string): Effect.Effect<void> => {
  let [round, changedRound] = [0, 0]
  core.parts.changed.listen(() => changedRound = round)
  const auditAll = Effect.flatMap(overdueNames(core, durable, sworm), (overdue) => {
    const isFullAudit = ++round === changedRound + 1 || round % ROUNDS_PER_FULL_AUDIT === 0 ||
      overdue.size === PAGE_SIZE
    const audits = [...core.parts.processes.of(sworm)].flatMap((process) => {
      const isUsed = process.isServing && (process.takeWasUsed() || process.isFollowed)
      const isDue = isUsed || isFullAudit || overdue.has(process.name)
      return isDue ? [Effect.suspend(() => audit(core, durable, process, isUsed))] : []
    })
    return Effect.forEach(
      inGroups(audits, PAGE_SIZE),
      (page) => Effect.andThen(Effect.all(page, { concurrency: "unbounded", discard: true }), Effect.sleep(PAUSE_MS)),
      { discard: true }
    )
  })
  return repeatWhile(
    () => durable.storesNamesOf(sworm),
    () => durable.isPrivate ? durable.nextChange() : Effect.delay(auditAll, AUDIT_MS)
  )
}

const overdueNames = (core: Core, durable: DurableNames, sworm: string): Effect.Effect<ReadonlySet<string>> => {
  const query = () => ({ after: AFTER_RESUMING, untilMs: core.parts.wallMs() - AUDIT_MS, limit: PAGE_SIZE })
  const readOverdue = Effect.suspend(() => durable.access.due(sworm, query()))
  return Effect.map(Effect.orElseSucceed(readOverdue, () => []), (records) => new Set(records.map(({ name }) => name)))
}

const audit = (core: Core, durable: DurableNames, process: LocalProcess, isUsed: boolean): Effect.Effect<void> => {
  const { name, sworm } = process
  if (!process.isServing || !durable.storesNamesOf(sworm)) return Effect.void
  const { node, wallMs } = core.parts
  return Effect.match(durable.read(sworm, name), {
    // Failures need no logging here, because `StoreAccess` has already logged them.
    onFailure: () => {},
    onSuccess: (record) => {
      const claim = core.names.entry(sworm, name)?.claim
      if (record === undefined || claim?.mode !== "live") return
      const [, outcome] = applyWrite(record, {
        holder: node.section,
        atMs: wallMs(),
        claim,
        ended: [],
        deletedEpoch: 0
      })
      const dueMs = durable.resumes(process) ? dueApartFromResuming(record, wallMs()) : record.dueMs
      const mustRewriteClaim = outcome === "ended" ||
        (outcome === "outdated" && (isUsed || isAbandoned(core, { ...record, dueMs })))
      if (mustRewriteClaim) durable.claimed(sworm, name, claim)
    }
  })
}

/**
 * Whether the instance that wrote a name's record is probably gone, because the record is long overdue or the instance
 * is known to be lost.
 */
const isAbandoned = (core: Core, { dueMs = Infinity, holder }: DurableName): boolean => {
  const { members, wallMs } = core.parts
  if (dueMs < wallMs() - AUDIT_MS) return true
  return members.member(nodeOf(holder)) !== undefined && isClusterWhole(members)
}
