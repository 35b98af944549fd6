/**
 * Drops the expired responses to idempotent calls from a stored row that no commit replaces, for example while its
 * process sleeps. The write doesn't count as a new state: an instance that has read the row earlier keeps its own
 * state, and retries its next commit.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import { withoutLapsedCalls } from "../../process/image/dedupTable.ts"
import { withoutAnswers } from "../../process/image/formats.ts"
import { withoutExpired } from "../collections/rules.ts"
import { amendmentId, isEmptyRow } from "../../protocol/rules/rows.ts"
import { ANSWER_MARGIN_MS, sweepResponses } from "./housekeeping.ts"
import type { RowStore } from "./rowStore.ts"
import type { NamedProcess } from "./storedResponses.ts"
import { orMissing, type StoreRequestFailure } from "./storeRequests.ts"

/**
 * Removes the expired responses from a process's stored row. Returns `false` if the sweeper's task must stay queued,
 * for another node or for a later attempt.
 */
export const dropExpiredResponses = (
  { parts }: Core,
  rows: RowStore,
  process: NamedProcess
): Effect.Effect<boolean, StoreRequestFailure> =>
  Effect.gen(function* () {
    const { name, sworm } = process
    // If the process runs on another node, the task is left to that node, which has its own `rememberKeys` and its own
    // clock.
    if ((parts.directory.ref(sworm, name)?.node ?? parts.node.id) !== parts.node.id) return false
    const row = yield* orMissing(rows.read(process))
    if (row === undefined || isEmptyRow(row)) return true
    const type = parts.processes.hosted(sworm)?.types.get(row.type)
    if (type === undefined) return false
    const rememberMs = type.options.rememberKeysMs
    const state = yield* orMissing(
      rows.requests.decoded(`the answers of "${name}"`, () => withoutAnswers(row.state), { sworm, name })
    )
    const collections = withoutExpired(row.head.collections, Infinity)
    if (state === undefined || (state.length === row.state.length && collections === row.head.collections)) return true
    const ageMs = parts.wallMs() - row.takenMs - ANSWER_MARGIN_MS
    if (ageMs < rememberMs) {
      return yield* Effect.as(rows.writeItems([sweepResponses(process, row.takenMs, rememberMs)]), true)
    }
    const base = rows.baseOf(process, row)
    const snapshot = { ...row, state, handled: withoutLapsedCalls(row.handled, ageMs) }
    const head = { ...row.head, id: amendmentId(row.head, rows.newId()), collections }
    return (yield* rows.commit(process, base, { snapshot, head, items: [], parts: [], unused: base.blocks })) !==
      undefined
  })
