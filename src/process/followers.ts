/**
 * Shows the state of a process to its followers. Following needs neither the mailbox nor the process's resources, so it
 * doesn't wait for queued messages, doesn't wake a passive process, and doesn't delay passivation.
 *
 * With `snapshot: "eachCall"`, followers see the last stored state. Otherwise they see the state after the last
 * message.
 */
import { Effect, Exit, Ref, Stream } from "effect"
import type { StateView, StopReason } from "../Process.ts"
import { openStream } from "../util/effect/openStream.ts"
import { type Envelope, rejectedCall } from "./messages/envelope.ts"
import { protectView } from "./messages/middleware.ts"
import type { ProcessBase } from "./processBase.ts"
import { PublishedViews, type ReadState } from "./views/publishedViews.ts"

interface FollowedProcess extends ProcessBase {
  readonly code: { readonly isActive: boolean }
}

/** Publishes the state of one process to the clients that follow its views. */
export class Followers {
  readonly #process: FollowedProcess
  /** The views of the state that are followed; `undefined` if there are none. */
  #published: PublishedViews | undefined

  constructor(process: FollowedProcess) {
    this.#process = process
  }

  get name(): string {
    return this.#process.name
  }

  nowMs(): number {
    return this.#process.nowMs()
  }

  /** Whether any view of the process has a follower. */
  get hasAnyFollower(): boolean {
    return this.#published?.isUnused === false
  }

  /** The state that followers may see; `undefined` if there is none now. */
  shownState(): ReadState | undefined {
    const process = this.#process
    const { snapshots, status } = process
    if (status === "starting" || status === "prepared" || status === "restarting") return undefined
    if (process.image.awaitsInit) return undefined
    if (process.isAtomic) return snapshots!.isStoredInEpoch ? () => snapshots!.lastState : undefined
    if (!process.isFree) return undefined
    process.image.watchState()
    const state = Ref.getUnsafe(process.state)
    return () => state
  }

  /** Responds to a follower's request with a stream of the view's frames. */
  show(envelope: Envelope, view: StateView): void {
    const process = this.#process
    if (process.status === "closed") return envelope.answer(rejectedCall(process, "Stopped", ""))
    if (!process.type.hasState) {
      return envelope.answer(rejectedCall(process, "UnknownMessage", "it has no state that can be followed"))
    }
    const frames = openStream((onEnd) => {
      // The process may have been closed before the stream is read.
      if (process.status === "closed") return Stream.fromEffect(rejectedCall(process, "Stopped", ""))
      if (process.isAtomic && !process.snapshots!.isStoredInEpoch) {
        // The views' current values are withdrawn until this instance has stored a state, since the new follower may
        // already have seen a later state of another instance.
        this.#published?.withdraw()
        // A snapshot is requested now, because followers see only stored states, and the first snapshot would otherwise
        // be taken only after a message.
        process.snapshots?.schedule(0)
      }
      this.#published ??= new PublishedViews(
        this,
        (run) => void Effect.runForkWith(process.type.context)(run),
        process.type.enterLayerContext
      )
      return this.#published.open(view, envelope.payload as number, (leave) =>
        onEnd(() => {
          leave()
          if (!this.hasAnyFollower) process.onLastReaderLeft()
        }))
    })
    const afterCheck = (): typeof frames => {
      const check = process.status === "closed" ? undefined : process.snapshots?.checkRead()
      return check === undefined
        ? frames
        : Stream.unwrap(Effect.map(check, (isConfirmed) => isConfirmed ? frames : afterCheck()))
    }
    const checked = afterCheck()
    envelope.answer(
      Exit.succeed(view.middleware === undefined ? checked : protectView(process, envelope, view, checked))
    )
  }

  publish(): void {
    if (this.#published?.isUnused === true) this.#published = undefined
    this.#published?.publish()
  }

  /**
   * Publishes a change that was made outside a handler, for example by `run`. A handler's changes are published when it
   * ends.
   */
  stateWritten(): void {
    const { code, isAtomic, isFree } = this.#process
    if (!isAtomic && (isFree || code.isActive)) this.#published?.publishSoon()
  }

  /** Publishes the state after each message, unless the process shows only stored states. */
  handled(): void {
    if (!this.#process.isAtomic) this.publish()
  }

  end(reason: StopReason): void {
    this.#published?.end(reason)
  }
}
