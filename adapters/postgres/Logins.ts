/**
 * Logs the slots of a node in. PostgreSQL doesn't notice a closed connection while its session waits for a standby or a lock, nor
 * one that the network has lost. So before a slot gets another session, one spare connection looks for that *orphan*. A server that
 * has replaced a vanished one has none.
 */
import { Deferred, Effect, Exit, Latch, Scope, Semaphore } from "effect"
import { Signal } from "../../src/util/signal.ts"
import { loadPg, openReadCommitted, type PgConfig, type PgModule, type PgServer } from "./dialling.ts"
import { ask, endAbandoned, findOrphans, retag } from "./orphans.ts"
import { PostgresError } from "./PostgresError.ts"
import { type Login, newTag } from "./TaggedSession.ts"
import { CONFIGURE_IF_DIRECT, PREPARED_STATEMENTS_MAX } from "./plans.ts"

const CONNECT_MS_MAX = 5000
/** The server's own limit of a message. The driver's default of 16 MiB applies only to reading, not to writing. */
const MESSAGE_BYTES_MAX = 2 ** 30
const LOOK_MS = 100
/** While a login has no answer, another attempt begins this often, and has twice this time. */
const OVERLAP_MS = 750
/** After this many looks a slot's login fails. The spare connection is replaced as often, since the primary may have changed. */
const LOOKS_MAX = 10

const settled = (config: PgConfig, expectsPooler: boolean): PgConfig => ({
  applicationName: "sworm",
  connectTimeout: CONNECT_MS_MAX,
  keepAlive: "5 seconds",
  ...config,
  // an interrupted statement is then left alone
  multiplex: true,
  // The driver prepares `LISTEN` whenever it has a cache, which would leave statements in a pooler's sessions.
  preparedStatementCacheSize: expectsPooler ? 0 : PREPARED_STATEMENTS_MAX,
  maxMessageSize: MESSAGE_BYTES_MAX,
  types: undefined
})

type PendingLogin = Effect.Effect<Login, PostgresError>

interface WaitingSlot {
  readonly login: Deferred.Deferred<PendingLogin>
  looks: number
}

const orphaned = (wait: string): PostgresError =>
  new PostgresError({
    reason: "Timeout",
    operation: "connect",
    detail: `the server is still busy with a statement that this node has given up (${wait})`
  })

export class Logins {
  /** When the server last had too many connections to accept one of the backend, by `performance.now()`. */
  backendRefusedMs: number = -Infinity
  /** Emitted when the server has too many connections to accept even one of the stores. */
  readonly storesRefused: Signal = new Signal()
  /** When the backend sent the last statement that a connection has lost, by `performance.now()`. */
  lostSinceMs: number = -Infinity
  /** Emitted when the backend has replaced that connection. Others that have had no answer since are probably dead, too. */
  readonly replaced: Signal = new Signal()
  readonly #pg: PgModule
  readonly #servers: ReadonlyArray<PgServer>
  readonly #scope: Scope.Scope
  /** Limits the further attempts of all slots together. */
  readonly #overlaps = Semaphore.makeUnsafe(2)
  readonly #spareTag = newTag()
  /** By their tags. */
  readonly #waiting = new Map<string, WaitingSlot>()
  readonly #hasWaiting = Latch.makeUnsafe(false)
  /** Whether the last login has led to a pooler. */
  #hasMetPooler = false

  private constructor(pg: PgModule, servers: ReadonlyArray<PgServer>, scope: Scope.Scope) {
    this.#pg = pg
    this.#servers = servers
    this.#scope = scope
  }

  static make(servers: ReadonlyArray<PgServer>): Effect.Effect<Logins, PostgresError, Scope.Scope> {
    return Effect.gen(function* () {
      const logins = new Logins(yield* loadPg, servers, yield* Effect.scope)
      yield* Effect.forkScoped(Effect.forever(logins.#hasWaiting.whenOpen(logins.#serve())))
      return logins
    })
  }

  first(tag: string): PendingLogin {
    return this.#open(this.#servers, tag)
  }

  /** Logs in once the primary has no session with this tag. The orphans of other slots don't delay that. */
  next(tag: string): PendingLogin {
    return Effect.suspend(() => {
      const login = Deferred.makeUnsafe<PendingLogin>()
      this.#waiting.set(tag, { login, looks: 0 })
      this.#hasWaiting.openUnsafe()
      return Effect.flatten(Effect.onInterrupt(Deferred.await(login), () => this.#answer(tag, Effect.interrupt)))
    })
  }

  /**
   * Overlaps up to three attempts. One that begins during a failover may hang although the new primary is there, while a slow one
   * needs all its time. Only the first attempt can fail the login.
   */
  #open(servers: ReadonlyArray<PgServer>, tag: string): PendingLogin {
    return Effect.suspend(() => {
      const opened: Array<Login> = []
      let attempts = 0
      // Each attempt begins with the next server, since the first one may be the silent one.
      const attempt = Effect.suspend(() => {
        const at = attempts++ % servers.length
        const login = this.#attempt([...servers.slice(at), ...servers.slice(0, at)], tag)
        return Effect.tap(login, (one) => Effect.sync(() => opened.push(one)))
      })
      const limited = Effect.timeout(Effect.catch(attempt, () => Effect.never), 2 * OVERLAP_MS)
      const further = Effect.eventually(Effect.andThen(Effect.yieldNow, this.#overlaps.withPermit(limited)))
      const won = Effect.raceAllFirst([
        attempt,
        Effect.delay(further, OVERLAP_MS),
        Effect.delay(further, 2 * OVERLAP_MS)
      ])
      return Effect.onExit(won, (exit) => {
        const surplus = opened.filter((login) => exit._tag === "Failure" || login !== exit.value)
        return Effect.forEach(surplus, ({ close }) => close, { discard: true })
      })
    })
  }

  #attempt(servers: ReadonlyArray<PgServer>, tag: string): PendingLogin {
    return Effect.flatMap(Scope.fork(this.#scope), (scope) => {
      const close = Scope.close(scope, Exit.void)
      const login = Effect.gen({ self: this }, function* () {
        const expectsPooler = this.#hasMetPooler
        const driver = yield* openReadCommitted(this.#pg, servers, (config) => settled(config, expectsPooler), tag)
        const direct = yield* ask(driver, tag + CONFIGURE_IF_DIRECT, [String(driver.processId)], "connect")
        this.#hasMetPooler = direct.length === 0
        if (this.#hasMetPooler && !expectsPooler) return yield* Effect.andThen(close, this.#attempt(servers, tag))
        return { driver, close, isDirect: direct.length > 0 }
      })
      return Effect.onError(Scope.provide(login, scope), () => close)
    })
  }

  #answer(tag: string, login: PendingLogin): Effect.Effect<unknown> {
    const slot = this.#waiting.get(tag)
    this.#waiting.delete(tag)
    if (this.#waiting.size === 0) this.#hasWaiting.closeUnsafe()
    return slot === undefined ? Effect.void : Deferred.succeed(slot.login, login)
  }

  /** Serves the waiting slots with one spare connection. */
  #serve(): Effect.Effect<unknown> {
    const served = Effect.gen({ self: this }, function* () {
      const spare = yield* this.#open(this.#servers, this.#spareTag)
      // the slots may have timed out on the locks of a lost node
      yield* Effect.onError(endAbandoned(spare.driver, this.#spareTag), () => spare.close)
      for (let looks = 0; looks < LOOKS_MAX && this.#waiting.size > 0; looks++) {
        if (yield* Effect.onError(this.#look(spare), () => spare.close)) return
        yield* Effect.sleep(LOOK_MS)
      }
      // the server takes a moment to end the session
      yield* Effect.andThen(spare.close, Effect.sleep(LOOK_MS))
    })
    return Effect.catchCause(
      served,
      (cause) => Effect.forEach([...this.#waiting.keys()], (tag) => this.#answer(tag, Effect.failCause(cause)))
    )
  }

  /** Admits the slots that have no orphan. The last one takes the spare connection, and the result tells whether it has. */
  #look(spare: Login): Effect.Effect<boolean, PostgresError> {
    return Effect.gen({ self: this }, function* () {
      const slots = [...this.#waiting]
      const orphans = yield* findOrphans(spare.driver, this.#spareTag, slots.map(([tag]) => tag))
      const primary = { label: "", configs: [Effect.succeed(spare.driver.config)] }
      for (const [tag, slot] of slots) {
        const wait = orphans.get(tag)
        if (wait !== undefined) {
          if (++slot.looks >= LOOKS_MAX) yield* this.#answer(tag, Effect.fail(orphaned(wait)))
        } else if (this.#waiting.size === 1 && this.#waiting.has(tag)) {
          // with the spare's tag, the next look would end it as an orphan
          yield* retag(spare.driver, tag)
          return yield* Effect.as(this.#answer(tag, Effect.succeed(spare)), true)
        } else yield* this.#answer(tag, this.#open([primary], tag))
      }
      return false
    })
  }
}
