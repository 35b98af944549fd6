// Adopted names whose node was declared dead: the name is free, and only its owner can register it again.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Option, Schema, Scope, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Supervisor, Sworm } from "@sworm/sworm"
import { Town } from "../testCluster.ts"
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
type SocketTown = Town<Sockets, Sworm.SwormClient<typeof Socket>>

const adopt = (town: SocketTown, id: string, scope: Scope.Scope) =>
  town.get(id, (sockets) =>
    Scope.provide(
      sockets.adopt("ada", Socket, { Greet: () => Effect.succeed(`hello from ${id}`) }, { metadata: { port: 7 } }),
      scope
    ))

const greet = (town: SocketTown, id: string) => town.get(id, (sockets) => sockets.client(Socket, "ada").Greet())

/** "ada" is adopted on a, which is cut off until the others think it dead, and its name is free there. */
const away = async (settings = {}) => {
  const town: SocketTown = new Town(app, { settings })
  await town.form("a", "b", "c")
  const scope = Scope.makeUnsafe()
  await adopt(town, "a", scope)
  await town.get("a", (sockets) => Effect.andThen(sockets.join("lobby", "ada"), sockets.alias("ace", "ada")))
  await town.until("all know it", () => town.whereis("c", "ace") === "a")
  const events: Array<Supervisor.SupervisorEvent> = []
  const { services } = town.world.nodes.get("a")!
  town.world.run(
    "a",
    Stream.runForEach(
      Context.get(services!, Supervisor.Supervisor).events,
      (event) => Effect.sync(() => void events.push(event))
    )
  )
  await town.part(["a"], ["b", "c"])
  await town.until("its name is free", () => !town.isRegistered("b", "ada") && !town.isRegistered("c", "ada"))
  return { town, scope, events }
}

describe("an adopted name whose node was cut off", { timeout: TIMEOUT_MS }, () => {
  it.each([["for a while", {}], ["until the others had forgotten it", {
    forgetAfter: "5 seconds",
    tombAge: "2 seconds"
  }]])(
    "%s: is registered again, with its metadata, groups and aliases",
    async (_, settings) => {
      const { town } = await away(settings)
      if ("forgetAfter" in settings) await town.until("a is forgotten", () => town.status("b", "a") === undefined)
      await town.heal()
      await town.until("it is there again", () => ["a", "b", "c"].every((id) => town.whereis(id, "ace") === "a"))
      assert.strictEqual(await greet(town, "b"), "hello from a")
      const entry = Option.getOrThrow(await town.get("c", (sockets) => sockets.entry("ada")))
      assert.deepStrictEqual([entry.metadata, entry.groups], [{ port: 7 }, ["lobby"]])
    }
  )

  it("stays with another process that has taken it meanwhile, and its owner is told", async () => {
    const { events, scope, town } = await away()
    await adopt(town, "b", Scope.makeUnsafe())
    await town.heal()
    const lost = () => events.find((event) => event._tag === "Stopped")
    await town.until("a is told", () => lost() !== undefined)
    assert.match(String(lost()!.detail), /"b"/)
    for (const id of ["a", "c"]) assert.strictEqual(await greet(town, id), "hello from b")
    // closing the scope ends nothing, since another node has the name
    await town.get("a", () => Scope.close(scope, Exit.void))
    assert.strictEqual(await greet(town, "a"), "hello from b")
  })

  it("isn't registered again if its scope has closed meanwhile", async () => {
    const { scope, town } = await away()
    const closing = town.begin("a", () => Scope.close(scope, Exit.void))
    await town.heal()
    await town.ended(closing)
    await town.always("it stays free", () => ["a", "b"].every((id) => town.whereis(id, "ada") === undefined), 5000)
  })
})
