/** Games whose states are followed, in simulated time, and followers that record what they see. */
import { Context, Deferred, Effect, Exit, Layer, Option, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm, type SwormError, View } from "@sworm/sworm"
import type { LocalDispatch } from "../../../../src/messaging/calls/dispatch.ts"
import { Dispatch } from "../../../../src/Dispatch.ts"
import { EngineCluster, type EngineClusterOptions } from "../../engineCluster.ts"
import { steer, steerOnAllSides } from "../../support.ts"

const state = Schema.Struct({ turn: Schema.Number, secret: Schema.String })
const protocol = [
  Rpc.make("Turn", { payload: { to: Schema.Number }, success: Schema.Number }),
  /** Changes the state, and takes this long. */
  Rpc.make("Think", { payload: { forMs: Schema.Number } }),
  Rpc.make("Crash"),
  Rpc.make("Close")
] as const

export const Game = Process.make("Game", { state, protocol })
/** Its changes are stored before calls are answered. */
export const Kept = Process.make("Kept", { state, protocol, snapshot: "eachCall" })
/** Becomes passive after a second without a message. */
export const Lazy = Process.make("Lazy", { state, protocol, snapshot: "eachCall", idleTimeout: "1 second" })
/** Changes by itself, every 100 ms. */
export const Clock = Process.make("Clock", { state, protocol })
export const KeptClock = Process.make("KeptClock", { state, protocol, snapshot: "eachCall" })

const Turn = Schema.Struct({ turn: Schema.Int })
type State = typeof state.Type

export const views = {
  Game: View.of(Game, "Turn", Turn, (state) => state),
  Kept: View.of(Kept, "Turn", Turn, (state) => state),
  Lazy: View.of(Lazy, "Turn", Turn, (state) => state),
  Clock: View.of(Clock, "Turn", Turn, (state) => state),
  KeptClock: View.of(KeptClock, "Turn", Turn, (state) => state)
}

const declaration = {
  processes: [Game, Kept, Lazy, Clock, KeptClock],
  placement: steer,
  redistribution: "passive"
} as const
export class Games extends Sworm.Service<Games>()("Games", { ...declaration, snapshot: false }) {}
export class GamesOnAllSides
  extends Sworm.Service<Games>()("Games", { ...declaration, snapshot: false, placement: steerOnAllSides }) {}
class DurableGames extends Sworm.Service<Games>()("Games", { ...declaration, durable: true }) {}

export type GamesClient = Context.Service.Shape<typeof Games>
type Self = Process.Self<State>

/** How often processes of each type have started. */
export const starts = new Map<string, number>()

const implementation = (type: string) => ({
  init: () =>
    Effect.sync(() => {
      starts.set(type, (starts.get(type) ?? 0) + 1)
      return { turn: 0, secret: "s3cret" }
    }),
  handlers: {
    Turn: ({ to }: { readonly to: number }, { state }: Self) =>
      Ref.modify(state, (all) => [to, { ...all, turn: to }] as const),
    Think: ({ forMs }: { readonly forMs: number }, { state }: Self) =>
      Ref.update(state, (all) => ({ ...all, turn: -1 })).pipe(
        Effect.andThen(Effect.sleep(forMs)),
        Effect.andThen(Ref.update(state, (all) => ({ ...all, turn: 1000 })))
      ),
    Crash: () => Effect.die("a crash"),
    Close: (_: unknown, { stop }: Self) => stop
  }
})

const tick = ({ state }: Self) =>
  Effect.forever(Effect.andThen(Effect.sleep(100), Ref.update(state, (all) => ({ ...all, turn: all.turn + 1 }))))

const layerOf = (service: typeof Games) =>
  service.layer.pipe(Layer.provide([
    service.toLayer(Game, implementation("Game")),
    service.toLayer(Kept, implementation("Kept")),
    service.toLayer(Lazy, implementation("Lazy")),
    service.toLayer(Clock, { ...implementation("Clock"), run: tick }),
    service.toLayer(KeptClock, { ...implementation("KeptClock"), run: tick })
  ]))

export type GameCluster = EngineCluster<Games, GamesClient>

/** Returns a cluster whose games are durable if it has a store. */
export const clusterOf = (options: EngineClusterOptions = {}, inMemory: typeof Games = Games): GameCluster => {
  const layer = layerOf(options.database === true || options.store !== undefined ? DurableGames : inMemory)
  return new EngineCluster<Games, GamesClient>({ service: Games, layer }, options)
}

/** What one follower has seen. */
export interface Follower {
  readonly turns: Array<number>
  /** When it saw each. */
  readonly atMs: Array<number>
  readonly leave: () => void
  /** The reason for the end of its stream. */
  readonly end: () => SwormError.CallError | undefined
}

/** Follows a game on a node. `slowMs`: how long the follower takes for each value. */
export const follow = (
  cluster: GameCluster,
  id: string,
  name: string,
  options: Sworm.FollowOptions & { readonly type?: keyof typeof views; readonly slowMs?: number } = {}
): Follower => {
  const { slowMs = 0, type = "Game", ...followOptions } = options
  const turns: Array<number> = []
  const atMs: Array<number> = []
  const left = Deferred.makeUnsafe<void>()
  const running = cluster.begin(
    id,
    (games) =>
      Stream.runForEach(games.follow(views[type] as typeof views.Game, name, followOptions), ({ turn }) => {
        turns.push(turn)
        atMs.push(cluster.nowMs)
        return slowMs === 0 ? Effect.void : Effect.sleep(slowMs)
      }).pipe(Effect.raceFirst(Deferred.await(left)))
  )
  return {
    turns,
    atMs,
    leave: () => Deferred.doneUnsafe(left, Exit.void),
    end: () => running.exit === undefined ? undefined : Option.getOrUndefined(Exit.findErrorOption(running.exit))
  }
}

/** How many streams a node sends and reads. */
export const streamsOn = (cluster: GameCluster, id: string): number =>
  cluster.look(id, Effect.map(Dispatch, (dispatch) => (dispatch as LocalDispatch).countInFlight().streams), -1)

export const turn = (cluster: GameCluster, id: string, name: string, to: number, type: keyof typeof views = "Game") =>
  cluster.get(
    id,
    (games) => games.client(views[type].type as typeof Game, name, { timeout: "20 seconds" }).Turn({ to })
  )

/** Whether values never went back. */
export const isRising = (turns: ReadonlyArray<number>): boolean =>
  turns.every((turn, at) => at === 0 || turn > turns[at - 1]!)
