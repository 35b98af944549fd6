/** Tests the warning of a node that handles a later program's message without its new field. */
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { expect, it } from "vitest"
import { Process, Sends, Sworm } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import { TestCluster } from "@sworm/sworm/testing"
import { steer, TIMEOUT_MS } from "../support.ts"

const NAME = "lamp@a"
const fields = { cents: Schema.Int, condition: Schema.optionalKey(Schema.String) }
const edit = { cents: 5, condition: "used" }

const shopOf = (payload: typeof fields) => {
  const handled: Array<unknown> = []
  const Listing = Process.make("Listing", { state: Schema.Int, protocol: [Rpc.make("Edit", { payload })] })
  const Seller = Process.make("Seller", { state: Schema.Int, protocol: [Rpc.make("Sell")] })
  class Shop extends Sworm.Service<Shop>()("Shop", { processes: [Listing, Seller], durable: true, placement: steer }) {}
  const Edits = Inbox.of(Shop.receiver(Listing))
  const Live = Layer.provide(Layer.merge(Shop.layer, Edits.layer), [
    Shop.toLayer(Listing, {
      init: () => Effect.succeed(0),
      handlers: { Edit: (payload) => Effect.sync(() => void handled.push(payload)) }
    }),
    Shop.toLayer(Sends.from(Seller, [Listing]), {
      init: () => Effect.succeed(0),
      handlers: { Sell: (_, self) => self.send(Listing, NAME, "Edit", edit) },
      returned: () => Effect.void
    })
  ])
  const ways = {
    call: Shop.use((shop) => shop.client(Listing, NAME).Edit(edit)),
    cast: Shop.use((shop) => shop.cast(Listing, NAME, "Edit", edit)),
    send: Shop.use((shop) => shop.ensure(Seller, "seller@b", {}).Sell()),
    "inbox message": Edits.send(NAME, "Edit", edit, { id: "1" })
  }
  return { Live, handled, register: Shop.use((shop) => shop.register(NAME, Listing, {})), ways }
}

it.each(["call", "cast", "send", "inbox message"] as const)(
  "a node warns if it drops a field of a %s, and stays silent once it has the new program",
  (way) => {
    const [old, next] = [shopOf({ cents: fields.cents } as typeof fields), shopOf(fields)]
    return TestCluster.run((node) => node === "a" ? old.Live : next.Live, { nodes: ["a", "b"] }, function* (cluster) {
      const droppedFieldLines = () => cluster.warnings.filter((line) => line.includes("is handled without"))
      yield* cluster.on("a", old.register)
      // The nodes have compared their settings by then.
      yield* cluster.advance("3 seconds")
      yield* cluster.on("b", next.ways[way])
      yield* cluster.eventually(Effect.sync(() => expect(old.handled).toEqual([{ cents: 5 }])))
      expect(droppedFieldLines()).toEqual([
        expect.stringMatching(/^a: The message "Edit" of "Listing" is handled without its field "condition"/)
      ])
      yield* cluster.restart("a", { program: next.Live })
      yield* cluster.on("b", next.ways.call)
      expect([next.handled, droppedFieldLines().length]).toEqual([[edit], 1])
    })
  },
  TIMEOUT_MS
)
