/** Measures what it costs that many programs follow the state of one process. */
import { Context, Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Process, Sworm, View } from "@sworm/sworm"
import { nodeLayer } from "./counters.ts"
import { cpuSeconds, eachWanted, type Figures, measure, type Options } from "./measure.ts"
import { start } from "./program.ts"

const FOLLOWERS = 1000
const CHANGES_PER_SECOND = 10
const PLAYERS = 100

const Player = Schema.Struct({ name: Schema.String, x: Schema.Int, y: Schema.Int, hp: Schema.Int })
const Game = Process.make("Game", {
  state: Schema.Array(Schema.Struct({ ...Player.fields, secret: Schema.String })),
  protocol: [Rpc.make("Move", { payload: { n: Schema.Int } })]
})
const Field = View.of(Game, "Field", Schema.Array(Player), (players) => players)

class Games extends Sworm.Service<Games>()("Games", { processes: [Game], snapshot: false }) {}

const GameLayer = Games.toLayer(Game, {
  init: () =>
    Effect.succeed(
      Array.from({ length: PLAYERS }, (_, n) => ({ name: `player ${n}`, x: n, y: n, hp: 100, secret: "s3cret" }))
    ),
  handlers: {
    Move: ({ n }, { state }) =>
      Ref.update(state, (players) => players.map((one, at) => at === n % PLAYERS ? { ...one, x: one.x + 1 } : one))
  }
})

/** A program with the process, and one with its followers, both in this program: their processor time is added up. */
const following = async (options: Options): Promise<void> => {
  const host = await start(Games.layer.pipe(Layer.provide(GameLayer), Layer.provideMerge(nodeLayer("host", []))))
  const address = await host.run(Effect.flatMap(Membership.Membership, ({ self }) => self))
  const reader = await start(Games.layerClient.pipe(Layer.provideMerge(nodeLayer("reader", [address.address]))))
  await reader.run(Effect.flatMap(Membership.Membership, ({ awaitSynced }) => awaitSynced))
  const [games, followed] = [Context.get(host.context, Games), Context.get(reader.context, Games)]
  await host.run(games.register("game", Game, {}))
  let seen = 0
  const follow = Stream.runForEach(followed.follow(Field, "game"), () => Effect.sync(() => void seen++))
  await reader.run(Effect.forEach(Array.from({ length: FOLLOWERS }), () => Effect.forkDetach(follow)))
  const seconds = options.quick ? 1 : 5
  const changes = seconds * CHANGES_PER_SECOND
  const change = (n: number) =>
    Effect.andThen(games.client(Game, "game").Move({ n }), Effect.sleep(1000 / CHANGES_PER_SECOND))
  const changeAll = Effect.forEach(Array.from({ length: changes }, (_, n) => n), change, { discard: true })
  await measure({
    id: "follow.1000",
    unit: "%",
    params: { followers: FOLLOWERS, changesPerSecond: CHANGES_PER_SECOND, players: PLAYERS },
    round: async () => {
      seen = 0
      const took = await cpuSeconds(() => host.run(changeAll))
      if (seen < FOLLOWERS * changes * 0.9) throw new Error(`followers saw ${seen} of ${FOLLOWERS * changes} changes`)
      return took / seconds * 100
    }
  }, options)
  await Promise.all([reader.end(), host.end()])
}

export const followingFigures: Figures = (wanted, options) =>
  eachWanted(wanted, { "follow.1000": () => following(options) })
