/** Packing: freezes a process for its move, and encodes its state. */
import { Effect, Exit, Ref } from "effect"
import { textOf } from "../protocol/wire/failures.ts"
import type { HandoffAnswer } from "../Handoff.ts"
import type { ErasedImplementation } from "../model/hosted/hosted.ts"
import { describe } from "../util/describe.ts"
import { encodeState } from "../process/image/formats.ts"
import { capture, hasStreamedWrites } from "../process/image/image.ts"
import { inContext } from "../util/asyncContext.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { HandoffError, type HandoffFailure } from "../SwormError.ts"
import type { Core } from "../node/core.ts"
import { bytesAbove, weigh } from "../protocol/wire/weigh.ts"
import { askFirst, stillHolds } from "./askingFirst.ts"

export interface Packed {
  readonly withState: boolean
  readonly state: unknown
}

export const failed = (
  { name }: { readonly name: string },
  node: string,
  reason: HandoffFailure,
  detail: string
): HandoffError => new HandoffError({ name, node, reason, detail })

/** Freezes the process and encodes its state. It serves again if that fails. */
export const pack = (core: Core, process: LocalProcess, target: string): Effect.Effect<Packed, HandoffError> => {
  const { handoffTimeoutMs } = core.parts.options
  if (isPackedAtOnce(core, process)) return packAtOnce(core, process, target)
  const packing = Effect.flatMap(askBesideRun(core, process), (first) => {
    if (first?._tag !== "Ignore") return packWithoutRun(core, process, target, first)
    core.refusedWithRun.add(process)
    return encode(core, process, target, first)
  })
  const aborted = Effect.callback<never, HandoffError>((resume) => {
    core.abortMove.set(process, () => resume(Exit.fail(failed(process, target, "NotRunning", "it ends"))))
    return Effect.sync(() => core.abortMove.delete(process))
  })
  return Effect.raceFirst(aborted, inContext(process.type.inLayer, packing)).pipe(
    Effect.timeoutOrElse({
      duration: handoffTimeoutMs,
      orElse: () => Effect.fail(failed(process, target, "Busy", "its current message took too long"))
    }),
    // a defect in `beginHandoff` must not lose the process
    Effect.catchDefect((defect) =>
      Effect.fail(failed(process, target, "Died", `beginHandoff died: ${textOf(defect)}`))
    ),
    Effect.onError(() => Effect.sync(() => process.status === "frozen" && process.serve(process.epoch)))
  )
}

/** Freezes the process, but lets `run` and the streams go on. */
const idle = (process: LocalProcess): Effect.Effect<void> =>
  Effect.andThen(Effect.sync(() => process.freezeNow()), process.handlers.idle())

/**
 * Whether the streams end before the state is taken, so that their finalizers count. Those that have changed nothing outlast
 * a move that fails, unless the node gives up the sworm.
 */
const endsStreams = ({ hosts }: Core, { code, sworm }: LocalProcess): boolean =>
  code.streamTurns.some((turn) => turn.hasEffect || hosts.own(sworm) === undefined)

/** Returns the answer of a process whose `run` or streams a move would end, if that is worth asking for and may be final. */
const askBesideRun = (core: Core, process: LocalProcess): Effect.Effect<HandoffAnswer<unknown> | undefined> => {
  const ask = process.hasRun || endsStreams(core, process) ? asked(process) : undefined
  if (ask === undefined || core.evicted.has(process)) return Effect.undefined
  const answer = () => askFirst(process, ask, core.parts.options.handoffTimeoutMs)
  return Effect.flatMap(idle(process), () => process.isFrozen && !process.isEnding ? answer() : Effect.undefined)
}

const packWithoutRun = (
  core: Core,
  process: LocalProcess,
  target: string,
  first: HandoffAnswer<unknown> | undefined
): Effect.Effect<Packed, HandoffError> =>
  Effect.flatMap(freeze(core, process), (): Effect.Effect<Packed, HandoffError> => {
    if (!process.isFrozen || process.isEnding) return notPacked(process, target)
    if (isStoreUnread(process)) {
      return Effect.fail(failed(process, target, "Busy", "it has yet to read the snapshot store, which was away"))
    }
    if (first !== undefined && stillHolds(first, process)) return encode(core, process, target, first)
    const answered = asked(process)?.(process.self) ?? Effect.sync(() => usualAnswer(process))
    return Effect.flatMap(answered, (answer) => encode(core, process, target, answer))
  })

/** The move goes on even if the snapshot fails: the store may be away. */
const freeze = (core: Core, process: LocalProcess): Effect.Effect<unknown> => {
  if (!storesBeforeMove(core, process)) return process.freeze()
  // a handler that has crashed meanwhile may have left the state half changed
  const ifFrozen = (step: () => Effect.Effect<unknown>) => Effect.andThen(() => process.isFrozen ? step() : Effect.void)
  const stored = process.freeze().pipe(ifFrozen(() => process.snapshots!.commit))
  if (!endsStreams(core, process)) return stored
  return idle(process).pipe(ifFrozen(() => Effect.andThen(process.code.finishStreams("Moved"), stored)))
}

const packAtOnce = (core: Core, process: LocalProcess, target: string): Exit.Exit<Packed, HandoffError> => {
  process.freezeNow()
  let packed: Exit.Exit<Packed, HandoffError>
  try {
    packed = !process.isFrozen || process.isEnding
      ? notPacked(process, target)
      : encode(core, process, target, usualAnswer(process))
  } catch (defect) {
    packed = Exit.fail(failed(process, target, "Died", `encoding its state failed: ${textOf(defect)}`))
  }
  if (packed._tag === "Failure" && process.isFrozen) process.serve(process.epoch)
  return packed
}

const notPacked = (process: LocalProcess, target: string): Exit.Exit<never, HandoffError> => {
  const gone = process.isFrozen ? "it ends" : "it crashed with its current message"
  return Exit.fail(failed(process, target, "NotRunning", gone))
}

const encode = (
  core: Core,
  process: LocalProcess,
  target: string,
  answer: HandoffAnswer<unknown>
): Exit.Exit<Packed, HandoffError> => {
  const { maxStateBytes } = core.parts.options
  if (answer._tag === "Ignore") {
    core.staying.add(process)
    return Exit.fail(failed(process, target, "Ignored", "its process type answered ignore"))
  }
  process.snapshots?.cadence.packed()
  if (answer._tag === "Restart") return Exit.succeed({ withState: false, state: undefined })
  if (hasStreamedWrites(process)) return Exit.fail(failed(process, target, "Busy", "a stream has unstored writes"))
  const encoded = encodeState(process.type, { ...capture(process), state: answer.state })
  if (encoded._tag === "Failure") {
    const detail = `its state does not encode: ${describe(encoded)}`
    return Exit.fail(failed(process, target, "Encoding", detail))
  }
  const bytes = bytesAbove(encoded.value, maxStateBytes)
  if (bytes !== undefined) {
    const detail = `its state takes ${bytes} bytes, more than maxStateBytes (${maxStateBytes})`
    return Exit.fail(failed(process, target, "StateTooLarge", detail))
  }
  return Exit.succeed({ withState: true, state: encoded.value })
}

/** Whether the process has started from a replica, without the store's answer. */
const isStoreUnread = ({ snapshots }: LocalProcess): boolean =>
  snapshots?.storage.hasStore === true && !snapshots.row.hasOrigin && !snapshots.row.hasMovedHere

/**
 * Whether the process has to commit before it moves on. Until then its claim doesn't list its predecessors, and a target of an
 * earlier release would take their row for that of another copy.
 */
const storesBeforeMove = (core: Core, process: LocalProcess): boolean =>
  isStoreUnread(process) || hasStreamedWrites(process) || endsStreams(core, process) ||
  (core.parts.hasSnapshotStore && process.snapshots?.isEachCall === true && process.snapshots.isFirstDue)

/** Whether the process can move in a batch: a message being handled, or a slow `init`, would delay the others. */
export const goesAtOnce = (core: Core, process: LocalProcess): boolean => {
  const { late, status, type } = process
  return (status === "running" || status === "passive") && late === undefined && isPackedAtOnce(core, process) &&
    process.endsAtOnce && !core.launcher.slow.has(type)
}

/** Whether the state is too large for a batch. This is an estimate, made without encoding it. */
export const isLarge = ({ parts: { options } }: Core, { state, type }: LocalProcess): boolean =>
  type.hasState && weigh(Ref.getUnsafe(state)) > options.deltaBytes

/** Whether packing has nothing to wait for, as with most processes: then it needs no timer and no fiber. */
const isPackedAtOnce = (core: Core, process: LocalProcess): boolean =>
  process.freezesAtOnce && asked(process) === undefined && !storesBeforeMove(core, process)

/** The type's `beginHandoff`. With `acquire` it is called only while the process holds its resource. */
const asked = ({ code, late, type: { implementation: hooks } }: LocalProcess): ErasedImplementation["beginHandoff"] =>
  hooks?.acquire === undefined || (code.isResident && late === undefined) ? hooks?.beginHandoff : undefined

/** The answer for types without `beginHandoff`. */
const usualAnswer = ({ late, options, state, type }: LocalProcess): HandoffAnswer<unknown> =>
  type.hasState && options.handoff && (late === undefined || late.state !== undefined)
    ? { _tag: "Resume", state: Ref.getUnsafe(state) }
    : { _tag: "Restart" }
