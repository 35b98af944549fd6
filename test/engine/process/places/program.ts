/** A durable program that does one action in one place of its code. */
import { Effect, type Exit, Layer, Option, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Process, Sends, Sworm } from "@sworm/sworm"

export const IDLE_MS = 4000
/** Long enough for the process to sleep meanwhile. */
export const TIMER_MS = 45_000

const State = Schema.Struct({ isChanged: Schema.Boolean, rings: Schema.Int })
export const Subject = Process.make("Subject", {
  state: State,
  idleTimeout: IDLE_MS,
  reentrant: true,
  protocol: [
    Rpc.make("Fill"),
    Rpc.make("Act"),
    Rpc.make("Read").annotate(Process.Reads, true),
    Rpc.make("Watch", { success: Schema.Int, stream: true }),
    Rpc.make("Begin", {
      payload: { how: Schema.Literals(["call", "timer", "send", "return", "fork", "die", "stop"]) }
    }),
    Rpc.make("Ring"),
    Rpc.make("Get", { success: Schema.Struct({ ...State.fields, isWritten: Schema.Boolean }) })
  ]
})
const notes = Collection.of(Subject, "notes", Schema.Int)

export const ACTIONS = [
  "change the state",
  "read a collection",
  "write a collection",
  "set a timer",
  "send",
  "self.stop"
] as const
export type Action = typeof ACTIONS[number]

type Self = Pick<Process.Self<typeof State.Type>, "name" | "state" | "stop"> & {
  readonly timers: { after(tag: "Ring", delay: number): Effect.Effect<void> }
}
type Sender = { send(to: typeof Subject, name: string, tag: "Ring"): Effect.Effect<void> }

const perform = (action: Action, self: Self): Effect.Effect<unknown> => {
  switch (action) {
    case "change the state":
      return Ref.update(self.state, (state) => ({ ...state, isChanged: true }))
    case "read a collection":
      return notes.get(self, "old")
    case "write a collection":
      return notes.set(self, "new", 1)
    case "set a timer":
      return self.timers.after("Ring", TIMER_MS)
    case "send":
      // some places lack `send` in their type
      return (self as Self & Sender).send(Subject, "other", "Ring")
    case "self.stop":
      return self.stop
  }
}

/** Each action has a sworm of its own, since a node logs one warning of a kind for each sworm. `before` runs before the action. */
export const makeProgram = (place: string, action: Action, before: Effect.Effect<void>) => {
  const id = `Sworm${ACTIONS.indexOf(action)}`
  class Subjects extends Sworm.Service<Subjects>()(id, { processes: [Subject], durable: true }) {}
  const seen = { isArmed: place === "init", exit: undefined as Exit.Exit<unknown> | undefined }

  const attempt = (self: Self): Effect.Effect<void> =>
    Effect.andThen(before, perform(action, self)).pipe(
      Effect.onExit((exit) => Effect.sync(() => seen.exit = exit)),
      Effect.asVoid
    )
  /** Code that runs at every start or stop acts only once: a second time would hide a loss. */
  const isDue = (here: string, name: string): boolean => {
    if (here !== place || name !== "subject" || !seen.isArmed) return false
    seen.isArmed = false
    return true
  }

  const code = Subjects.toLayer(Sends.from(Subject, [Subject]), {
    init: Effect.fnUntraced(function* (context) {
      const state = yield* Ref.make({ isChanged: false, rings: 0 })
      if (isDue("init", context.name)) yield* attempt({ ...context, state } as never)
      return yield* Ref.get(state)
    }),
    run: place !== "run" && place !== "Process.commit" ? undefined : Effect.fnUntraced(function* (self) {
      while (!isDue(place, self.name)) yield* Effect.sleep(500)
      yield* place === "run" ? attempt(self) : Effect.orDie(Process.commit(self, attempt(self)))
    }),
    handlers: {
      Fill: (_, self) => notes.set(self, "old", 1),
      Act: (_, self) => attempt(self),
      Read: (_, self) => attempt(self),
      Watch: (_, self) => Stream.concat(Stream.make(0), Stream.fromEffect(Effect.as(attempt(self), 1))),
      Begin: Effect.fnUntraced(function* ({ how }, self) {
        if (how === "call") yield* Effect.orDie((yield* Subjects).client(Subject, self.name).Act())
        if (how === "timer") yield* self.timers.after("Act", 100)
        if (how === "send") yield* self.send(Subject, "subject", "Act", undefined)
        if (how === "return") yield* self.send(Subject, "nobody", "Act", undefined)
        if (how === "fork") yield* Effect.forkScoped(Effect.delay(attempt(self), 100))
        if (how === "die") yield* Effect.die("on purpose")
        if (how === "stop") yield* self.stop
      }),
      Ring: (_, { state }) => Ref.update(state, (old) => ({ ...old, rings: old.rings + 1 })),
      Get: (_, self) =>
        Effect.zipWith(Ref.get(self.state), notes.get(self, "new"), (state, note) => ({
          ...state,
          isWritten: Option.isSome(note)
        }))
    },
    returned: (_, self) => attempt(self),
    // the hook is slow, so that nothing stores its change by chance
    stop: (reason, self) => isDue(`stop: ${reason}`, self.name) ? Effect.delay(attempt(self), 800) : Effect.void
  })
  return { id, action, seen, Subjects, layer: Layer.provide(Subjects.layer, code) }
}

export type Program = ReturnType<typeof makeProgram>
