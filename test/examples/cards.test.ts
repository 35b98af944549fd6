// The rules of the card game, and the grace period of its table, in virtual time.
import { Context, Effect, Layer } from "effect"
import { assert, it } from "vitest"
import { Memory, SnapshotStore } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { Table, TableApi } from "../../examples/cards/api.ts"
import { CARDS, deal, draw, forfeit, type Game, NEW_GAME, play } from "../../examples/cards/rules.ts"
import { TableLayer, Tables } from "../../examples/cards/table.ts"
import { itVirtual } from "../support/virtualTime.ts"
import { serverOf, Wire } from "../adapters/web/virtual/wire.ts"

const seats = [
  { player: "ada", hand: ["8♣", "10♠", "2♥", "3♦"] },
  { player: "ben", hand: ["4♥"] },
  { player: "eve", hand: ["5♥"] }
]
const game: Game = { top: "10♥", turn: "ada", winner: null, moves: 1, seats }

it.each([
  ["an eight", play(game, "ada", "8♣"), "ben"],
  ["the same rank", play(game, "ada", "10♠"), "ben"],
  ["the same suit", play(game, "ada", "2♥"), "ben"],
  ["the last card", play({ ...game, turn: "ben" }, "ben", "4♥"), null],
  ["a card that doesn't fit", play(game, "ada", "3♦"), undefined],
  ["another player's card", play(game, "ada", "4♥"), undefined],
  ["a card out of turn", play(game, "ben", "4♥"), undefined],
  ["a draw out of turn", draw(game, "ben", CARDS), undefined],
  ["a deal during a round", deal(game, ["ada", "ben"], CARDS), undefined],
  ["a deal for one player with two tabs", deal(NEW_GAME, ["ada", "ada"], CARDS), undefined],
  ["a forfeit of the player who has the turn", forfeit(game, "ada"), "ben"],
  ["a forfeit of another player", forfeit(game, "ben"), "ada"]
])(
  "The rules pick the next player, or reject an illegal move: %s",
  (_, next, turn) => assert.strictEqual(next?.turn, turn)
)

it("A player draws no card that is in a hand or on top", () => {
  assert.deepStrictEqual(draw(game, "ada", ["4♥", "10♥", "A♠", "K♠"])!.seats[0]!.hand, [...seats[0]!.hand, "A♠"])
})

itVirtual(
  "A player who returns within a minute keeps the hand, and one who doesn't loses",
  () =>
    Effect.gen(function* () {
      const node = yield* Layer.build(Tables.layer.pipe(
        Layer.provide(TableLayer),
        Layer.provide(Memory.layerTest),
        Layer.provide(SnapshotStore.layerMemory)
      ))
      yield* Context.get(node, Tables).register("t", Table, {})
      const routes = Web.layer(Tables, TableApi, { path: "/rooms", allow: () => Effect.succeed(true) })
      const wire = yield* Wire.make(yield* Effect.provideContext(serverOf(routes), node))
      const sit = (name: string, secret = "a-secret-of-twenty-characters") => {
        const headers = Effect.succeed({ authorization: `Bearer ${name}.${secret}` })
        const connecting = Remote.connect(TableApi, { ...wire.options("websocket"), headers })
        return Effect.flatMap(connecting, (tables) => tables.join("t"))
      }
      const sightAfter = (table: Effect.Success<ReturnType<typeof sit>>, seconds: number) =>
        Effect.map(Effect.delay(table.value, seconds * 1000), ({ state }) => state)

      const ada = yield* sit("Ada")
      const dealt = yield* Effect.scoped(
        Effect.flatMap(sit("Ben"), (ben) => Effect.andThen(ben.call.Deal(), sightAfter(ben, 1)))
      )
      assert.lengthOf(dealt.hand, 5)
      yield* Effect.sleep("50 seconds")
      assert.deepStrictEqual(yield* Effect.scoped(Effect.flatMap(sit("Ben"), (ben) => sightAfter(ben, 20))), dealt)

      const namesake = yield* sit("Ben", "another-secret-of-that-length")
      assert.isEmpty((yield* sightAfter(namesake, 0)).hand)
      assert.isNull((yield* sightAfter(ada, 55)).winner)
      assert.match((yield* sightAfter(ada, 10)).winner!, /^Ada#/)
    })
)
