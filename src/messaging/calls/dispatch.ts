/** Creates the message routing of one node, and the operations on it that moves and failover need. */
import { Clock, type Context, Effect, Exit, Fiber, type Scope, Stream, type Tracer } from "effect"
import { type Callee, DEFAULT_TIMEOUT_MS, type Dispatch, type EnsuredCallee } from "../../Dispatch.ts"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { type CallingProcess, CurrentProcess } from "../../process/currentProcess.ts"
import type { LoadMonitor } from "../../process/load/loadMonitor.ts"
import { borrowSpan, inSenderSpan, isTraced } from "../../process/load/tracing.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { LocalProcesses } from "../../process/localProcesses.ts"
import { NO_CHAIN } from "../../process/messages/envelope.ts"
import { isUndeliveredCallError, notRun } from "../../process/messages/notRunErrors.ts"
import { outputGate } from "../../process/messages/outputGate.ts"
import { countCall, turnCountingCall } from "../../process/messages/unrepeatableCalls.ts"
import type { Turn } from "../../process/state/processImage.ts"
import { FollowedViews } from "../../process/views/followedViews.ts"
import { nodeOf, sectionId } from "../../protocol/rules/ids.ts"
import { Channel } from "../../protocol/wire/wire.ts"
import type { CallError } from "../../SwormError.ts"
import type { Peer, Transport } from "../../Transport.ts"
import { beginEagerly, immediate } from "../../util/effect/effectInternals.ts"
import { isSuccessExit } from "../../util/effect/exits.ts"
import { forkInScope } from "../../util/effect/forkInScope.ts"
import { throttledWarnings } from "../../util/log.ts"
import { afterForDeadlines, later } from "../../util/time/alarms.ts"
import { monotonicMs } from "../../util/time/clocks.ts"
import { cleanupIntervalMs, makeTicker } from "../../util/time/ticker.ts"
import { makeConnectionRejecter } from "../transport/visitorRejections.ts"
import { Caller } from "./caller.ts"
import { type CallObserver, makeCallObservation, OnStreamAdmitted, TracesLocalCalls } from "./callObservation.ts"
import { callWithEnsure, unlessKeyIsSpent } from "./callWithEnsure.ts"
import { CastSender } from "./castSender.ts"
import type { ClosingSworms } from "./closingSworms.ts"
import { ConnectedNodes } from "./connectedNodes.ts"
import type { CallDelivery } from "./delivery.ts"
import { DroppedCasts, type OnDropped } from "./droppedCasts.ts"
import { currentHeaders } from "./headers.ts"
import { LocalMessages, withLocalMessageChecks } from "./localMessageChecks.ts"
import type { Locator } from "./locator.ts"
import { makePayload } from "./payloads.ts"
import { CallReceiver } from "./receiver.ts"
import { RecentCasts } from "./recentCasts.ts"
import type { RoutingParts } from "./routingParts.ts"
import { SendableChecks } from "./sendableChecks.ts"

/** Operations of the engine on messages, for moves and failover. */
export interface LocalDispatch extends Dispatch {
  /** Delivers messages that came with a move, before those that arrived here directly. */
  readonly adopt: CallDelivery["adopt"]
  /** The table of remembered responses to calls. A process's responses move with the process to its next node. */
  readonly calls: CallDelivery["calls"]
  readonly callersWithSameSchemas: CallDelivery["callersWithSameSchemas"]
  /** How far each process has handled the casts of each sender. This progress moves with the process. */
  readonly casts: Pick<CallDelivery["casts"], "progress" | "mergeDedup" | "markRestored" | "takeOutOfOrder">
  /** The casts of this node that wait for their receivers to start. */
  readonly castQueues: Pick<CastSender["queues"], "awaitReceivers" | "hasCastsOf" | "published" | "statusOf">
  /**
   * Takes over the responses that another instance of a process has given, so that retried calls get those responses.
   */
  readonly mergeDedup: CallDelivery["mergeDedup"]
  /** Sets or removes the observer of calls that this node makes. */
  readonly observe: (observer: CallObserver | undefined) => void
  /** Numbers of calls, casts and streams that are in flight or remembered. */
  readonly countInFlight: () => { readonly calls: number; readonly casts: number; readonly streams: number }
}

/** How long a lost connection may take to come back before its streams fail. */
const RECONNECT_MS = 3000
export const MAINTENANCE_INTERVAL_MS = 250

/** Creates the routing over a transport. */
export const make = Effect.fnUntraced(function* (
  node: RoutingParts["node"],
  transport: Transport,
  processes: LocalProcesses,
  loadMonitor: LoadMonitor,
  directory: Locator,
  closing: ClosingSworms,
  isAlone: () => boolean = () => false,
  onDropped: OnDropped = () => {},
  timeoutMs: number = DEFAULT_TIMEOUT_MS
): Effect.fn.Return<LocalDispatch, never, Scope.Scope> {
  const clock = yield* Clock.Clock
  const nowMs = monotonicMs(clock)
  const context = yield* Effect.context<never>()
  const after = yield* afterForDeadlines
  const parts = { node, transport, processes, loadMonitor, directory, nowMs, after }
  const caller: Caller = new Caller({
    ...parts,
    startedMs: clock.currentTimeMillisUnsafe(),
    flushCasts: (sworm, name, location) => castSender.queues.flush(sworm, name, location)
  }, () => receiver)
  const fork = Effect.runForkWith(context)
  const forkScoped = yield* forkInScope
  const warn = throttledWarnings(nowMs, forkScoped)
  const drops = new DroppedCasts(node.id, forkScoped, onDropped)
  yield* Effect.addFinalizer(() => drops.flush)
  const refuse = makeConnectionRejecter(nowMs, forkScoped)
  const recentCasts = new RecentCasts({
    nowMs,
    lastCallSeq: () => caller.lastSeq,
    directory,
    silenceTimeoutMs: transport.silenceTimeoutMs,
    warn: (text) => warn("possibly lost casts", text)
  })
  const receiverParts = { ...parts, drops, recentCasts, fork: forkScoped, caller, forkStream: fork, warn, refuse }
  const receiver = new CallReceiver(receiverParts)
  const { delivery } = receiver
  const connections = new ConnectedNodes(transport, nowMs)
  const castSender: CastSender = new CastSender({
    ...parts,
    caller,
    connections,
    drops,
    fork: forkScoped,
    receiver: delivery.casts
  })

  const rejectsStream = (name: string): CallError | undefined => loadMonitor.rejectsStream(name)
  const views = new FollowedViews({
    nowMs,
    rejectsStream,
    fork,
    resolve: (sworm, name) => directory.find(sworm, name)?.name,
    holderOf: (sworm, name) => {
      const location = directory.find(sworm, name)
      return location && nodeOf(location.section)
    },
    open: (callee, message, everyMs) =>
      Effect.suspend(() => {
        const localProcess = processes.getProcessOrAdopted(callee.sworm, callee.name)
        return caller.call(callee, localProcess, message, everyMs, undefined, NO_CHAIN)
      })
  })

  const stopReceiving = transport.receive(Channel.call, (from, body) => {
    recentCasts.onFrame(from.id)
    receiver.receive(from, body)
  })
  // The peers whose connection has ended. Calls to them are retried immediately, but streams continue if a new
  // connection opens soon.
  const disconnectedPeers = new Map<string, Peer>()
  const loseStreams = (id: string): void => {
    disconnectedPeers.delete(id)
    caller.streams.lose(id)
    delivery.streams.lose((section) => nodeOf(section) === id)
  }
  let wake = (): void => {}
  const unsubscribe = transport.subscribe({
    up: (peer) => {
      const { boot, id } = peer
      wake()
      connections.onUp(peer)
      castSender.queues.flushToNode(sectionId(id, boot))
      if ((disconnectedPeers.get(id)?.boot ?? boot) !== boot) loseStreams(id)
      disconnectedPeers.delete(id)
    },
    down: (peer) => {
      connections.onDown(peer)
      recentCasts.onConnectionLost(peer.id)
      caller.onNodeLost(peer.id, { _tag: "Lost" })
      views.disconnected(peer.id)
      if (caller.streams.size + delivery.streams.size === 0) return
      disconnectedPeers.set(peer.id, peer)
      after(RECONNECT_MS, () => {
        if (disconnectedPeers.get(peer.id) === peer) loseStreams(peer.id)
      })
    },
    unreachable: (id) => {
      connections.onUnreachable(id)
      recentCasts.onConnectionLost(id)
      caller.onNodeLost(id, { _tag: "NotHere" })
      loseStreams(id)
    }
  })
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      stopReceiving()
      unsubscribe()
      caller.keepTimeoutsRunning((millis, run) => void fork(later(millis, run)))
      closing.releaseAll()
      castSender.queues.close()
      views.close()
      // Streams are ended here, because a stream that waits for a slow reader doesn't notice that its process has
      // closed.
      delivery.streams.lose(() => true)
      caller.streams.failAllStreams()
    })
  )
  wake = yield* makeTicker({
    everyMs: MAINTENANCE_INTERVAL_MS,
    tick: () => {
      caller.resend()
      delivery.streams.resend()
      delivery.expire(nowMs())
      castSender.numbers.expire(nowMs())
      recentCasts.expire(nowMs())
    },
    // The periodic task pauses while this node is alone and runs no calls of other nodes. Without other nodes, nothing
    // can be in flight except the calls that departed nodes have left behind.
    isIdle: () => isAlone() && delivery.running === 0,
    restMs: cleanupIntervalMs
  })

  const tracesLocalCalls = yield* TracesLocalCalls
  /**
   * Whether a message gets spans of its own. By default, local messages don't, because a span would cost more than the
   * message.
   */
  const needsSpan = (fiber: Fiber.Fiber<unknown, unknown>, localProcess: LocalProcess | undefined): boolean =>
    (localProcess === undefined || tracesLocalCalls) && isTraced(fiber)

  /**
   * The calling process of the last fiber context is cached, because consecutive calls usually have the same context.
   */
  let cachedCaller:
    | { readonly context: Context.Context<never>; readonly process: CallingProcess | undefined }
    | undefined
  const processOf = (fiber: Fiber.Fiber<unknown, unknown>): CallingProcess | undefined => {
    if (cachedCaller?.context !== fiber.context) {
      cachedCaller = { context: fiber.context, process: fiber.getRef(CurrentProcess) }
    }
    return cachedCaller.process
  }

  const outputGateOf = (name: string, limitMs: number): Effect.Effect<void, CallError> | undefined => {
    const fiber = Fiber.getCurrent()!
    const process = processOf(fiber)
    return process &&
      outputGate(fiber, process, limitMs, (detail) => notRun(name, "Timeout", detail))
  }

  /**
   * Begins a call in the calling fiber. If that fiber belongs to a handler, the handler's process is recorded as
   * waiting for the response.
   */
  const begin = (to: Callee, message: Message, input: unknown): Effect.Effect<unknown, unknown> => {
    const gate = outputGateOf(to.name, to.timeoutMs)
    if (gate === undefined) return beginNow(to, message, input)
    const deadlineMs = nowMs() + to.timeoutMs
    const remainingMs = (): number => Math.max(1, Math.ceil(deadlineMs - nowMs()))
    return Effect.flatMap(gate, () => beginNow({ ...to, timeoutMs: remainingMs() }, message, input))
  }

  /** An error names the process, whereas its caller may have used an alias. */
  const isCalleeOf = ({ name, sworm }: Callee) => (other: string): boolean =>
    other === name || other === directory.find(sworm, name)?.name

  const beginNow = (to: Callee, message: Message, input: unknown): Effect.Effect<unknown, unknown> => {
    const { name } = to
    const rejection = message.isStream ? rejectsStream(name) : undefined
    if (rejection !== undefined) return Exit.fail(rejection)
    const made = makePayload(name, message, input)
    if (made._tag === "Failure") return made
    const fiber = Fiber.getCurrent()!
    const process = processOf(fiber)
    const turn = process && turnCountingCall(fiber, message, made.value)
    return turn === undefined
      ? send(to, message, made.value, fiber, process)
      : sendCounted(turn, to, message, made.value, process)
  }

  const sendCounted = (turn: Turn, to: Callee, message: Message, payload: unknown, process?: CallingProcess) =>
    countCall(turn, isCalleeOf(to), Effect.withFiber((fiber) => send(to, message, payload, fiber, process)))

  const send = (
    to: Callee,
    message: Message,
    payload: unknown,
    fiber: Fiber.Fiber<unknown, unknown>,
    process: CallingProcess | undefined
  ): Effect.Effect<unknown, unknown> => {
    const { name, sworm } = to
    const callee = message.middleware === undefined ? to : { ...to, headers: currentHeaders(message) }
    const chain = process?.waits.waitChainOfFiber(fiber)
    const from = chain === undefined ? undefined : process
    const localProcess = processes.getProcessOrAdopted(sworm, name)
    if (needsSpan(fiber, localProcess)) {
      const inSpan = (span: Tracer.AnySpan | undefined) =>
        caller.call(callee, processes.getProcessOrAdopted(sworm, name), message, payload, from, chain ?? NO_CHAIN, span)
      const tracedCall = inSenderSpan("client", callee, message, inSpan)
      return from === undefined ? tracedCall : from.waits.calling(chain!, tracedCall)
    }
    const span = borrowSpan(fiber)
    return from === undefined
      ? caller.call(callee, localProcess, message, payload, from, NO_CHAIN, span)
      : from.waits.calling(
        chain!,
        Effect.suspend(() =>
          caller.call(callee, processes.getProcessOrAdopted(sworm, name), message, payload, from, chain!, span)
        )
      )
  }
  const makeDirectDispatch = (call: typeof begin): Pick<Dispatch, "call" | "cast"> => ({
    call: (callee, message, input) => immediate(call, callee, message, input),
    cast: (sworm, name, message, input, publication) =>
      Effect.suspend(() => makePayload(name, message, input))
        .pipe(
          Effect.tap(() => outputGateOf(name, timeoutMs) ?? Exit.void),
          Effect.flatMap((payload) => {
            const headers = currentHeaders(message)
            const cast = (span?: Tracer.AnySpan) =>
              castSender.cast({ sworm, name, message, payload, span, headers, publication }, timeoutMs)
            const localProcess = processes.getProcessOrAdopted(sworm, name)
            const sent = needsSpan(Fiber.getCurrent()!, localProcess)
              ? inSenderSpan("producer", { sworm, name }, message, cast)
              : cast()
            const { pacer } = loadMonitor
            const paced = localProcess !== undefined && pacer.mustQueue(pacer.background)
              ? Effect.andThen(pacer.wait(pacer.background), sent)
              : sent
            const turn = turnCountingCall(Fiber.getCurrent()!, message, payload)
            return turn === undefined ? paced : countCall(turn, () => false, paced, (isSent) => !isSent)
          })
        )
  })
  const isHere = (sworm: string, name: string): boolean => processes.getProcessOrAdopted(sworm, name) !== undefined
  const sendableChecks = yield* SendableChecks
  const sendable = sendableChecks && { ...sendableChecks, maxFrameBytes: parts.transport.maxFrameBytes }
  const resolve = (sworm: string, name: string): string | undefined => directory.find(sworm, name)?.name
  const checks = { isHere, resolve, sendable, warn }
  const localMessages = yield* LocalMessages
  const observing = makeCallObservation()
  const { call, cast } = withLocalMessageChecks(
    localMessages,
    makeDirectDispatch(closing.watching(observing.wrap(begin))),
    checks
  )
  // The individual attempts of `ensure` bypass the call observer (metrics), so that the observer counts `ensure` as a
  // single call.
  const { call: attempt } = withLocalMessageChecks(localMessages, makeDirectDispatch(begin), checks)
  const isSpent = (callee: Callee, message: Message, input: unknown, host: string): Effect.Effect<boolean> =>
    Effect.suspend(() => {
      const made = makePayload(callee.name, message, input)
      const call = made._tag === "Success" &&
        { ...callee, message, payload: made.value, headers: currentHeaders(message) }
      return call && directory.isSpent?.(call, host) || Exit.succeed(false)
    })
  const beginEnsured = closing.watching(observing.wrap((ensured: EnsuredCallee, message, input) => {
    const callee = message.hasKey === true
      ? unlessKeyIsSpent(ensured, (host) => isSpent(ensured, message, input, host))
      : ensured
    const callOnce = (to: Callee) => attempt(to, message, input)
    const isRead = message.isRead === true
    if (!isHere(callee.sworm, callee.name)) return callWithEnsure(callee, isRead, callOnce, nowMs)
    const firstAttempt = beginEagerly(callOnce(callee))
    if (isSuccessExit(firstAttempt)) return firstAttempt
    const sinceMs = nowMs()
    return Effect.catchIf(
      firstAttempt,
      isUndeliveredCallError,
      (error) => callWithEnsure(callee, isRead, callOnce, nowMs, Exit.fail(error), sinceMs)
    )
  }))

  return {
    call,
    timeoutMs,
    rejectsStream,
    ensure: (callee, message, input) => immediate(beginEnsured, callee, message, input),
    cast,
    stream: (callee, message, input, begin = (input) => call(callee, message, input)) =>
      Stream.unwrap(Effect.tap(
        begin(input) as Effect.Effect<Stream.Stream<unknown, unknown>, unknown>,
        Effect.map(OnStreamAdmitted, (onAdmitted) => onAdmitted?.())
      )),
    follow: (callee, view, everyMs) => views.follow(callee, view, everyMs),
    observe: observing.set,
    adopt: (process, forwarded) => delivery.adopt(process, forwarded),
    calls: delivery.calls,
    callersWithSameSchemas: delivery.callersWithSameSchemas,
    mergeDedup: delivery.mergeDedup,
    casts: delivery.casts,
    castQueues: castSender.queues,
    countInFlight: () => ({
      calls: caller.pendingCount + delivery.running + delivery.calls.size,
      casts: castSender.numbers.size + castSender.queues.size + delivery.casts.size,
      streams: caller.streams.size + delivery.streams.size
    })
  }
})
