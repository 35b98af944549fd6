/**
 * Commits of the turns of a process with `snapshot: "eachCall"`: a handler ends, the state is encoded and replicated, and only
 * then the caller gets the reply. So a change that was acknowledged is not lost with this node.
 *
 * Faults:
 * - A replica does not acknowledge: the reply waits while the snapshot is tried again.
 * - The process ends or restarts before its state is replicated: the call fails with `OutcomeUnknown`, since its effect may
 *   be lost.
 * - The snapshot store refuses the state: the call fails with `OutcomeUnknown`, and the process goes back to its last snapshot.
 */
import { Effect, Exit, type Fiber } from "effect"
import { type Carrier, installAttachments } from "../image/image.ts"
import { equal, type PackedState } from "../image/packedState.ts"
import type { MovedCall } from "../protocol/rules/calls.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import { CallError } from "../SwormError.ts"
import { callError, type Envelope } from "./envelope.ts"
import type { ProcessStatus } from "./status.ts"
import { type CommitOutcome, RETRY_MS, type StorageOwner, STORED, SUPERSEDED } from "./storage.ts"

export interface CommittingProcess extends Carrier {
  readonly name: string
  readonly status: ProcessStatus
  readonly atHand: Envelope | undefined
}

/** The members of `ProcessSnapshots` that a commit uses. */
interface CommittedSnapshots {
  readonly commitPresent: Effect.Effect<CommitOutcome>
  readonly storage: StorageOwner<CommittingProcess>
  readonly isStored: boolean
  readonly packed: PackedState | undefined
  capture(): { readonly state: PackedState } | string
  rollBack(): boolean
  noteCaller(caller: SectionId): void
}

type HandlerExit = Exit.Exit<unknown, unknown>

export class TurnCommits {
  readonly #process: CommittingProcess
  readonly #snapshots: CommittedSnapshots
  /** Fibers that delay a reply until the state is replicated. */
  readonly #fibers = new Set<Fiber.Fiber<unknown, unknown>>()
  readonly #answered = new Set<MovedCall>()

  constructor(process: CommittingProcess, snapshots: CommittedSnapshots) {
    this.#process = process
    this.#snapshots = snapshots
  }

  get isWaiting(): boolean {
    return this.#fibers.size > 0
  }

  /** The delayed replies to remote calls. */
  get answered(): ReadonlyArray<MovedCall> {
    return [...this.#answered]
  }

  /** Commits a turn that has ended with `exit`, and calls `goOn` with the reply to send. */
  begin(envelope: Envelope, exit: HandlerExit, goOn: (reply: HandlerExit) => void): void {
    const process = this.#process
    const unknown = () => callError(process, "OutcomeUnknown", "its process ended before its changes were stored")
    // the process restarts or ends, and the effect of this call is lost
    if (process.status !== "running" && process.status !== "frozen") return goOn(unknown())
    const fiber = Effect.runForkWith(process.type.context)(this.#commit(envelope, exit))
    this.#fibers.add(fiber)
    fiber.addObserver((done) => {
      this.#fibers.delete(fiber)
      goOn(done._tag === "Success" && done.value !== undefined ? done.value : unknown())
    })
  }

  /** Fails the waiting calls with `OutcomeUnknown`. */
  giveUp(): void {
    for (const fiber of this.#fibers) fiber.interruptUnsafe()
  }

  /**
   * Replicates the state after a call, and retries until that succeeds. Returns the reply to send, which is a defect if the
   * state can't be encoded; or `undefined` if the process has ended or restarted meanwhile.
   */
  #commit(envelope: Envelope, exit: HandlerExit): Effect.Effect<HandlerExit | undefined> {
    const answered = envelope.record?.(exit)
    if (answered !== undefined) {
      this.#answered.add(answered)
      this.#snapshots.noteCaller(answered.caller)
    }
    const before = this.#snapshots.isStored ? this.#snapshots.packed : undefined
    const { storage } = this.#snapshots
    const keep = Effect.flatMap(
      this.#snapshots.commitPresent,
      (outcome): Effect.Effect<CommitOutcome> =>
        outcome === STORED ? storage.awaitRecord(this.#process) : Effect.succeed(outcome)
    )
    const attempt: Effect.Effect<HandlerExit | undefined> = Effect.flatMap(
      keep,
      (outcome): Effect.Effect<HandlerExit | undefined> => {
        if (outcome === STORED) return Effect.succeed(exit)
        if ("detail" in outcome) return Effect.succeed(this.#unkept(envelope, outcome))
        const { status } = this.#process
        // conflict resolution waits for the replies of a frozen copy: a retry would block it
        const isLost = outcome === SUPERSEDED && status === "frozen"
        // the turn stays out of the merge, since its caller may have repeated it at the surviving copy. Without a store, that copy
        // may have started from the turn, and would go back with this one
        if (isLost && storage.hasStore) this.#undo(envelope)
        if (isLost || (status !== "running" && status !== "frozen")) return Effect.undefined
        const again = Effect.andThen(Effect.sleep(RETRY_MS), attempt)
        if (outcome !== SUPERSEDED) return again
        return Effect.flatMap(
          storage.isOutdated(this.#process),
          (is) => is ? Effect.succeed(this.#outdated(envelope, exit, before)) : again
        )
      }
    )
    return Effect.ensuring(attempt, Effect.sync(() => void (answered !== undefined && this.#answered.delete(answered))))
  }

  /**
   * The reply of an outdated copy, which runs until the partition heals: calls that have changed nothing since `before` are
   * answered.
   */
  #outdated(envelope: Envelope, exit: HandlerExit, before: PackedState | undefined): HandlerExit {
    const captured = this.#snapshots.capture()
    if (typeof captured === "string") return Exit.die(captured)
    if (before !== undefined && equal(captured.state, before)) return exit
    const why = "another copy of it runs behind a network partition, which the store keeps"
    return this.#unkept(envelope, { _tag: "Refused", detail: why })
  }

  /**
   * Returns the reply for an image that was not stored: a defect if it does not match its schema, otherwise an error. The
   * change is undone, so that no later message sees it; the outcome is unknown, since a replica may have it.
   */
  #unkept(envelope: Envelope, outcome: Extract<CommitOutcome, { detail: string }>): Exit.Exit<never, unknown> {
    if (outcome._tag === "Unfit") return Exit.die(outcome.detail)
    this.#undo(envelope)
    const detail = `its change is not stored: ${outcome.detail}`
    return Exit.fail(new CallError({ name: this.#process.name, reason: "OutcomeUnknown", detail }))
  }

  /** Takes the process back to its last snapshot, after a turn that was not stored. */
  #undo(envelope: Envelope): void {
    const process = this.#process
    // the change of a reentrant call fails the waiting handler's turn, too, and is undone with it
    if ((process.atHand ?? envelope) !== envelope) return
    const restore = (): void => void (this.#snapshots.rollBack() || installAttachments(process, {}))
    if (envelope.turn === undefined) restore()
    else envelope.turn.undo(restore)
  }
}
