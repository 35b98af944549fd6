/**
 * The rules of a simple Crazy Eights, as pure functions. A player plays an eight, or a card that has the rank or the suit
 * of the top card, or else draws a card. The first player without cards wins. An illegal move returns `undefined`.
 */
import { Schema } from "effect"

const RANKS = ["2", "3", "4", "5", "6", "7", "8", "9", "10", "J", "Q", "K", "A"]
export const CARDS: ReadonlyArray<string> = [..."♠♥♦♣"].flatMap((suit) => RANKS.map((rank) => rank + suit))
const MAX_SEATS = 6
const HAND_SIZE = 5

const Cards = Schema.Array(Schema.String)
/** Between two rounds, nobody has the `turn`. */
const visible = {
  top: Schema.NullOr(Schema.String),
  turn: Schema.NullOr(Schema.String),
  winner: Schema.NullOr(Schema.String),
  moves: Schema.Int
}

export const Game = Schema.Struct({
  ...visible,
  seats: Schema.Array(Schema.Struct({ player: Schema.String, hand: Cards }))
})
export type Game = typeof Game.Type

/** The part of a game that one player may see. */
export const Sight = Schema.Struct({
  ...visible,
  you: Schema.String,
  hand: Cards,
  seats: Schema.Array(Schema.Struct({ player: Schema.String, count: Schema.Int }))
})
export type Sight = typeof Sight.Type

export const NEW_GAME: Game = { top: null, turn: null, winner: null, moves: 0, seats: [] }

const handOf = ({ seats }: Game, player: string) => seats.find((seat) => seat.player === player)?.hand

export const sightOf = (game: Game, you: string): Sight => ({
  ...game,
  you,
  hand: handOf(game, you) ?? [],
  seats: game.seats.map(({ hand, player }) => ({ player, count: hand.length }))
})

export const fits = (card: string, top: string): boolean =>
  card.startsWith("8") || card.at(-1) === top.at(-1) || card.slice(0, -1) === top.slice(0, -1)

/** Seats the first of the present players, and gives each of them a hand. */
export const deal = (game: Game, present: ReadonlyArray<string>, shuffled: ReadonlyArray<string>): Game | undefined => {
  const players = [...new Set(present)].slice(0, MAX_SEATS)
  if (game.turn !== null || players.length < 2) return undefined
  const seats = players.map((player, at) => ({ player, hand: shuffled.slice(at * HAND_SIZE, (at + 1) * HAND_SIZE) }))
  return { top: shuffled.at(-1)!, turn: players[0]!, winner: null, moves: game.moves + 1, seats }
}

const nextPlayer = ({ seats, turn }: Game): string =>
  seats[(seats.findIndex(({ player }) => player === turn) + 1) % seats.length]!.player

const endTurn = (game: Game, hand: ReadonlyArray<string>): Game => ({
  ...game,
  ...hand.length === 0 ? { turn: null, winner: game.turn } : { turn: nextPlayer(game) },
  moves: game.moves + 1,
  seats: game.seats.map((seat) => seat.player === game.turn ? { ...seat, hand } : seat)
})

export const play = (game: Game, player: string, card: string): Game | undefined => {
  const hand = handOf(game, player)
  if (game.turn !== player || !hand?.includes(card) || !fits(card, game.top!)) return undefined
  return endTurn({ ...game, top: card }, hand.filter((one) => one !== card))
}

/** Draws one of the cards that are neither in a hand nor on top, if there is one. */
export const draw = (game: Game, player: string, shuffled: ReadonlyArray<string>): Game | undefined => {
  if (game.turn !== player) return undefined
  const stock = shuffled.filter((card) => card !== game.top && game.seats.every(({ hand }) => !hand.includes(card)))
  return endTurn(game, [...handOf(game, player)!, ...stock.slice(0, 1)])
}

/** Removes a player from the running round. The last remaining player wins. */
export const forfeit = (game: Game, player: string): Game | undefined => {
  if (game.turn === null || handOf(game, player) === undefined) return undefined
  const seats = game.seats.filter((seat) => seat.player !== player)
  const turn = game.turn === player ? nextPlayer(game) : game.turn
  return { ...game, ...seats.length === 1 ? { turn: null, winner: turn } : { turn }, moves: game.moves + 1, seats }
}
