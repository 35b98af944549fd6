/**
 * Compares the processes of this node with their records, on gossip. A copy learns that it is outdated when a store refuses
 * it, and an idle copy writes nothing. If the other side of a split was lost, it would hide for ever what that side has stored:
 * states, timers and sends. So its claim is written again, and the refusal takes its usual way (`supervisor/outdatedCopies.ts`).
 *
 * While the other copy may still run, that needs a reason. Otherwise two idle copies would overtake each other in turns.
 *
 * A process is audited in each round if it is in use, or its record is overdue; otherwise rarely, and after a change of the cluster.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { applyWrite, type DurableName } from "../../protocol/rules/durableNames.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { inGroups } from "../../util/slices.ts"
import type { DurableNames } from "./durableNames.ts"
import { repeatWhile } from "../../util/loops.ts"
import { isClusterWhole } from "../snapshots/formerHolders.ts"

export const AUDIT_MS = 30_000
const IDLE_ROUNDS = 12
/** Records in one read, and the pause after it: 10,000 names a second at most. */
const PAGE = 500
const PAUSE_MS = 50

/** Audits the processes of a sworm as long as this node hosts it. */
export const auditSworm = (core: Core, durable: DurableNames, sworm: string): Effect.Effect<void> => {
  let [round, changedRound] = [0, 0]
  core.parts.changed.listen(() => changedRound = round)
  const auditAll = Effect.flatMap(overdueNames(core, durable, sworm), (overdue) => {
    const isWhole = ++round === changedRound + 1 || round % IDLE_ROUNDS === 0 || overdue.size === PAGE
    const audits = [...core.parts.processes.of(sworm)].flatMap((process) => {
      const isUsed = process.isServing && (process.takeUse() || process.isFollowed)
      const isDue = isUsed || isWhole || overdue.has(process.name)
      return isDue ? [Effect.suspend(() => audit(core, durable, process, isUsed))] : []
    })
    return Effect.forEach(
      inGroups(audits, PAGE),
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
  const query = () => ({ after: { dueMs: -1, name: "" }, untilMs: core.parts.wallMs() - AUDIT_MS, limit: PAGE })
  const found = Effect.suspend(() => durable.access.due(sworm, query()))
  return Effect.map(Effect.orElseSucceed(found, () => []), (records) => new Set(records.map(({ name }) => name)))
}

const audit = (core: Core, durable: DurableNames, process: LocalProcess, isUsed: boolean): Effect.Effect<void> => {
  const { name, sworm } = process
  if (!process.isServing || !durable.storesNamesOf(sworm)) return Effect.void
  const { node, wallMs } = core.parts
  return Effect.match(durable.read(sworm, name), {
    // the store's errors are logged where they occur
    onFailure: () => {},
    onSuccess: (record) => {
      const claim = core.names.entry(sworm, name)?.claim
      if (record === undefined || claim?.mode !== "live") return
      const [, outcome] = applyWrite(record, { holder: node.section, atMs: wallMs(), claim, ended: [], endedEpoch: 0 })
      const mustLearn = outcome === "ended" || (outcome === "outdated" && (isUsed || isAbandoned(core, record)))
      if (mustLearn) durable.claimed(sworm, name, claim)
    }
  })
}

/** Whether the copy of a record has left due work undone, or is known to be lost. */
const isAbandoned = (core: Core, { dueMs = Infinity, holder }: DurableName): boolean => {
  const { members, wallMs } = core.parts
  if (dueMs < wallMs() - AUDIT_MS) return true
  return members.member(nodeOf(holder)) !== undefined && isClusterWhole(members)
}
