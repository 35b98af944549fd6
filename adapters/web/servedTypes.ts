/** Combines the process types at one path, and builds the handlers for their requests. */
import { Context, Duration, Effect, Option, type Schema, type Scope, Tracer } from "effect"
import type { Rpc } from "effect/rpc"
import { dispatchOf, rejectsConnection } from "../../src/messaging/calls/client.ts"
import { Node } from "../../src/Node.ts"
import type * as Process from "../../src/Process.ts"
import { describeMissingKeyScope, lacksKeyScope } from "../../src/process/definition/annotations.ts"
import type * as Sworm from "../../src/Sworm.ts"
import { type CallError, InvalidInput } from "../../src/SwormError.ts"
import { forkInScope } from "../../src/util/effect/forkInScope.ts"
import { throttledWarnings, warn, withLogSubject } from "../../src/util/log.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { interval, time } from "../../src/util/options/numericOptions.ts"
import { afterInScope, Alarms } from "../../src/util/time/alarms.ts"
import { exactMs } from "../../src/util/time/clocks.ts"
import type { AnyView } from "../../src/View.ts"
import { CallTurns } from "../remote/callOrder.ts"
import { type AnyExposed, type Creatable, type CreateSchema, type Exposed, streamSchemaOf } from "../remote/exposed.ts"
import { withTypePrefix } from "../remote/frames.ts"
import type { Allow } from "./authorization.ts"
import { CallConcurrency } from "./callConcurrency.ts"
import { type CalledSworm, type CallRules, makeHandlers } from "./calls.ts"
import { Connections, type RateLimitedHandler } from "./connections.ts"
import type { Create } from "./createProcess.ts"
import type { ServedExtension } from "./extensions.ts"
import type { ListFilter } from "./listNames.ts"
import { makeLookupLimit } from "./lookupLimit.ts"
import { ClientRateLimits, type RateBudget, type RateLimitOptions } from "./rateLimits.ts"
import { SeenAttempts } from "./resentRequests.ts"
import { CurrentNodes } from "./servedNodes.ts"
import { CurrentShutdown } from "./serverShutdown.ts"

/** A misspelt filter of `list` would list every name. */
const SERVED_OPTIONS = { ...Known.served, list: { fields: { group: {}, where: {} } } }

/** The authorization and timeout options for one exposed process type. */
export interface ServedOptions {
  /**
   * Authorizes each call before it reaches the process. The call's `headers` are those of the HTTP request, plus the
   * message's `authorization`.
   *
   * If this function takes more than 30 seconds, the call is rejected.
   */
  readonly allow: Allow
  /**
   * How often `allow` runs again for an open view or stream. If it denies access, the stream ends with `NotAllowed`.
   * `Infinity` disables rechecks. Default 15 seconds.
   *
   * A recheck uses the headers with which the stream or view was opened.
   */
  readonly recheckEvery?: Duration.Input | undefined
  /** The timeout of a call, including the time that the call is queued. Default: the node's `callTimeout`. */
  readonly timeout?: Duration.Input | undefined
}

/** How the server creates and lists processes, if `Remote.expose` has these options. */
export interface NameOptions<Input, Args, Metadata> {
  /**
   * Converts a client's input into the args and options of a new process, or rejects the input with `NotAllowed`.
   * Required if `Remote.expose` declares custom fields for `create`. Default: the client passes the args.
   */
  readonly create?: Create<Input, Args, Metadata> | undefined
  /** Narrows lists to a group, or by a predicate. Default: all stored names of the process type. */
  readonly list?: ListFilter<Metadata> | undefined
}

/** The `NameOptions` of a declaration. */
export type NameOptionsOf<T extends Process.Any, C extends Creatable, Metadata> =
  & NameOptions<CreateSchema<T, C>["Type"], T["args"]["~type.make.in"], Metadata>
  & ([C] extends [Schema.Struct.Fields] ? { readonly create: unknown } : unknown)

/** A process type for `Web.layerAll`, as returned by `Web.served` or `Web.servedQuery`. `Self` is what it needs. */
export interface Served<out Self> {
  readonly sworm: Effect.Effect<unknown, never, Self>
  readonly exposed: AnyExposed
  readonly options: ServedOptions & NameOptions<never, unknown, never>
}

/** Combines an exposed process type with its sworm and access rules, for `Web.layerAll`. */
export const served = <
  Self,
  Id extends string,
  P extends Process.Any,
  Key,
  Metadata,
  T extends P,
  Tags extends string,
  C extends Creatable
>(
  sworm: Sworm.ServiceClass<Self, Id, P, Key, Metadata>,
  exposed: Exposed<T, Tags, AnyView, C>,
  options: ServedOptions & NoInfer<NameOptionsOf<T, C, Metadata>>
): Served<Self> => {
  const rejectOption = (option: string, detail: string): never => {
    throw new InvalidInput({ what: `option ${option} for "${exposed.type.name}"`, detail })
  }
  const { allow, create, list } = checkedOptions("Web.served", SERVED_OPTIONS, options, {
    recheckEvery: interval(),
    timeout: time()
  })
  requireAllow(exposed.type.name, allow)
  if (create !== undefined && !exposed.create) rejectOption("create", "give Remote.expose the option create, too")
  if (list !== undefined && !exposed.list) rejectOption("list", "give Remote.expose the option list, too")
  if (exposed.room && exposed.extension === undefined) {
    rejectOption("room", "give Remote.expose the result of Room.from")
  }
  if (create === undefined && typeof exposed.create === "object") {
    rejectOption("create", "it is missing, and has to make the args from the fields in Remote.expose")
  }
  requireKeyScopes(exposed)
  return { sworm, exposed, options: options as Served<Self>["options"] }
}

/** Throws `InvalidInput` if web clients would share the idempotency keys of a message that doesn't say so. */
const requireKeyScopes = ({ tags, type }: AnyExposed): void => {
  const protocol = type.protocol as ReadonlyArray<Rpc.AnyWithProps>
  const rpc = protocol.find((rpc) => tags.includes(rpc._tag) && lacksKeyScope(rpc))
  if (rpc === undefined) return
  throw new InvalidInput({ what: `message "${rpc._tag}" of "${type.name}"`, detail: describeMissingKeyScope(rpc) })
}

/** Throws `InvalidInput` if the option `allow` is missing, with which every call would be refused. */
export const requireAllow = (servedName: string, allow: Allow | undefined): void => {
  if (typeof allow === "function") return
  const detail = "give a function that decides which calls a client may make"
  throw new InvalidInput({ what: `option allow for "${servedName}"`, detail })
}

/** The parts that the routes of a path share. */
export interface ServedCalls {
  readonly connections: Connections
  /** Returns the error for a new WebSocket if the node is short of memory. */
  readonly rejectsConnection: () => CallError | undefined
  /** The tags of the requests whose response is a stream. */
  readonly streamTags: ReadonlySet<string>
  readonly seenAttempts: SeenAttempts
  /** The largest `maxBytes` of all process types at this path. */
  readonly maxBytes: number
  /** Returns the `maxBytes` of the process type to which a parsed message is addressed. */
  readonly maxBytesOf: (message: unknown) => number
}

interface CallOptionsOfPath {
  readonly headers?: ReadonlyArray<string> | undefined
  readonly lookupsPerSecond?: number | undefined
  readonly rateLimit?: RateLimitOptions | undefined
}

/**
 * Returns the rate limit towards which a message counts. Streams have none, because a client reopens all its views and
 * rooms together when it reconnects. A room's `leave` has none, because a client never sends it again.
 */
const budgetOf = ({ extension }: AnyExposed, rpc: Rpc.AnyWithProps): RateBudget | undefined => {
  if (streamSchemaOf(rpc) !== undefined) return undefined
  if (!extension?.messages.includes(rpc)) return "calls"
  return rpc._tag === "presence" ? "presence updates" : undefined
}

/**
 * Serves requests until the scope closes. If `isShared` is `false`, there is a single type, whose tags need no type
 * prefix.
 */
export const serveCalls = <Self>(
  types: ReadonlyArray<Served<Self>>,
  isShared: boolean,
  { headers = ["authorization"], lookupsPerSecond = 1000, rateLimit }: CallOptionsOfPath
): Effect.Effect<ServedCalls, never, Self | Scope.Scope> =>
  Effect.gen(function* () {
    const awaitLookup = makeLookupLimit(lookupsPerSecond)
    const nowMs = exactMs(yield* Effect.clockWith(Effect.succeed))
    const warnRarely = throttledWarnings(nowMs, yield* forkInScope)
    const rateLimits = rateLimit === undefined
      ? undefined
      : new ClientRateLimits(rateLimit, (text) => warnRarely("rateLimit", text))
    const handlers = new Map<string, RateLimitedHandler>()
    const maxBytesByTag = new Map<unknown, number>()
    const streamTags = new Set<string>()
    const node = Option.getOrUndefined(yield* Effect.serviceOption(Node))?.id
    const services = yield* Effect.context<never>()
    const messageHeaders = new Set(headers.map((name) => name.toLowerCase()))
    // All sworms of a program share its memory, so the first sworm decides for all of them. A live query has no sworm.
    let firstSworm: CalledSworm | undefined
    for (const { exposed, options, sworm } of types) {
      const extension = exposed.extension as ServedExtension | undefined
      for (const name of extension?.headers ?? []) messageHeaders.add(name)
      const recheckEvery = Duration.fromInputUnsafe(options.recheckEvery ?? "15 seconds")
      const id = Context.isKey(sworm) ? sworm.key : ""
      const warnAbout = (name: string, text: string) => withLogSubject({ sworm: id, name, node }, warn(text))
      const warnOfAllow = (name: string, text: string) =>
        warnRarely(`allow ${exposed.type.name}`, text, undefined, { sworm: id, name, node })
      const [turns, windows] = [new CallTurns(), new CallConcurrency(nowMs)]
      const rules = {
        ...options,
        awaitLookup,
        recheckEvery,
        services,
        warnAbout,
        warnOfAllow,
        sworm: id,
        turns,
        windows
      } as CallRules
      const client = (yield* sworm) as CalledSworm
      if (dispatchOf(client) !== undefined) firstSworm ??= client
      // The sworm's node is added to the readiness check here, because the sworm's layer may not expose that node to
      // the server.
      yield* (yield* CurrentNodes)?.add(dispatchOf(client)) ?? Effect.void
      for (const [rpc, run] of makeHandlers(client, exposed, rules)) {
        const qualifiedTag = withTypePrefix(exposed.type.name, rpc._tag)
        const clientTag = isShared ? qualifiedTag : rpc._tag
        const isStream = streamSchemaOf(rpc) !== undefined
        const outlivesClient = extension?.outlivingClient.includes(rpc) === true
        for (const tag of [clientTag, qualifiedTag]) {
          handlers.set(tag, { method: clientTag, isStream, outlivesClient, budget: budgetOf(exposed, rpc), run })
          maxBytesByTag.set(tag, exposed.maxBytes)
          if (isStream) streamTags.add(tag)
        }
      }
    }

    const connections = new Connections({
      handlers,
      rateLimits,
      messageHeaders,
      services,
      isTraced: (yield* Tracer.Tracer) !== Tracer.Tracer.defaultValue(),
      alarms: new Alarms(nowMs, yield* afterInScope),
      nowMs
    })
    yield* Effect.addFinalizer(() => connections.close)
    yield* (yield* CurrentShutdown)?.join(Effect.sync(() => connections.leave())) ?? Effect.void
    const maxBytes = Math.max(0, ...types.map(({ exposed }) => exposed.maxBytes))
    const maxBytesOf = (message: unknown): number =>
      maxBytesByTag.get((Object(message) as { readonly tag?: unknown }).tag) ?? maxBytes
    return {
      connections,
      streamTags,
      seenAttempts: new SeenAttempts(),
      maxBytes,
      maxBytesOf,
      rejectsConnection: () => firstSworm && rejectsConnection(firstSworm)
    }
  })
