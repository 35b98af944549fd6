/**
 * An in-memory etcd for tests. The real client runs against it with the same messages, and faults can be injected.
 *
 * @module
 */
import { Clock, Context, Duration, Effect, Latch, Layer, Queue, type Scope, Stream } from "effect"
import { steadyMs } from "../../src/util/clocks.ts"
import { type EtcdLimits, type EtcdOptions, makeWith } from "./client.ts"
import { EtcdClient } from "./EtcdClient.ts"
import type { EtcdError } from "./EtcdError.ts"
import type { Call, Gateway, GatewayFailure } from "./gateway.ts"
import {
  ErrorResponse,
  eventOut,
  headerOf,
  needsLeader,
  needsSpace,
  noLeader,
  noSpace,
  serve,
  toWatchRange
} from "./memory/serve.ts"
import { Store } from "./memory/Store.ts"
import { isOpen, Users } from "./memory/Users.ts"

/** Faults that can be injected. */
export type Fault =
  /** Connections are refused, and open watches break. */
  | "unreachable"
  /** Requests are neither executed nor answered, and connections stay open. */
  | "silent"
  /** Requests are executed, but their responses are lost. */
  | "answerLost"
  /** The member has no leader. */
  | "noLeader"
  /** The database is full. */
  | "full"
  /** Requests are delayed by this time. */
  | { readonly slow: Duration.Input }

/** The clients and endpoints that a fault affects. Default: all. */
export interface Where {
  /** Name of a client. */
  readonly client?: string
  readonly endpoint?: string
}

/** The options of a client of `EtcdMemory`. */
export interface MemoryClientOptions extends EtcdLimits {
  /** Name of the client, for `fault`. Default `"client"`. */
  readonly name?: string | undefined
  /** Endpoint URLs, all of the same store. Default: `http://memory`. */
  readonly endpoints?: ReadonlyArray<string> | undefined
  /** User and password, as for a real etcd. Default: none. */
  readonly auth?: EtcdOptions["auth"]
}

/** An in-memory etcd for tests, which creates clients and injects faults. */
export interface EtcdMemory {
  /** Creates a client of this store. */
  readonly client: (options?: MemoryClientOptions) => Effect.Effect<EtcdClient, EtcdError>
  /**
   * Injects a fault, replacing any earlier fault with the same `where`. Pass `undefined` to remove the fault. If
   * several faults match a request, the latest applies.
   */
  readonly fault: (fault: Fault | undefined, where?: Where) => Effect.Effect<void>
  /**
   * Enables authentication with these users and passwords. Pass `undefined` to disable authentication, which is the
   * default.
   */
  readonly users: (passwords: Readonly<Record<string, string>> | undefined) => Effect.Effect<void>
  /** Breaks the connections of all watches, as a restart does; they resume. */
  readonly disconnect: Effect.Effect<void>
  /** Sends the periodic message by which etcd tells watches that they are up to date. */
  readonly progress: Effect.Effect<void>
}

/** The service through which a test controls its etcd. */
export const EtcdMemory: Context.Service<EtcdMemory, EtcdMemory> = Context.Service<EtcdMemory>("sworm/EtcdMemory")

/** Creates a separate store. Leases expire by Effect's clock, as long as the scope is open. */
export const make: Effect.Effect<EtcdMemory, never, Scope.Scope> = Effect.gen(function* () {
  const server = new MemoryServer(steadyMs(yield* Clock.Clock), yield* Effect.scope)
  return {
    client: ({ endpoints = ["http://memory"], name = "client", ...limits } = {}) =>
      makeWith(server.gateway(name), { endpoints, ...limits }),
    fault: (fault, where = {}) => Effect.sync(() => server.setFault(fault, where)),
    users: (passwords) => Effect.sync(() => server.users.set(passwords)),
    disconnect: Effect.sync(() => server.disconnect()),
    progress: Effect.sync(() => server.progress())
  }
})

/** Provides a new, empty etcd in memory. */
export const layer: Layer.Layer<EtcdMemory> = Layer.effect(EtcdMemory)(make)

/** A client of the provided `EtcdMemory`. */
export const layerClient = (options: MemoryClientOptions = {}): Layer.Layer<EtcdClient, EtcdError, EtcdMemory> =>
  Layer.effect(EtcdClient)(Effect.flatMap(EtcdMemory, (memory) => memory.client(options)))

const refused: GatewayFailure = { _tag: "Broken", reason: "Unreachable", detail: "connection refused", isSent: false }
const cut: GatewayFailure = { _tag: "Broken", reason: "Unreachable", detail: "the connection broke", isSent: true }

/** An open connection of a watch. */
interface OpenWatch {
  readonly wake: Latch.Latch
  isCut: boolean
  /** Whether a progress message is to be sent. */
  isProgressDue: boolean
}

class MemoryServer {
  readonly users = new Users()
  readonly #store = new Store()
  readonly #nowMs: () => number
  readonly #scope: Scope.Scope
  readonly #connections = new Set<OpenWatch>()
  #faults: ReadonlyArray<{ readonly where: Where; readonly fault: Fault }> = []

  constructor(nowMs: () => number, scope: Scope.Scope) {
    this.#nowMs = nowMs
    this.#scope = scope
  }

  gateway(client: string): Gateway {
    return {
      post: (endpoint, call) => this.#post({ client, endpoint }, call),
      stream: (endpoint, call) => this.#watch({ client, endpoint }, call)
    }
  }

  setFault(fault: Fault | undefined, where: Where): void {
    const others = this.#faults.filter((one) =>
      one.where.client !== where.client || one.where.endpoint !== where.endpoint
    )
    this.#faults = fault === undefined ? others : [...others, { where, fault }]
    this.#wake()
  }

  disconnect(): void {
    for (const connection of this.#connections) connection.isCut = true
    this.#wake()
  }

  progress(): void {
    for (const connection of this.#connections) connection.isProgressDue = true
    this.#wake()
  }

  #wake(): void {
    for (const { wake } of this.#connections) wake.openUnsafe()
  }

  #faultAt(at: Required<Where>): Fault | undefined {
    return this.#faults.findLast(({ where }) =>
      (where.client ?? at.client) === at.client && (where.endpoint ?? at.endpoint) === at.endpoint
    )?.fault
  }

  #post(at: Required<Where>, call: Call): Effect.Effect<unknown, GatewayFailure> {
    return Effect.gen({ self: this }, function* () {
      const fault = this.#faultAt(at)
      if (fault === "unreachable") return yield* Effect.fail(refused)
      if (fault === "silent") return yield* Effect.never
      if (typeof fault === "object") yield* Effect.sleep(fault.slow)
      const answer = yield* this.#serve(call, fault)
      return fault === "answerLost" ? yield* Effect.fail(cut) : answer
    })
  }

  #serve({ body, headers, path }: Call, fault: Fault | undefined): Effect.Effect<unknown, GatewayFailure> {
    return Effect.suspend(() => {
      const nowMs = this.#nowMs()
      const before = this.#store.revision
      this.#store.expire(nowMs)
      const plain = JSON.parse(JSON.stringify(body))
      const asksForLeader = headers["grpc-metadata-hasleader"] === "true"
      // without this header, a request waits for a leader
      if (fault === "noLeader" && !asksForLeader && needsLeader(path, plain)) return Effect.never
      const served = catchingErrors(() => {
        if (fault === "noLeader" && asksForLeader) throw noLeader()
        if (path === "/v3/auth/authenticate") return this.users.authenticate(plain)
        if (!isOpen(path)) this.users.check(headers["authorization"])
        if (fault === "full" && needsSpace(path, plain)) throw noSpace()
        return serve(this.#store, path, plain, nowMs)
      })
      const notified = Effect.tap(served, () => {
        if (this.#store.revision !== before || path === "/v3/kv/compaction") this.#wake()
        return Effect.void
      })
      return path === "/v3/lease/grant" ? Effect.tap(notified, () => this.#expireLater()) : notified
    })
  }

  /** Expires the newest lease at its time, even if no request comes. */
  #expireLater(): Effect.Effect<void> {
    const lease = [...this.#store.leases.values()].at(-1)
    if (lease === undefined) return Effect.void
    const wait: Effect.Effect<void> = Effect.suspend(() => {
      if (!this.#store.leases.has(lease.id)) return Effect.void
      const restMs = lease.endsAtMs - this.#nowMs()
      if (restMs > 0) return Effect.andThen(Effect.sleep(restMs), wait)
      this.#store.revoke(lease)
      this.#wake()
      return Effect.void
    })
    return Effect.asVoid(Effect.forkIn(wait, this.#scope))
  }

  // ---- watches

  #watch(at: Required<Where>, call: Call): Stream.Stream<unknown, GatewayFailure> {
    return Stream.callback<unknown, GatewayFailure>((queue) =>
      Effect.gen({ self: this }, function* () {
        const connection: OpenWatch = { wake: Latch.makeUnsafe(), isCut: false, isProgressDue: false }
        yield* Effect.acquireRelease(
          Effect.sync(() => this.#connections.add(connection)),
          () => Effect.sync(() => this.#connections.delete(connection))
        )
        yield* this.#unlessSilent(at, connection)
        const watched = yield* catchingErrors(() => {
          this.users.check(call.headers["authorization"])
          return toWatchRange(this.#store, JSON.parse(JSON.stringify(call.body)))
        })
        const send = (message: object) => Queue.offer(queue, { header: headerOf(this.#store), ...message })
        yield* send({ created: true })
        let next = watched.from
        while (true) {
          connection.wake.closeUnsafe()
          yield* this.#unlessSilent(at, connection)
          if (next < this.#store.compacted) {
            yield* send({ canceled: true, compact_revision: String(this.#store.compacted) })
            return yield* Queue.end(queue)
          }
          const changes = this.#store.changes(watched.span, next)
          next = Math.max(next, this.#store.revision + 1)
          if (changes.length > 0) yield* send({ events: changes.map((change) => eventOut(change, watched.previous)) })
          else if (connection.isProgressDue) yield* send({})
          connection.isProgressDue = false
          yield* connection.wake.await
        }
      })
    )
  }

  /** Waits while the member is silent; fails if it is unreachable. */
  #unlessSilent(at: Required<Where>, connection: OpenWatch): Effect.Effect<void, GatewayFailure> {
    return Effect.gen({ self: this }, function* () {
      while (true) {
        const fault = this.#faultAt(at)
        if (connection.isCut || fault === "unreachable") return yield* Effect.fail(connection.isCut ? cut : refused)
        if (fault === "noLeader") return yield* Effect.fail(noLeader().failure)
        if (fault !== "silent") return
        connection.wake.closeUnsafe()
        yield* connection.wake.await
      }
    })
  }
}

const catchingErrors = <A>(act: () => A): Effect.Effect<A, GatewayFailure> =>
  Effect.suspend(() => {
    try {
      return Effect.succeed(act())
    } catch (error) {
      if (error instanceof ErrorResponse) return Effect.fail(error.failure)
      throw error
    }
  })
