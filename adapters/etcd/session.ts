/**
 * Sends requests to etcd's endpoints, with a timeout, the user's token, and retries at the next endpoint.
 *
 * A request is retried after a transient failure if it is idempotent, or if it was certainly not executed. After an
 * endpoint's rejection, each other endpoint gets one attempt. An expired token is renewed once per attempt.
 */
import { Clock, Deferred, Effect, Metric, Option, Redacted, Semaphore, Stream } from "effect"
import { warn, withSuppressedCount } from "../../src/util/log.ts"
import { backOffMs } from "../../src/util/time/backOff.ts"
import { monotonicMs } from "../../src/util/time/clocks.ts"
import { RateLimit } from "../../src/util/time/rateLimit.ts"
import type { Endpoints } from "./endpoints.ts"
import {
  isAuthDisabled,
  isLoginNeeded,
  isRejection,
  isStaleToken,
  isTransient,
  isWrongPassword,
  type RequestInfo,
  toError
} from "./errorMapping.ts"
import { EtcdError } from "./EtcdError.ts"
import type { Gateway, GatewayFailure } from "./gateway.ts"
import { type Break, EtcdHistory, MINORITY_ADVICE, type Position, positionOf } from "./history.ts"
import { type Decode, decodeMemberUrls, decodeNothing, decodeToken } from "./messages.ts"
import { Rejections } from "./rejections.ts"

const LOG_EVERY_MS = 30_000

/** The placeholder that is cached instead of a login token while etcd has authentication disabled. */
const NO_TOKEN = ""

/** The number of attempts that a lease renewal (`sendUrgently`) may start within one request timeout. */
const URGENT_ATTEMPTS = 8

const failureCounter = Metric.counter("sworm_etcd_failures", {
  description: "Requests to etcd and watches that have failed, by reason; each attempt counts"
})

export interface SessionOptions {
  readonly requestTimeoutMs: number
  readonly retryForMs: number
  readonly user: string
  readonly password: Redacted.Redacted | undefined
}

export interface Request<A> {
  /** The description of the operation in error messages, such as `put "a"`. */
  readonly operation: string
  readonly path: string
  readonly body: unknown
  readonly decode: Decode<A>
  /** Whether the request is idempotent, so that it may be retried although its outcome is unknown. */
  readonly isRepeatable: boolean
  /**
   * Whether an etcd member without a leader should fail immediately, instead of waiting for a leader. Default `true`.
   */
  readonly needsLeader?: boolean
  /** Whether the response must reflect all earlier writes, whichever member sends it. Default `false`. */
  readonly isLinearizable?: boolean
  /** Returns the body of a cheap, linearizable read that the user is allowed to make, with which endpoints can be compared. */
  readonly probe?: () => unknown
}

/**
 * An empty transaction reports a member's position. It names no key, so every user may send it, unlike a request for the
 * status. The member responds from its own data, even without a leader.
 */
const POSITION_REQUEST: Request<unknown> = {
  operation: "compare the endpoints",
  path: "/v3/kv/txn",
  body: {},
  decode: decodeNothing,
  isRepeatable: true,
  needsLeader: false
}

export interface WatchConnection {
  readonly messages: Stream.Stream<unknown, EtcdError>
  /**
   * Discards the login token if it has caused this error, so that the next connection logs in again. Returns whether
   * the token was the cause.
   */
  readonly dropToken: (error: EtcdError) => boolean
}

/** Sends requests to an etcd cluster: logs in, applies timeouts, and retries at other endpoints. */
export class Session {
  readonly #gateway: Gateway
  readonly #endpoints: Endpoints
  readonly #options: SessionOptions
  readonly #nowMs: () => number
  readonly #history: EtcdHistory
  readonly #loginLock = Semaphore.makeUnsafe(1)
  readonly #logLimit: RateLimit
  /** The number of warnings of each kind that were suppressed since the last warning of that kind was logged. */
  readonly #suppressedWarningCounts = new Map<string, number>()
  #token: string | undefined
  #probe: Request<unknown>["probe"]

  constructor(gateway: Gateway, endpoints: Endpoints, options: SessionOptions, clock: Clock.Clock) {
    this.#gateway = gateway
    this.#endpoints = endpoints
    this.#options = options
    this.#nowMs = monotonicMs(clock)
    this.#history = new EtcdHistory(endpoints.all, {
      position: (...args) => this.#askPosition(...args),
      memberUrls: (endpoint) => this.#askMemberUrls(endpoint)
    })
    this.#logLimit = new RateLimit(LOG_EVERY_MS, this.#nowMs)
  }

  get requestTimeoutMs(): number {
    return this.#options.requestTimeoutMs
  }

  get endpoint(): string {
    return this.#endpoints.current
  }

  nowMs(): number {
    return this.#nowMs()
  }

  newRejections(): Rejections {
    return new Rejections(this.#endpoints)
  }

  /** Sends a request, and retries it at the next endpoints for up to `retryFor`, as far as that is safe. */
  sendRequest<A>(request: Request<A>): Effect.Effect<A, EtcdError> {
    return Effect.gen({ self: this }, function* () {
      const startMs = this.#nowMs()
      const rejections = this.newRejections()
      for (let attempt = 0, endpoint = this.#endpoints.current;; attempt++) {
        const result = yield* Effect.result(this.#attempt(endpoint, request))
        if (result._tag === "Success") {
          if (attempt > 0) yield* this.#succeeded(endpoint, rejections)
          return result.success
        }
        const error = result.failure
        yield* this.failed(error)
        if (isRejection(error.reason)) rejections.add(error)
        else if (!isTransient(error.reason)) return yield* error
        const hasUntriedEndpoint = attempt + 1 < this.#endpoints.all.length && error.reason !== "Overloaded"
        const waitMs = hasUntriedEndpoint ? 0 : yield* backOffMs(attempt + 1 - this.#endpoints.all.length)
        const isOutOfTime = this.#nowMs() + waitMs - startMs >= this.#options.retryForMs
        if (error.isUnknown || isOutOfTime) {
          if (hasUntriedEndpoint) yield* this.warnOfEndpoints(rejections)
          return yield* withMinority(error, rejections)
        }
        if (rejections.areAll || (rejections.areMost && !hasUntriedEndpoint)) return yield* rejections.errors[0]!
        if (waitMs > 0) yield* Effect.sleep(waitMs)
        if (error.reason !== "Overloaded") endpoint = rejections.after(endpoint)
      }
    })
  }

  #succeeded(endpoint: string, rejections: Rejections): Effect.Effect<void> {
    this.#endpoints.succeeded(endpoint)
    return this.warnOfEndpoints(rejections)
  }

  /**
   * Sends an urgent, idempotent request. Until a response arrives, the request is also sent to the next endpoint after
   * every eighth of the request timeout, so a lost request costs only that much time.
   */
  sendUrgently<A>(request: Request<A>): Effect.Effect<A, EtcdError> {
    const { requestTimeoutMs, retryForMs } = this.#options
    const intervalMs = requestTimeoutMs / URGENT_ATTEMPTS
    return Effect.scoped(Effect.gen({ self: this }, function* () {
      const outcome = Deferred.makeUnsafe<A, EtcdError>()
      const startMs = this.#nowMs()
      const rejections = this.newRejections()
      for (let endpoint = this.#endpoints.current;; endpoint = rejections.after(endpoint)) {
        const isLast = this.#nowMs() + intervalMs - startMs >= retryForMs
        const rejected = Deferred.makeUnsafe<void>()
        yield* Effect.forkScoped(Effect.matchEffect(this.#attempt(endpoint, request), {
          onSuccess: (response) =>
            Effect.andThen(this.#succeeded(endpoint, rejections), Deferred.succeed(outcome, response)),
          onFailure: (error) => {
            const isRejected = isRejection(error.reason)
            if (isRejected) rejections.add(error)
            const isFinal = isLast || (isRejected ? rejections.areAll : !isTransient(error.reason))
            const next = isFinal
              ? Deferred.fail(outcome, error)
              : isRejected
              ? Deferred.succeed(rejected, undefined)
              : Effect.void
            return Effect.andThen(this.failed(error), next)
          }
        }))
        if (isLast) return yield* Deferred.await(outcome)
        // After a rejection, the next endpoint is tried immediately.
        const ended = Effect.raceFirst(
          Effect.asSome(Deferred.await(outcome)),
          Effect.as(Deferred.await(rejected), Option.none<A>())
        )
        const response = Option.flatten(yield* Effect.timeoutOption(ended, intervalMs))
        if (Option.isSome(response)) return response.value
      }
    }))
  }

  /** Sends a request to every endpoint once, and returns the successful responses. */
  sendToAll<A>(requestTo: (endpoint: string) => Request<A>): Effect.Effect<ReadonlyArray<A>> {
    const sendToEach = Effect.forEach(
      this.#endpoints.all,
      (endpoint) => Effect.option(this.#attempt(endpoint, requestTo(endpoint))),
      { concurrency: "unbounded" }
    )
    return Effect.map(sendToEach, (responses) => responses.flatMap(Option.toArray))
  }

  /**
   * Counts a failure, and switches to the next endpoint if the failure may belong to this one. A rejection is logged by
   * `warnOfEndpoints`, once another endpoint has accepted the request.
   */
  failed(error: EtcdError): Effect.Effect<void> {
    const countFailure = Metric.update(Metric.withAttributes(failureCounter, { reason: error.reason }), 1)
    if (isRejection(error.reason)) this.#endpoints.failed(error.endpoint)
    if (!isTransient(error.reason) || error.reason === "Overloaded") return countFailure
    this.#endpoints.failed(error.endpoint)
    return Effect.andThen(countFailure, this.warnRarely(error.reason, error.message))
  }

  warnOfEndpoints({ errors }: Rejections): Effect.Effect<void> {
    const warnOf = ({ endpoint, message }: EtcdError): Effect.Effect<void> =>
      this.warnRarely(endpoint, `The etcd endpoint ${endpoint} can't be used, so the client uses another. ${message}`)
    return Effect.forEach(errors, warnOf, { discard: true })
  }

  /** Logs a warning, at most once per kind every 30 seconds. */
  warnRarely(kind: string, text: string): Effect.Effect<void> {
    const suppressedCount = this.#suppressedWarningCounts.get(kind) ?? 0
    const isDue = this.#logLimit.take(kind)
    this.#suppressedWarningCounts.set(kind, isDue ? 0 : suppressedCount + 1)
    return isDue ? warn(withSuppressedCount(text, suppressedCount)) : Effect.void
  }

  /**
   * Opens a stream of messages from an endpoint. Only the login has a timeout, so the reader must set its own timeout
   * for messages.
   */
  connect(info: RequestInfo, path: string, body: unknown): WatchConnection {
    let token: string | undefined
    const open = Effect.gen({ self: this }, function* () {
      token = yield* this.#getToken(info.endpoint)
      const call = { path, body, headers: headersOf(token, true), isRepeatable: true }
      const check = this.#history.expect(info.endpoint, false)
      return this.#gateway.stream(info.endpoint, call).pipe(
        Stream.mapError((failure) => toError(failure, info)),
        Stream.tap((message) => Effect.mapError(check(positionOf(message)), (broken) => errorOfBreak(broken, info)))
      )
    })
    return {
      messages: Stream.unwrap(this.#withTimeout(open, info, () => false)),
      dropToken: (error) => {
        // A `PermissionDenied` error is treated as an expired login token, because that is how etcd before 3.5 reports
        // an expired token to a watch.
        const isDenied = error.reason === "PermissionDenied" && token !== NO_TOKEN
        const detail = isDenied ? "invalid auth token" : error.detail
        return this.#dropToken({ _tag: "Refused", status: 200, code: 16, detail }, token)
      }
    }
  }

  /**
   * The client chooses its cluster before its first write. A write would otherwise stay behind in a cluster that the client
   * rejects, and its outcome would be unknown if the choice failed.
   */
  #attempt<A>(endpoint: string, request: Request<A>): Effect.Effect<A, EtcdError> {
    if (request.isRepeatable || !this.#history.isUndecided) return this.#exchangeAndCheck(endpoint, request)
    return Effect.flatMap(
      this.#exchangeAndCheck(endpoint, { ...POSITION_REQUEST, operation: request.operation }),
      () => this.#exchangeAndCheck(endpoint, request)
    )
  }

  #exchangeAndCheck<A>(endpoint: string, request: Request<A>): Effect.Effect<A, EtcdError> {
    const info = { operation: request.operation, endpoint, isRepeatable: request.isRepeatable }
    const check = this.#history.expect(endpoint, request.isLinearizable === true)
    return Effect.flatMap(this.#exchange(endpoint, request), ([result, position]) => {
      this.#probe = request.probe ?? this.#probe
      return Effect.as(Effect.mapError(check(position), (broken) => errorOfBreak(broken, info)), result)
    })
  }

  /** Sends a request to one endpoint, and returns its result with the position in that endpoint's history. */
  #exchange<A>(endpoint: string, request: Request<A>): Effect.Effect<readonly [A, Position | undefined], EtcdError> {
    const { isRepeatable, operation } = request
    const info = { operation, endpoint, isRepeatable }
    let isSent = false
    const attempt = Effect.gen({ self: this }, function* () {
      const token = yield* this.#getToken(endpoint)
      isSent = true
      const response = yield* Effect.result(this.#post(endpoint, request, token))
      if (response._tag === "Success") return response.success
      if (!this.#dropToken(response.failure, token)) return yield* toError(response.failure, info)
      // The request is sent again with a new login token. That is safe even for a write, since etcd executes no request
      // whose token it rejects.
      isSent = false
      const newToken = yield* this.#getToken(endpoint)
      isSent = true
      return yield* Effect.mapError(this.#post(endpoint, request, newToken), (failure) => {
        this.#dropToken(failure, newToken)
        return toError(failure, info)
      })
    })
    return this.#withTimeout(attempt, info, () => isSent)
  }

  #post<A>(
    endpoint: string,
    request: Request<A>,
    token: string | undefined
  ): Effect.Effect<readonly [A, Position | undefined], GatewayFailure> {
    const { body, isRepeatable, needsLeader, path } = request
    const headers = headersOf(token, needsLeader ?? true)
    return Effect.flatMap(
      this.#gateway.post(endpoint, { path, body, headers, isRepeatable }),
      (response) =>
        Effect.mapBoth(request.decode(response), {
          onFailure: invalidResponse,
          onSuccess: (result) => [result, positionOf(response)] as const
        })
    )
  }

  /** Asks an endpoint for its position. Only a read of keys can be linearizable, so that needs an earlier read as its model. */
  #askPosition(endpoint: string, isLinearizable: boolean): Effect.Effect<Position | undefined> {
    const read = isLinearizable && this.#probe !== undefined ? { path: "/v3/kv/range", body: this.#probe() } : {}
    const request = { ...POSITION_REQUEST, ...read, needsLeader: isLinearizable }
    return Effect.match(this.#exchange(endpoint, request), {
      onFailure: () => undefined,
      onSuccess: ([, position]) => position
    })
  }

  #askMemberUrls(endpoint: string): Effect.Effect<ReadonlyArray<string>> {
    const request = {
      operation: "list the members",
      path: "/v3/cluster/member/list",
      body: {},
      decode: decodeMemberUrls,
      isRepeatable: true,
      needsLeader: false
    }
    return Effect.match(this.#exchange(endpoint, request), { onFailure: () => [], onSuccess: ([urls]) => urls })
  }

  #withTimeout<A>(
    effect: Effect.Effect<A, EtcdError>,
    info: RequestInfo,
    isSent: () => boolean
  ): Effect.Effect<A, EtcdError> {
    const { requestTimeoutMs } = this.#options
    return Effect.timeoutOrElse(effect, {
      duration: requestTimeoutMs,
      orElse: () => {
        const detail = `no answer within ${requestTimeoutMs} ms`
        return Effect.fail(toError({ _tag: "Broken", reason: "Timeout", detail, isSent: isSent() }, info))
      }
    })
  }

  /** Returns the current token, or logs in to get a new token. Concurrent requests share one login. */
  #getToken(endpoint: string): Effect.Effect<string | undefined, EtcdError> {
    const { password, user } = this.#options
    if (password === undefined || this.#token !== undefined) return Effect.succeed(this.#token)
    const rawPassword = Redacted.value(password)
    // A password that is read from a file ends with a newline, which is rarely part of the real password, so the
    // trimmed form is tried first.
    const trimmedPassword = rawPassword.replace(/[\r\n]+$/, "")
    const logIn = (password: string) =>
      this.#gateway.post(endpoint, {
        path: "/v3/auth/authenticate",
        body: { name: user, password },
        headers: {},
        isRepeatable: true
      })
    const fetchToken = logIn(trimmedPassword).pipe(
      Effect.catchIf(
        (failure) => trimmedPassword !== rawPassword && isWrongPassword(failure),
        () => logIn(rawPassword)
      ),
      Effect.flatMap((response) => Effect.mapError(decodeToken(response), invalidResponse)),
      Effect.catchIf(isAuthDisabled, () => Effect.succeed(NO_TOKEN)),
      Effect.mapError((failure) =>
        toError(failure, { operation: `log in as "${user}"`, endpoint, isRepeatable: true })
      ),
      Effect.tap((token) => Effect.sync(() => void (this.#token = token)))
    )
    return this.#loginLock.withPermits(1)(
      Effect.suspend(() => this.#token === undefined ? fetchToken : Effect.succeed(this.#token))
    )
  }

  #dropToken(failure: GatewayFailure, token: string | undefined): boolean {
    if (token === undefined || !(token === NO_TOKEN ? isLoginNeeded(failure) : isStaleToken(failure))) return false
    if (this.#token === token) this.#token = undefined
    return true
  }
}

/** Adds to the error of a silent endpoint why the endpoint that does respond isn't used. */
const withMinority = (error: EtcdError, { errors }: Rejections): EtcdError => {
  const minority = errors.find(({ detail }) => detail.endsWith(MINORITY_ADVICE))
  return minority === undefined || minority.endpoint === error.endpoint
    ? error
    : new EtcdError({ ...error, detail: `${error.detail}. ${minority.endpoint} responds, but ${minority.detail}` })
}

const headersOf = (token: string | undefined, needsLeader: boolean): Record<string, string> => ({
  ...(token === undefined || token === NO_TOKEN ? {} : { authorization: token }),
  ...(needsLeader ? { "grpc-metadata-hasleader": "true" } : {})
})

/** A loss is final, whereas another endpoint may succeed after the other kinds of break. */
const errorOfBreak = ({ detail, kind }: Break, info: RequestInfo): EtcdError =>
  toError(
    { _tag: "Broken", reason: kind === "loss" ? "FutureRevision" : "Unexpected", detail, isSent: kind !== "stray" },
    info
  )

const invalidResponse = (error: { readonly message: string }): GatewayFailure => ({
  _tag: "Broken",
  reason: "Unexpected",
  detail: `the answer does not look like etcd's: ${error.message.slice(0, 200)}`,
  isSent: true
})
