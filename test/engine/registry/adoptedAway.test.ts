// Adopted names whose node was declared dead: the name is free, and only its owner can register it again.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Option, Schema, Scope, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Supervisor, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { type App, TIMEOUT_MS } from "../support.ts"

const Socket = Process.make("Socket", { protocol: [Rpc.make("Greet", { success: Schema.String })] })
class Sockets extends Sworm.Service<Sockets>()("Sockets", { processes: [Socket] }) {}
const SocketLayer = Sockets.toLayer(Socket, {
  init: () => Effect.void,
  handlers: { Greet: () => Effect.succeed("started by the cluster") }
})
const app: App<Sockets, Sworm.SwormClient<typeof Socket>> = {
  service: Sockets,
  layer: Layer.provide(Sockets.layer, SocketLayer)
}
type SocketCluster = EngineCluster<Sockets, Sworm.SwormClient<typeof Socket>>

const adopt = (cluster: SocketCluster, id: string, scope: Scope.Scope) =>
  cluster.get(id, (sockets) =>
    Scope.provide(
      sockets.adopt("ada", Socket, { Greet: () => Effect.succeed(`hello from ${id}`) }, { metadata: { port: 7 } }),
      scope
    ))

const greet = (cluster: SocketCluster, id: string) =>
  cluster.get(id, (sockets) => sockets.client(Socket, "ada").Greet())

/** "ada" is adopted on a, which is cut off until the others think it dead, and its name is free there. */
const away = async (settings = {}) => {
  const cluster: SocketCluster = new EngineCluster(app, { settings })
  await cluster.form("a", "b", "c")
  const scope = Scope.makeUnsafe()
  await adopt(cluster, "a", scope)
  await cluster.get("a", (sockets) => Effect.andThen(sockets.join("lobby", "ada"), sockets.alias("ace", "ada")))
  await cluster.until("all know it", () => cluster.whereis("c", "ace") === "a")
  const events: Array<Supervisor.SupervisorEvent> = []
  const { services } = cluster.world.nodes.get("a")!
  cluster.world.run(
    "a",
    Stream.runForEach(
      Context.get(services!, Supervisor.Supervisor).events,
      (event) => Effect.sync(() => void events.push(event))
    )
  )
  await cluster.part(["a"], ["b", "c"])
  await cluster.until("its name is free", () => !cluster.isRegistered("b", "ada") && !cluster.isRegistered("c", "ada"))
  return { cluster, scope, events }
}

describe("an adopted name whose node was cut off", { timeout: TIMEOUT_MS }, () => {
  it.each([["for a while", {}], ["until the others had forgotten it", {
    forgetAfter: "5 seconds",
    tombAge: "2 seconds"
  }]])(
    "is registered again with its metadata, groups and aliases when the node returns (cut off %s)",
    async (_, settings) => {
      const { cluster } = await away(settings)
      if ("forgetAfter" in settings) await cluster.until("a is forgotten", () => cluster.status("b", "a") === undefined)
      await cluster.heal()
      await cluster.until("it is there again", () => ["a", "b", "c"].every((id) => cluster.whereis(id, "ace") === "a"))
      assert.strictEqual(await greet(cluster, "b"), "hello from a")
      const entry = Option.getOrThrow(await cluster.get("c", (sockets) => sockets.running().entry("ada")))
      assert.deepStrictEqual([entry.metadata, entry.groups], [{ port: 7 }, ["lobby"]])
    }
  )

  it("stays with another process that has taken it meanwhile, and its owner is told", async () => {
    const { events, scope, cluster } = await away()
    await adopt(cluster, "b", Scope.makeUnsafe())
    await cluster.heal()
    const lost = () => events.find((event) => event._tag === "Stopped")
    await cluster.until("a is told", () => lost() !== undefined)
    assert.match(String(lost()!.detail), /"b"/)
    for (const id of ["a", "c"]) assert.strictEqual(await greet(cluster, id), "hello from b")
    // closing the scope ends nothing, since another node has the name
    await cluster.get("a", () => Scope.close(scope, Exit.void))
    assert.strictEqual(await greet(cluster, "a"), "hello from b")
  })

  it("isn't registered again if its scope has closed meanwhile", async () => {
    const { scope, cluster } = await away()
    const closing = cluster.begin("a", () => Scope.close(scope, Exit.void))
    await cluster.heal()
    await cluster.ended(closing)
    await cluster.always(
      "it stays free",
      () => ["a", "b"].every((id) => cluster.whereis(id, "ada") === undefined),
      5000
    )
  })
})
