/**
 * Defines the sworms that most cases use: counters with different options, a journal, and types whose start fails or is
 * slow.
 */
import { Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import * as Placement from "../../Placement.ts"
import * as Process from "../../Process.ts"
import * as Sworm from "../../Sworm.ts"

/**
 * Places a name that ends in `@<node>` on that node if the node hosts the sworm. Other names are placed by rendezvous
 * hashing. A case thus decides where its processes run.
 */
export const steered: Placement.Placement = Placement.make("conformance/steered", (key, candidates) => {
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
      /** Sleeps, and counts its interruptions. */
      Rpc.make("Slow", { payload: { millis: Schema.Int }, success: Schema.Int }),
      Rpc.make("Interrupted", { success: Schema.Int }),
      Rpc.make("StopNormally"),
      /** Calls processes along a path. Returns "end", or the reason why the first failed call has failed. */
      Rpc.make("Visit", { payload: { path: Schema.Array(Schema.String) }, success: Schema.String }),
      /** Calls `<prefix><left - 1>`, which calls the next process, down to 0. Returns the length of the chain. */
      Rpc.make("Chain", { payload: { prefix: Schema.String, left: Schema.Int }, success: Schema.Int }),
      Rpc.make("JoinFromHandler", { payload: { group: Schema.String } }),
      Rpc.make("RegisterFromHandler", { payload: { name: Schema.String }, success: Schema.Number })
    ]
  })

export const Counter = makeCounterType("Counter")
export const Permanent = makeCounterType("Permanent", { restart: "permanent" })
export const Temporary = makeCounterType("Temporary", { restart: "temporary" })
/** A type that fails permanently at its third crash. */
export const Limited = makeCounterType("Limited", { restartLimit: { max: 2, within: "1 minute" } })
export const Narrow = makeCounterType("Narrow", { mailboxCapacity: 2 })
/** A type without handoff, which starts from its args after a move. */
export const Stateless = makeCounterType("Stateless", { handoff: false })

/** A type that remembers its messages in order. */
export const Journal = Process.make("Journal", {
  state: Schema.Array(Schema.String),
  protocol: [
    Rpc.make("Write", { payload: { line: Schema.String } }),
    Rpc.make("Read", { success: Schema.Array(Schema.String) }),
    Rpc.make("Pause", { payload: { millis: Schema.Int } })
  ]
})

/** A type without a state. */
export const Echo = Process.make("Echo", {
  protocol: [Rpc.make("Say", { payload: { text: Schema.String }, success: Schema.String })]
})

/** A type whose `init` behaves as the args say. */
export const Starter = Process.make("Starter", {
  args: { init: Schema.Literals(["fail", "die", "join", "call", "register"]), text: Schema.String },
  state: Schema.String,
  // This type's `init` makes requests to other nodes, which can take seconds on a busy machine.
  startTimeout: "10 seconds",
  protocol: [Rpc.make("Get", { success: Schema.String })]
})

/** Like Sleeper, with a short start timeout. */
export const Hasty = Process.make("Hasty", {
  args: { millis: Schema.Int },
  state: Schema.Int,
  startTimeout: "2 seconds",
  protocol: [Rpc.make("Get", { success: Schema.Int })]
})

/** A type with a slow start. */
export const Sleeper = Process.make("Sleeper", {
  args: { millis: Schema.Int },
  state: Schema.Int,
  protocol: [Rpc.make("Get", { success: Schema.Int })]
})

const counterTypes = [Counter, Permanent, Temporary, Limited, Narrow, Stateless] as const

export class Workers extends Sworm.Service<Workers>()("conformance/Workers", {
  processes: [...counterTypes, Journal, Echo, Starter, Hasty, Sleeper],
  placement: steered
}) {}

/** A second sworm, whose processes are not rebalanced. */
export class Settled extends Sworm.Service<Settled>()("conformance/Settled", {
  processes: [Counter],
  placement: steered,
  redistribution: "passive"
}) {}

/** The timeout of the calls that processes make to each other. */
const NESTED_TIMEOUT = "5 seconds"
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
        client(Counter, next, { timeout: NESTED_TIMEOUT }).Visit({ path: rest }),
        ({ reason }) => Effect.succeed(reason)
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

const journal = Workers.toLayer(Journal, {
  init: () => Effect.succeed<ReadonlyArray<string>>([]),
  handlers: {
    Write: ({ line }, { state }) => Ref.update(state, (lines) => [...lines, line]),
    Read: (_, { state }) => Ref.get(state),
    Pause: ({ millis }) => Effect.sleep(millis)
  }
})

const echo = Workers.toLayer(Echo, { init: () => Effect.void, handlers: { Say: ({ text }) => Effect.succeed(text) } })

const starter = Workers.toLayer(Starter, {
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

/** Hosts Workers. */
export const workersLayer = Workers.layer.pipe(Layer.provide([
  Workers.toLayer(Counter, counterImplementation),
  Workers.toLayer(Permanent, counterImplementation),
  Workers.toLayer(Temporary, counterImplementation),
  Workers.toLayer(Limited, counterImplementation),
  Workers.toLayer(Narrow, counterImplementation),
  Workers.toLayer(Stateless, counterImplementation),
  journal,
  echo,
  starter,
  Workers.toLayer(Hasty, slowStartImplementation),
  Workers.toLayer(Sleeper, slowStartImplementation)
]))

/** The shared handlers require a client of `Workers`, although no case sends those messages to `Settled`. */
const settledCounter = Settled.toLayer(Counter, counterImplementation).pipe(Layer.provide(Workers.layerClient))

/** Hosts Settled. */
export const settledLayer = Settled.layer.pipe(Layer.provide(settledCounter))

export type WorkersClient = Context.Service.Shape<typeof Workers>
export type SettledClient = Context.Service.Shape<typeof Settled>
