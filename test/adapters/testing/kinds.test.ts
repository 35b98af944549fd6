/** Tests which kinds of sworm a node with a database accepts, and what a durable sworm can't do. */
import { Deferred, Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Process, Registry, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../../engine/support.ts"

const Socket = Process.make("Socket", { protocol: [Rpc.make("Ask", { success: Schema.String })] })
const handlers = { Ask: () => Effect.succeed("here") }
const nodes = ["a"]

describe("a sworm that omits durable", { timeout: TIMEOUT_MS }, () => {
  class Sockets extends Sworm.Service<Sockets>()("Sockets", { processes: [Socket] }) {}
  const Live = Layer.provide(Sockets.layer, Sockets.toLayer(Socket, { init: () => Effect.void, handlers }))
  const ask = (database: boolean | undefined) =>
    TestCluster.run(Live, { nodes, database }, (cluster) => cluster.client(Sockets).ensure(Socket, "one", {}).Ask())

  it.each([undefined, false])("runs with database: %s", (database) => expect(ask(database)).resolves.toBe("here"))

  it("doesn't start with database: true", () => expect(ask(true)).rejects.toThrow(/durable: true.*durable: false/))
})

it("singletons and daemons run on a node with a database", { timeout: TIMEOUT_MS }, () => {
  const starts = Array.from({ length: 3 }, () => Deferred.makeUnsafe<void>())
  const run = (index: number) => Effect.andThen(Deferred.succeed(starts[index]!, undefined), Effect.never)
  const Live = Layer.mergeAll(
    Sworm.singleton("one", run(0)),
    Sworm.daemons("pool", { size: 1 }, () => run(1)),
    Sworm.daemons("local", { size: "each node" }, () => run(2))
  )
  return TestCluster.run(Live, { nodes, database: true }, () => Effect.forEach(starts, Deferred.await))
})

describe("adopt in a durable sworm", { timeout: TIMEOUT_MS }, () => {
  class Stored extends Sworm.Service<Stored>()("Stored", { processes: [Socket], durable: true }) {}
  class Sockets extends Sworm.Service<Sockets>()("Sockets", { processes: [Socket], durable: false }) {}
  const Live = Layer.merge(Stored.layerClient, Sockets.layerClient)

  it.each([true, false])(
    "fails with the upgrade step, which works, with database: %s",
    (database) =>
      TestCluster.run(Live, { nodes, database }, (cluster) =>
        cluster.on(
          "a",
          Effect.scoped(Effect.gen(function* () {
            const [stored, sockets, registry] = [yield* Stored, yield* Sockets, yield* Registry.Registry]
            const attempts = [
              // @ts-expect-error: a durable sworm can't adopt
              stored.adopt("one", Socket, handlers),
              // @ts-expect-error: nor can it adopt without handlers
              stored.adopt("one"),
              // A durable client is still a `SwormClient`, whose type has `adopt`.
              (stored satisfies Sworm.SwormClient<typeof Socket> as Sworm.SwormClient<typeof Socket>).adopt("one"),
              registry.adopt("Stored", "one")
            ]
            for (const attempt of attempts) {
              const error = yield* Effect.flip(attempt)
              expect(error._tag).toBe("InvalidInput")
              expect(error.message).toContain("a second sworm with durable: false")
            }
            expect(yield* stored.running().count()).toBe(0)
            yield* sockets.adopt("one", Socket, handlers)
            expect(yield* sockets.client(Socket, "one").Ask()).toBe("here")
          }))
        ))
  )
})
