/**
 * The followed views of one process, on the process's node. The state is encoded only when a reader is due, and once
 * for all readers. The readers are the following nodes, each of which has one stream for all of its followers.
 */
import { Effect, Exit, type Schema, Stream } from "effect"
import type { ViewFrame } from "../../model/schemas/viewFrame.ts"
import type { StateView, StopReason } from "../../Process.ts"
import { type CallCode, CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import type { EnterContext } from "../../util/effect/asyncContext.ts"
import type { OnEnd } from "../../util/effect/openStream.ts"
import { LatestValue } from "./latestValue.ts"
import { codecOf, encodeView } from "./viewCodecs.ts"

/** How many nodes and visitors may follow one view of a process. */
const MAX_READERS = 1024
/** How many readers a view with middleware may have. Each follower of such a view is a separate reader. */
const MAX_GUARDED_READERS = 65_536

/** Returns a state that followers may see. */
export type ReadState = () => unknown

interface PublishedView {
  readonly latest: LatestValue
  readers: number
}

/**
 * The delay before a change outside a handler is published. The delay doubles while the process has no state to show.
 */
const PUBLISH_DELAY_MS = 50
const MAX_PUBLISH_DELAY_MS = 1000

/** The process whose state is shown. */
interface ShownProcess {
  readonly name: string
  nowMs(): number
  /** The state that followers may see; `undefined` if there is none now. */
  shownState(): ReadState | undefined
}

/** Encodes the followed views of one process, and streams them to the nodes that follow them. */
export class PublishedViews {
  readonly #process: ShownProcess
  readonly #views = new Map<StateView, PublishedView>()
  readonly #fork: (run: Effect.Effect<void>) => void
  readonly #enterLayerContext: EnterContext
  /** Reads the state to show. This is `undefined` until the process has such a state. */
  #readState: ReadState | undefined
  /** Whether the state has been written since it was last shown. */
  #hasUnpublishedChange = false
  #isPublishScheduled = false

  constructor(process: ShownProcess, fork: (run: Effect.Effect<void>) => void, enterLayerContext: EnterContext) {
    this.#enterLayerContext = enterLayerContext
    this.#process = process
    this.#fork = fork
  }

  get isUnused(): boolean {
    return this.#views.size === 0
  }

  /** Called when the state may have changed. */
  publish(): void {
    const readState = this.#process.shownState()
    if (readState === undefined) return
    this.#readState = readState
    this.#hasUnpublishedChange = false
    for (const { latest } of this.#views.values()) latest.expire()
  }

  /** Publishes after a short delay, so that frequent changes are shown together. */
  publishSoon(): void {
    this.#hasUnpublishedChange = true
    if (this.#isPublishScheduled || this.isUnused) return
    this.#isPublishScheduled = true
    this.#fork(this.#publishAfterDelay)
  }

  /** Drops the views' current values, so that followers get nothing until the next `publish` finds a state. */
  withdraw(): void {
    this.#readState = undefined
    for (const { latest } of this.#views.values()) latest.clear()
  }

  readonly #publishAfterDelay = Effect.gen({ self: this }, function* () {
    for (
      let waitMs = PUBLISH_DELAY_MS;
      this.#hasUnpublishedChange && !this.isUnused;
      waitMs = Math.min(MAX_PUBLISH_DELAY_MS, waitMs * 2)
    ) {
      yield* Effect.sleep(waitMs)
      if (this.#hasUnpublishedChange) this.publish()
    }
    this.#isPublishScheduled = false
  })

  /**
   * Streams a view until the process closes on this node, or the reader leaves. `onEnd` registers the reader's cleanup.
   */
  open(view: StateView, everyMs: number, onEnd: OnEnd): Stream.Stream<ViewFrame, CallError> {
    const published = this.#views.get(view) ?? this.#createView(view)
    const [maxReaders, readerKind] = view.middleware === undefined
      ? [MAX_READERS, "nodes"]
      : [MAX_GUARDED_READERS, "readers"]
    if (published.readers >= maxReaders) {
      return Stream.fail(this.#error("MailboxFull", `${maxReaders} ${readerKind} follow "${view.name}" already`))
    }
    published.readers++
    onEnd(() => {
      if (--published.readers === 0 && this.#views.get(view) === published) this.#views.delete(view)
    })
    return Stream.fromPull(Effect.sync(() => published.latest.frames(everyMs)))
  }

  /** Ends the streams of all views with an error, after each has delivered the latest state. */
  end(reason: StopReason): void {
    const error = this.#error("Stopped", `the stream's process was closed (${reason}): call again`)
    for (const { latest } of this.#views.values()) latest.end(Exit.fail(error))
    this.#views.clear()
  }

  #error(code: CallCode, detail: string): CallError {
    return new CallError({ name: this.#process.name, code, detail })
  }

  #createView(view: StateView): PublishedView {
    const refresh = (): void => {
      const readState = this.#readState
      if (readState === undefined) return
      // The reader who is due first computes the value for all readers.
      const encoded = this.#enterLayerContext(() => encodeView(view, readState()))
      if (encoded._tag === "Success") return latest.set(encoded.value as Schema.Json)
      latest.end(Exit.fail(this.#error("Encoding", describe(encoded))))
      this.#views.delete(view)
    }
    const latest: LatestValue = new LatestValue({
      nowMs: () => this.#process.nowMs(),
      isJson: codecOf(view).isJson,
      refresh
    })
    const published = { latest, readers: 0 }
    this.#views.set(view, published)
    this.publish()
    return published
  }
}
