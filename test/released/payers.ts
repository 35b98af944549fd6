/** Accounts for any version of the package. They send to each other where the version can. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import type * as Today from "@sworm/sworm"

export type Library = typeof Today

/** The state of an account is the list of its bookings. Each belongs on the node whose id comes first, as "a" before "b". */
export const payersOf = (library: Library, redistribution: "active" | "passive" = "active") => {
  const { Placement, Process, Sworm } = library
  const Sends = Reflect.get(library, "Sends") as Library["Sends"] | undefined
  const bookings = Schema.Array(Schema.Int)
  const Account = Process.make("Account", {
    state: bookings,
    snapshot: "eachCall",
    protocol: [
      Rpc.make("Pay", { payload: { to: Schema.String, cents: Schema.Int } }),
      Rpc.make("Credit", { payload: { cents: Schema.Int } }),
      Rpc.make("Read", { success: bookings })
    ]
  })
  const placement = Placement.make("first", (_, all) => all.toSorted((a, b) => a.id < b.id ? -1 : 1)[0])
  class Bank
    extends Sworm.Service<Bank>()("Bank", { processes: [Account], names: "durable", placement, redistribution }) {}
  const book = (state: Ref.Ref<ReadonlyArray<number>>, cents: number) => Ref.update(state, (all) => [...all, cents])
  const sender = Sends?.from(Account, [Account])
  const accounts = Bank.toLayer((sender ?? Account) as NonNullable<typeof sender>, {
    init: () => Effect.succeed([]),
    handlers: {
      Pay: ({ cents, to }, self) =>
        Effect.andThen(book(self.state, -cents), self.send(Account, to, "Credit", { cents })),
      Credit: ({ cents }, { state }) => book(state, cents),
      Read: (_, { state }) => Ref.get(state)
    },
    returned: () => Effect.die("no send comes back")
  })
  return { Account, Bank, layer: Layer.provide(Bank.layer, accounts) }
}
