/** The processes of the example: one per airport and one per route. Each adds up its flights. */
import { Effect, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm, View } from "@sworm/sworm"

/** The total of a process: the number of flights, and the sum of their delays in minutes. */
export const Totals = Schema.Struct({
  departures: Schema.Int,
  arrivals: Schema.Int,
  flights: Schema.Int,
  delay: Schema.Int
})
export type Totals = typeof Totals.Type

export const nothing: Totals = { departures: 0, arrivals: 0, flights: 0, delay: 0 }

/** The state of a process. */
const State = Schema.Struct({
  totals: Totals,
  /** All calls with lower numbers are answered, and won't be counted any more. */
  settled: Schema.Int,
  /** Counted calls from `settled` on. If one of them is repeated, it is answered and not counted. */
  counted: Schema.Array(Schema.Int)
})
export type State = typeof State.Type

export const empty: State = { totals: nothing, settled: 0, counted: [] }

/**
 * Counts one flight. The caller numbers its calls: a call that it repeats, since the outcome is unknown, has the same
 * number. It also sends the number below which it won't repeat any.
 */
const Counting = { call: Schema.Int, settled: Schema.Int, delay: Schema.Int }
type Counting = { readonly [K in keyof typeof Counting]: number }

export const Airport = Process.make("Airport", {
  state: State,
  protocol: [
    Rpc.make("Departure", { payload: Counting, success: Schema.Int }),
    Rpc.make("Arrival", { payload: Counting, success: Schema.Int }),
    Rpc.make("Totals", { success: Totals })
  ]
})

export const Route = Process.make("Route", {
  state: State,
  protocol: [
    Rpc.make("Flight", { payload: Counting, success: Schema.Int }),
    Rpc.make("Totals", { success: Totals })
  ]
})

// The dashboard shows the views of a process, live. These views show the whole state.
for (const type of [Airport, Route]) View.of(type, "State", State, (state) => state)

export class Flights extends Sworm.Service<Flights>()("Flights", { processes: [Airport, Route] }) {}

type Kind = "departures" | "arrivals" | "flights"

/** Counts a call, unless it has been counted. */
export const count = (state: State, kind: Kind, { call, delay, settled }: Counting): State => {
  if (call < state.settled || state.counted.includes(call)) return state
  const { totals } = state
  const from = Math.max(state.settled, settled)
  return {
    totals: { ...totals, [kind]: totals[kind] + 1, delay: totals.delay + delay },
    settled: from,
    counted: [...state.counted, call].filter((counted) => counted >= from)
  }
}

const add = (state: Ref.Ref<State>, kind: Kind, counting: Counting): Effect.Effect<number> =>
  Effect.map(Ref.updateAndGet(state, (before) => count(before, kind, counting)), ({ totals }) => totals[kind])

const totalsOf = (state: Ref.Ref<State>): Effect.Effect<Totals> => Effect.map(Ref.get(state), ({ totals }) => totals)

export const AirportLayer = Flights.toLayer(Airport, {
  init: () => Effect.succeed(empty),
  handlers: {
    Departure: (counting, { state }) => add(state, "departures", counting),
    Arrival: (counting, { state }) => add(state, "arrivals", counting),
    Totals: (_, { state }) => totalsOf(state)
  }
})

export const RouteLayer = Flights.toLayer(Route, {
  init: () => Effect.succeed(empty),
  handlers: {
    Flight: (counting, { state }) => add(state, "flights", counting),
    Totals: (_, { state }) => totalsOf(state)
  }
})
