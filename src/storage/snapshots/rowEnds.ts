/** Replaces the row of a name that has ended by a small one without data, and removes its items. */
import { Effect, Schedule } from "effect"
import type { Core } from "../../node/core.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import { type Claim, union } from "../../protocol/rules/claims.ts"
import { partKeysOf } from "../../protocol/rules/logs.ts"
import * as Rows from "../../protocol/rules/rows.ts"
import { decodeRow } from "../../protocol/wire/rows.ts"
import type { RowChange, RowStore } from "./rowStore.ts"
import { orMissing, type Unstored } from "./storeRequests.ts"
import type { NamedProcess } from "./storedAnswers.ts"
import type { Generations } from "../../protocol/rules/collections.ts"
import { sweepRow } from "./housekeeping.ts"
import type { WrittenName } from "../../NameStore.ts"

/** Limit of reads in one attempt, since an outdated copy may go on writing. */
export const MAX_READS = 8
/** The end of a life is repeated under its id, so that a lost answer leaves no doubt about who has ended it. */
const REPETITIONS = { times: 2, schedule: Schedule.spaced(50) }

/** Whether the process of a claim may have a row. */
export const mayHaveRow = ({ parts }: Core, sworm: string, claim: Claim): boolean =>
  parts.hasSnapshotStore && claim.mode !== "adopted" && (extrasOf(claim).replicas !== undefined ||
    parts.processes.hosted(sworm)?.types.get(claim.spec?.type ?? "")?.options.snapshot !== undefined)

type OwnedItems = { readonly keys: ReadonlyArray<string>; readonly collections: Generations }

/** The items of a row, and those of what `reset` has set aside. */
export const itemsOf = Effect.fnUntraced(
  function* (rows: RowStore, process: NamedProcess, base: RowBase): Effect.fn.Return<OwnedItems, Unstored> {
    const bases = [base]
    for (const key of base.head.setAside) {
      const bytes = yield* orMissing(rows.item(key))
      const copy = yield* Effect.option(Effect.try(() => bytes && decodeRow(bytes)))
      if (copy._tag === "Some") bases.push(rows.baseOf(process, copy.value))
    }
    return {
      keys: union(base.head.setAside, ...bases.map(({ blocks, logs }) => [...blocks, ...logs.flatMap(partKeysOf)])),
      collections: new Map(bases.flatMap(({ head }) => [...head.collections.values()].map((id) => [id, id])))
    }
  }
)

/** Replaces the row of `base` by an empty one, and removes its items. Returns the base after it, or `undefined` after a refusal. */
export const commitEmpty = Effect.fnUntraced(function* (
  rows: RowStore,
  process: NamedProcess,
  base: RowBase,
  row: Rows.ProcessRow,
  { items, record }: Pick<RowChange, "items" | "record">
): Effect.fn.Return<RowBase | undefined, Unstored> {
  const { collections, keys: unused } = yield* itemsOf(rows, process, base)
  const whole = { ...base, head: { ...base.head, collections } }
  const change = { snapshot: row, head: row.head, items, parts: [], unused, record }
  const committed = yield* rows.commit(process, whole, change)
  if (committed === undefined) return undefined
  const after = rows.baseOf(process, { ...row, head: committed.head })
  // the row still lists what has just been removed
  const isListed = rows.transactions === undefined && unused.length + base.head.garbage.length > 0
  if (!isListed || after.head.garbage.length > 0) return after
  const head = { ...row.head, id: Rows.commitId(rows.newId(), 0) }
  const tidied = yield* rows.commit(process, after, { snapshot: row, head, items, parts: [], unused: [] })
  return tidied === undefined ? after : rows.baseOf(process, { ...row, head: tidied.head })
})

/** Commits an end over `base`, for a life together with its `record`. Returns as `commitEmpty` does. */
export const commitEnd = (
  { parts: { node, wallMs } }: Core,
  rows: RowStore,
  process: NamedProcess,
  base: RowBase,
  end: Rows.RowEnd,
  record?: WrittenName
): Effect.Effect<RowBase | undefined, Unstored> =>
  Effect.suspend(() => {
    const id = Rows.commitId(rows.newId(), 0)
    const row = Rows.endedRow(base.head, end, { holder: node.section, id, wallMs: wallMs() })
    const items = rows.transactions === undefined ? [] : [sweepRow(process, id, wallMs())]
    const committed = commitEmpty(rows, process, base, row, { items, record })
    return record === undefined ? committed : Effect.retry(committed, REPETITIONS)
  })

/**
 * Commits an end over whichever row it applies to. Returns the base after it, or `undefined` if it applies to none. `record` is
 * run for each commit.
 */
export const erase = <E = never>(
  core: Core,
  rows: RowStore,
  process: NamedProcess,
  end: Rows.RowEnd,
  known?: RowBase,
  record?: Effect.Effect<WrittenName, E>
): Effect.Effect<RowBase | undefined, E | Unstored> =>
  Effect.gen(function* () {
    for (let base = known, epoch = end.epoch, fence = 0, reads = 0; reads < MAX_READS; reads++) {
      const after = base && (yield* commitEnd(core, rows, process, base, { ...end, epoch }, record && (yield* record)))
      if (after !== undefined) return after
      const over = base && Rows.aboveEpoch(base.over, fence)
      const row = yield* orMissing(rows.read(process, over))
      if (!Rows.isErasedBy(row, end)) return undefined
      fence = row === undefined || row.head.id === over?.id ? 0 : Rows.fenceAgainst(row)
      base = rows.baseOf(process, row, over)
      epoch = Math.max(epoch, row?.epoch ?? 0)
    }
    return yield* Effect.fail({ detail: `another copy keeps writing "${process.name}"` })
  })
