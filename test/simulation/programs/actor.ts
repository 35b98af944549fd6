/** The implementations of the process types and the singleton: each handler and hook runs its script of the program. */
import { Effect, Layer, Queue, Ref, Stream } from "effect"
import { Handoff, type Node, Placement, type Process, Sworm, SwormError } from "@sworm/sworm"
import { type ActorSelf, type Declined, Guard, LayerService } from "./declarations.ts"
import type { ActorState, Run, Shown, Step } from "./history.ts"
import type { Frame, Interpreter } from "./interpreter.ts"
import { hasHook, hasOperation, HELPER, type Hook, type Script, SINGLETON } from "./program.ts"

/** By default, a repeated timer cancels itself in this firing, so that the program comes to rest. */
const LAST_FIRING = 3

const FAILING_START: Script = [{ kind: "die", count: Infinity }]

interface Payload {
  readonly step: number
}

/** A stream that runs each operation when its reader pulls. */
const pulled = (interpreter: Interpreter, frame: Frame, script: Script): Stream.Stream<Shown, Declined> =>
  Stream.flatMap(Stream.fromIterable(script), (operation) => {
    const emitted: Array<Shown> = []
    const emit = (shown: Shown) => Effect.sync(() => emitted.push(shown))
    return Stream.fromIterableEffect(
      Effect.as(interpreter.step(operation, operation.kind === "emit" ? { ...frame, emit } : frame), emitted)
    )
  })

/** A stream whose script runs in a fiber of its own, ahead of the reader. */
const pushed = (interpreter: Interpreter, frame: Frame, script: Script): Stream.Stream<Shown, Declined> =>
  Stream.callback<Shown, Declined>((queue) =>
    interpreter.script(script, { ...frame, emit: (shown) => Queue.offer(queue, shown) }).pipe(
      Effect.onExit((exit) => exit._tag === "Success" ? Queue.end(queue) : Queue.failCause(queue, exit.cause)),
      Effect.forkScoped
    )
  )

const handlersOf = (interpreter: Interpreter) => {
  const { environment } = interpreter
  const causeOf = ({ step }: Payload): Step => environment.history.steps.get(step)!
  const handler = (place: Run["place"]) => (payload: Payload, self: ActorSelf) => {
    const cause = causeOf(payload)
    const { body, count = LAST_FIRING, key, kind } = cause.operation
    const isLast = (kind === "every" || kind === "cron") && cause.runs.length + 1 >= count
    return interpreter.execute(
      () => interpreter.enter(place, self, { cause }),
      isLast ? [{ kind: "cancel", key }] : body
    )
  }
  const stream = (payload: Payload, self: ActorSelf) =>
    Stream.suspend(() => {
      const cause = causeOf(payload)
      const { also, body = [], variant } = cause.operation
      const frame = interpreter.enter("stream", self, { cause })
      const finalizer = Effect.ignore(interpreter.script(also, { ...frame, isFinalizer: true }))
      const elements = (variant === "pull" ? pulled : pushed)(interpreter, frame, body)
      return Stream.onExit(
        Stream.onStart(elements, interpreter.checkServices(frame)),
        (exit) => Effect.ensuring(finalizer, interpreter.leave(frame, exit))
      )
    })
  const timer = (payload: Payload, self: ActorSelf) => {
    const handled = handler("timer")(payload, self)
    return causeOf(payload).operation.variant === "callError"
      ? Effect.mapError(handled, () => new SwormError.CallError({ name: "other", reason: "Timeout", detail: "" }))
      : handled
  }
  const call = handler("call")
  const calls = { call, uninterruptibleCall: call, guardedCall: call, keyedCall: call }
  return {
    ...calls,
    read: handler("read"),
    cast: handler("cast"),
    timer,
    send: handler("send"),
    stream
  }
}

/** Returns the script of a hook for its next run, and counts that run. */
const nextScript = (
  { environment }: Interpreter,
  place: Hook["place"],
  name: string,
  reason?: Process.StopReason
): Script | undefined => {
  const { isCalm, program } = environment.history
  const hook = program.hooks.find((one) => one.place === place && (one.reason ?? reason) === reason)
  if (hook === undefined || isCalm) return undefined
  const count = environment.count(hook, name) - (hook.skips ?? 0)
  return count >= 1 && count <= hook.times ? hook.body : undefined
}

const layerActors = (interpreter: Interpreter) => {
  const { declarations: { Actors, Helpers, Sender, version }, environment, node } = interpreter
  const { history } = environment
  const { program } = history

  const start =
    (place: "acquire" | "init") =>
    ({ handoff, name, timers }: Pick<ActorSelf, "name" | "timers"> & { readonly handoff: ActorState | undefined }) =>
      Effect.suspend(() => {
        const state = handoff ?? { life: place === "init" ? history.ticks + 1 : 0, marks: [], version }
        const frame = { run: history.beginRun({ place, name, node, state }), timers }
        const script = environment.failsToStart(node) ? FAILING_START : nextScript(interpreter, place, name)
        return Effect.as(interpreter.execute(() => frame, script), state)
      })
  const hook = (place: "run" | "beginHandoff" | "stop", self: ActorSelf, reason?: Process.StopReason) =>
    Effect.suspend(() =>
      interpreter.execute(
        () => interpreter.enter(place, self, { reason }),
        nextScript(interpreter, place, self.name, reason)
      )
    )
  const beginHandoff = (self: Omit<ActorSelf, "send">) =>
    Effect.map(Effect.orDie(hook("beginHandoff", self as ActorSelf)), () => Handoff.resume(Ref.getUnsafe(self.state)))

  const implementation = {
    init: start("init"),
    handlers: handlersOf(interpreter),
    // Without `send`, these hooks have all that their scripts use.
    run: hasHook(program, "run") ? (self: Omit<ActorSelf, "send">) => hook("run", self as ActorSelf) : undefined,
    beginHandoff: hasHook(program, "beginHandoff") ? beginHandoff : undefined,
    stop: (reason: Process.StopReason, self: Omit<ActorSelf, "send">) =>
      Effect.ignore(hook("stop", self as ActorSelf, reason)),
    returned: ({ payload, reason }: { readonly payload: Payload; readonly reason: string }, self: ActorSelf) => {
      const cause = history.steps.get(payload.step)!
      return Effect.ignore(
        interpreter.execute(() => interpreter.enter("returned", self, { cause, reason }), cause.operation.also)
      )
    }
  }
  const guard = Layer.succeed(Guard)((handler, { payload }) => {
    const cause = history.steps.get((payload as Payload).step)!
    const before = interpreter.execute(
      () => interpreter.enterOutside("middleware", cause.target, cause),
      cause.operation.also
    )
    return Effect.andThen(Effect.ignore(before), handler)
  })
  // Each instance holds the same value, as it would with a path or a pooled client.
  const acquire = (context: Parameters<ReturnType<typeof start>>[0]) =>
    Effect.as(start("acquire")(context), context.name)
  const actor = hasHook(program, "acquire")
    ? Actors.toLayer(Sender, acquire, implementation)
    : Actors.toLayer(Sender, implementation)
  const helpers = hasOperation(program, "relay") ? Helpers.layerClient : Layer.empty
  return Actors.layer.pipe(Layer.provide(Layer.provide(actor, helpers)), Layer.provide(guard))
}

/** The second sworm. Each of the two sworms reaches the other one through `layerClient`, so neither layer depends on the other. */
const layerHelpers = (interpreter: Interpreter) => {
  const { declarations: { Actors, Helper, Helpers }, environment: { history } } = interpreter
  const relay = ({ step }: Payload) => {
    const cause = history.steps.get(step)!
    return interpreter.execute(() => interpreter.enterOutside("relay", HELPER, cause), cause.operation.body)
  }
  const helper = Helpers.toLayer(Helper, { init: () => Effect.void, handlers: { relay } })
  return Layer.provide(Helpers.layer, Layer.provide(helper, Actors.layerClient))
}

const layerSingleton = (interpreter: Interpreter) =>
  Sworm.singleton(
    SINGLETON,
    Effect.suspend(() =>
      interpreter.execute(
        () => interpreter.enterOutside("singleton", SINGLETON),
        nextScript(interpreter, "singleton", SINGLETON) ?? [{ kind: "wait" }]
      )
    ),
    { placement: interpreter.environment.history.program.options.keepAll && Placement.keepAll() }
  )

const layerSworms = (interpreter: Interpreter) => {
  const { program } = interpreter.environment.history
  const actors = layerActors(interpreter)
  if (!hasOperation(program, "relay")) return actors
  const helpers = layerHelpers(interpreter)
  // A layer closes before the layers that are provided to it.
  if (program.options.helpersClose === "first") return Layer.provideMerge(helpers, actors)
  return program.options.helpersClose === "last" ? Layer.provideMerge(actors, helpers) : Layer.merge(actors, helpers)
}

/** All code of a program on one node. */
export const layerProgram = (interpreter: Interpreter): Layer.Layer<never, unknown, Sworm.Backend | Node.Node> => {
  const singleton = hasHook(interpreter.environment.history.program, "singleton")
    ? layerSingleton(interpreter)
    : Layer.empty
  return Layer.provide(Layer.merge(layerSworms(interpreter), singleton), Layer.succeed(LayerService)(true))
}
