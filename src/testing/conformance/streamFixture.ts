/**
 * Defines `Sources`, the test sworm for the cases about streams and messaging. `Source` processes respond with streams,
 * `Loop` and `Straight` processes call each other in cycles, and `Member` processes respond as their args specify.
 */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import * as Process from "../../Process.ts"
import * as Sworm from "../../Sworm.ts"
import * as View from "../../View.ts"
import { namedNodePlacement, Refused } from "./sworms.ts"

const Tally = Schema.Struct({ produced: Schema.Int, ended: Schema.Int })

/**
 * A process type that responds with streams. Its state counts the elements produced and the streams that have finished.
 * It has no snapshots, since every stream would otherwise commit its changes, and fail with `OutcomeUnknown`.
 */
export const Source = Process.make("Source", {
  state: Tally,
  snapshot: false,
  protocol: [
    Rpc.make("Count", { payload: { to: Schema.Int }, success: Schema.Int, stream: true }),
    /** Streams `count` strings of `size` characters each. */
    Rpc.make("Pages", { payload: { count: Schema.Int, size: Schema.Int }, success: Schema.String, stream: true }),
    /** Streams one number, and never ends. */
    Rpc.make("Hang", { success: Schema.Int, stream: true }),
    /** Streams the numbers from 1 to `after`, and then fails with `Refused`. */
    Rpc.make("Refuse", { payload: { after: Schema.Int }, success: Schema.Int, error: Refused, stream: true }),
    /** Streams the numbers from 1 to `after`, and then dies with a defect. */
    Rpc.make("Break", { payload: { after: Schema.Int }, success: Schema.Int, stream: true }),
    Rpc.make("Tally", { success: Tally }),
    Rpc.make("Stop"),
    Rpc.make("Crash")
  ]
})

/** A view of a `Source` process that shows only how many stream elements the process has produced. */
export const Produced = View.of(Source, "Produced", Schema.Struct({ produced: Schema.Int }), (tally) => tally)

const makeLoopType = <const Name extends string>(name: Name, options: Process.ProcessOptions) =>
  Process.make(name, {
    ...options,
    state: Schema.Int,
    protocol: [
      /**
       * Sends `Visit` to the first process in `path`, with the rest of the path. Returns "end" if all calls along the
       * path succeed, and otherwise the `code` of the call that failed.
       */
      Rpc.make("Visit", { payload: { path: Schema.Array(Schema.String) }, success: Schema.String }),
      Rpc.make("Visits", { success: Schema.Int })
    ]
  })

export const Loop = makeLoopType("Loop", { reentrant: true })
export const Straight = makeLoopType("Straight", {})

/**
 * A process type for group members. The arg `does` selects whether the handler of `Ask` responds, fails, dies or waits
 * forever.
 */
export const Member = Process.make("Member", {
  args: { does: Schema.Literals(["answer", "refuse", "die", "wait"]) },
  state: Schema.Int,
  protocol: [
    Rpc.make("Ask", { success: Schema.String, error: Refused }),
    Rpc.make("Tell"),
    Rpc.make("Told", { success: Schema.Int }),
    Rpc.make("Data", {
      payload: { data: Schema.Unknown, bytes: Schema.Uint8Array },
      success: Schema.Struct({ data: Schema.Unknown, bytes: Schema.Uint8Array })
    })
  ],
  mailboxCapacity: 4
})

export class Sources extends Sworm.Service<Sources>()("conformance/Sources", {
  processes: [Source, Loop, Straight, Member],
  durable: false,
  placement: namedNodePlacement,
  mailboxCapacity: 3
}) {}

type SourceSelf = Process.Self<typeof Tally.Type>

const withTally = <A, E>({ state }: SourceSelf, stream: Stream.Stream<A, E>): Stream.Stream<A, E> =>
  stream.pipe(
    Stream.tap(() => Ref.update(state, (tally) => ({ ...tally, produced: tally.produced + 1 }))),
    Stream.ensuring(Ref.update(state, (tally) => ({ ...tally, ended: tally.ended + 1 })))
  )

const sourceLayer = Sources.toLayer(Source, {
  init: () => Effect.succeed({ produced: 0, ended: 0 }),
  handlers: {
    // `withTally` splits the stream into single elements, so the stream is regrouped into chunks of 100. Otherwise each
    // element would be sent separately.
    Count: ({ to }, self) => Stream.rechunk(withTally(self, Stream.range(1, to)), 100),
    Pages: ({ count, size }, self) => {
      const page = (i: number) => String(i).padEnd(size, ".")
      return withTally(self, Stream.map(Stream.rechunk(Stream.range(0, count - 1), 1), page))
    },
    Hang: (_, self) => withTally(self, Stream.concat(Stream.succeed(1), Stream.never)),
    Refuse: ({ after }, self) =>
      withTally(self, Stream.concat(Stream.range(1, after), Stream.fail({ _tag: "Refused" as const, code: after }))),
    Break: ({ after }, self) => withTally(self, Stream.concat(Stream.range(1, after), Stream.die(new Error("broken")))),
    Tally: (_, { state }) => Ref.get(state),
    Stop: (_, self) => self.stop,
    Crash: () => Effect.die(new Error("crash on purpose"))
  }
})

const makeLoopImplementation = (type: typeof Loop | typeof Straight) => ({
  init: () => Effect.succeed(0),
  handlers: {
    Visit: ({ path: [next, ...rest] }: { readonly path: ReadonlyArray<string> }, { state }: Process.Self<number>) =>
      Effect.gen(function* () {
        yield* Ref.update(state, (visits) => visits + 1)
        if (next === undefined) return "end"
        const { client } = yield* Sources
        const response = client(type, next, { timeout: "10 seconds" }).Visit({ path: rest })
        return yield* Effect.catch(response, ({ code }) => Effect.succeed(code))
      }),
    Visits: (_: void, { state }: Process.Self<number>) => Ref.get(state)
  }
})

const memberLayer = Sources.toLayer(Member, {
  // The state is -1, -2 or -3 if the arg `does` is "refuse", "die" or "wait". For "answer", the state starts at 0 and
  // counts the `Tell` messages.
  init: ({ args: { does } }) => Effect.succeed(does === "answer" ? 0 : -["refuse", "die", "wait"].indexOf(does) - 1),
  handlers: {
    Ask: (_, { name, state }) =>
      Effect.flatMap(Ref.get(state), (does) => {
        if (does === -1) return Effect.fail({ _tag: "Refused" as const, code: 1 })
        if (does === -2) return Effect.die(new Error("crash on purpose"))
        return does === -3 ? Effect.never : Effect.succeed(name)
      }),
    Tell: (_, { state }) => Ref.update(state, (times) => times + 1),
    Told: (_, { state }) => Ref.get(state),
    Data: (payload) => Effect.succeed(payload)
  }
})

/** The layer that hosts the sworm `Sources` with all of its process types. */
export const sourcesLayer = Sources.layer.pipe(Layer.provide([
  sourceLayer,
  Sources.toLayer(Loop, makeLoopImplementation(Loop)),
  Sources.toLayer(Straight, makeLoopImplementation(Straight)),
  memberLayer
]))
