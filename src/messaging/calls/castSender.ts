/** The sender's side of casts. A local process receives a cast directly, and another node receives a numbered frame. */
import { Deferred, Effect, type Exit } from "effect"
import type { Publication } from "../../Dispatch.ts"
import { type CallingProcess, CurrentProcess, isInHook } from "../../process/currentProcess.ts"
import { isOpen } from "../../process/lifecycle/status.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { NO_CHAIN } from "../../process/messages/envelope.ts"
import { type CastNumber, CastNumbers } from "../../protocol/rules/casts.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { type Forwarded, MAX_HOPS, type Numbered } from "../../protocol/wire/callFrames.ts"
import type { CallError } from "../../SwormError.ts"
import type { Caller } from "./caller.ts"
import { CastQueues, type CastRoute } from "./castQueues.ts"
import type { CastReceiver } from "./castReceiver.ts"
import type { ConnectedNodes } from "./connectedNodes.ts"
import type { DroppedCasts } from "./droppedCasts.ts"
import type { Location } from "./locator.ts"
import { type CallOrCast, encodePayload } from "./payloads.ts"
import type { RoutingParts } from "./routingParts.ts"

const SENT = Effect.succeed(true)
const UNSENT = Effect.succeed(false)

/**
 * The maximum number of casts that may wait in the background for one process to start. If that process is local and
 * has a larger `mailboxCapacity`, its capacity is the limit for casts from lifecycle hooks.
 */
const MAX_QUEUED = 1000
/**
 * How long `publish` waits for a member that has no queued casts yet. Most moves are shorter, so that the cast has
 * usually been sent when `publish` returns.
 */
const PUBLISH_WAIT_MS = 250
/** How long a full queue may hold up `publish` while the member's node is not connected. A new connection takes less. */
const CONNECT_WAIT_MS = 1000
/**
 * How long a cast in a lifecycle hook waits for a receiver on another node to start, before the cast continues in the
 * background. This node can't tell whether the receiver is itself waiting for that hook.
 */
const REMOTE_WAIT_MS = 250
/**
 * How long a cast in a lifecycle hook waits for a local receiver to start, if that receiver is not blocked in a cast
 * itself. The limit is longer than `REMOTE_WAIT_MS`, since such a receiver is more likely slow than deadlocked.
 */
export const LOCAL_WAIT_MS = 2500

const describeUnreachable = (section: SectionId): string => `"${nodeOf(section)}" can't be reached`

const describeFullQueue = (size: number): string => `${size} casts are already waiting for its process to start`

/** A cast, as its sender makes it. */
interface OutgoingCast extends CallOrCast {
  readonly sworm: string
  readonly name: string
  readonly publication: Publication | undefined
}

interface EncodedCast {
  readonly outgoing: OutgoingCast
  readonly encoded: unknown
}

export interface CastSenderParts extends RoutingParts {
  readonly fork: (effect: Effect.Effect<void>) => void
  readonly drops: DroppedCasts
  readonly connections: ConnectedNodes
  readonly caller: Pick<Caller, "awaitChange">
  /** Receives this node's own numbered casts, if their process is here. */
  readonly receiver: CastReceiver
}

/** Sends this node's casts, and holds them back while their receiver is starting or moving. */
export class CastSender {
  readonly #parts: CastSenderParts
  readonly numbers: CastNumbers = new CastNumbers()
  readonly queues: CastQueues<EncodedCast>
  /** The processes whose hooks have had to wait in a cast. */
  readonly #processesCastingInHooks = new WeakSet<object>()

  constructor(parts: CastSenderParts) {
    this.#parts = parts
    this.queues = new CastQueues({
      ...parts,
      routeTo: (sworm, name, location) => this.#routeTo(sworm, name, location, true),
      drop: ({ outgoing }, why) => this.#drop(outgoing, why)
    })
  }

  /** Sends a cast. The cast is sent synchronously if the process's node is known, which is nearly always the case. */
  cast(outgoing: OutgoingCast, timeoutMs: number): Effect.Effect<boolean, CallError> {
    return Effect.suspend((): Effect.Effect<boolean, CallError> => {
      const encoded = encodePayload(outgoing.name, outgoing, this.#parts.transport.maxFrameBytes)
      if (encoded._tag === "Failure") return encoded
      const cast = { outgoing, encoded: encoded.value }
      const known = this.#parts.directory.find(outgoing.sworm, outgoing.name)
      const isSent = timeoutMs <= 0 ? undefined : this.#send(known, cast)
      if (isSent !== undefined) return isSent ? SENT : UNSENT
      const deadline = this.#parts.nowMs() + timeoutMs
      return Effect.flatMap(
        CurrentProcess,
        (from) =>
          outgoing.publication === undefined || isInHook(from)
            ? this.#sendWhenLocated(cast, deadline, from)
            : this.#queueForMember(cast, outgoing.publication, deadline, from)
      )
    })
  }

  /** Sends a cast to the known holder, after any queued casts. Returns `undefined` if no holder can receive it now. */
  #send(location: Location | undefined, cast: EncodedCast): boolean | undefined {
    const { name, publication, sworm } = cast.outgoing
    this.queues.flush(sworm, name, location)
    const needsConnection = publication !== undefined || (this.queues.statusOf(sworm, name)?.casts.size ?? 0) > 0
    return this.#routeTo(sworm, name, location, needsConnection)?.(cast)
  }

  /**
   * Returns the route to the holder, if there is one. With `needsConnection`, a node that is not connected offers no route:
   * the claims of a killed node remain until its failover, and the casts of `publish` wait for that instead of being lost.
   */
  #routeTo(
    sworm: string,
    name: string,
    location: Location | undefined,
    needsConnection: boolean
  ): CastRoute<EncodedCast> | undefined {
    const { connections, node, nowMs, processes } = this.#parts
    const process = processes.getProcessOrAdopted(sworm, location?.name ?? name)
    const isHere = process !== undefined && isOpen(process)
    if (!isHere && location?.isAdopted === true) return () => false
    if (!isHere && (location === undefined || location.section === node.section)) return undefined
    if (!isHere && needsConnection && !connections.checkOrDial(location!.section)) return undefined
    return ({ encoded, outgoing }) => {
      const now = nowMs()
      if (outgoing.publication !== undefined) outgoing.publication.lastSentMs = now
      if (!isHere) return this.#sendToNode(sworm, location!, outgoing, encoded, now)
      this.#deliverLocally(process, outgoing, encoded, now)
      return true
    }
  }

  readonly #sendWhenLocated = Effect.fnUntraced({ self: this }, function* (
    this: CastSender,
    cast: EncodedCast,
    deadline: number,
    from: CallingProcess | undefined
  ): Effect.fn.Return<boolean> {
    const { name, sworm } = cast.outgoing
    const { caller, directory, nowMs, processes } = this.#parts
    let failedLookups = 0
    if (isInHook(from)) this.#processesCastingInHooks.add(from)
    for (const sinceMs = nowMs(); nowMs() < deadline;) {
      const known = directory.find(sworm, name)
      const isSent = this.#send(known, cast)
      if (isSent !== undefined) return isSent
      const location = known ?? (yield* directory.locate(sworm, name))
      if (location === undefined) return false
      const isSentAfterLookup = location === "moving" ? undefined : this.#send(location, cast)
      if (isSentAfterLookup !== undefined) return isSentAfterLookup
      // A cast from a lifecycle hook continues in the background if waiting longer could cause a deadlock. The hooks of
      // a closed process don't defer their casts after a delay: that process blocks no other start, and its node may
      // stop right after the hooks.
      const localReceiver = processes.get(sworm, known?.name ?? name)
      const waitMs = this.queues.statusOf(sworm, name) !== undefined
        ? 0
        : Math.min(localReceiver === undefined ? REMOTE_WAIT_MS : LOCAL_WAIT_MS, (deadline - sinceMs) / 2)
      const isLate = from?.status !== "closed" && nowMs() - sinceMs >= waitMs
      const mayDeadlock = isLate ||
        (localReceiver === undefined ? name === from?.name : this.#processesCastingInHooks.has(localReceiver))
      if (isInHook(from) && mayDeadlock) return this.#queueFromHook(cast, deadline + from.options.startTimeoutMs)
      yield* caller.awaitChange(sworm, name, failedLookups++)
    }
    return this.#drop(cast.outgoing)
  })

  /** Queues a cast from a lifecycle hook, since the cast's receiver may be waiting for that hook to finish. */
  #queueFromHook(cast: EncodedCast, deadline: number): boolean {
    const { name, sworm } = cast.outgoing
    const size = this.queues.statusOf(sworm, name)?.casts.size ?? 0
    const capacity = this.#parts.processes.get(sworm, name)?.options.mailboxCapacity ?? 0
    if (size >= Math.max(MAX_QUEUED, capacity)) return this.#drop(cast.outgoing, describeFullQueue(size))
    this.queues.add(sworm, name, { cast, overdueMs: deadline, deadlineMs: () => deadline })
    return true
  }

  /**
   * Queues a cast of `publish`, so that one absent member doesn't hold up its group. A full queue makes the publisher
   * wait, unless the member is overdue or its node stays unreachable.
   */
  readonly #queueForMember = Effect.fnUntraced({ self: this }, function* (
    this: CastSender,
    cast: EncodedCast,
    publication: Publication,
    callDeadline: number,
    publisher: CallingProcess | undefined
  ): Effect.fn.Return<boolean> {
    const { name, sworm } = cast.outgoing
    const { caller, connections, directory, node, nowMs } = this.#parts
    const sinceMs = nowMs()
    const deadlineMs = (): number =>
      Math.max(callDeadline, Math.max(sinceMs, publication.lastSentMs) + publication.wakeTimeoutMs)
    // The queued casts of all nodes arrive together, and must leave room in the mailbox for other messages.
    const capacity = directory.mailboxCapacityOf?.(sworm, name) ?? publication.mailboxCapacity
    const limit = Math.min(MAX_QUEUED, Math.floor(capacity / (1 + (directory.nodeCount?.() ?? 1))))
    for (let failedLookups = 0;; failedLookups++) {
      const queue = this.queues.statusOf(sworm, name)
      const holder = directory.find(sworm, name)?.section ?? node.section
      if (queue === undefined || queue.casts.size < Math.max(1, limit)) {
        const outcome = Deferred.makeUnsafe<boolean>()
        this.queues.add(sworm, name, { cast, overdueMs: callDeadline, deadlineMs, publisher, outcome })
        // A lost node may have thousands of members, and a wait for each would stall the publisher until the failover.
        if (queue !== undefined || connections.isLost(holder)) return true
        return yield* Effect.timeoutOrElse(Deferred.await(outcome), { duration: PUBLISH_WAIT_MS, orElse: () => SENT })
      }
      if (queue.isOverdue || nowMs() >= callDeadline) {
        return this.#drop(cast.outgoing, describeFullQueue(queue.casts.size))
      }
      if (holder !== node.section && !connections.checkOrDial(holder) && nowMs() >= queue.sinceMs + CONNECT_WAIT_MS) {
        return this.#drop(cast.outgoing, describeUnreachable(holder))
      }
      yield* Effect.onInterrupt(
        caller.awaitChange(sworm, name, failedLookups),
        () => Effect.sync(() => this.#drop(cast.outgoing, "publish was interrupted"))
      )
      const isSent = this.#send(directory.find(sworm, name), cast)
      if (isSent !== undefined) return isSent
    }
  })

  #drop({ message, name, sworm }: OutgoingCast, cause?: string): false {
    const { directory, drops, node } = this.#parts
    const holder = directory.find(sworm, name)?.section
    const why = cause ?? directory.lookupError?.(sworm, name) ?? directory.whyNot?.(sworm, name) ??
      (holder === undefined || holder === node.section
        ? "no node ran its process in time"
        : describeUnreachable(holder))
    drops.add(sworm, name, message.tag, why)
    return false
  }

  #deliverLocally(process: LocalProcess, outgoing: OutgoingCast, encoded: unknown, now: number): void {
    const { headers, message, payload, span } = outgoing
    const { nowMs, receiver } = this.#parts
    const { name, sworm } = process
    // The cast is numbered if earlier casts may still arrive from another node, so that those casts are handled first.
    const cast = this.numbers.nextLocal(sworm, name, now)
    if (cast !== undefined) return receiver.arrive(process, this.#toNumberedCast(outgoing, encoded, cast))
    // A local cast can't overtake anything, so it gets a number only if it is forwarded.
    const forward = (): Forwarded => this.#toNumberedCast(outgoing, encoded, this.numbers.next(sworm, name, nowMs()))
    process.receive({
      message,
      payload,
      from: undefined,
      chain: NO_CHAIN,
      span,
      headers,
      expectsResponse: false,
      isDirect: true,
      answer: (exit: Exit.Exit<unknown, unknown>) => receiver.onOutcome(process, message.tag, exit, forward),
      forward
    })
  }

  #sendToNode(sworm: string, location: Location, outgoing: OutgoingCast, encoded: unknown, now: number): boolean {
    const { name, section } = location
    const cast = this.numbers.next(sworm, name, now, location.continuity)
    const forwarded = this.#toNumberedCast(outgoing, encoded, cast)
    if (this.#parts.receiver.send(nodeOf(section), MAX_HOPS, sworm, name, forwarded)) return true
    this.numbers.releaseLast(sworm, name)
    this.#parts.drops.add(sworm, name, outgoing.message.tag, describeUnreachable(section))
    return false
  }

  #toNumberedCast(
    { headers, message: { tag, type }, span }: OutgoingCast,
    payload: unknown,
    cast: CastNumber
  ): Numbered {
    return { caller: this.#parts.node.section, seq: undefined, type, tag, payload, deadlineMs: 0, cast, span, headers }
  }
}
