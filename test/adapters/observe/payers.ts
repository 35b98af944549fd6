/** A node whose process has pending and returned sends. */
import { Context, Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sends, Sworm } from "@sworm/sworm"
import { waitUntil } from "../../cluster/wait.ts"
import { start } from "./support.ts"

export const Payer = Process.make("Payer", {
  state: Schema.Int,
  snapshot: "eachCall",
  protocol: [
    Rpc.make("Pay", { payload: { to: Schema.Array(Schema.String) } }),
    Rpc.make("Credit", { payload: { pin: Schema.String } })
  ]
})
class Payers extends Sworm.Service<Payers>()("Payers", { processes: [Payer], durable: true }) {}

export const EVIL = `<img src=x onerror="document.title='broken'">`
export const PIN = "the pin of the card"

const withPayers = Effect.suspend(() => {
  const payer = Payers.toLayer(Sends.from(Payer, [Payer]), {
    init: () => Effect.succeed(0),
    handlers: {
      Pay: ({ to }, self) =>
        Effect.forEach(to, (name) => self.send(Payer, name, "Credit", { pin: PIN }), { discard: true }),
      Credit: (_, { name }) => name === EVIL ? Effect.never : Effect.void
    },
    returned: () => Effect.void
  })
  return start({ also: Layer.provide(Payers.layer, payer), hasStore: true })
})

/** "ada" has two sends to a receiver that never answers, and one has come back to it. */
export const withSends = Effect.gen(function* () {
  const node = yield* withPayers
  const payers = Context.getUnsafe(node.services, Payers)
  for (const name of ["ada", EVIL]) yield* payers.register(name, Payer, {})
  yield* payers.client(Payer, "ada").Pay({ to: ["nobody", EVIL, EVIL] })
  yield* waitUntil(
    "a send has come back",
    Effect.map(payers.explain("ada"), ({ history }) => history.some(({ what }) => what.includes("came back")))
  )
  return { ...node, payers }
})
