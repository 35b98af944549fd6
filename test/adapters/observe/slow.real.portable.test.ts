// Nightly only.
// What is slow on a node whose event loop is blocked, in real time.
import { assert, it } from "@effect/vitest"
import { Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Memory, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import { nodeInternalsOf } from "../../../src/services/inspection/nodeInternals.ts"

const BLOCK_MS = 300

const Auction = Process.make("Auction", { state: Schema.Int, protocol: [Rpc.make("Bid")], snapshot: "eachCall" })
class Auctions extends Sworm.Service<Auctions>()("Auctions", { processes: [Auction], durable: true }) {}
const AuctionLayer = Auctions.toLayer(Auction, {
  init: () => Effect.succeed(0),
  handlers: { Bid: (_, { state }) => Ref.update(state, (n) => n + 1) }
})

const block = (): void => {
  for (const since = performance.now(); performance.now() - since < BLOCK_MS;);
}

const inMemory = SnapshotStore.makeMemory()

/** A store that responds at once, but other code blocks the event loop before the response is read. */
const store: SnapshotStore.SnapshotStore = {
  ...inMemory,
  commit: (commit) => Effect.tap(inMemory.commit(commit), Effect.andThen(Effect.sleep(1), Effect.sync(block)))
}

it.live("calls that a blocked event loop delays are not blamed on the store", () =>
  Effect.gen(function* () {
    const services = yield* Layer.build(Auctions.layer.pipe(
      Layer.provide(AuctionLayer),
      Layer.provideMerge(Memory.layer),
      Layer.provide(Layer.succeed(SnapshotStore.SnapshotStore)(store))
    ))
    const auctions = Context.get(services, Auctions)
    yield* auctions.register("one", Auction, {})
    for (let i = 0; i < 3; i++) yield* auctions.client(Auction, "one", { timeout: "1 minute" }).Bid()
    const { parts } = nodeInternalsOf(Context.get(services, Membership.Membership))!.times().messages[0]!
    assert.isAbove(parts.busy, BLOCK_MS / 2)
    assert.isBelow(parts.store + parts.replicas, parts.busy / 2)
  }), 120_000)
