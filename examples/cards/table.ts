/** The handlers of a table. They apply the rules, send each player a sight, and keep the seat of an absent player. */
import { Effect, Layer, Random, Ref } from "effect"
import { createHash } from "node:crypto"
import { Sworm } from "@sworm/sworm"
import * as Room from "@sworm/sworm/room"
import { Auth, Denied, Player, Table } from "./api.ts"
import { CARDS, deal, draw, forfeit, type Game, NEW_GAME, play, sightOf } from "./rules.ts"

export class Tables extends Sworm.Service<Tables>()("Tables", { processes: [Table], durable: true }) {}
type Self = Sworm.SelfOf<typeof Table>

/** A login is a name and a secret of the page's choice. A product verifies a token of its identity provider instead. */
const AuthLayer = Layer.succeed(Auth)((handler, { headers: { authorization = "" } }) => {
  const [, name] = /^Bearer (\w{1,20})\.\S{20,}$/.exec(authorization) ?? []
  if (name === undefined) return new Denied({ message: "A name has up to 20 letters or digits." })
  return Effect.provideService(handler, Player, `${name}#${createHash("sha256").update(authorization).digest("hex")}`)
})

// Use a cryptographic generator if players could gain from predicting the cards.
const shuffled = Random.shuffle(CARDS)

const playersAt = (self: Self) => Effect.map(Table.connections(self), (all) => all.map(({ data }) => data.player))

/** Makes a move, if the move is legal, and sends each connection what its player may see. */
const move = Effect.fnUntraced(function* (self: Self, rule: (game: Game) => Game | undefined) {
  const game = rule(yield* Ref.get(self.state))
  if (game === undefined) return
  yield* Ref.set(self.state, game)
  for (const { data, id } of yield* Table.connections(self)) {
    yield* Table.emit(self, sightOf(game, data.player), { to: [id] })
  }
})

export const TableLayer = Tables.toLayer(Table, {
  init: () => Effect.succeed(NEW_GAME),
  handlers: {
    ...Room.handlers(Table, {
      connect: Effect.fnUntraced(function* (_, self) {
        const player = yield* Player
        yield* self.timers.cancel(player) // The player may be back after a reload.
        return { player }
      }),
      snapshot: ({ data }, self) => Effect.map(Ref.get(self.state), (game) => sightOf(game, data.player)),
      close: Effect.fnUntraced(function* ({ data: { player } }, self) {
        if ((yield* playersAt(self)).includes(player)) return
        yield* self.timers.after("Forfeit", "1 minute", { player }, { id: player })
      })
    }),
    Deal: Effect.fnUntraced(function* (_, self) {
      const [players, cards] = [yield* playersAt(self), yield* shuffled]
      yield* move(self, (game) => deal(game, players, cards))
    }),
    Play: ({ card }, self) => Effect.flatMap(Player, (player) => move(self, (game) => play(game, player, card))),
    Draw: Effect.fnUntraced(function* (_, self) {
      const [player, cards] = [yield* Player, yield* shuffled]
      yield* move(self, (game) => draw(game, player, cards))
    }),
    Forfeit: ({ player }, self) => move(self, (game) => forfeit(game, player))
  }
}).pipe(Layer.provide([AuthLayer, Room.layer]))
