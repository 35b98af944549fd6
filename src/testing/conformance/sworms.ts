/**
 * Defines `Workers` and `Settled`, the sworms that most conformance cases use. Their process types include counters
 * with different options, a journal of messages, and types whose `init` fails or is slow.
 */
import { type Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import * as Placement from "../../Placement.ts"
import * as Process from "../../Process.ts"
import * as Sworm from "../../Sworm.ts"

/**
 * A placement that puts a name such as `x@b` on node b if b hosts the sworm, so that a case decides where its processes
 * run. Other names are placed by rendezvous hashing.
 */
export const namedNodePlacement: Placement.Placement = Placement.make("conformance/steered", (key, candidates) => {
  const id = key.slice(key.lastIndexOf("@") + 1)
  return candidates.find((candidate) => candidate.id === id) ?? Placement.rendezvous.pick(key, candidates)
})

const Token = Schema.Struct({ epoch: Schema.Number, node: Schema.String, boot: Schema.Number })

export const Refused = Schema.TaggedStruct("Refused", { code: Schema.Int })

const makeCounterType = <const Name extends string>(name: Name, options: Process.ProcessOptions = {}) =>
  Process.make(name, {
    ...options,
    args: { start: Schema.Int },
    state: Schema.Struct({ count: Schema.Int, interrupted: Schema.Int }),
    protocol: [
      Rpc.make("Increment", { payload: { by: Schema.Int }, success: Schema.Int }),
      Rpc.make("Set", { payload: { to: Schema.Int }, success: Schema.Int }),
      Rpc.make("Get", { success: Schema.Int }),
      Rpc.make("Where", { success: Schema.String }),
      Rpc.make("Epoch", { success: Schema.Number }),
      Rpc.make("Token", { success: Token }),
      Rpc.make("Refuse", { payload: { code: Schema.Int }, error: Refused }),
      Rpc.make("Crash"),
      /**
       * Waits for `millis`, and returns the count. If the handler is interrupted, it increments `interrupted` in the
       * state. A type with snapshots rolls that change back.
       */
      Rpc.make("Slow", { payload: { millis: Schema.Int }, success: Schema.Int }),
      Rpc.make("Interrupted", { success: Schema.Int }),
      Rpc.make("StopNormally"),
      /**
       * Sends `Visit` to the first process in `path`, with the rest of the path. Returns "end" if all calls along the
       * path succeed, and otherwise the `code` of the call that failed.
       */
      Rpc.make("Visit", { payload: { path: Schema.Array(Schema.String) }, success: Schema.String }),
      /**
       * Sends `Chain` to the process named `prefix` plus the number `left - 1`, which does the same until `left` is 0.
       * Returns the number of processes in the chain.
       */
      Rpc.make("Chain", { payload: { prefix: Schema.String, left: Schema.Int }, success: Schema.Int }),
      Rpc.make("JoinFromHandler", { payload: { group: Schema.String } }),
      Rpc.make("RegisterFromHandler", { payload: { name: Schema.String }, success: Schema.Number })
    ]
  })

export const Counter = makeCounterType("Counter")
export const Permanent = makeCounterType("Permanent", { restart: "permanent" })
export const Temporary = makeCounterType("Temporary", { restart: "temporary" })
/** A counter type without snapshots, whose turns are never rolled back, and whose processes restart from their args. */
export const Volatile = makeCounterType("Volatile", { snapshot: false })
/** A counter type whose processes fail permanently at their third crash. With snapshots, they would only pause. */
export const Limited = makeCounterType("Limited", { restartLimit: { max: 2, within: "1 minute" }, snapshot: false })
export const Narrow = makeCounterType("Narrow", { mailboxCapacity: 2 })
/** A counter type that doesn't hand its state over, so that a process starts from its args after a move. */
export const Stateless = makeCounterType("Stateless", { handoff: false })

/** A process type whose state lists the lines of its `Write` messages, in the order of their arrival. */
export const Journal = Process.make("Journal", {
  state: Schema.Array(Schema.String),
  protocol: [
    Rpc.make("Write", { payload: { line: Schema.String } }),
    Rpc.make("Read", { success: Schema.Array(Schema.String) }),
    Rpc.make("Pause", { payload: { millis: Schema.Int } })
  ]
})

/** A process type without args or state, which responds with the text that it receives. */
export const Echo = Process.make("Echo", {
  protocol: [Rpc.make("Say", { payload: { text: Schema.String }, success: Schema.String })]
})

/**
 * A process type whose arg `init` selects what its `init` function does: fail, die, join a group, call another process,
 * or register another process.
 */
export const Starter = Process.make("Starter", {
  args: { init: Schema.Literals(["fail", "die", "join", "call", "register"]), text: Schema.String },
  state: Schema.String,
  // This type's `init` makes requests to other nodes, which can take seconds on a busy machine.
  startTimeout: "10 seconds",
  protocol: [Rpc.make("Get", { success: Schema.String })]
})

/** A process type whose `init` takes `millis` milliseconds, and whose start times out after two seconds. */
export const Hasty = Process.make("Hasty", {
  args: { millis: Schema.Int },
  state: Schema.Int,
  startTimeout: "2 seconds",
  protocol: [Rpc.make("Get", { success: Schema.Int })]
})

/** A process type whose `init` takes `millis` milliseconds. */
export const Sleeper = Process.make("Sleeper", {
  args: { millis: Schema.Int },
  state: Schema.Int,
  protocol: [Rpc.make("Get", { success: Schema.Int })]
})

const counterTypes = [Counter, Permanent, Temporary, Volatile, Limited, Narrow, Stateless] as const

export class Workers extends Sworm.Service<Workers>()("conformance/Workers", {
  processes: [...counterTypes, Journal, Echo, Starter, Hasty, Sleeper],
  durable: false,
  placement: namedNodePlacement
}) {}

/** A second sworm, whose processes are not rebalanced. */
export class Settled extends Sworm.Service<Settled>()("conformance/Settled", {
  processes: [Counter],
  durable: false,
  placement: namedNodePlacement,
  redistribution: "passive"
}) {}

/** The timeout of the calls that processes make to each other. */
const NESTED_CALL_TIMEOUT = "5 seconds"
const CHAIN_TIMEOUT = "25 seconds"

type CounterState = (typeof Counter)["state"]["Type"]

const counterHandlers = {
  Increment: ({ by }: { readonly by: number }, { state }: Process.Self<CounterState>) =>
    Ref.modify(state, (s) => [s.count + by, { ...s, count: s.count + by }]),
  Set: ({ to }: { readonly to: number }, { state }: Process.Self<CounterState>) =>
    Effect.as(Ref.update(state, (s) => ({ ...s, count: to })), to),
  Get: (_: void, { state }: Process.Self<CounterState>) => Effect.map(Ref.get(state), ({ count }) => count),
  Where: (_: void, self: Process.Self<CounterState>) => Effect.succeed(self.node),
  Epoch: (_: void, self: Process.Self<CounterState>) => Effect.succeed(self.epoch),
  Token: (_: void, self: Process.Self<CounterState>) => Effect.succeed(self.token),
  Refuse: ({ code }: { readonly code: number }) => Effect.fail({ _tag: "Refused" as const, code }),
  Crash: () => Effect.die(new Error("crash on purpose")),
  Slow: ({ millis }: { readonly millis: number }, { state }: Process.Self<CounterState>) =>
    Effect.sleep(millis).pipe(
      Effect.andThen(Effect.map(Ref.get(state), ({ count }) => count)),
      Effect.onInterrupt(() => Ref.update(state, (s) => ({ ...s, interrupted: s.interrupted + 1 })))
    ),
  Interrupted: (_: void, { state }: Process.Self<CounterState>) =>
    Effect.map(Ref.get(state), ({ interrupted }) => interrupted),
  StopNormally: (_: void, self: Process.Self<CounterState>) => self.stop,
  Visit: ({ path: [next, ...rest] }: { readonly path: ReadonlyArray<string> }) =>
    Effect.gen(function* () {
      if (next === undefined) return "end"
      const { client } = yield* Workers
      return yield* Effect.catch(
        client(Counter, next, { timeout: NESTED_CALL_TIMEOUT }).Visit({ path: rest }),
        ({ code }) => Effect.succeed(code)
      )
    }),
  Chain: ({ left, prefix }: { readonly left: number; readonly prefix: string }) =>
    Effect.gen(function* () {
      if (left === 0) return 1
      const { client } = yield* Workers
      const next = client(Counter, `${prefix}${left - 1}`, { timeout: CHAIN_TIMEOUT })
      return 1 + (yield* Effect.orDie(next.Chain({ prefix, left: left - 1 })))
    }),
  JoinFromHandler: ({ group }: { readonly group: string }, { name }: Process.Self<CounterState>) =>
    Effect.flatMap(Workers, ({ join }) => Effect.orDie(join(group, name))),
  RegisterFromHandler: ({ name }: { readonly name: string }) =>
    Effect.flatMap(
      Workers,
      ({ register }) => Effect.orDie(Effect.map(register(name, Counter, { start: 7 }), ({ epoch }) => epoch))
    )
}

const counterImplementation = {
  init: ({ args }: { readonly args: { readonly start: number } }) =>
    Effect.succeed({ count: args.start, interrupted: 0 }),
  handlers: counterHandlers
}

const journalLayer = Workers.toLayer(Journal, {
  init: () => Effect.succeed<ReadonlyArray<string>>([]),
  handlers: {
    Write: ({ line }, { state }) => Ref.update(state, (lines) => [...lines, line]),
    Read: (_, { state }) => Ref.get(state),
    Pause: ({ millis }) => Effect.sleep(millis)
  }
})

const echoLayer = Workers.toLayer(Echo, {
  init: () => Effect.void,
  handlers: { Say: ({ text }) => Effect.succeed(text) }
})

const starterLayer = Workers.toLayer(Starter, {
  init: ({ args: { init, text }, name }) =>
    Effect.gen(function* () {
      const workers = yield* Workers
      switch (init) {
        case "fail":
          return yield* Effect.fail(`refused: ${text}`)
        case "die":
          return yield* Effect.die(new Error(text))
        case "join":
          yield* workers.join(text, name)
          return text
        case "call":
          return String(yield* workers.client(Counter, text).Get())
        case "register":
          return String((yield* workers.register(text, Counter, { start: 3 })).epoch)
      }
    }),
  handlers: { Get: (_, { state }) => Ref.get(state) }
})

const slowStartImplementation = {
  init: ({ args: { millis } }: { readonly args: { readonly millis: number } }) =>
    Effect.as(Effect.sleep(millis), millis),
  handlers: { Get: (_: void, { state }: Process.Self<number>) => Ref.get(state) }
}

/** The layer that hosts the sworm `Workers` with all of its process types. */
export const workersLayer = Workers.layer.pipe(Layer.provide([
  Workers.toLayer(Counter, counterImplementation),
  Workers.toLayer(Permanent, counterImplementation),
  Workers.toLayer(Temporary, counterImplementation),
  Workers.toLayer(Volatile, counterImplementation),
  Workers.toLayer(Limited, counterImplementation),
  Workers.toLayer(Narrow, counterImplementation),
  Workers.toLayer(Stateless, counterImplementation),
  journalLayer,
  echoLayer,
  starterLayer,
  Workers.toLayer(Hasty, slowStartImplementation),
  Workers.toLayer(Sleeper, slowStartImplementation)
]))

/**
 * The implementation of `Counter` for the sworm `Settled`. It is given a client of `Workers`, because some of
 * `counterHandlers` require that client, although no case sends their messages to a process of `Settled`.
 */
const settledCounterLayer = Settled.toLayer(Counter, counterImplementation).pipe(Layer.provide(Workers.layerClient))

/** The layer that hosts the sworm `Settled`. */
export const settledLayer = Settled.layer.pipe(Layer.provide(settledCounterLayer))

export type WorkersClient = Context.Service.Shape<typeof Workers>
export type SettledClient = Context.Service.Shape<typeof Settled>
