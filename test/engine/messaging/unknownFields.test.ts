/** Tests a node that gets a message with a field that its program doesn't declare, while a deploy adds or removes it. */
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

const shopOf = (hasCondition: boolean) => {
  const payload = (hasCondition ? fields : { cents: fields.cents }) as typeof fields
  const handled: Array<unknown> = []
  const Listing = Process.make("Listing", {
    state: Schema.Int,
    protocol: [Rpc.make("Edit", { payload }), Rpc.make("EditLater")]
  })
  const Seller = Process.make("Seller", { state: Schema.Int, protocol: [Rpc.make("Sell")] })
  class Shop extends Sworm.Service<Shop>()("Shop", { processes: [Listing, Seller], durable: true, placement: steer }) {}
  const Edits = Inbox.of(Shop.receiver(Listing))
  const Live = Layer.provide(Layer.merge(Shop.layer, Edits.layer), [
    Shop.toLayer(Listing, {
      init: () => Effect.succeed(0),
      handlers: {
        Edit: (payload) => Effect.sync(() => void handled.push(payload)),
        EditLater: (_, { timers }) => timers.after("Edit", "1 minute", edit)
      }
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
    "inbox message": Edits.send(NAME, "Edit", edit, { id: "1" }),
    timer: Shop.use((shop) => shop.client(Listing, NAME).EditLater())
  }
  const register = Shop.use((shop) => shop.register(NAME, Listing, {}))
  return { Client: Shop.layerClient, InboxClient: Edits.layerClient, Live, handled, register, ways }
}

it("an old node rejects a call and a cast with a new field, and executes neither", () => {
  const [old, next] = [shopOf(false), shopOf(true)]
  return TestCluster.run((node) => node === "a" ? old.Live : next.Live, { nodes: ["a", "b"] }, function* (cluster) {
    yield* cluster.on("a", old.register)
    // The nodes have compared their settings by then.
    yield* cluster.advance("3 seconds")
    expect(yield* Effect.flip(cluster.on("b", next.ways.call))).toMatchObject({
      code: "UnknownMessage",
      mayHaveRun: false,
      detail: expect.stringContaining(`"Edit" of "Listing" has no field "condition"`)
    })
    yield* cluster.on("b", next.ways.cast)
    yield* cluster.eventually(Effect.sync(() => expect(cluster.warnings.join()).toContain(`no field "condition"`)))
    yield* cluster.restart("a", { program: next.Live })
    yield* cluster.on("b", next.ways.call)
    expect([old.handled, next.handled]).toEqual([[], [edit]])
  })
}, TIMEOUT_MS)

const STORED = ["send", "inbox message", "timer"] as const

it.each(STORED)("a %s with a new field waits for the new program", (way) => {
  const [old, next] = [shopOf(false), shopOf(true)]
  return TestCluster.run(next.Live, { nodes: ["a", "b"] }, function* (cluster) {
    yield* cluster.on("a", next.register)
    if (way === "timer") yield* cluster.on("b", next.ways.timer)
    yield* cluster.restart("a", { program: old.Live })
    yield* cluster.advance("10 seconds")
    if (way !== "timer") yield* cluster.on("b", next.ways[way])
    yield* cluster.advance("3 minutes")
    expect([old.handled, next.handled]).toEqual([[], []])
    expect(cluster.warnings.join()).toContain(`its field "condition", and the program on "b" does`)
    yield* cluster.restart("a", { program: next.Live })
    yield* cluster.eventually(Effect.sync(() => expect(next.handled).toEqual([edit])))
    expect(old.handled).toEqual([])
  })
}, TIMEOUT_MS)

it.each(STORED)("a %s is handled without a removed field once no member declares it, not even a client", (way) => {
  const [old, next] = [shopOf(true), shopOf(false)]
  return TestCluster.run(old.Live, { nodes: ["a", "b"] }, function* (cluster) {
    yield* cluster.on("a", old.register)
    if (way === "timer") yield* cluster.on("b", old.ways.timer)
    yield* cluster.add("web", { program: old.Client })
    yield* cluster.restart("a", { program: next.Live })
    yield* cluster.advance("10 seconds")
    if (way !== "timer") yield* cluster.on("b", old.ways[way])
    yield* cluster.restart("b", { program: next.Live })
    yield* cluster.advance("3 minutes")
    expect([old.handled, next.handled]).toEqual([[], []])
    yield* cluster.stop("web")
    yield* cluster.eventually(Effect.sync(() => expect(next.handled).toEqual([{ cents: 5 }])))
    yield* cluster.advance("3 minutes")
    expect(next.handled).toHaveLength(1)
  })
}, TIMEOUT_MS)

it("a member that has only the client of an inbox declares the fields of its messages", () => {
  const [old, next] = [shopOf(false), shopOf(true)]
  return TestCluster.run(old.Live, { nodes: ["a"] }, function* (cluster) {
    yield* cluster.on("a", old.register)
    yield* cluster.add("web", { program: next.InboxClient })
    yield* cluster.on("web", next.ways["inbox message"])
    yield* cluster.advance("1 minute")
    yield* cluster.restart("a", { program: next.Live })
    yield* cluster.eventually(Effect.sync(() => expect([old.handled, next.handled]).toEqual([[], [edit]])))
  })
}, TIMEOUT_MS)

it("a member that doesn't respond may declare the field, so a timer waits until that member is gone", () => {
  const [old, next] = [shopOf(false), shopOf(true)]
  return TestCluster.run(next.Live, { backend: "postgres", nodes: ["a", "b"] }, function* (cluster) {
    yield* cluster.on("a", Effect.andThen(next.register, next.ways.timer))
    yield* cluster.restart("a", { program: old.Live })
    yield* cluster.advance("10 seconds")
    yield* cluster.partition(["a"], ["b"])
    yield* cluster.advance("3 minutes")
    expect(old.handled).toEqual([])
    yield* cluster.kill("b")
    yield* cluster.eventually(Effect.sync(() => expect(old.handled).toEqual([{ cents: 5 }])))
  })
}, TIMEOUT_MS)
