/**
 * The views of one process that are followed, at the process's node. The state is encoded when a reader is due, and once
 * for all of them. Readers are the nodes that follow; each has one stream for all of its own followers.
 */
import { Effect, Exit, type Schema, Stream } from "effect"
import type { StateView, StopReason } from "../../Process.ts"
import { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import type { OnEnd } from "../../util/openStream.ts"
import type { ViewFrame } from "../../model/schemas/viewFrame.ts"
import { LatestValue } from "./latestValue.ts"
import { codecOf, encodeView } from "./viewCodecs.ts"

/** How many nodes and visitors may follow one view of a process. */
const MAX_READERS = 1024
/** The same for a view with middleware, whose readers are single followers. */
const MAX_GUARDED_READERS = 65_536

/** Returns a state that followers may see. */
export type ReadState = () => unknown

interface PublishedView {
  readonly latest: LatestValue
  readers: number
}

/** The delay with which a change that no message has made is shown. It doubles while the process has no state to show. */
const LOOK_MS = 50
const LOOK_MS_MAX = 1000

/** The process whose state is shown. */
interface ShownProcess {
  readonly name: string
  nowMs(): number
  /** The state that followers may see; `undefined` if there is none now. */
  shownState(): ReadState | undefined
}

export class PublishedViews {
  readonly #process: ShownProcess
  readonly #views = new Map<StateView, PublishedView>()
  readonly #fork: (run: Effect.Effect<void>) => void
  /** `undefined` until the process has a state to show. */
  #read: ReadState | undefined
  /** Whether the state has been written since it was last shown. */
  #isBehind = false
  #isLooking = false

  constructor(process: ShownProcess, fork: (run: Effect.Effect<void>) => void) {
    this.#process = process
    this.#fork = fork
  }

  get isUnused(): boolean {
    return this.#views.size === 0
  }

  /** Called when the state may have changed. */
  publish(): void {
    const read = this.#process.shownState()
    if (read === undefined) return
    this.#read = read
    this.#isBehind = false
    for (const { latest } of this.#views.values()) latest.expire()
  }

  /** Publishes after a short delay, so that frequent changes are shown together. */
  publishSoon(): void {
    this.#isBehind = true
    if (this.#isLooking || this.isUnused) return
    this.#isLooking = true
    this.#fork(this.#look)
  }

  /** Shows nothing until the next `publish` finds a state. */
  withdraw(): void {
    this.#read = undefined
    for (const { latest } of this.#views.values()) latest.clear()
  }

  readonly #look = Effect.gen({ self: this }, function* () {
    for (let waitMs = LOOK_MS; this.#isBehind && !this.isUnused; waitMs = Math.min(LOOK_MS_MAX, waitMs * 2)) {
      yield* Effect.sleep(waitMs)
      if (this.#isBehind) this.publish()
    }
    this.#isLooking = false
  })

  /** Reads a view until the process ends here, or the reader does: `onEnd` takes what is due then. */
  open(view: StateView, everyMs: number, onEnd: OnEnd): Stream.Stream<ViewFrame, CallError> {
    const published = this.#views.get(view) ?? this.#make(view)
    const [max, who] = view.middleware === undefined ? [MAX_READERS, "nodes"] : [MAX_GUARDED_READERS, "readers"]
    if (published.readers >= max) {
      return Stream.fail(this.#error("MailboxFull", `${max} ${who} follow "${view.name}" already`))
    }
    published.readers++
    onEnd(() => {
      if (--published.readers === 0 && this.#views.get(view) === published) this.#views.delete(view)
    })
    return Stream.fromPull(Effect.sync(() => published.latest.frames(everyMs)))
  }

  /** Ends all streams, after the latest state. */
  end(reason: StopReason): void {
    const error = this.#error("Stopped", `the stream's process was closed (${reason}): call again`)
    for (const { latest } of this.#views.values()) latest.end(Exit.fail(error))
    this.#views.clear()
  }

  #error(reason: CallError["reason"], detail: string): CallError {
    return new CallError({ name: this.#process.name, reason, detail })
  }

  #make(view: StateView): PublishedView {
    const refresh = (): void => {
      if (this.#read === undefined) return
      const encoded = encodeView(view, this.#read())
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
