/** A node with keyed payments that a send credits, and with orders that wait for an approval. A test drives it. */
import { Effect, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { DurableDeferred, Workflow } from "effect/workflow"
import { parseArgs } from "node:util"
import { Membership, Process, Sends, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import * as Workflows from "@sworm/sworm/workflow"
import { type CommandsOf, Quiet, runUntilStopped, serve } from "./commands.ts"

const { values } = parseArgs({ options: { id: { type: "string", default: "" }, setup: { type: "string" } } })
const node = values.id

const text = Schema.String
const Wallet = Process.make("Wallet", {
  state: Schema.Array(text),
  protocol: [
    Rpc.make("Pay", { payload: { order: text, to: text }, success: text, primaryKey: ({ order }) => order }),
    Rpc.make("Credit", { payload: { order: text, from: text } }),
    Rpc.make("Read", { success: Schema.Array(text) })
  ]
})
class Wallets extends Sworm.Service<Wallets>()("Wallets", { processes: [Wallet], durable: true }) {}

const WalletLayer = Wallets.toLayer(Sends.from(Wallet, [Wallet]), {
  init: () => Effect.succeed([]),
  handlers: {
    Pay: Effect.fnUntraced(function* ({ order, to }, self) {
      yield* Ref.update(self.state, (lines) => [...lines, `${order} to ${to}`])
      yield* self.send(Wallet, to, "Credit", { order, from: self.name }, { start: {} })
      return node
    }),
    Credit: ({ from, order }, { state }) => Ref.update(state, (lines) => [...lines, `${order} from ${from}`]),
    Read: (_, { state }) => Ref.get(state)
  },
  returned: () => Effect.void
})

const keyed = { payload: { id: text }, success: text, idempotencyKey: ({ id }: { readonly id: string }) => id }
const [Order, Review] = [Workflow.make("Order", keyed), Workflow.make("Review", keyed)]
const Approval = DurableDeferred.make("Approval", { success: text })

const App = Layer.mergeAll(
  Layer.provide(Wallets.layer, WalletLayer),
  Order.toLayer((payload) => Review.execute(payload)),
  Review.toLayer(() => DurableDeferred.await(Approval))
).pipe(
  Layer.provideMerge(Workflows.layer()),
  Layer.provideMerge(
    Setup.layer({ id: node, listen: "127.0.0.1:0", ...JSON.parse(values.setup!) as Setup.SetupOptions })
  ),
  Layer.provideMerge(Quiet)
)

const main = Effect.gen(function* () {
  const [membership, wallets] = [yield* Membership.Membership, yield* Wallets]
  const wallet = (name: string) => wallets.ensure(Wallet, name, {}, { timeout: "60 seconds" })
  return yield* serve({
    // `seeEachOther` needs these two commands.
    membership: () => membership.members,
    hosts: () => Effect.map(wallets.explain("nobody"), ({ candidates }) => candidates.map(({ node }) => node)),

    pay: ({ name, ...payment }: Readonly<Record<"name" | "order" | "to", string>>) => wallet(name).Pay(payment),
    lines: (name: string) => wallet(name).Read(),
    order: (id: string) => Order.execute({ id }, { discard: true }),
    isSuspended: Effect.fnUntraced(function* (id: string) {
      return Option.getOrNull(yield* Order.poll(yield* Order.executionId({ id })))?._tag === "Suspended"
    }),
    /** Approves an order, and returns its result. */
    approve: Effect.fnUntraced(function* (id: string) {
      const token = yield* DurableDeferred.tokenFromPayload(Approval, { workflow: Review, payload: { id } })
      yield* DurableDeferred.succeed(Approval, { token, value: `approved on ${node}` })
      return yield* Order.execute({ id })
    })
  })
})

/** Commands that the test can send. */
export type Commands = CommandsOf<Effect.Success<typeof main>>

runUntilStopped(Effect.provide(main, App))
