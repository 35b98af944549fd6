/**
 * `MyApp.Worker` of Swarm's README: it says hi at a random interval, and keeps the interval when it moves. The comments
 * name the corresponding messages in Swarm.
 */
import { Console, Effect, Random, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Process, Sworm } from "@sworm/sworm"

/** Limits of the random interval, in ms. Swarm's worker takes up to 5 seconds. */
export const DELAY = { min: 300, max: 900 }

/** The error of a muted worker. */
export class Muted extends Schema.TaggedError<Muted>()("Muted", { name: Schema.String }) {}

/** The description of a worker for callers. */
export const Status = Schema.Struct({
  name: Schema.String,
  node: Schema.String,
  delay: Schema.Int,
  hellos: Schema.Int,
  said: Schema.Array(Schema.String)
})

/** The state of a worker, which moves with it. */
export const State = Schema.Struct({
  delay: Schema.Int,
  hellos: Schema.Int,
  said: Schema.Array(Schema.String),
  muted: Schema.Boolean
})

export const Worker = Process.make("Worker", {
  state: State,
  protocol: [
    Rpc.make("SayHi"),
    Rpc.make("Say", { payload: { text: Schema.String } }),
    Rpc.make("Remind", { payload: { text: Schema.String, after: Schema.Int } }),
    Rpc.make("Mute"),
    Rpc.make("Status", { success: Status, error: Muted }),
    Rpc.make("Crash")
  ],
  restart: "transient"
})

export class Workers extends Sworm.Service<Workers>()("Workers", {
  processes: [Worker],
  durable: false,
  // Swarm has no replicas, so a worker starts afresh if it crashes or loses its node.
  snapshot: false
}) {}

export const WorkerLayer = Workers.toLayer(Worker, {
  // `init/1`, and `{:swarm, :end_handoff, delay}`: after a move, the process continues with the moved state, whatever
  // `init` returns. The timer has moved, too, so only a new worker sets it.
  init: Effect.fnUntraced(function* ({ handoff, timers }) {
    if (handoff !== undefined) return handoff
    const delay = yield* Random.nextIntBetween(DELAY.min, DELAY.max)
    yield* timers.every("SayHi", delay)
    return { delay, hellos: 0, said: [], muted: false }
  }),

  handlers: {
    // `handle_info(:timeout, …)`: the timer's message waits in the mailbox like any other
    SayHi: Effect.fnUntraced(function* (_, { name, state }) {
      if ((yield* Ref.get(state)).muted) return
      yield* Ref.update(state, (now) => ({ ...now, hellos: now.hellos + 1 }))
      yield* Console.log(`${name} says hi!`)
    }),
    Say: Effect.fnUntraced(function* ({ text }, { name, state }) {
      if ((yield* Ref.get(state)).muted) return
      yield* Ref.update(state, (now) => ({ ...now, said: [...now.said, text] }))
      yield* Console.log(`${name} says ${text}`)
    }),
    // a timer stores the payload of its message, and belongs to the registration: it survives a crash or a move
    Remind: ({ after, text }, { timers }) => timers.after("Say", after, { text }, { id: text }),
    Mute: (_, { state }) => Ref.update(state, (now) => ({ ...now, muted: true })),
    Status: Effect.fnUntraced(function* (_, { name, node, state }) {
      const { delay, hellos, muted, said } = yield* Ref.get(state)
      if (muted) return yield* new Muted({ name })
      return { name, node, delay, hellos, said }
    }),
    Crash: () => Effect.die("crashed as it was told to")
  },

  // `{:swarm, :begin_handoff}`: return `Handoff.resume` with a state, `Handoff.restart` or `Handoff.ignore`. Resuming
  // with the unchanged state is the default, and is only written here to match Swarm's README.
  beginHandoff: ({ state }) => Effect.map(Ref.get(state), Handoff.resume),

  // `{:swarm, :resolve_conflict, …}`: merges two copies after a split. The surviving one keeps its interval, and adds
  // what the other has done.
  resolveConflict: (mine, theirs) => ({
    delay: mine.delay,
    hellos: mine.hellos + theirs.hellos,
    said: [...new Set([...mine.said, ...theirs.said])],
    muted: mine.muted && theirs.muted
  }),

  // `{:swarm, :die}`: cleans up, and gets the reason
  stop: (reason, { name }) => Console.log(`${name} stops here: ${reason}`)
})
