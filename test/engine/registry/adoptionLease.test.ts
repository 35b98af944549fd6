/** An adoption obeys the same lease and quorum as a process. */
import { describe, expect, it } from "@effect/vitest"
import { Placement, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { Effect, Layer, Schema, Scope } from "effect"
import { Rpc } from "effect/rpc"

const Socket = Process.make("Socket", { protocol: [Rpc.make("Ask", { success: Schema.String })] })
class Sockets extends Sworm.Service<Sockets>()("Sockets", {
  processes: [Socket],
  durable: false,
  placement: Placement.keepMajority()
}) {}
const hosts = Layer.provide(
  Sockets.layer,
  Sockets.toLayer(Socket, { init: () => Effect.void, handlers: { Ask: () => Effect.succeed("") } })
)

const adopt = (node: string, onLost?: Effect.Effect<unknown>) =>
  Sockets.use((sockets) =>
    Scope.provide(
      sockets.adopt("device", Socket, { Ask: () => Effect.succeed(node) }, { replace: true, onLost }),
      Scope.makeUnsafe()
    )
  )
const ask = Sockets.use((sockets) => Effect.orElseSucceed(sockets.client(Socket, "device").Ask(), () => "nobody"))

describe.each([["lease", "postgres", Sockets.layerClient], ["majority", "gossip", hosts]] as const)(
  "on a node without its %s,",
  (_, backend, program) => {
    const others = backend === "gossip" ? ["b", "c"] : ["b", "c", "database"]

    it("an adoption with onLost ends before another node has the name, and the node adopts nothing", () =>
      TestCluster.run(program as typeof hosts, { backend }, function* (cluster) {
        const events: Array<string> = []
        yield* cluster.on("a", adopt("a", Effect.sync(() => events.push("lost on a"))))
        yield* cluster.partition(["a"], others)
        yield* cluster.on("b", adopt("b"))
        events.push("adopted on b")
        expect(events).toEqual(["lost on a", "adopted on b"])
        expect([yield* cluster.on("a", ask), yield* cluster.on("c", ask)]).toEqual(["nobody", "b"])
        expect(yield* cluster.on("a", Effect.flip(adopt("a")))).toMatchObject({ _tag: "Unavailable" })
        cluster.world.network.heal()
        cluster.world.stores.heal()
        yield* cluster.advance("1 minute")
        expect(yield* cluster.on("a", ask)).toBe("b")
      }))

    it("an adoption without onLost pauses, and serves again afterwards", () =>
      TestCluster.run(program as typeof hosts, { backend }, function* (cluster) {
        yield* cluster.on("a", adopt("a"))
        yield* Effect.andThen(cluster.partition(["a"], others), cluster.advance("15 seconds"))
        expect(yield* cluster.on("a", ask)).toBe("nobody")
        cluster.world.network.heal()
        cluster.world.stores.heal()
        yield* cluster.advance("1 minute")
        expect([yield* cluster.on("a", ask), yield* cluster.on("c", ask)]).toEqual(["a", "a"])
      }))
  }
)
