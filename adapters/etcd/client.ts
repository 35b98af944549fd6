/**
 * A client of etcd (3.4 and later) over its HTTP/JSON gateway, on Node, Deno and Bun.
 *
 * Every wait has a limit, and every failure is an `EtcdError`. Reads are retried at the next endpoint. A write is
 * retried only if it was certainly not executed; otherwise it fails with `isUnknown`.
 */
import { Clock, Context, Duration, Effect, Layer, Redacted, type Scope } from "effect"
import { FetchHttpClient, HttpClient } from "effect/http"
import { errorForMistakes } from "../../src/util/options/checks.ts"
import { atLeast, interval, rangeMistakes, type Rules, time } from "../../src/util/options/numericOptions.ts"
import { loadPems } from "../internal/files/certificates.ts"
import { type Fetch, fetchPastProxies, makeFetch, type TlsOptions } from "../internal/httpClient/fetch.ts"
import { Endpoints } from "./endpoints.ts"
import { EtcdClient } from "./EtcdClient.ts"
import { EtcdError } from "./EtcdError.ts"
import type { Gateway } from "./gateway.ts"
import * as Http from "./http.ts"
import { makeService } from "./service.ts"
import { Session } from "./session.ts"
import { type EtcdTlsFiles, makeFetchWithFiles } from "./tlsFiles.ts"

/** The timeouts and retries of an etcd client. */
export interface EtcdLimits {
  /**
   * The timeout for one endpoint's response. With a lower value the next endpoint is tried sooner, but a write with a
   * late response has an unknown outcome. Default 2 seconds.
   */
  readonly requestTimeout?: Duration.Input | undefined
  /**
   * How long a request is retried, rotating through the endpoints. The backoff grows from 50 ms to 2 seconds, with
   * jitter. The last attempt can exceed this time by `requestTimeout`. `0` disables retries. Default 5 seconds.
   */
  readonly retryFor?: Duration.Input | undefined
  /**
   * An idle watch is reconnected after this time, so a dead connection goes unnoticed for at most this long.
   *
   * Lower values cost one request per watch and interval. Default 20 seconds.
   */
  readonly watchIdle?: Duration.Input | undefined
  /** A watch fails when it could not be restored for this long. Default 1 minute. */
  readonly watchRetryFor?: Duration.Input | undefined
}

/** The options of `Etcd.layerEtcdClient`. */
export interface EtcdOptions extends EtcdLimits {
  /**
   * The client URLs of etcd's members, like `http://10.0.0.9:2379`. If one endpoint fails, the client uses the next.
   *
   * A node uses an etcd cluster only if most of the listed endpoints belong to it: they respond with its id, or are in
   * its list of members. A node that reaches only an emptied member therefore runs nothing.
   */
  readonly endpoints: ReadonlyArray<string>
  /**
   * The user and password, if etcd has authentication enabled. The client logs in with them, and renews its token when
   * the token expires. Default: none.
   */
  readonly auth?: { readonly user: string; readonly password: string | Redacted.Redacted } | undefined
  /**
   * The certificates for `https` endpoints, which work the same way on Node, Deno and Bun. Default: the runtime's own
   * authorities, and no client certificate.
   */
  readonly tls?: TlsOptions | undefined
  /**
   * The same certificates as paths of files. The files are read again every few seconds, so a renewed certificate takes
   * effect without a restart. Default: none.
   */
  readonly tlsFiles?: EtcdTlsFiles | undefined
  /** The maximum size of a response, and of one message of a watch. Default 64 MiB. */
  readonly maxAnswerBytes?: number | undefined
}

const limitRules: Rules<EtcdLimits> = {
  requestTimeout: interval(),
  retryFor: time(),
  watchIdle: interval(),
  watchRetryFor: time()
}

const rules: Rules<EtcdOptions> = { ...limitRules, maxAnswerBytes: atLeast(1) }

/** Creates a client, which sends nothing before its first request. Fails with `Invalid` if an option is invalid. */
export const make = (userOptions: EtcdOptions): Effect.Effect<EtcdClient, EtcdError, Scope.Scope> =>
  Effect.gen(function* () {
    yield* checkEndpoints(userOptions.endpoints)
    const options = yield* checkLimits(userOptions, rules)
    const fetch = yield* fetchFor(options)
    const http = Context.get(
      yield* Layer.build(FetchHttpClient.layer.pipe(
        Layer.provide(Layer.succeed(FetchHttpClient.Fetch)(fetch as typeof globalThis.fetch)),
        Layer.provide(Layer.succeed(HttpClient.TracerDisabledWhen)(() => true)),
        Layer.provide(Layer.succeed(FetchHttpClient.RequestInit)({ redirect: "error" }))
      )),
      HttpClient.HttpClient
    )
    return yield* makeClientOnGateway(Http.make(http, options.maxAnswerBytes ?? 64 * 1024 * 1024), options)
  })

const fetchFor = ({ endpoints, tls, tlsFiles }: EtcdOptions): Effect.Effect<Fetch, EtcdError, Scope.Scope> =>
  tlsFiles !== undefined
    ? Effect.catch(
      makeFetchWithFiles(tlsFiles, tls),
      (problem) => failInvalid(endpoints.join(), `tlsFiles: ${problem}`)
    )
    : tls === undefined
    ? Effect.succeed(fetchPastProxies)
    : Effect.matchEffect(loadPems({}, tls), {
      onSuccess: makeFetch,
      onFailure: (problem) => failInvalid(endpoints.join(), `tls: ${problem}`)
    })

export const layer = (options: EtcdOptions): Layer.Layer<EtcdClient, EtcdError> =>
  Layer.effect(EtcdClient)(make(options))

/** Creates a client on a custom gateway. */
export const makeClientOnGateway = (
  gateway: Gateway,
  userOptions: Omit<EtcdOptions, "tls" | "tlsFiles" | "maxAnswerBytes">
): Effect.Effect<EtcdClient, EtcdError> =>
  Effect.gen(function* () {
    const endpoints = yield* checkEndpoints(userOptions.endpoints)
    const options = yield* checkLimits(userOptions, limitRules)
    const session = new Session(gateway, new Endpoints(endpoints), {
      requestTimeoutMs: millis(options.requestTimeout, "2 seconds"),
      retryForMs: millis(options.retryFor, "5 seconds"),
      user: options.auth?.user ?? "",
      password: toRedacted(options.auth?.password)
    }, yield* Clock.Clock)
    return makeService(session, {
      watchIdleMs: millis(options.watchIdle, "20 seconds"),
      watchRetryForMs: millis(options.watchRetryFor, "1 minute")
    })
  })

const millis = (duration: Duration.Input | undefined, fallback: Duration.Input): number =>
  Duration.toMillis(Duration.fromInputUnsafe(duration ?? fallback))

const toRedacted = (secret: string | Redacted.Redacted | undefined): Redacted.Redacted | undefined =>
  typeof secret === "string" ? Redacted.make(secret) : secret

type NonEmptyEndpoints = readonly [string, ...ReadonlyArray<string>]

const failInvalid = (endpoint: string, detail: string): Effect.Effect<never, EtcdError> =>
  Effect.fail(new EtcdError({ reason: "Invalid", operation: "make a client", endpoint, detail, isUnknown: false }))

const checkLimits = <Options extends Pick<EtcdOptions, "endpoints">>(
  options: Options,
  rules: Rules<EtcdLimits>
): Effect.Effect<Options, EtcdError> => {
  const error = errorForMistakes(rangeMistakes("the client of etcd", options, rules))
  return error === undefined ? Effect.succeed(options) : failInvalid(options.endpoints.join(), error.message)
}

const checkEndpoints = (endpoints: ReadonlyArray<string>): Effect.Effect<NonEmptyEndpoints, EtcdError> => {
  const [first, ...rest] = endpoints
  if (first === undefined) return failInvalid("(none)", "there are no endpoints")
  const malformedEndpoint = endpoints.find((endpoint) => !/^https?:\/\/[^/\s]+\/?$/.test(endpoint))
  return malformedEndpoint === undefined
    ? Effect.succeed([first, ...rest])
    : failInvalid(malformedEndpoint, 'an endpoint is written like "http://10.0.0.9:2379"')
}
