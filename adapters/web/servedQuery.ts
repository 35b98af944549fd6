/** Serves a live query in the place of a sworm's processes. */
import { type Duration, Effect, type Schema, type Scope } from "effect"
import { codecOf } from "../../src/process/views/viewCodecs.ts"
import { InvalidInput } from "../../src/SwormError.ts"
import { awaitEmptyContext } from "../../src/util/effect/asyncContext.ts"
import { forkInScope } from "../../src/util/effect/forkInScope.ts"
import { withoutSpan } from "../../src/util/effect/traceContext.ts"
import { throttledWarnings } from "../../src/util/log.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { time } from "../../src/util/options/numericOptions.ts"
import { isInRealTime } from "../../src/util/pacing/scheduler.ts"
import { exactMs } from "../../src/util/time/clocks.ts"
import { millisOfOption } from "../../src/util/time/durations.ts"
import type { LiveQuery } from "../remote/query.ts"
import type { CalledQuery } from "./calls.ts"
import { OpenQueries } from "./openQueries.ts"
import { requireAllow, type Served, type ServedOptions } from "./servedTypes.ts"

/** The options of `Web.servedQuery`. */
export interface QueryOptions extends Pick<ServedOptions, "allow" | "recheckEvery"> {
  /**
   * The pause between two runs for one name. Default 1 second.
   *
   * While runs succeed, a follower is at most this pause, one wait for a turn and two runs behind the source, and can
   * skip intermediate values. A call's response can precede the change in a list, even with `waitForViews`.
   *
   * While concurrent runs slow each other down, as in a connection pool, the server limits their number, so that runs
   * wait for their turns. Lists are then refreshed less often, with a warning if they wait for two timeouts. The limit
   * is found by trial, so hundreds of new lists take several runs to fill, and a slow pooled query can time out after a
   * start.
   */
  readonly every?: Duration.Input | undefined
  /**
   * The time after its start at which a run counts as failed, and is interrupted. Default 5 seconds.
   *
   * A run's timeout begins with its turn, and a source that hangs is reported within two timeouts. Runs for one name
   * never overlap. A timeout interrupts the run, so pass the `signal` of `Effect.tryPromise` to whatever the query
   * calls. If that work can't be cancelled, wrap it in `Effect.uninterruptible`.
   */
  readonly timeout?: Duration.Input | undefined
  /**
   * The maximum number of names for which this server repeats the query. Clients for further names wait. Default 1,000.
   *
   * The stores of the waiting clients report `MailboxFull`, and keep retrying.
   */
  readonly maxOpen?: number | undefined
  /**
   * The maximum size of a result as JSON, in bytes.
   *
   * A larger result ends the stores that follow it, until it fits again. Default 262,144.
   *
   * A stream fails with `Encoding`. A store reports `"ended"`, but asks again at least every 30 seconds.
   */
  readonly maxBytes?: number | undefined
}

/**
 * Implements a `Remote.query` for `Web.layerAll`. The server repeats `read` for each name that has a follower. The
 * followers of one name share each run, so `read` gets only the name, and `allow` decides who may follow that name.
 * `read` runs in an empty `AsyncLocalStorage` context. Throws `InvalidInput` for an invalid option.
 *
 * `allow` gets the query's name as its `tag`. Each value is the result of one complete run. If a run fails or times
 * out, the server logs the cause, which doesn't reach clients. Stores keep their value and report `"reconnecting"`, and
 * new followers wait for a current value.
 *
 * A query costs one run per `every` for each name and server, even if nothing changes. Index queries run on the hosts.
 * For thousands of open lists, query a projection's table instead.
 *
 * @example
 * ```ts
 * import { Effect, Schema } from "effect"
 * import { SqlClient } from "effect/sql"
 * import * as Remote from "@sworm/sworm/remote"
 * import * as Web from "@sworm/sworm/web"
 *
 * const Row = Schema.Struct({ name: Schema.String })
 * const Offers = Remote.query("Offers", Schema.Array(Row))
 *
 * const read = (city: string) =>
 *   SqlClient.SqlClient.use((sql) =>
 *     sql<typeof Row.Type>`SELECT name FROM offers WHERE city = ${city} LIMIT 9`
 *   )
 * export const Routes = Web.layerAll(
 *   [Web.servedQuery(Offers, read, { allow: () => Effect.succeed(true) })],
 *   { path: "/api" }
 * )
 * ```
 */
export const servedQuery = <S extends Schema.Top, R = never>(
  exposed: LiveQuery<S>,
  read: (name: string) => Effect.Effect<NoInfer<S["Type"]>, unknown, R>,
  options: QueryOptions
): Served<Exclude<R, Scope.Scope>> => {
  const query = exposed.type.name
  checkedOptions("Web.servedQuery", Known.servedQuery, options, {
    every: time(),
    timeout: time(),
    recheckEvery: time()
  })
  const { allow, every = "1 second", maxBytes = 256 * 1024, maxOpen = 1000, recheckEvery, timeout = "5 seconds" } =
    options
  requireAllow(query, allow)
  const [everyMs, timeoutMs] = [millisOfOption("every", every), millisOfOption("timeout", timeout)]
  const recheckMs = millisOfOption("recheckEvery", recheckEvery ?? 1)
  for (
    const [option, value] of Object.entries({
      every: everyMs,
      timeout: timeoutMs,
      recheckEvery: recheckMs,
      maxOpen,
      maxBytes
    })
  ) {
    if (!(value > 0)) {
      throw new InvalidInput({ what: `option ${option} for "${query}"`, detail: "give a value above 0" })
    }
  }
  const callee = Effect.gen(function* () {
    const nowMs = exactMs(yield* Effect.clockWith(Effect.succeed))
    const [fork, services] = [yield* forkInScope, yield* Effect.context<Exclude<R, Scope.Scope>>()]
    if (isInRealTime(services)) yield* awaitEmptyContext()
    const rules = {
      query,
      read: (name: string) => Effect.provideContext(Effect.scoped(read(name)), services),
      codec: codecOf(exposed.view),
      everyMs,
      timeoutMs,
      maxOpen,
      maxBytes
    }
    const queries = new OpenQueries(rules, { nowMs, fork, services, warn: throttledWarnings(nowMs, fork) })
    return {
      keyOf: ({ name }) => Effect.succeed(name),
      // A name that is not open causes a run, and therefore counts towards `lookupsPerSecond`.
      running: () => ({
        whereis: (name) => queries.isOpen(name as string) ? Effect.succeedSome(name) : Effect.succeedNone
      }),
      frames: (name, everyMs) => queries.frames(name, everyMs),
      isPublicDetail: (detail) => Object.values(queries.details).includes(detail)
    } satisfies CalledQuery
  })
  // The layer of the routes provides the scope.
  const sworm = Effect.updateContext(callee, withoutSpan<Exclude<R, Scope.Scope> | Scope.Scope>) as Effect.Effect<
    unknown,
    never,
    Exclude<R, Scope.Scope>
  >
  return { sworm, exposed, options: { allow, recheckEvery } }
}
