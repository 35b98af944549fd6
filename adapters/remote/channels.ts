/**
 * Runs a client's requests on its current _channel_, which is a transport with its background work. A channel can be
 * retired, so that later requests get a new WebSocket. The retired channel closes when its requests have finished.
 *
 * A URL with a query may contain a single-use ticket, so that no second handshake can succeed. Such a client keeps its
 * retired channel as a _spare_ until the new socket opens, and returns to the spare if the handshake fails. Other clients
 * never return, because a rejected cookie means that the user has logged out.
 */
import { type Context, Deferred, Effect, Fiber } from "effect"
import { loginChangedError, type RemoteRequest, type RemoteTransport } from "./requests.ts"

/** Without a socket, requests have no order. A call that is still in flight after this time is taken to have arrived. */
const HEAD_START_MS = 1000

/** A transport with its background work. */
export interface ClientChannel {
  readonly send: RemoteTransport
  /** Runs until the channel closes. */
  readonly run: Effect.Effect<unknown>
  /** Returns when the handshake of the WebSocket began, or `undefined` while the channel has no socket. */
  readonly handshakeAtMs?: () => number | undefined
  /**
   * Makes the socket count as the result of a later handshake that has failed. The client can't get newer cookies, so a
   * denial on this socket must not cause one handshake after another.
   */
  readonly standInFor?: (handshakeAtMs: number) => void
}

/** Receives the outcomes of a channel's handshakes. */
export interface HandshakeListener {
  readonly onOpen: () => void
  /** Is called at the end of each attempt to connect. If it returns a channel, that channel takes over all requests. */
  readonly fallbackAfter: (handshakeAtMs: number) => ClientChannel | undefined
}

interface RequestFiber {
  readonly fiber: Fiber.Fiber<unknown, unknown>
  readonly resume: (outcome: Effect.Effect<never, unknown>) => void
}

interface OpenChannel extends ClientChannel {
  readonly fiber: Fiber.Fiber<unknown>
  readonly requests: Map<RemoteRequest, RequestFiber>
  /** Until when the calls of this retired channel hold back later requests to the same names. */
  holdsUntilMs?: number | undefined
}

export interface ClientChannels {
  readonly send: RemoteTransport
  /** Retires the current channel if it has a socket of at least this age, and returns whether it has done so. */
  readonly retire: (minAgeMs: number) => boolean
  /**
   * Drops the spare, and fails all streams of messages and all calls that no server has at this moment. No call is sent
   * again.
   */
  readonly abandon: () => void
  /** Interrupts all requests, including later ones. */
  readonly close: Effect.Effect<void>
  /** Waits for `close`, and is then interrupted. */
  readonly closed: Effect.Effect<never>
}

export const makeChannels = (
  makeChannel: (handshakes: HandshakeListener) => ClientChannel,
  services: Context.Context<never>,
  nowMs: () => number,
  connectMs: number,
  mayHaveTicket: boolean
): ClientChannels => {
  const channels = new Set<OpenChannel>()
  const closeSignal = Deferred.makeUnsafe<never>()
  const closed = Deferred.await(closeSignal)
  let current: OpenChannel | undefined
  /** Invariant: the spare belongs to the current login. After a return, it is also the current channel. */
  let spare: OpenChannel | undefined

  const open = (): OpenChannel => {
    let hasOpened = false
    const channel = makeChannel({
      onOpen: () => {
        hasOpened = true
        if (opened === current) setSpare(undefined)
      },
      fallbackAfter: (handshakeAtMs) => hasOpened ? undefined : returnToSpare(opened, handshakeAtMs)
    })
    // Yielding lets all renewals of one tick share a handshake.
    const fiber = Effect.runForkWith(services)(Effect.andThen(Effect.yieldNow, channel.run))
    const opened: OpenChannel = current = { ...channel, fiber, requests: new Map() }
    channels.add(opened)
    return opened
  }

  const closeIfDrained = (channel: OpenChannel): void => {
    if (channel === current || channel === spare || channel.requests.size > 0) return
    if (channels.delete(channel)) channel.fiber.interruptUnsafe()
  }

  const setSpare = (channel: OpenChannel | undefined): void => {
    spare = channel
    channels.forEach(closeIfDrained)
  }

  /** Replaces a channel that has sent nothing by the spare, unless the spare has lost its socket. */
  const returnToSpare = (failed: OpenChannel, handshakeAtMs: number): OpenChannel | undefined => {
    if (spare?.handshakeAtMs?.() === undefined) return undefined
    spare.standInFor?.(handshakeAtMs)
    for (const entry of failed.requests) spare.requests.set(...entry)
    channels.delete(failed)
    if (failed === current) {
      current = spare
      current.holdsUntilMs = undefined
    }
    return spare
  }

  /** Returns a wait for each earlier call to the same name that a request could overtake, but must not. */
  const waitsOf = ({ followsCalls, name, subscription }: RemoteRequest): ReadonlyArray<Effect.Effect<unknown>> =>
    [...channels].flatMap(({ handshakeAtMs, holdsUntilMs = -Infinity, requests }) => {
      const holdMs = holdsUntilMs - nowMs()
      if (holdMs <= 0 && !(followsCalls && handshakeAtMs?.() === undefined)) return []
      // A subscription may show the progress of a long call, so it waits only for a `leave` and for the previous user.
      const isAhead = (call: RemoteRequest): boolean =>
        call.name === name &&
        (subscription === undefined ? !call.isStream : call.followsCalls === true || call.isAbandoned && !call.isStream)
      return [...requests].filter(([call]) => isAhead(call)).map(([call, { fiber }]) =>
        Effect.flatMap(
          Effect.timeoutOption(Fiber.await(fiber), holdMs > 0 ? holdMs : HEAD_START_MS),
          () => call.isInFlight || !followsCalls ? Effect.void : Fiber.await(fiber)
        )
      )
    })

  const allRequests = (): ReadonlyArray<readonly [RemoteRequest, RequestFiber]> =>
    [...channels].flatMap(({ requests }) => [...requests])

  return {
    // Requests are tracked and interrupted by hand, because racing each request with `closed` would take twice as many
    // fibers.
    send: (request) =>
      Effect.callback((resume) => {
        if (Deferred.isDoneUnsafe(closeSignal)) return resume(closed)
        const channel = current ?? open()
        const fiber = Effect.runForkWith(Fiber.getCurrent()!.context)(
          channels.size === 1 && !request.followsCalls ? channel.send(request) : Effect.andThen(
            Effect.forEach(waitsOf(request), (wait) => wait, { concurrency: "unbounded" }),
            () => channel.send(request)
          )
        )
        channel.requests.set(request, { fiber, resume })
        fiber.addObserver((exit) => {
          // The request may have moved to the spare.
          for (const owner of channels) if (owner.requests.delete(request)) closeIfDrained(owner)
          resume(exit)
        })
        return Fiber.interrupt(fiber)
      }),
    retire: (minAgeMs) => {
      const [channel, handshakeAtMs] = [current!, current?.handshakeAtMs?.()]
      if (handshakeAtMs === undefined || nowMs() - handshakeAtMs < minAgeMs) return false
      current = undefined
      channel.holdsUntilMs = nowMs() + connectMs
      if (mayHaveTicket && spare?.handshakeAtMs?.() === undefined) setSpare(channel)
      closeIfDrained(channel)
      return true
    },
    abandon: () => {
      setSpare(undefined)
      // The latest requests fail first, because the end of a call lets the requests that wait for it go out.
      for (const [request, { fiber, resume }] of [...allRequests()].reverse()) {
        request.isAbandoned = true
        if (request.subscription !== undefined || request.isInFlight && !request.isStream) continue
        resume(Effect.fail(loginChangedError(request.name, request.mayHaveRun || request.isInFlight)))
        fiber.interruptUnsafe()
      }
    },
    close: Effect.flatMap(Deferred.interrupt(closeSignal), () => {
      for (const [, { fiber }] of allRequests()) fiber.interruptUnsafe()
      return Fiber.interruptAll(Array.from(channels, ({ fiber }) => fiber))
    }),
    closed
  }
}
