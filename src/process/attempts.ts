/** The work that Sworm repeats by itself after a failover, as a process hands it to its probation. */
import { Effect, Exit, Ref } from "effect"
import type { ErasedImplementation } from "../model/hosted/hosted.ts"
import type { Self } from "../Process.ts"
import { EMPTY_LEDGER, isRepeated, type Receipt, type SendBatch } from "../protocol/rules/sends.ts"
import { callError, type Envelope, refusedCall } from "./envelope.ts"
import { ownEnvelope } from "./ownTurns.ts"
import type { ProcessBasics } from "./basics.ts"
import type { Attachments } from "./image/image.ts"

/** How long messages wait for a `run` that is held back. Mostly it only waits for the claim to be stored. */
const RUN_FIRST_MS = 500

export interface Attempt {
  /** Names it in a sentence. */
  readonly label: string
  /** Set for a `run` that has no steps and no end. */
  readonly isEndless?: boolean
  /** Runs it, and calls `ended` afterwards. `isUntried`: no code of the program has run, so nothing is proved. */
  readonly begin: (ended: (isUntried?: boolean) => void) => void
  /** Called if it doesn't begin: its process has ceased to serve, or a repetition has replaced it. */
  readonly dropped?: () => void
  /** Called in place of `begin` during a quarantine. Absent: it waits for the end of that. */
  readonly quarantined?: ((why: string, release: () => void) => void) | undefined
  /** Set for `run`: whether it has got past this attempt, by the state that was just stored. */
  readonly isOver?: () => boolean
}

/** Watches the attempts of a process that was taken over: see `supervisor/probations.ts`. */
export interface Probation {
  attempt(attempt: Attempt): void
  /** Whether attempts need no more watching. */
  readonly isOver: boolean
  /** Why its attempts are held back for long. */
  readonly quarantine: string | undefined
  /** Ends the quarantine. */
  release(): void
  stored(): void
  ceased(): void
  serves(): void
}

/** A stored send, or one that comes back; `undefined` for internal messages that run no code of the program. */
export const attemptOfSend = (
  process: { readonly name: string; readonly image: { readonly parts: Attachments } },
  envelope: Envelope,
  receive: (envelope: Envelope) => void
): Attempt | undefined => {
  const { message: { tag }, payload } = envelope
  if (tag !== "Deliver" && tag !== "TakeBack") return undefined
  // a repeated delivery only fetches its receipt, without which a process in quarantine could not be ended
  if (tag === "Deliver" && isRepeated(process.image.parts.ledger ?? EMPTY_LEDGER, payload as SendBatch)) {
    return undefined
  }
  return {
    label: tag === "Deliver" ? `a send from "${(payload as SendBatch).from.name}"` : "the return of a send",
    begin: (ended) => {
      const answer: Envelope["answer"] = (exit) => {
        envelope.answer(exit)
        ended(tag === "Deliver" && (exit._tag !== "Success" || (exit.value as Receipt).handled === 0))
      }
      receive({ ...envelope, answer, forward: () => envelope.forward(), isAdmitted: true })
    },
    dropped: () => envelope.answer(refusedCall(process, "Stopped", "Superseded")),
    quarantined: (why) => envelope.answer(callError(process, "Crashed", `it is in quarantine: ${why}`))
  }
}

export interface RunningProcess extends ProcessBasics {
  readonly self: Self<unknown, never>
  readonly timetable: { readonly isBusy: boolean }
}

/** Returns the `run` of a process on probation. */
export const runOnProbation = (
  process: RunningProcess,
  probation: Probation,
  implementation: ErasedImplementation
): Effect.Effect<unknown, unknown> =>
  Effect.flatten(Effect.suspend(() => {
    const [why, during] = [probation.quarantine, implementation.quarantine?.during]
    const admitted = admitRun(process, probation, implementation)
    if (why === undefined || during === undefined) return admitted
    const released = Effect.map(Effect.suspend(() => during(why, process.self)), () => probation.release())
    return Effect.raceFirst(admitted, Effect.andThen(released, Effect.never))
  }))

/** Waits until `run` may begin, and returns it. */
const admitRun = (process: RunningProcess, probation: Probation, { quarantine, run }: ErasedImplementation) =>
  Effect.callback<Effect.Effect<unknown, unknown>>((resume) => {
    const own = Effect.suspend(() => run!(process.self))
    const wasBusy = process.timetable.isBusy
    const labelNow = (): string | undefined =>
      quarantine !== undefined ? quarantine.attempt(Ref.getUnsafe(process.self.state)) : "its run"
    const label = labelNow()
    if (label === undefined) return resume(Effect.succeed(own))
    let onBegun: (() => void) | undefined
    let isWaiting = true
    const goOn = (next: Effect.Effect<unknown, unknown>): void => {
      isWaiting = false
      resume(Effect.succeed(next))
      onBegun?.()
    }
    const instead = quarantine?.instead
    probation.attempt({
      label,
      isEndless: quarantine === undefined && !wasBusy,
      begin: (ended) => isWaiting ? goOn(Effect.ensuring(own, Effect.sync(ended))) : ended(),
      isOver: () => labelNow() !== label || (wasBusy && !process.timetable.isBusy),
      quarantined: instead &&
        ((why, release) => goOn(Effect.andThen(Effect.map(instead(why, process.self), release), own)))
    })
    if (isWaiting) holdMessages(process, Effect.callback<void>((done) => void (onBegun = () => done(Exit.void))))
    return Effect.sync(() => void (isWaiting = false))
  })

/** Handlers may rely on `run` having begun, as when they publish what it subscribes to. */
const holdMessages = (process: RunningProcess, begun: Effect.Effect<void>): void =>
  process.receive(ownEnvelope(() => Effect.timeoutOption(begun, RUN_FIRST_MS), () => {}))
