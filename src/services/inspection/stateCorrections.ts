/**
 * Applies an operator's correction of a stored state. The correction is a conditional write that replaces the process's
 * row in the store, if that row is still the one that the operator has seen. The process's node pauses the
 * process, writes the row, and then starts the process from the new row. Stored responses, timers, sends and
 * collections are unchanged.
 */
import { Effect, Result } from "effect"
import { type BodyOf, Method } from "../../messaging/requests/table.ts"
import { whyUnindexable } from "../../model/hosted/declaredIndexes.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import { mask, unmask } from "../../model/schemas/masking.ts"
import type { Core } from "../../node/core.ts"
import { withOtherState } from "../../process/image/packedState.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { commitId, isEmptyRow, type ProcessRow } from "../../protocol/rules/rows.ts"
import { indexEntriesOf } from "../../durable/store/indexEntries.ts"
import { MAX_READS } from "../../durable/store/rowDeletion.ts"
import type { RowStore } from "../../durable/store/rowStore.ts"
import { stateIn } from "../../durable/store/storeScan.ts"
import { warn, withLogSubject } from "../../util/log.ts"
import type { InspectedParts } from "./inspectedParts.ts"
import { NO_STATE, plainStateOf, revisionOf } from "./storedStates.ts"

const REQUEST_TIMEOUT_MS = 8000
const FREEZE_TIMEOUT_MS = 5000
const STATE_CHANGED_REASON = "it has changed since it was read: get it again, and repeat your correction"
const BUSY_REASON = "it is busy, starting or moving just now: try again in a moment"

export type Correction = BodyOf<typeof Method.correct>

/** Applies a correction, or fails with the reason why the correction was rejected. */
export type Correct = (correction: Correction) => Effect.Effect<void, string>

/** The reason why a correction was rejected, or the error of a write that may have been stored nevertheless. */
type CorrectionFailure = string | { readonly detail: string }

const detailOf = ({ detail }: { readonly detail: string }): string => detail

const commit = Effect.fnUntraced(function* ({ parts }: Core, rows: RowStore, correction: Correction) {
  for (let base: RowBase | undefined, reads = 0; reads < MAX_READS; reads++) {
    const storedRow: ProcessRow | undefined = yield* Effect.mapError(rows.read(correction, base?.over), detailOf)
    if (storedRow === undefined || isEmptyRow(storedRow)) return yield* Effect.fail(NO_STATE)
    const { data, row, type } = yield* plainStateOf(parts.processes.hosted(correction.sworm), storedRow)
    if (revisionOf(row, mask(type.state, data)) !== correction.revision) return yield* Effect.fail(STATE_CHANGED_REASON)
    const state = withOtherState(row.state, yield* Effect.fromResult(unmask(type.state, data, correction.state)))
    const snapshot = { ...row, state, seq: row.seq + 1, takenMs: Math.floor(parts.wallMs()) }
    const reason = Result.merge(Result.map(stateIn(snapshot, type), (corrected) => whyUnindexable(type, corrected)))
    if (reason !== undefined) return yield* Effect.fail(reason)
    const head = { ...row.head, id: commitId(rows.newId(), 0), indexed: indexEntriesOf(correction, type, state) }
    const change = { snapshot, head, items: [], parts: [], unused: [] }
    base = rows.baseOf(correction, storedRow, base?.over)
    if ((yield* rows.commit(correction, base, change)) !== undefined) return
  }
  return yield* Effect.fail(BUSY_REASON)
})

export const makeCorrect = ({ core, kinds, rows, takeovers }: InspectedParts): Correct => {
  const { nameLocks, parts: { directory, fork, node, processes, requests } } = core

  const correctWhileFrozen = Effect.fnUntraced(function* (process: LocalProcess, correction: Correction) {
    // The correction is rejected while the process's start is still deferred, since that start would replace the
    // corrected state.
    if (process.deferredStart !== undefined) return yield* Effect.fail(BUSY_REASON)
    yield* Effect.timeoutOption(process.lifecycle.freeze("correction"), FREEZE_TIMEOUT_MS)
    if (!process.lifecycle.isStopped) return yield* Effect.fail(BUSY_REASON)
    yield* commit(core, rows!, correction)
    yield* closeInstance(process)
  }, (effect, process) => Effect.ensuring(effect, Effect.sync(() => process.lifecycle.resume())))

  /** Closes the instance, so that a failover starts the process again from its row in the store. */
  const closeInstance = (process: LocalProcess): Effect.Effect<void> =>
    Effect.suspend(() => kinds.exits.exit(process, "outdated"))

  const correctLocally: Correct = Effect.fnUntraced(function* (correction) {
    const { name, sworm } = correction
    const process = processes.get(sworm, name)
    if (rows === undefined || (process !== undefined && !process.isDurable)) {
      return yield* Effect.fail(NO_STATE)
    }
    const correct = (): Effect.Effect<void, CorrectionFailure> =>
      process === undefined || process.isPaused
        ? Effect.andThen(commit(core, rows, correction), process === undefined ? Effect.void : closeInstance(process))
        : correctWhileFrozen(process, correction)
    // If the outcome of the write is unknown, the instance is closed, since only the process's row in the snapshot
    // store shows which state is current.
    const handleUnknownOutcome = Effect.andThen(
      withLogSubject(
        { sworm, name, node: core.parts.node.id },
        warn(`An operator may have replaced the state of "${name}" of "${sworm}": the store has not answered`)
      ),
      () => process === undefined ? Effect.void : closeInstance(process)
    )
    const handleFailure = (reason: CorrectionFailure): Effect.Effect<never, string> =>
      typeof reason === "string"
        ? Effect.fail(reason)
        : Effect.andThen(handleUnknownOutcome, Effect.fail(`${reason.detail}. It may be stored: get it again`))
    yield* nameLocks.run(sworm, name, () => Effect.catch(correct(), handleFailure)) ?? Effect.fail(BUSY_REASON)
    yield* withLogSubject(
      { sworm, name, node: core.parts.node.id },
      warn(
        `An operator has replaced the state of "${name}" of "${sworm}", which had the revision ${correction.revision}`
      )
    )
    // A process that is not running is restarted now. If its state was unreadable, it would otherwise wait for its next
    // scheduled retry.
    const restart = process === undefined ? takeovers.reset(sworm, name) : undefined
    if (restart !== undefined) fork(Effect.ignore(restart))
  })

  requests.answer(
    Method.correct,
    (correction) =>
      Effect.match(correctLocally(correction), { onFailure: (reason) => reason, onSuccess: () => undefined })
  )

  return (correction) =>
    Effect.suspend(() => {
      const holder = directory.ref(correction.sworm, correction.name)?.node ?? node.id
      if (holder === node.id) return correctLocally(correction)
      return Effect.matchEffect(requests.ask(holder, Method.correct, correction, REQUEST_TIMEOUT_MS), {
        onFailure: ({ detail }) => Effect.fail(`"${holder}" has not answered, and may have stored it: ${detail}`),
        onSuccess: (reason) => reason === undefined ? Effect.void : Effect.fail(reason)
      })
    })
}
