/** A process type whose messages have idempotency keys, and that counts how often each handler has run. */
import { Context, type Duration, Effect, Layer, Ref, Schema } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Process, Sworm, SwormError } from "@sworm/sworm"

class User extends Context.Service<User, string>()("User") {}
class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth") {}

const payment = {
  payload: {
    key: Schema.optional(Schema.NullOr(Schema.String)),
    cents: Schema.optional(Schema.Int),
    /** The length of the receipt. */
    length: Schema.optional(Schema.Int),
    closes: Schema.optional(Schema.Boolean)
  },
  success: Schema.String,
  primaryKey: ({ key }: { readonly key?: string | null | undefined }) => key as string
}
const protocol = [
  Rpc.make("Pay", payment),
  Rpc.make("PayOwn", payment).middleware(Auth).annotate(Process.KeyPerCaller, User)
] as const

export interface TillOptions {
  readonly durable: boolean
  readonly rememberKeys?: Duration.Input | undefined
  readonly restart?: "permanent" | undefined
}

export const makeTills = ({ durable, ...options }: TillOptions) => {
  const Till = Process.make("Till", { state: Schema.Int, protocol, ...options })
  class Tills extends Sworm.Service<Tills>()("Tills", { processes: [Till], durable }) {}
  const counts = { starts: 0, payments: 0 }
  const pay = (
    { closes, length = 0 }: Rpc.Payload<typeof protocol[0]>,
    self: Pick<Process.Self<number>, "state" | "stop">
  ) =>
    Effect.gen(function* () {
      yield* Ref.update(self.state, (count) => count + 1)
      if (closes === true) yield* self.stop
      return `receipt ${++counts.payments}`.padEnd(length)
    })
  const TillLayer = Tills.toLayer(Till, {
    init: () => Effect.sync(() => (counts.starts++, 0)),
    handlers: { Pay: pay, PayOwn: pay }
  })
  const logins: Array<string> = []
  const auth = Layer.succeed(Auth)((handler, { headers }) => {
    logins.push(headers["user"]!)
    return Effect.provideService(handler, User, headers["user"]!)
  })
  return { Till, Tills, counts, logins, Live: Layer.provide(Tills.layer, Layer.provide(TillLayer, auth)) }
}

/** Returns the response of a call, or else its code and what a caller may do about it. */
export const outcomeOf = <A, E, R>(call: Effect.Effect<A, E, R>): Effect.Effect<A | string, never, R> =>
  Effect.catch(call, (error) =>
    Effect.succeed(
      error instanceof SwormError.CallError
        ? `${error.code}${error.mayHaveRun ? ", may have run" : ""}${
          SwormError.isRetryable(error) ? ", retryable" : ""
        }`
        : String(error)
    ))
