/** A process type for the tests of this folder, and a client that reaches it. */
import { Context, Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Memory, Process, Sworm, SwormError, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { type Protocol, serverOf, Wire } from "./wire.ts"

export class Denied extends Schema.TaggedError<Denied>()("Denied", {}) {}
export class Auth extends RpcMiddleware.Service<Auth>()("Auth", { error: Denied, requiredForClient: true }) {}

const note = { text: Schema.String, ms: Schema.optionalKey(Schema.Int) }
const Texts = Schema.Array(Schema.String)

export const Desk = Process.make("Desk", {
  state: Texts,
  protocol: [
    // these return at once what they have written, or after `ms`
    Rpc.make("Note", { payload: note, success: Schema.String }),
    Rpc.make("Pay", { payload: note, success: Schema.String, primaryKey: ({ text }) => text }).middleware(Auth)
      .annotate(Process.KeyPerCaller, false),
    Rpc.make("Notes", { success: Texts }).annotate(Process.Reads, true),
    Rpc.make("Ticks", { payload: { ms: Schema.Int }, success: Schema.String, stream: true }),
    Rpc.make("Bid", { payload: { cents: Schema.Int.check(Schema.isGreaterThan(0)) } })
  ]
})
export const Last = View.of(Desk, "Last", Schema.String, (notes) => notes.at(-1) ?? "")
export const Guarded = View.of(Desk, "Guarded", Schema.String, (notes) => notes.at(-1) ?? "", { middleware: [Auth] })
export const DeskApi = Remote.expose(Desk, ["Note", "Pay", "Notes", "Ticks", "Bid"], { views: [Last, Guarded] })
export class Desks extends Sworm.Service<Desks>()("Desks", { processes: [Desk] }) {}

export const reasonOf = (error: unknown): string =>
  error instanceof SwormError.CallError
    ? error.reason
    : error instanceof Remote.Unreachable
    ? error.mayHaveRun ? "may have run" : "not executed"
    : (error as { readonly _tag: string })._tag

/** Returns why an effect fails. */
export const failureOf = (effect: Effect.Effect<unknown, unknown>): Effect.Effect<string, unknown> =>
  Effect.map(Effect.flip(effect), reasonOf)

/** Reads a stream in the background. */
export const reading = <A>(stream: Stream.Stream<A, unknown>) => {
  const read: { readonly values: Array<A>; end?: string } = { values: [] }
  const run = Effect.match(Stream.runForEach(stream, (value) => Effect.sync(() => read.values.push(value))), {
    onFailure: (error) => read.end = reasonOf(error),
    onSuccess: () => read.end = "done"
  })
  return Effect.as(Effect.forkScoped(run, { startImmediately: true }), read)
}

/** Starts a node with the desks "a" and "b", a server, and a client with the token "ada". */
export const office = Effect.fnUntraced(function* (
  protocol: Protocol,
  options: Partial<Web.LayerOptions> = {},
  client: Partial<Remote.ConnectOptions> = {}
) {
  /** What handlers have written, in their order. */
  const handled: Array<string> = []
  const tokens = new Set(["ada"])
  const write = (
    { ms = 0, text }: { text: string; ms?: number },
    { state }: { state: Ref.Ref<ReadonlyArray<string>> }
  ) =>
    Effect.suspend(() => {
      handled.push(text)
      return Effect.as(
        Effect.andThen(Ref.update(state, (notes) => [...notes, text]), ms ? Effect.sleep(ms) : Effect.void),
        text
      )
    })
  const DeskLayer = Desks.toLayer(Desk, {
    init: () => Effect.succeed([]),
    handlers: {
      Note: write,
      Pay: write,
      Notes: (_, { state }) => Ref.get(state),
      Ticks: ({ ms }) => {
        handled.push("ticks")
        return Stream.fromEffectRepeat(Effect.delay(Effect.succeed("tick"), ms))
      },
      Bid: () => Effect.void
    }
  })
  const AuthLayer = Layer.succeed(Auth)((handler, { headers }) =>
    tokens.has(headers["authorization"] ?? "") ? handler : Effect.fail(new Denied())
  )
  const layer = Desks.layer.pipe(Layer.provide(DeskLayer), Layer.provide([AuthLayer, Memory.layer]))
  const desks = Context.get(yield* Layer.build(Layer.fresh(layer)), Desks)
  for (const name of ["a", "b"]) yield* desks.register(name, Desk, {})
  const serve = (options: Partial<Web.LayerOptions>) =>
    Effect.provideService(
      serverOf(
        Web.layer(Desks, DeskApi, {
          path: "/rooms",
          allow: () => Effect.succeed(true),
          timeout: "2 minutes",
          ...options
        })
      ),
      Desks,
      desks
    )
  const wire = yield* Wire.make(yield* serve(options))
  const remote = yield* Remote.connect(DeskApi, {
    ...wire.options(protocol),
    headers: { authorization: "ada" },
    ...client
  })
  const note = (text: string) => desks.client(Desk, "a").Note({ text })
  return { desks, handled, note, remote, serve, tokens, wire }
})
