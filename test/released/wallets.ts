/** The wallets of `shop.ts`: keyed payments that are booked in a log, and credited by a send. */
import { Cron, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Log, Process, Sends, Sworm } from "@sworm/sworm"

const text = Schema.String

export const Wallet = Process.make("Wallet", {
  args: { owner: text },
  state: Schema.Struct({ lines: Log.schema }),
  snapshot: "eachCall",
  idleTimeout: "200 millis",
  protocol: [
    Rpc.make("Pay", { payload: { order: text, to: text }, success: text, primaryKey: ({ order }) => order }),
    Rpc.make("Credit", { payload: { order: text, from: text } }),
    Rpc.make("Note", { payload: { line: text }, success: text, primaryKey: ({ line }) => line.slice(0, 20) }),
    Rpc.make("Remind", { payload: { inMs: Schema.Int, bell: text } }),
    Rpc.make("Repeat", { payload: { cron: text, bell: text } }),
    Rpc.make("Ring", { payload: { bell: text } }),
    Rpc.make("Read", { success: Schema.Struct({ owner: text, lines: Schema.Array(text), parts: Schema.Int }) })
  ]
})
const Lines = Log.of(Wallet, "lines")

export class Wallets extends Sworm.Service<Wallets>()("Wallets", { processes: [Wallet], names: "durable" }) {}

/** Records that a step has begun on this node, and waits while the test holds it. Returns the node's id. */
export type Step = (name: string) => Effect.Effect<string>

export const layerWallets = (step: Step) => {
  const book = (self: Parameters<typeof Lines.append>[0], line: string) =>
    Effect.tap(step(`${self.name}: ${line}`), () => Lines.append(self, [line]))
  return Layer.provide(
    Wallets.layer,
    Wallets.toLayer(Sends.from(Wallet, [Wallet]), {
      init: () => Effect.succeed({ lines: Log.empty }),
      handlers: {
        Pay: ({ order, to }, self) =>
          Effect.tap(book(self, `${order} to ${to}`), self.send(Wallet, to, "Credit", { order, from: self.name })),
        Credit: ({ from, order }, self) => Effect.asVoid(book(self, `${order} from ${from}`)),
        Note: ({ line }, self) => book(self, line),
        Remind: ({ bell, inMs }, { timers }) => timers.after("Ring", inMs, { bell }),
        Repeat: ({ bell, cron }, { timers }) => timers.cron!("Ring", Cron.parseUnsafe(cron), { bell }, { id: bell }),
        Ring: ({ bell }, self) => Effect.asVoid(book(self, bell)),
        Read: (_, self) =>
          Effect.map(
            Effect.orDie(Lines.read(self)),
            (lines) => ({ ...self.args, lines, parts: Ref.getUnsafe(self.state).lines.parts })
          )
      },
      returned: ({ name, reason }, self) => Effect.asVoid(book(self, `${name} is ${reason}`))
    })
  )
}
