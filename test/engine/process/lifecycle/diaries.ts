/** Processes whose state is a list of words. Each test supplies their hooks and handlers. */
import { Cause, Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Supervisor, Sworm, SwormError } from "@sworm/sworm"
import { steer } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

export const NAME = "diary@a"
export const MINUTE_MS = 60_000

const protocol = [
  Rpc.make("Work", { success: Schema.String }),
  Rpc.make("Keyed", { payload: { id: Schema.String }, primaryKey: ({ id }) => id, success: Schema.String }),
  Rpc.make("Inner"),
  Rpc.make("Flow", { success: Schema.Void, stream: true }),
  Rpc.make("Note", { payload: { word: Schema.String } }),
  Rpc.make("Get", { success: Schema.String })
] as const

type TypeOptions = Pick<Process.TypeOptions, "handoff" | "idleTimeout" | "shutdownTimeout" | "snapshot">
const declare = (options: TypeOptions = {}) =>
  Process.make("Diary", { state: Schema.Array(Schema.String), protocol, reentrant: true, ...options as object })

type Diary = ReturnType<typeof declare>
type Self = Process.Self<ReadonlyArray<string>, typeof protocol[number]>

const toolsOf = (sworm: Sworm.SwormClient<Diary>, Diary: Diary) => ({
  sworm,
  Diary,
  client: sworm.client(Diary, NAME),
  cast: (word: string, name = NAME) => sworm.cast(Diary, name, "Note", { word })
})
export type Tools = ReturnType<typeof toolsOf>

/** A hook or a handler. An error that it doesn't handle becomes a defect. */
export type Code<S = Self> = (self: S, tools: Tools) => Effect.Effect<unknown, unknown>
export type Init = Code<Pick<Self, "name" | "timers">>

export interface Program extends TypeOptions {
  readonly init?: Init
  readonly run?: Code
  readonly stop?: Code
  /** The handler of `Work` and `Keyed`, which then answer with the words. */
  readonly work?: Code
  /** The handler of `Inner`, and the only step of `Flow`. */
  readonly inner?: Code
  readonly durable?: boolean
  readonly backend?: "strict" | "gossip"
  readonly nodes?: ReadonlyArray<string>
  readonly names?: ReadonlyArray<string>
}

export const note = (word: string): Code => (self) => Ref.update(self.state, (words) => [...words, word])
export const sleep = (ms: number): Code<unknown> => () => Effect.sleep(ms)
export const die: Code<unknown> = () => Effect.die("as the test says")
export const inOrder = <S = Self>(...steps: ReadonlyArray<Code<S>>): Code<S> => (self, tools) =>
  Effect.forEach(steps, (step) => step(self, tools))

/** Runs the code only the nth time that it is reached, counted from one. */
export const onlyAt = <S = Self>(nth: number, code: Code<S>): Code<S> => {
  let count = 0
  return (self, tools) => ++count === nth ? code(self, tools) : Effect.void
}

export const openDiaries = async (program: Program) => {
  const { backend = "strict", durable = true, names = [NAME], nodes = ["a"], ...rest } = program
  const { init, inner, run, stop, work, ...options } = rest
  const Diary = declare(options)
  const settings = { processes: [Diary], durable, placement: steer, redistribution: "passive" } as const
  class Diaries extends Sworm.Service<{ readonly "~diaries": never }>()("Diaries", settings) {}
  const perform = <S>(code: Code<S> | undefined, self: S) =>
    Effect.flatMap(Diaries, (sworm) => code?.(self, toolsOf(sworm, Diary)) ?? Effect.void).pipe(
      Effect.orDie,
      Effect.asVoid
    )
  const text = (self: Self) => Effect.map(Ref.get(self.state), (words) => words.join(" "))
  let acquired = 0
  const code = Diaries.toLayer(Diary, () => Effect.sync(() => ++acquired), {
    ...stop && { stop: (_: unknown, self: Self) => perform(stop, self) as Effect.Effect<void> },
    ...run && { run: (self: Self) => Effect.andThen(perform(run, self), Effect.never) },
    init: (context: Parameters<Init>[0]) => Effect.as(perform(init, context), []),
    handlers: {
      Work: (_, self) => Effect.andThen(perform(work, self), text(self)),
      Keyed: (_, self) => Effect.andThen(perform(work, self), text(self)),
      Inner: (_, self) => perform(inner, self),
      Flow: (_, self) => Stream.fromEffect(perform(inner, self)),
      Note: ({ word }, self) => perform(note(word), self),
      Get: (_, self) => text(self)
    }
  })
  const cluster = new EngineCluster({ service: Diaries, layer: Layer.provide(Diaries.layer, code) }, {
    database: true,
    settings: { callTimeout: "40 seconds" },
    strict: () => backend === "strict" ? { leaseTtl: "10 seconds", callTimeout: "40 seconds" } : undefined
  })
  await cluster.form(...nodes)

  const failedTimers: Array<string> = []
  const watch = Supervisor.Supervisor.use(({ events }) =>
    Stream.runForEach(
      events,
      (event) => Effect.sync(() => event._tag === "TimerFailed" && failedTimers.push(event.timer))
    )
  )
  for (const id of nodes) cluster.begin(id, () => watch)
  for (const name of names) await cluster.get("a", (sworm) => sworm.register(name, Diary, {}))

  type Call = (tools: Tools) => Effect.Effect<unknown, unknown>
  /** Begins a call, by default on the last node that runs. */
  const begin = (call: Call, id = cluster.world.ready.at(-1)!.id) =>
    cluster.begin(id, (sworm) => call(toolsOf(sworm, Diary)))
  /** Waits for the result of a call, or the reason of its error. */
  const outcome = async (running: ReturnType<typeof begin>): Promise<unknown> => {
    const exit = await cluster.ended(running)
    if (exit._tag === "Success") return exit.value
    const error = Cause.squash(exit.cause)
    if (error instanceof SwormError.CallError) return error.reason
    throw error
  }
  const ask = (call: Call, id?: string) => outcome(begin(call, id))
  const words = (name = NAME) => ask(({ sworm }) => sworm.client(Diary, name).Get())
  const warnings = () => [...cluster.world.nodes.values()].flatMap(({ machine }) => machine.warnings).join("\n")
  return { cluster, begin, outcome, ask, words, warnings, failedTimers }
}
