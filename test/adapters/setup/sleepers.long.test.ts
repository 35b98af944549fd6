// Operations on a sleeping process return although the TestClock stands still, as a call does.
import { expect, it } from "@effect/vitest"
import { type Context, Effect, Fiber, Layer, Option, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { TestClock } from "effect/testing"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Handoff, Membership, Process, Registry, Supervisor, Sworm } from "../../../mod.ts"

const Player = Process.make("Player", { state: Schema.Int, protocol: [Rpc.make("Ping")] })
class Players extends Sworm.Service<Players>()("Players", { processes: [Player], durable: true }) {}

type Services = Handoff.Handoff | Membership.Membership | Registry.Registry | Supervisor.Supervisor
type Operation = (players: Context.Service.Shape<typeof Players>) => Effect.Effect<unknown, unknown, Services>

const operations: Record<string, Operation> = {
  "a call by its alias": (players) => players.client(Player, "countess").Ping(),
  whereisOrRegister: (players) => players.whereisOrRegister("ada", Player, {}),
  "whereisOrRegister, twice at once": (players) =>
    Effect.forEach(["ada", "ada"], (name) => players.whereisOrRegister(name, Player, {}), { concurrency: 2 }),
  ensureAll: (players) => players.ensureAll(Player, [{ name: "ada", args: {} }]),
  register: (players) => Effect.flip(players.register("ada", Player, {})),
  "register of its alias": (players) => Effect.flip(players.register("countess", Player, {})),
  setMetadata: (players) => players.setMetadata("ada", { level: 2 }),
  "setMetadata by its alias": (players) => players.setMetadata("countess", { level: 3 }),
  updateMetadata: (players) => players.updateMetadata("ada", () => ({ level: 4 })),
  join: (players) => players.join("guild", "ada"),
  leave: (players) => players.leave("guild", "ada"),
  renew: (players) => players.renew("ada"),
  alias: (players) => players.alias("lovelace", "ada"),
  "unregister of an alias": (players) => players.unregister("lovelace"),
  lookup: () => Registry.Registry.use((registry) => registry.lookup("Players", "ada", "owner")),
  move: () =>
    Effect.gen(function* () {
      const [self] = yield* (yield* Membership.Membership).members
      yield* (yield* Handoff.Handoff).move("Players", "ada", self!.id)
    }),
  reset: () => Supervisor.Supervisor.use((supervisor) => supervisor.reset("Players", "ada")),
  unregister: (players) => players.unregister("ada")
}

for (const [how, acquire] of [["at once", Effect.void], ["after a promise", Effect.promise(async () => {})]] as const) {
  const App = Players.layer.pipe(
    Layer.provide(
      Players.toLayer(Player, () => acquire, { init: () => Effect.succeed(0), handlers: { Ping: () => Effect.void } })
    ),
    Layer.provideMerge(Setup.layer({ database: ":memory:" }))
  )

  it.effect(`no operation waits for the TestClock if the sleeping process starts ${how}`, () =>
    Effect.gen(function* () {
      const players = yield* Players
      yield* players.register("ada", Player, {})
      yield* players.alias("countess", "ada")
      for (const [name, operation] of Object.entries(operations)) {
        yield* TestClock.adjust("2 minutes")
        expect(yield* players.running().whereis("ada"), `before ${name}`).toEqual(Option.none())
        const fiber = yield* Effect.forkChild(operation(players))
        const orElse = () => Effect.die(`${name} waits for the TestClock`)
        yield* TestClock.withLive(Effect.timeoutOrElse(Fiber.join(fiber), { duration: "5 seconds", orElse }))
      }
    }).pipe(Effect.provide(App)))
}
