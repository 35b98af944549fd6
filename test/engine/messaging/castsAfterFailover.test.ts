/** Tests the reports about casts that a failed node has handled since its last snapshot. */
import { Effect, Layer, Metric, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { expect, it } from "vitest"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { lost } from "../../../src/messaging/calls/droppedCasts.ts"
import { steer } from "../support.ts"

const Socket = Process.make("Socket", { state: Schema.Int, protocol: [Rpc.make("Push")] })
class Sockets extends Sworm.Service<Sockets>()("Sockets", { processes: [Socket], durable: true, placement: steer }) {}

const NAME = "socket@b"

it("handled casts cause only an event after a failover, and a later gap still counts as a loss", () => {
  let handledCount = 0
  const sockets = Sockets.toLayer(Socket, {
    init: () => Effect.succeed(0),
    handlers: { Push: () => Effect.sync(() => void handledCount++) }
  })
  return TestCluster.run(Layer.provide(Sockets.layer, sockets), {}, function* (cluster) {
    const events: Array<{ readonly count: number; readonly detail: string }> = []
    yield* Effect.forkScoped(Stream.runForEach(
      cluster.client(Sockets, "a").events,
      (event) => Effect.sync(() => event._tag === "CastDropped" && events.push(event))
    ))
    const push = cluster.client(Sockets, "c").cast(Socket, NAME, "Push")
    const lostCount = Effect.map(Metric.value(lost), ({ count }) => count)
    const droppedLines = () => cluster.warnings.filter((line) => line.includes("dropped"))
    const lostBefore = yield* lostCount

    yield* cluster.client(Sockets, "c").register(NAME, Socket, {})
    // The first cast stores the initial state, and the other ten change nothing.
    yield* Effect.replicateEffect(push, 11)
    yield* cluster.advance("2 seconds")
    yield* cluster.kill("b")
    expect(yield* cluster.nodeOf(Sockets, NAME)).toBe("a")
    yield* push
    yield* cluster.advance("2 seconds")
    expect(handledCount).toBe(12)
    expect(events).toMatchObject([{
      count: 10,
      detail: expect.stringMatching(/^it is unknown whether it was handled/)
    }])
    expect([droppedLines(), yield* lostCount]).toEqual([[], lostBefore])

    // The connection swallows one cast, and is then replaced.
    cluster.world.network.forget("c", "a")
    yield* push
    yield* cluster.advance("15 seconds")
    yield* push
    yield* cluster.advance("2 seconds")
    expect(handledCount).toBe(13)
    expect(events.slice(1)).toMatchObject([{ count: 1, detail: expect.stringMatching(/^it did not arrive in time/) }])
    expect([droppedLines().length, yield* lostCount]).toEqual([1, lostBefore + 1])
  })
})
