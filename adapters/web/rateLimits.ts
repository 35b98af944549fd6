/** Limits the rate of each client's calls, as the option `rateLimit` of `Web.layer` specifies. */
import type { Headers } from "effect/http"
import { hash64 } from "../../src/protocol/rules/hash.ts"
import { OrderedMap } from "../../src/protocol/table/orderedMap.ts"
import { InvalidInput } from "../../src/SwormError.ts"

/**
 * How many calls each client may make. Each server counts the calls at each of its paths separately.
 *
 * The counts are in memory, and include `create` and `list`. A call above the limit fails with a `CallError` with the
 * code `MailboxFull` and `mayHaveRun: false`, or with the status 503 over plain HTTP. `Remote.retrySafely` retries such
 * a call. A later call can succeed in the meantime, so wait for each response if the order matters.
 *
 * The limit never ends a subscription. For expensive streams, or for a limit across servers, check a quota in a
 * middleware.
 */
export interface RateLimitOptions {
  /**
   * The maximum number of calls per second. A client that has been idle may make that many calls in one burst.
   *
   * Views, streams, and joining or leaving a room don't count.
   */
  readonly perSecond: number
  /**
   * The maximum number of presence updates per second, which are counted separately from calls. Default 100.
   *
   * A client that exceeds this limit sends its latest presence again after a second.
   */
  readonly presencePerSecond?: number | undefined
  /**
   * Identifies the client by the headers of a call.
   *
   * All calls with the same key share one limit, over WebSockets and HTTP. A call for which the function returns
   * `undefined` gets the default. Default: each WebSocket has its own limit, and HTTP requests have none.
   *
   * Use a key to limit HTTP requests, to count all sockets of a user together, or to distinguish the users of a backend
   * that has only one socket: `key: (headers) => headers["x-real-ip"]`.
   *
   * **Choose a key that a client can't vary**, such as an address that your proxy sets, or the session id that `allow`
   * verifies. The whole `cookie` header is a poor key, because a client can add cookies to it. The function must return
   * synchronously. If it throws, the server logs a warning, and all such calls share one limit.
   */
  readonly key?: ((headers: Headers.Headers) => string | undefined) | undefined
}

/** A kind of request that has its own limit. The value is also the word for that kind in errors. */
export type RateBudget = "calls" | "presence updates"

const DEFAULT_PRESENCE_PER_SECOND = 100
/** Beyond this number of clients, the client whose last admitted request is the oldest gets a full bucket again. */
const MAX_BUCKETS = 100_000
/** Longer keys are hashed, because a client can choose its headers, and thus the memory that its key takes. */
const MAX_KEY_LENGTH = 128
/** The client of all calls for which `key` fails, so that a malformed header doesn't lift the limit. */
const UNKNOWN_CLIENT = -1

/** A key from the headers, or the id of a connection. */
type RateLimitedClient = string | number

interface TokenBucket {
  readonly tokens: number
  readonly atMs: number
}

/** A token bucket for each client. A client without an entry has a full bucket. */
export class TokenBuckets {
  readonly perSecond: number
  readonly #capacity: number
  readonly #buckets = new OrderedMap<RateLimitedClient, TokenBucket>(MAX_BUCKETS)

  constructor(perSecond: number) {
    this.perSecond = perSecond
    this.#capacity = Math.max(1, perSecond)
  }

  get size(): number {
    return this.#buckets.size
  }

  /** Takes a token from a client's bucket. Returns `false` if the bucket has none. */
  take(client: RateLimitedClient, nowMs: number): boolean {
    if (this.perSecond === Infinity) return true
    const buckets = this.#buckets
    while (buckets.size > 0 && this.#tokensIn(buckets.oldest![1], nowMs) === this.#capacity) buckets.shift()
    const tokens = this.#tokensIn(buckets.get(client), nowMs)
    if (tokens < 1) return false
    buckets.set(client, { tokens: tokens - 1, atMs: nowMs })
    return true
  }

  #tokensIn(bucket: TokenBucket | undefined, nowMs: number): number {
    if (bucket === undefined) return this.#capacity
    return Math.min(this.#capacity, bucket.tokens + (nowMs - bucket.atMs) * this.perSecond / 1000)
  }
}

const invalidOption = (field: string, detail: string): InvalidInput =>
  new InvalidInput({ what: `option rateLimit.${field}`, detail })

const makeBuckets = (field: string, perSecond: number): TokenBuckets => {
  if (typeof perSecond !== "number" || !(perSecond > 0)) throw invalidOption(field, "give a number above 0")
  return new TokenBuckets(perSecond)
}

/** The rate limits of all clients at one path. */
export class ClientRateLimits {
  readonly #budgets: Readonly<Record<RateBudget, TokenBuckets>>
  readonly #key: RateLimitOptions["key"]
  readonly #warn: (text: string) => void

  /** Throws `InvalidInput` if an option is invalid. */
  constructor(options: RateLimitOptions, warn: (text: string) => void) {
    const { key, perSecond, presencePerSecond = DEFAULT_PRESENCE_PER_SECOND } = options
    if (key !== undefined && typeof key !== "function") throw invalidOption("key", "give a function of the headers")
    this.#budgets = {
      "calls": makeBuckets("perSecond", perSecond),
      "presence updates": makeBuckets("presencePerSecond", presencePerSecond)
    }
    this.#key = key
    this.#warn = warn
  }

  /** Counts a request. If the request is above its limit, returns the explanation for the client instead. */
  count(budget: RateBudget, connectionId: number, headers: Headers.Headers, nowMs: number): string | undefined {
    const buckets = this.#budgets[budget]
    if (buckets.take(this.#keyOf(headers) ?? connectionId, nowMs)) return undefined
    return `this client has exceeded the server's rate limit of ${buckets.perSecond} ${budget} per second`
  }

  #keyOf(headers: Headers.Headers): RateLimitedClient | undefined {
    try {
      const key: unknown = this.#key?.(headers)
      if (key === undefined || key === null) return undefined
      if (typeof key !== "string") throw new TypeError(`its result has the type ${typeof key}`)
      return key.length > MAX_KEY_LENGTH ? hash64(key) : key
    } catch (error) {
      this.#warn(
        `The function rateLimit.key of Web.layer has failed: ${error}. All calls for which it fails share one ` +
          "rate limit. Make it return a string or undefined for any headers, without a promise or an effect"
      )
      return UNKNOWN_CLIENT
    }
  }
}
