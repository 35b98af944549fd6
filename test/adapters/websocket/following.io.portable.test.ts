// A program follows the state of a process on another node, over real sockets, while the process changes and moves.
import { assert, it } from "@effect/vitest"
import { Context, Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Discovery, Handoff, Membership, Process, Sworm, View } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { waitUntil } from "./support.ts"

const Player = Schema.Struct({ name: Schema.String, at: Schema.Date })
const Game = Process.make("Game", {
  state: Schema.Record(Schema.String, Schema.Struct({ ...Player.fields, secret: Schema.String })),
  protocol: [Rpc.make("Enter", { payload: { name: Schema.String } })]
})
const Field = View.of(Game, "Field", Schema.Record(Schema.String, Player), (players) => players)

class Games extends Sworm.Service<Games>()("Games", { processes: [Game], redistribution: "passive" }) {}

const at = new Date(0)
const GameLayer = Games.toLayer(Game, {
  init: () => Effect.succeed({}),
  handlers: {
    Enter: ({ name }, { state }) =>
      Ref.update(state, (players) => ({ ...players, [name]: { name, at, secret: "x".repeat(1000) } }))
  }
})

const node = Effect.fnUntraced(function* (id: string, seeds: ReadonlyArray<string>) {
  const services = yield* Layer.build(Games.layer.pipe(
    Layer.provide(GameLayer),
    Layer.provideMerge(Gossip.layer({ preset: "local", shutdownTimeout: "200 millis" })),
    Layer.provide(WebSocketTransport.layer({ id, listen: "127.0.0.1:0", discovery: Discovery.seeds(seeds) })),
    Layer.fresh
  ))
  const membership = Context.get(services, Membership.Membership)
  yield* membership.awaitSynced
  return { services, games: Context.get(services, Games), address: (yield* membership.self).address }
})

it.live("a follower on another node gets a view's values in order, across a move", () =>
  Effect.gen(function* () {
    const a = yield* node("a", [])
    yield* a.games.register("one", Game, {})
    const b = yield* node("b", [a.address])
    const seen: Array<typeof Field.schema.Type> = []
    const follow = Stream.runForEach(b.games.follow(Field, "one"), (players) =>
      Effect.sync(() => void seen.push(players)))
    yield* Effect.forkScoped(follow)
    yield* waitUntil("it follows", () =>
      seen.length === 1)
    const names = Array.from({ length: 20 }, (_, n) => `player ${n}`)
    for (const [n, name] of names.entries()) {
      yield* b.games.client(Game, "one").Enter({ name })
      if (n === 10) yield* Context.get(a.services, Handoff.Handoff).move(Games.key, "one", "b")
    }
    const expected = Object.fromEntries(names.map((name) => [name, { name, at }]))
    yield* waitUntil("it has all", () => Object.keys(seen.at(-1)!).length === names.length)
    assert.deepStrictEqual(seen.at(-1), expected)
    const sizes = seen.map((players) => Object.keys(players).length)
    assert.deepStrictEqual(sizes, [...new Set(sizes)].sort((x, y) => x - y))
  }).pipe(Effect.scoped), 60_000)
