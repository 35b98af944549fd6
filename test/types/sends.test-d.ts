// Stored sends: what must not compile does not, and what `returned` gets is exact.
// Checked by the compiler alone: nothing here runs.
import { Context, Effect, type Layer, Schema } from "effect"
import { Rpc, RpcSchema } from "effect/rpc"
import { Process, Sends, Sworm } from "@sworm/sworm"

type Equal<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false
const same = <A, B>(_: Equal<A, B>): void => {}

class SoldOut extends Schema.TaggedError<SoldOut>()("SoldOut", { left: Schema.Int }) {}
class Mailer extends Context.Service<Mailer, { readonly mail: Effect.Effect<void> }>()("Mailer") {}

const stored = { state: Schema.Int, snapshot: "eachCall" } as const

const Shop = Process.make("Shop", {
  ...stored,
  args: { stock: Schema.Int },
  protocol: [
    Rpc.make("Order", { payload: { count: Schema.Int }, error: SoldOut }),
    Rpc.make("Watch", { success: RpcSchema.Stream(Schema.Int, Schema.Never) })
  ]
})
class Shops extends Sworm.Service<Shops>()("Shops", { processes: [Shop], key: Schema.Int, durable: true }) {}

const Account = Process.make("Account", {
  ...stored,
  protocol: [Rpc.make("Credit", { payload: { cents: Schema.Int } }), Rpc.make("Ping")]
})
const Vault = Process.make("Vault", { ...stored, protocol: [Rpc.make("Open")] })
class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account, Vault], durable: true }) {}

const init = () => Effect.succeed(0)

export const accounts = Bank.toLayer(Sends.from(Account, [Account, Shops.receiver(Shop)]), {
  init,
  handlers: {
    Ping: (_, { send }) => {
      const sent = send(Account, "bo", "Credit", { cents: 1 })
      same<typeof sent, Effect.Effect<void>>(true)
      send(Account, "bo", "Ping")
      send(Shop, 7, "Order", { count: 1 }, { start: { stock: 5 } })
      send(Shops.receiver(Shop), 7, "Order", { count: 1 })
      // @ts-expect-error: not declared
      send(Vault, "bo", "Open")
      // @ts-expect-error: a message of another receiver
      send(Account, "bo", "Order", { count: 1 })
      // @ts-expect-error: the payload is missing
      send(Account, "bo", "Credit")
      // @ts-expect-error: a wrong payload
      send(Account, "bo", "Credit", { cents: "1" })
      // @ts-expect-error: the names of shops are numbers
      send(Shop, "7", "Order", { count: 1 })
      // @ts-expect-error: those of accounts are texts
      send(Account, 7, "Ping")
      // @ts-expect-error: wrong args
      send(Shop, 7, "Order", { count: 1 }, { start: { stock: "5" } })
      // @ts-expect-error: a stream has no reader
      send(Shop, 7, "Watch")
      return sent
    },
    Credit: () => Effect.void
  },
  returned: (send, self) => {
    same<typeof send.tag, "Credit" | "Order" | "Ping">(true)
    same<typeof send.reason, "Crashed" | "Failed" | "NotRegistered" | "OutcomeUnknown">(true)
    same<typeof send.isEnding, boolean>(true)
    if (send.tag === "Order") {
      same<[typeof send.type, typeof send.name, typeof send.payload.count], ["Shop", number, number]>(true)
      // @ts-expect-error: only a failure has an error
      void send.error
      if (send.reason === "Failed") same<typeof send.error, SoldOut>(true)
    }
    if (send.type === "Account") same<typeof send.name, string>(true)
    return Effect.andThen(self.send(Account, "bo", "Ping"), Effect.flatMap(Mailer, ({ mail }) => mail))
  }
})
same<Extract<Layer.Services<typeof accounts>, Mailer>, Mailer>(true)

// @ts-expect-error: not a type of that sworm
Shops.receiver(Account)

Bank.toLayer(Vault, {
  init,
  // @ts-expect-error: it declares no sends
  handlers: { Open: (_, self) => self.send(Account, "bo", "Ping") }
})

Bank.toLayer(Sends.from(Vault, [Account]), {
  init,
  // @ts-expect-error: only handlers have a turn
  run: (self) => self.send(Account, "bo", "Ping"),
  handlers: { Open: () => Effect.void },
  returned: () => Effect.void
})

Bank.toLayer(Sends.from(Vault, [Account]), {
  init,
  handlers: { Open: () => Effect.void },
  // @ts-expect-error: nobody would get the error
  returned: () => Effect.fail(1)
})
