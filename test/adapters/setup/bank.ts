/** The program of the setup's tests. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sends, Sworm, View } from "../../../mod.ts"

export class TooLow extends Schema.TaggedError<TooLow>()("TooLow", {}) {}

export const Account = Process.make("Account", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Deposit", { payload: { cents: Schema.Int }, success: Schema.Int, error: TooLow }),
    Rpc.make("Once", { payload: { id: Schema.String }, success: Schema.Int, primaryKey: ({ id }) => id }),
    Rpc.make("Balance", { success: Schema.Int }),
    Rpc.make("Give", { payload: { to: Schema.String } }),
    Rpc.make("Later", { payload: { ms: Schema.Int } }),
    Rpc.make("Wait", { payload: { ms: Schema.Int } }),
    Rpc.make("Watch", { success: Schema.Int, stream: true })
  ]
})
export const Cents = View.of(Account, "Cents", Schema.Int, (cents) => cents)
export class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], durable: true }) {}

/** `note` hears when a process opens and closes, and when its waits and streams begin and end. */
export const bankNoting = (note: (event: string) => unknown) => {
  const noted = (event: string) => Effect.sync(() => void note(event))
  const hold = () => Effect.acquireRelease(noted("opened"), () => noted("closed"))
  return Bank.layer.pipe(Layer.provide(Bank.toLayer(Sends.from(Account, [Account]), hold, {
    init: () => Effect.succeed(0),
    handlers: {
      Deposit: ({ cents }, { state }) =>
        cents < 1 ? Effect.fail(new TooLow()) : Ref.updateAndGet(state, (sum) => sum + cents),
      Once: (_, { state }) => Ref.updateAndGet(state, (sum) => sum + 1),
      Balance: (_, { state }) => Ref.get(state),
      Give: ({ to }, self) => self.send(Account, to, "Deposit", { cents: 1 }),
      Later: ({ ms }, { timers }) => timers.after("Deposit", ms, { cents: 1 }),
      Wait: ({ ms }) => Effect.ensuring(Effect.andThen(noted("waits"), Effect.sleep(ms)), noted("waited")),
      Watch: () => Stream.ensuring(Stream.concat(Stream.make(1, 2), Stream.never), noted("watched"))
    },
    returned: () => Effect.void
  })))
}
export const Live = bankNoting(() => {})
