/**
 * An operator's correction of a stored state: a commit over the row that the operator has seen. The holder of the name makes it,
 * with the process frozen, and then starts the process from that row. Answers, timers, sends and collections stay.
 */
import { Effect, Result } from "effect"
import { type BodyOf, Method } from "../../messaging/requests/table.ts"
import { whyUnindexable } from "../../model/hosted/indexes.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import { mask, unmask } from "../../model/schemas/masking.ts"
import type { Core } from "../../node/core.ts"
import { withOtherState } from "../../process/image/packedState.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { commitId, isEmptyRow, type ProcessRow } from "../../protocol/rules/rows.ts"
import { indexEntriesOf } from "../../storage/snapshots/indexEntries.ts"
import type { RowStore } from "../../storage/snapshots/rowStore.ts"
import { stateIn } from "../../storage/snapshots/storeScan.ts"
import { about, warn } from "../../util/log.ts"
import type { InspectedParts } from "./parts.ts"
import { NO_STATE, plainStateOf, revisionOf } from "./storedStates.ts"

const ASK_MS = 8000
const FREEZE_MS = 5000
/** Puts the corrected snapshot above all that replicas have of the same epoch. */
const SEQ_STEP = 2 ** 32
const MAX_READS = 4

const CHANGED = "it has changed since it was read: get it again, and repeat your correction"
const BUSY = "it is busy, starting or moving just now: try again in a moment"

export type Correction = BodyOf<typeof Method.correct>

/** Fails with the reason for a refusal. */
export type Correct = (correction: Correction) => Effect.Effect<void, string>

/** The reason for a refusal, or the error of a write that may have been stored. */
type NotCorrected = string | { readonly detail: string }

const detailOf = ({ detail }: { readonly detail: string }): string => detail

const commit = Effect.fnUntraced(function* ({ parts }: Core, rows: RowStore, correction: Correction) {
  for (let base: RowBase | undefined, reads = 0; reads < MAX_READS; reads++) {
    const found: ProcessRow | undefined = yield* Effect.mapError(rows.read(correction, base?.over), detailOf)
    if (found === undefined || isEmptyRow(found)) return yield* Effect.fail(NO_STATE)
    const { data, row, type } = yield* plainStateOf(parts.processes.hosted(correction.sworm), found)
    if (revisionOf(row, mask(type.state, data)) !== correction.revision) return yield* Effect.fail(CHANGED)
    const state = withOtherState(row.state, yield* Effect.fromResult(unmask(type.state, data, correction.state)))
    const snapshot = { ...row, state, seq: row.seq + SEQ_STEP, takenMs: Math.floor(parts.wallMs()) }
    const why = Result.merge(Result.map(stateIn(snapshot, type), (corrected) => whyUnindexable(type, corrected)))
    if (why !== undefined) return yield* Effect.fail(why)
    const head = { ...row.head, id: commitId(rows.newId(), 0), indexed: indexEntriesOf(correction, type, state) }
    const change = { snapshot, head, items: [], parts: [], unused: [] }
    base = rows.baseOf(correction, found, base?.over)
    if ((yield* rows.commit(correction, base, change)) !== undefined) return
  }
  return yield* Effect.fail(BUSY)
})

export const makeCorrect = ({ core, finalStates, merger, rows, takeovers }: InspectedParts): Correct => {
  const { operations, parts: { directory, fork, node, processes, requests } } = core

  const whileFrozen = Effect.fnUntraced(function* (process: LocalProcess, correction: Correction) {
    // A deferred start would replace the corrected state.
    if (process.late !== undefined) return yield* Effect.fail(BUSY)
    yield* Effect.timeoutOption(process.lifecycle.freeze("correction"), FREEZE_MS)
    if (!process.lifecycle.isStopped) return yield* Effect.fail(BUSY)
    yield* commit(core, rows!, correction)
    if (!(yield* merger.takeRow(process))) yield* release(process)
  }, (effect, process) => Effect.ensuring(effect, Effect.sync(() => process.lifecycle.resume())))

  /** Leaves the name to a failover, which reads the row. */
  const release = (process: LocalProcess): Effect.Effect<void> =>
    Effect.suspend(() => finalStates.exit(process, "corrected"))

  const here: Correct = Effect.fnUntraced(function* (correction) {
    const { name, sworm } = correction
    const process = processes.get(sworm, name)
    if (rows === undefined || (process !== undefined && process.snapshots === undefined)) {
      return yield* Effect.fail(NO_STATE)
    }
    const correct = (): Effect.Effect<void, NotCorrected> =>
      process === undefined || process.isPaused
        ? Effect.andThen(commit(core, rows, correction), process === undefined ? Effect.void : release(process))
        : whileFrozen(process, correction)
    // only the row can tell which state the process has now
    const afterDoubt = Effect.andThen(
      about(
        { sworm, name, node: core.parts.node.id },
        warn(`An operator may have replaced the state of "${name}" of "${sworm}": the store has not answered`)
      ),
      () => process === undefined ? Effect.void : release(process)
    )
    const settle = (why: NotCorrected): Effect.Effect<never, string> =>
      typeof why === "string"
        ? Effect.fail(why)
        : Effect.andThen(afterDoubt, Effect.fail(`${why.detail}. It may be stored: get it again`))
    yield* operations.run(sworm, name, () => Effect.catch(correct(), settle)) ?? Effect.fail(BUSY)
    yield* about(
      { sworm, name, node: core.parts.node.id },
      warn(
        `An operator has replaced the state of "${name}" of "${sworm}", which had the revision ${correction.revision}`
      )
    )
    // a name whose state was unreadable would wait for its next try
    const started = process === undefined ? takeovers.reset(sworm, name) : undefined
    if (started !== undefined) fork(Effect.ignore(started))
  })

  requests.answer(
    Method.correct,
    (correction) => Effect.match(here(correction), { onFailure: (why) => why, onSuccess: () => undefined })
  )

  return (correction) =>
    Effect.suspend(() => {
      const holder = directory.ref(correction.sworm, correction.name)?.node ?? node.id
      if (holder === node.id) return here(correction)
      return Effect.matchEffect(requests.ask(holder, Method.correct, correction, ASK_MS), {
        onFailure: ({ detail }) => Effect.fail(`"${holder}" has not answered, and may have stored it: ${detail}`),
        onSuccess: (why) => why === undefined ? Effect.void : Effect.fail(why)
      })
    })
}
