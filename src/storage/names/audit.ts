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
import { type DurableName, written } from "../../protocol/rules/durableNames.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { inGroups } from "../../util/slices.ts"
import type { DurableNames } from "./durableNames.ts"
import { repeatWhile } from "../../util/loops.ts"
import { isClusterWhole } from "../snapshots/formerHolders.ts"

const AUDIT_MS = 30_000
const IDLE_ROUNDS = 12
/** Records in one read, and the pause after it: 10,000 names a second at most. */
const PAGE = 500
const PAUSE_MS = 50

export class Audit {
  readonly #core: Core
  readonly #durable: DurableNames

  constructor(core: Core, durable: DurableNames) {
    this.#core = core
    this.#durable = durable
  }

  /** Audits the processes of a sworm as long as this node hosts it. */
  watch(sworm: string): Effect.Effect<void> {
    let [round, changedRound] = [0, 0]
    this.#core.parts.changed.listen(() => changedRound = round)
    const auditAll = Effect.flatMap(this.#overdue(sworm), (overdue) => {
      const isWhole = ++round === changedRound + 1 || round % IDLE_ROUNDS === 0 || overdue.size === PAGE
      const audits = [...this.#core.parts.processes.of(sworm)].flatMap((process) => {
        const isUsed = process.isServing && (process.takeUse() || process.isFollowed)
        return isUsed || isWhole || overdue.has(process.name)
          ? [Effect.suspend(() => this.#audit(process, isUsed))]
          : []
      })
      return Effect.forEach(
        inGroups(audits, PAGE),
        (page) => Effect.andThen(Effect.all(page, { concurrency: "unbounded", discard: true }), Effect.sleep(PAUSE_MS)),
        { discard: true }
      )
    })
    return repeatWhile(
      () => this.#durable.keeps(sworm),
      () => this.#durable.isPrivate ? this.#durable.nextChange() : Effect.delay(auditAll, AUDIT_MS)
    )
  }

  #overdue(sworm: string): Effect.Effect<ReadonlySet<string>> {
    const found = this.#durable.access.use(
      "look for due names",
      (store) =>
        store.due(sworm, { after: { dueMs: -1, name: "" }, untilMs: this.#core.parts.wallMs() - AUDIT_MS, limit: PAGE })
    )
    return Effect.map(Effect.orElseSucceed(found, () => []), (records) => new Set(records.map(({ name }) => name)))
  }

  #audit(process: LocalProcess, isUsed: boolean): Effect.Effect<void> {
    const { name, sworm } = process
    if (!process.isServing || !this.#durable.keeps(sworm)) return Effect.void
    const { node, wallMs } = this.#core.parts
    return Effect.match(this.#durable.read(sworm, name), {
      // the store's errors are logged where they occur
      onFailure: () => {},
      onSuccess: (record) => {
        const claim = this.#core.names.entry(sworm, name)?.claim
        if (record === undefined || claim?.mode !== "live") return
        const [, outcome] = written(record, { holder: node.section, atMs: wallMs(), claim, ended: [], endedEpoch: 0 })
        const mustLearn = outcome === "ended" || (outcome === "outdated" && (isUsed || this.#isAbandoned(record)))
        if (mustLearn) this.#durable.claimed(sworm, name, claim)
      }
    })
  }

  /** Whether the copy of a record has left due work undone, or is known to be lost. */
  #isAbandoned({ dueMs = Infinity, holder }: DurableName): boolean {
    const { members, wallMs } = this.#core.parts
    if (dueMs < wallMs() - AUDIT_MS) return true
    return members.member(nodeOf(holder)) !== undefined && isClusterWhole(members)
  }
}
