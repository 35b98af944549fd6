// Nightly only.
// The receiver of a send may be in another sworm, which other nodes host, and which may be away for long.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sends, Sworm } from "@sworm/sworm"
import { clusterOptions, Stores } from "../names/rooms.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { type Backend, backends } from "./tellers.ts"

const Lines = Schema.Array(Schema.String)
const Read = Rpc.make("Read", { success: Lines }).annotate(Process.Reads, true)

class SoldOut extends Schema.TaggedError<SoldOut>()("SoldOut", { left: Schema.Int }) {}

const Shop = Process.make("Shop", {
  args: { opened: Schema.DateFromString },
  state: Lines,
  protocol: [Rpc.make("Order", { payload: { count: Schema.BigInt }, error: SoldOut }), Read]
})
class Shops extends Sworm.Service<Shops>()("Shops", {
  processes: [Shop],
  key: Schema.Struct({ number: Schema.Int }),
  durable: true
}) {}

const Buyer = Process.make("Buyer", {
  state: Lines,
  protocol: [Rpc.make("Buy", { payload: { shop: Schema.Int, count: Schema.BigInt, opens: Schema.Boolean } }), Read]
})
class Buyers extends Sworm.Service<Buyers>()("Buyers", { processes: [Buyer], durable: true }) {}

const note = (state: Ref.Ref<ReadonlyArray<string>>, line: string) => Ref.update(state, (lines) => [...lines, line])

const shops = Shops.layer.pipe(Layer.provide(Shops.toLayer(Shop, {
  init: ({ args: { opened } }) =>
    opened.getTime() === 13 ? Effect.die("unlucky") : Effect.succeed([`opened ${opened.getTime()}`]),
  handlers: {
    Order: ({ count }, { state }) => count > 9n ? Effect.fail(new SoldOut({ left: 9 })) : note(state, `${count}`),
    Read: (_, { state }) => Ref.get(state)
  }
})))

const buyers = Buyers.layer.pipe(Layer.provide(Buyers.toLayer(Sends.from(Buyer, [Shops.receiver(Shop)]), {
  init: () => Effect.succeed([]),
  handlers: {
    Buy: ({ count, opens, shop }, { send }) =>
      send(Shop, { number: shop }, "Order", { count }, { start: opens ? { opened: new Date(shop) } : undefined }),
    Read: (_, { state }) => Ref.get(state)
  },
  returned: (send, { state }) => {
    const left = send.reason === "Failed" && send.error instanceof SoldOut ? `, ${send.error.left} left` : ""
    return note(state, `${send.reason} by ${send.name.number} of ${send.sworm}${left}`)
  }
})))

/** Nodes whose ids begin with "s" host the shops, and the others the buyers. */
const open = async (backend: Backend) => {
  const appOf = (id: string) => id[0] === "s" ? { service: Shops, layer: shops } : { service: Buyers, layer: buyers }
  const cluster = new EngineCluster<never, Buyers["Service"] & Shops["Service"]>(appOf as never, {
    ...clusterOptions(new Stores(), 1),
    ...backend === "strict" ? { strict: () => ({}) } : {}
  })
  await cluster.form("b", "s")
  await cluster.get("b", (names: Buyers["Service"]) => names.register("ada", Buyer, {}))
  return {
    cluster,
    buy: (shop: number, count: bigint, opens = false) =>
      cluster.get("b", (names: Buyers["Service"]) => names.client(Buyer, "ada").Buy({ shop, count, opens })),
    returned: () => cluster.get("b", (names: Buyers["Service"]) => names.client(Buyer, "ada").Read()),
    orders: (id: string, number: number) =>
      cluster.get(id, (names: Shops["Service"]) => names.client(Shop, { number }).Read())
  }
}

describe.each(backends)("on %s, a send to another sworm", (backend) => {
  it("starts its receiver with args, and is returned with a typed name and error", async () => {
    const { buy, orders, returned, cluster } = await open(backend)
    await buy(7, 1n, true)
    await buy(7, 10n)
    await buy(7, 2n, true)
    await buy(8, 3n)
    await buy(13, 4n, true)
    await cluster.pass(30_000)
    assert.deepStrictEqual(await orders("s", 7), ["opened 7", "1", "2"])
    assert.sameMembers(
      [...await returned()],
      ["Failed by 7 of Shops, 9 left", "NotRegistered by 8 of Shops", "NotRegistered by 13 of Shops"]
    )
  })

  it("waits for a receiver that is unavailable for an hour, even if the previous receipt was not stored", async () => {
    const { buy, orders, returned, cluster } = await open(backend)
    await buy(7, 1n, true)
    await cluster.pass(1000)
    for (const id of ["b", "s"]) cluster.world.crash(id)
    await cluster.form("b")
    await buy(7, 2n)
    await buy(8, 3n, true)
    await cluster.pass(3_600_000)
    await cluster.form("s2")
    await cluster.pass(15_000)
    assert.deepStrictEqual([await orders("s2", 7), await orders("s2", 8)], [["opened 7", "1", "2"], ["opened 8", "3"]])
    assert.deepStrictEqual(await returned(), [])
  })
})
