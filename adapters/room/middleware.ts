/** The middleware that ties a message to the connection from which it was sent. */
import { Context, Effect, Layer } from "effect"
import { type Rpc, RpcMiddleware } from "effect/rpc"
import { Process, SwormError } from "../../mod.ts"
import { lacksKeyScope, Precondition } from "../../src/services/extensionPoints.ts"
import { NotConnected } from "./errors.ts"
import type { RoomSettings } from "./options.ts"
import { CONNECTION_HEADER } from "./protocol.ts"

const ConnectionSecretBase: Context.ServiceClass<ConnectionSecret, "sworm/room/ConnectionSecret", string> = Context
  .Service<ConnectionSecret, string>()(
    "sworm/room/ConnectionSecret"
  )

/**
 * The secret of the connection from which the current message claims to come. `Member` and `Connected` provide this
 * service, and `caller` needs it.
 */
export class ConnectionSecret extends ConnectionSecretBase {}

const ConnectedBase: RpcMiddleware.ServiceClass<
  Connected,
  "sworm/room/Connected",
  ConnectionSecret,
  typeof NotConnected,
  never,
  never,
  false
> = RpcMiddleware.Service<Connected, { provides: ConnectionSecret }>()("sworm/room/Connected", { error: NotConnected })

/**
 * The middleware of a message that also serves callers without a connection, such as spectators. **It rejects nobody**:
 * it only lets the handler use `caller`, which fails with `NotConnected`. To require a connection, use `Member`. Provide
 * `Room.layer` to the layer of the process type.
 *
 * Use it for an exposed message that any caller may send, such as a plain HTTP client.
 */
export class Connected extends ConnectedBase {}

const MemberBase: RpcMiddleware.ServiceClass<
  Member,
  "sworm/room/Member",
  ConnectionSecret,
  typeof NotConnected,
  never,
  never,
  false
> = RpcMiddleware.Service<Member, { provides: ConnectionSecret }>()("sworm/room/Member", { error: NotConnected })

/**
 * The middleware of a message that only an open connection may send. Any other caller, such as a client that was kicked
 * or rejected, gets `NotConnected`, and the handler doesn't run. The handler can use `caller`.
 *
 * The message also needs the middleware of `join`, in any order. Provide `Room.layer` to the layer of the process type.
 *
 * `Member` checks the connection after all other middleware, directly before the handler. It doesn't work on `join`, on
 * a view, or outside a room.
 *
 * - A retry with an idempotency key gets its first response, even if the connection has closed since. A rejection is
 *   not remembered, so the client can use the same key after it has joined again.
 * - A stream is checked when it opens, and a later kick doesn't end the stream.
 * - Timers, stored sends and calls from your backend have no connection, so give them messages of their own.
 */
export class Member extends MemberBase {}

/** Implements the middleware `Member` and `Connected`. */
export const layer: Layer.Layer<Connected | Member> = /* @__PURE__ */ Layer.syncContext(() => {
  const provideSecret: Connected["Service"] = (handler, { headers }) =>
    Effect.provideService(handler, ConnectionSecret, headers[CONNECTION_HEADER] ?? "")
  return Context.add(
    Context.make(Connected, provideSecret),
    Member,
    (handler, options) =>
      Context.get(options.rpc.annotations, Precondition) === undefined
        ? Effect.die(
          "Room.Member protects only the messages in the protocol of a room. Remove it from join, views and other types"
        )
        : provideSecret(handler, options)
  )
})

/** Compares keys, since the class of a middleware may come from another copy of Sworm. */
const hasMiddleware = ({ middlewares }: Rpc.AnyWithProps, { key }: { readonly key: string }): boolean =>
  [...middlewares].some((middleware) => middleware.key === key)

/** Throws `InvalidInput` unless a message says whether clients without an open connection may send it. */
export const checkAdmission = (rpc: Rpc.AnyWithProps): void => {
  if (hasMiddleware(rpc, Member) || hasMiddleware(rpc, Connected)) return
  const detail =
    "a client that the room has kicked or rejected could send it. Add .middleware(Room.Member) to admit only " +
    "open connections, or .middleware(Room.Connected) to admit every caller, and provide Room.layer"
  throw new SwormError.InvalidInput({ what: `exposed message "${rpc._tag}"`, detail })
}

/**
 * Makes `findCaller` the precondition of a message that has `Member`. The middleware can't run that check itself: `owner`
 * needs the services of all other middleware, and a retry with an idempotency key must get its response even after a kick.
 * The message's idempotency keys belong to the room's `owner`, unless the message says otherwise.
 */
export const withMemberCheck = (
  rpc: Rpc.AnyWithProps,
  { join, owner }: Pick<RoomSettings, "join" | "owner">,
  findCaller: (self: never) => Effect.Effect<unknown, NotConnected, ConnectionSecret>
): Rpc.Any => {
  if (!hasMiddleware(rpc, Member)) return rpc
  for (const middleware of join.middlewares) {
    if (hasMiddleware(rpc, middleware)) continue
    const detail = `Room.Member needs the middleware of join. Add "${middleware.key}"`
    throw new SwormError.InvalidInput({ what: `message "${rpc._tag}"`, detail })
  }
  const checked = (rpc as Rpc.Any as Rpc.Rpc<string>).annotate(Precondition, findCaller as never)
  return owner !== undefined && lacksKeyScope(rpc) ? checked.annotate(Process.KeyPerCaller, owner) : checked
}
