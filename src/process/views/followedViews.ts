/**
 * The views that programs of this node follow. All followers of a view of a process share one stream from its node:
 *
 * ```text
 *   the process's node                 this node
 *   publishedViews.ts --- frames --->  followedViews.ts --- values ---> each follower, at its own pace
 * ```
 *
 * The stream is reopened for each new follower, which has to see all changes that were made before it began. The stream
 * is also reopened when it ends because the process has moved or was lost. Its first frame is the whole value. All
 * followers fail if the process has ended or can't be followed, and a single follower fails if it gets no value in
 * time.
 *
 * A view with middleware has a stream for each follower, which carries that follower's headers.
 */
import { Channel, Deferred, Effect, Exit, Fiber, type Schema, Scope, Stream } from "effect"
import { RpcClient } from "effect/rpc"
import type { Callee, Following } from "../../Dispatch.ts"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { shareUnchanged } from "../../model/schemas/structuralSharing.ts"
import { applyFrame, type ViewFrame } from "../../model/schemas/viewFrame.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { errorOf } from "../../util/effect/exits.ts"
import { later } from "../../util/time/alarms.ts"
import type { AnyView } from "../../View.ts"
import { LatestValue, type ViewPull } from "./latestValue.ts"
import { codecOf } from "./viewCodecs.ts"
import { MIN_EVERY_MS, viewMessage } from "./viewMessages.ts"

/** How many followers one node may have. */
const MAX_FOLLOWERS = 65_536
/** Delay before a stream is opened again; it doubles with each failure. */
const RETRY_MS = 50
const RETRY_MS_MAX = 1000
/** A process counts as unreachable if its stream isn't open again after this long. A move takes less time. */
const UNREACHABLE_AFTER_MS = 2000

export interface FollowingParts {
  readonly nowMs: () => number
  readonly fork: (run: Effect.Effect<void>) => Fiber.Fiber<void>
  /** Returns the registered name of the process with this name or alias, if this node knows where the process runs. */
  readonly resolve: (sworm: string, name: string) => string | undefined
  /** Returns the id of the node on which a process runs, if this node knows it. */
  readonly holderOf: (sworm: string, name: string) => string | undefined
  /** Returns the error for a new follower if this node is short of memory. */
  readonly rejectsStream: (name: string) => CallError | undefined
  /** Calls the process for a stream of frames. */
  readonly open: (callee: Callee, message: Message, everyMs: number) => Effect.Effect<unknown, unknown>
}

type AddFollower<A> = (followed: FollowedView) => ViewPull<A>

/** Manages the views that the programs of this node follow, and shares one stream among the followers of each view. */
export class FollowedViews {
  readonly #parts: FollowingParts
  readonly #views = new Map<AnyView, Map<string, FollowedView>>()
  /** The followed views that have middleware. Each follower of such a view has its own stream. */
  readonly #unsharedViews = new Set<FollowedView>()
  #followerCount = 0
  #isClosed = false

  constructor(parts: FollowingParts) {
    this.#parts = parts
  }

  follow(callee: Callee, view: AnyView, everyMs: number): Following {
    const intervalMs = Math.max(MIN_EVERY_MS, everyMs)
    // A follower keeps every operator of its stream in memory, so the stream is a single channel.
    const read = <A>(addFollower: AddFollower<A>): Stream.Stream<A, CallError> =>
      Stream.fromChannel(
        Channel.fromTransformBracket((_upstream, _outer, scope) =>
          Effect.uninterruptible(Effect.suspend(() => {
            const rejection = this.#rejectionOf(callee.name)
            if (rejection !== undefined) return Effect.fail(rejection)
            const followed = this.#findOrCreate(callee, view)
            this.#followerCount++
            const leave = (): Effect.Effect<void> => Effect.sync(() => this.#leave(followed))
            const pull = followed.join(callee, intervalMs, addFollower)
            return Effect.as(Scope.addFinalizerExit(scope, leave), pull)
          }))
        )
      )
    return {
      values: read((followed) => followed.values(intervalMs)),
      frames: read((followed) => followed.latest.frames(intervalMs)),
      framesWhileReachable: read((followed) => followed.latest.frames(intervalMs, true))
    }
  }

  #rejectionOf(name: string): CallError | undefined {
    if (this.#isClosed) return nodeLeftError(name)
    if (this.#followerCount < MAX_FOLLOWERS) return this.#parts.rejectsStream(name)
    return new CallError({
      name,
      code: "MailboxFull",
      detail: `this node has ${MAX_FOLLOWERS} followers already`,
      mayHaveRun: false
    })
  }

  #findOrCreate(callee: Callee, view: AnyView): FollowedView {
    if (view.middleware !== undefined) {
      const headers = Fiber.getCurrent()!.getRef(RpcClient.CurrentHeaders)
      const unsharedView = new FollowedView(this.#parts, { ...callee, headers }, view)
      this.#unsharedViews.add(unsharedView)
      return unsharedView
    }
    const key = keyOf(callee.sworm, callee.name)
    this.#views.get(view)?.get(key)?.endIfAliasRemoved()
    let processes = this.#views.get(view)
    if (processes === undefined) this.#views.set(view, processes = new Map())
    let followed = processes.get(key)
    if (followed === undefined || followed.hasEnded) {
      processes.set(key, followed = new FollowedView(this.#parts, callee, view))
    }
    return followed
  }

  #leave(followed: FollowedView): void {
    this.#followerCount--
    if (!followed.leave() || this.#unsharedViews.delete(followed)) return
    const { callee, view } = followed
    const processes = this.#views.get(view)
    const key = keyOf(callee.sworm, callee.name)
    if (processes?.get(key) === followed) processes.delete(key)
    if (processes?.size === 0) this.#views.delete(view)
  }

  *#allViews(): Generator<FollowedView> {
    yield* this.#unsharedViews
    for (const processes of this.#views.values()) yield* processes.values()
  }

  /**
   * Called when the connection to a node has ended. That node may have been silent for many seconds already, so the
   * followers of its processes are told immediately that they may be missing changes.
   */
  disconnected(node: string): void {
    for (const followed of this.#allViews()) if (followed.holder === node) followed.noteGap()
  }

  /** Called when the node leaves. */
  close(): void {
    this.#isClosed = true
    for (const followed of this.#allViews()) followed.end(nodeLeftError(followed.callee.name))
  }
}

const nodeLeftError = (name: string): CallError =>
  new CallError({ name, code: "Stopped", detail: "this node has left the cluster" })

/** One view of one process that this node follows, with the stream from the process's node and the latest value. */
class FollowedView {
  readonly callee: Callee
  readonly view: AnyView
  readonly #parts: FollowingParts
  readonly latest: LatestValue
  /** The node from which the open stream comes. */
  holder: string | undefined
  /**
   * The fiber that tells the followers, after a delay, that the process is unreachable. It runs from the end of a
   * stream until the first frame of the next stream.
   */
  #gapTimer: Fiber.Fiber<void> | undefined
  #followerCount = 0
  /** The shortest interval between values that any follower has requested. */
  #everyMs = Infinity
  #fiber: Fiber.Fiber<void> | undefined
  /** While a stream is being opened, this `Deferred` waits for its first frame. */
  #opening: Deferred.Deferred<void, CallError> | undefined
  /**
   * This `Deferred` waits for the first frame of the stream after `#opening`, for the followers that have joined in the
   * meantime.
   */
  #nextOpening: Deferred.Deferred<void, CallError> | undefined
  #hasEnded = false
  /** The registered name of the process that is followed; the callee may be an alias. */
  #registeredName: string | undefined
  /** Why the last stream ended. */
  #lastError: CallError | undefined
  /** The latest value that was decoded, for all followers. */
  #lastDecoded: { readonly from: Schema.Json; readonly exit: Exit.Exit<unknown, CallError> } | undefined

  constructor(parts: FollowingParts, callee: Callee, view: AnyView) {
    this.callee = callee
    this.view = view
    this.#parts = parts
    this.latest = new LatestValue({ nowMs: parts.nowMs, isJson: codecOf(view).isJson })
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /**
   * Adds a follower. The follower gets its values from a newly opened stream, and fails if no value arrives in time.
   */
  join<A>({ name, timeoutMs }: Callee, everyMs: number, addFollower: AddFollower<A>): ViewPull<A> {
    this.#followerCount++
    this.#everyMs = Math.min(this.#everyMs, everyMs)
    const orElse = (): Effect.Effect<never, CallError> => {
      const suffix = this.#lastError === undefined ? "" : `: ${this.#lastError.detail}`
      return Effect.fail(new CallError({ name, code: "Timeout", detail: `no value within ${timeoutMs} ms${suffix}` }))
    }
    const firstFrame = Effect.timeoutOrElse(Deferred.await(this.#open()), { duration: timeoutMs, orElse })
    let pull: ViewPull<A> = Effect.flatMap(firstFrame, () => pull = addFollower(this))
    return Effect.suspend(() => pull)
  }

  /** Opens the stream again. Followers that join while it is being opened share the next one. */
  #open(): Deferred.Deferred<void, CallError> {
    if (this.#opening !== undefined) return this.#nextOpening ??= Deferred.makeUnsafe()
    const opening = this.#opening = Deferred.makeUnsafe<void, CallError>()
    this.#restartStream()
    return opening
  }

  noteGap(): void {
    this.latest.noteGap(
      new CallError({ name: this.callee.name, code: "Timeout", detail: "its process is unreachable" })
    )
  }

  /** Called when the open stream ends, or is replaced. */
  #expectStream(): void {
    this.holder = undefined
    if (this.latest.value !== undefined) {
      this.#gapTimer ??= this.#parts.fork(later(UNREACHABLE_AFTER_MS, () => this.noteGap()))
    }
  }

  #restartStream(): void {
    this.#expectStream()
    this.#fiber?.interruptUnsafe()
    this.#fiber = this.#parts.fork(this.#readFrames)
  }

  /** Called with the first frame of a stream. */
  #onFirstFrame(opening: Deferred.Deferred<void, CallError>): void {
    this.#opening = this.#nextOpening
    this.#nextOpening = undefined
    Deferred.doneUnsafe(opening, Exit.void)
    if (this.#opening !== undefined) this.#restartStream()
  }

  /** Removes a follower, and returns `true` if it was the last follower. */
  leave(): boolean {
    if (--this.#followerCount > 0) return false
    this.#hasEnded = true
    this.#fiber?.interruptUnsafe()
    return true
  }

  end(error: CallError): void {
    this.#hasEnded = true
    this.latest.end(Exit.fail(error))
    for (const opening of [this.#opening, this.#nextOpening]) {
      if (opening !== undefined) Deferred.doneUnsafe(opening, Exit.fail(error))
    }
    this.#fiber?.interruptUnsafe()
  }

  /**
   * Ends the view if its alias no longer belongs to the followed process, so that followers see neither that process
   * nor the alias's next owner.
   */
  endIfAliasRemoved(): void {
    const { name, sworm } = this.callee
    const currentName = this.#parts.resolve(sworm, name)
    const originalName = this.#registeredName ??= currentName
    if (originalName === undefined || originalName === currentName) return
    // The view continues if neither the alias nor the process's own name resolves. That also happens during a failover
    // or after a deletion, so it doesn't prove that the alias was removed.
    if (currentName === undefined && this.#parts.resolve(sworm, originalName) === undefined) return
    this.end(new CallError({ name, code: "NotRegistered", detail: "the alias was removed from its process" }))
  }

  values(everyMs: number): ViewPull<unknown> {
    return this.latest.read(everyMs, (value) => this.#decode(value))
  }

  #decode(value: Schema.Json): Exit.Exit<unknown, CallError> {
    if (this.#lastDecoded?.from === value) return this.#lastDecoded.exit
    const decoded = codecOf(this.view).decode(value)
    const before = this.#lastDecoded?.exit
    const exit = decoded._tag === "Success"
      ? Exit.succeed(shareUnchanged(before?._tag === "Success" ? before.value : undefined, decoded.value))
      : Exit.fail(new CallError({ name: this.callee.name, code: "Encoding", detail: describe(decoded) }))
    this.#lastDecoded = { from: value, exit }
    return exit
  }

  readonly #readFrames: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    const { callee, view } = this
    const message = viewMessage(view.type.name, view)
    let failures = 0
    while (true) {
      const openStream = this.#parts.open(callee, message, this.#everyMs) as Effect.Effect<
        Stream.Stream<ViewFrame, unknown>
      >
      const onFrame = (frame: ViewFrame): Effect.Effect<void> =>
        Effect.sync(() => {
          this.endIfAliasRemoved()
          if (this.#hasEnded) return
          failures = 0
          this.#lastError = undefined
          this.#gapTimer?.interruptUnsafe()
          this.#gapTimer = undefined
          this.holder ??= this.#parts.holderOf(callee.sworm, callee.name)
          this.#applyToLatest(frame)
          if (this.#opening !== undefined) this.#onFirstFrame(this.#opening)
        })
      const exit = yield* Effect.exit(Stream.runForEach(Stream.unwrap(openStream), onFrame))
      const middlewareError = this.#middlewareErrorOf(exit)
      if (middlewareError !== undefined) return this.end(middlewareError.error as CallError)
      const error = this.#errorOf(exit)
      if (this.#isPermanentError(error)) {
        // If the process has been deleted, followers get the reason why it stopped, like the readers of its other
        // streams.
        const isGone = error.code === "NotRegistered" && this.#lastError?.code === "Stopped"
        return this.end(isGone ? this.#lastError! : error)
      }
      this.#lastError = error
      this.#expectStream()
      if (failures > 0) yield* Effect.sleep(Math.min(RETRY_MS_MAX, RETRY_MS * 2 ** (failures - 1)))
      failures++
    }
  })

  #applyToLatest(frame: ViewFrame): void {
    const latest = this.latest
    // A stream that was opened again begins with the whole value, which may be the same.
    if ("all" in frame) latest.set(frame.all)
    else if (frame.patch.length > 0) latest.advance(applyFrame(latest.value, frame), frame)
  }

  /** The error of the view's middleware, if that has ended the stream. */
  #middlewareErrorOf(exit: Exit.Exit<unknown, unknown>): { readonly error: unknown } | undefined {
    const reason = exit._tag === "Failure" && this.view.middleware !== undefined ? exit.cause.reasons[0] : undefined
    return reason?._tag === "Fail" && !(reason.error instanceof CallError) ? reason : undefined
  }

  #errorOf(exit: Exit.Exit<unknown, unknown>): CallError {
    const { name } = this.callee
    const error = errorOf(exit)
    return error instanceof CallError ? error : new CallError({ name, code: "Crashed", detail: describe(exit) })
  }

  /** Whether a retry can't fix the error, so that all followers must fail. */
  #isPermanentError({ code }: CallError): boolean {
    return code === "NotRegistered" || code === "UnknownMessage" || code === "Forbidden" || code === "Encoding" ||
      ((code === "MailboxFull" || code === "Overloaded") && this.latest.value === undefined)
  }
}
