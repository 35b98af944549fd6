/**
 * Shows the state of a process to its followers. That needs neither the mailbox nor the process's resources: following
 * doesn't wait for messages that are queued, doesn't wake a passive process, and doesn't keep one from becoming passive.
 *
 * With `snapshot: "eachCall"` followers see the last stored state, otherwise the one that the last message has left.
 */
import { Effect, Exit, Ref, Stream } from "effect"
import { PublishedViews, type ReadState } from "../following/publishedViews.ts"
import type { Image } from "../image/image.ts"
import type { StateView } from "../Process.ts"
import { openStream } from "../util/openStream.ts"
import { callError, type Envelope } from "./envelope.ts"
import { protectView } from "./middleware.ts"
import { Resident } from "./processCode.ts"
import type { ProcessSnapshots } from "./processSnapshots.ts"

export abstract class Followable extends Resident {
  abstract override readonly snapshots: ProcessSnapshots | undefined

  /** Whether somebody follows a view of its state. */
  get isFollowed(): boolean {
    return this.published?.isUnused === false
  }

  get isAtomic(): boolean {
    return this.snapshots?.isEachCall === true
  }

  protected get storedImage(): Image | undefined {
    return this.isAtomic ? this.snapshots!.lastImage : undefined
  }

  /** A state that is not stored is read in a turn, whose reply waits for the snapshot. */
  protected get isReadable(): boolean {
    if (!this.isAtomic) return true
    const { isStored, lastImage } = this.snapshots!
    // the state of `init` is not stored, but a next copy would begin with it, too
    if (lastImage === undefined) return !this.hasRun
    return isStored && (!this.isFree || lastImage.state === Ref.getUnsafe(this.state))
  }

  /** The state that followers may see; `undefined` if there is none now. */
  shownState(): ReadState | undefined {
    const { snapshots, status } = this
    if (status === "starting" || status === "prepared" || status === "restarting") return undefined
    if (this.isAtomic) return snapshots!.isStoredInEpoch ? () => snapshots!.lastState : undefined
    if (!this.isFree) return undefined
    const state = Ref.getUnsafe(this.state)
    return () => state
  }

  /** Whether the shown state may change without a message: by `run`, for example. */
  get changesAlone(): boolean {
    return this.isActive && !this.isAtomic
  }

  protected show(envelope: Envelope, view: StateView): void {
    if (this.status === "closed") return envelope.answer(callError(this, "Stopped", ""))
    if (!this.type.hasState) {
      return envelope.answer(callError(this, "UnknownMessage", "it has no state that can be followed"))
    }
    const frames = openStream((onEnd) => {
      // the process may have been closed before the stream is read
      if (this.status === "closed") return Stream.fromEffect(callError(this, "Stopped", ""))
      if (this.isAtomic && !this.snapshots!.isStoredInEpoch) {
        // the new reader may have seen a later state of another copy
        this.published?.withdraw()
        // the first snapshot is otherwise taken after a message
        this.snapshots?.schedule(0)
      }
      this.published ??= new PublishedViews(this, (run) => void Effect.runForkWith(this.type.context)(run))
      return this.published.open(view, envelope.payload as number, onEnd)
    })
    envelope.answer(Exit.succeed(view.middleware === undefined ? frames : protectView(this, envelope, view, frames)))
  }

  protected publish(): void {
    if (this.published?.isUnused === true) this.published = undefined
    this.published?.publish()
  }

  protected publishHandled(): void {
    if (!this.isAtomic) this.publish()
  }

  /** Called when a new state is stored. */
  stored(): void {
    if (!this.isAtomic) return
    this.publish()
    if (this.waiting > 0) this.readQueued()
  }
}
