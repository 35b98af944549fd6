/** Defines a sworm of processes that stream, call each other in cycles, or behave as their args say. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import * as Process from "../../Process.ts"
import * as Sworm from "../../Sworm.ts"
import * as View from "../../View.ts"
import { Refused, steered } from "./sworms.ts"

const Tally = Schema.Struct({ produced: Schema.Int, ended: Schema.Int })

/** Streams elements, and counts the elements and the ended streams. */
export const Source = Process.make("Source", {
  state: Tally,
  protocol: [
    Rpc.make("Count", { payload: { to: Schema.Int }, success: Schema.Int, stream: true }),
    /** Streams this many strings of a given size. */
    Rpc.make("Pages", { payload: { count: Schema.Int, size: Schema.Int }, success: Schema.String, stream: true }),
    /** Streams one number, and never ends. */
    Rpc.make("Hang", { success: Schema.Int, stream: true }),
    /** Streams numbers up to a limit, and then fails. */
    Rpc.make("Refuse", { payload: { after: Schema.Int }, success: Schema.Int, error: Refused, stream: true }),
    /** Streams numbers up to a limit, and then dies. */
    Rpc.make("Break", { payload: { after: Schema.Int }, success: Schema.Int, stream: true }),
    Rpc.make("Tally", { success: Tally }),
    Rpc.make("Stop"),
    Rpc.make("Crash")
  ]
})

/** A view that omits the number of ended streams. */
export const Produced = View.of(Source, "Produced", Schema.Struct({ produced: Schema.Int }), (tally) => tally)

const makeLoopType = <const Name extends string>(name: Name, options: Process.ProcessOptions) =>
  Process.make(name, {
    ...options,
    state: Schema.Int,
    protocol: [
      /** Calls processes along a path. Returns "end", or the reason why the first failed call has failed. */
      Rpc.make("Visit", { payload: { path: Schema.Array(Schema.String) }, success: Schema.String }),
      Rpc.make("Visits", { success: Schema.Int })
    ]
  })

export const Loop = makeLoopType("Loop", { reentrant: true })
export const Straight = makeLoopType("Straight", {})

/** Handles `Ask` as its args say. */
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
  placement: steered,
  mailboxCapacity: 3
}) {}

type SourceSelf = Process.Self<typeof Tally.Type>

const withTally = <A, E>({ state }: SourceSelf, stream: Stream.Stream<A, E>): Stream.Stream<A, E> =>
  stream.pipe(
    Stream.tap(() => Ref.update(state, (tally) => ({ ...tally, produced: tally.produced + 1 }))),
    Stream.ensuring(Ref.update(state, (tally) => ({ ...tally, ended: tally.ended + 1 })))
  )

const source = Sources.toLayer(Source, {
  init: () => Effect.succeed({ produced: 0, ended: 0 }),
  handlers: {
    // The elements are rechunked, because counting them one by one would otherwise send them one by one.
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

const loop = (type: typeof Loop | typeof Straight) => ({
  init: () => Effect.succeed(0),
  handlers: {
    Visit: ({ path: [next, ...rest] }: { readonly path: ReadonlyArray<string> }, { state }: Process.Self<number>) =>
      Effect.gen(function* () {
        yield* Ref.update(state, (visits) => visits + 1)
        if (next === undefined) return "end"
        const { client } = yield* Sources
        const response = client(type, next, { timeout: "10 seconds" }).Visit({ path: rest })
        return yield* Effect.catch(response, ({ reason }) => Effect.succeed(reason))
      }),
    Visits: (_: void, { state }: Process.Self<number>) => Ref.get(state)
  }
})

const member = Sources.toLayer(Member, {
  // A negative state encodes the behaviour from the args. Any other state counts the `Tell` messages.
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

/** Hosts Sources. */
export const sourcesLayer = Sources.layer.pipe(Layer.provide([
  source,
  Sources.toLayer(Loop, loop(Loop)),
  Sources.toLayer(Straight, loop(Straight)),
  member
]))
