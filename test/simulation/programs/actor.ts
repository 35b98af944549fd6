/** The implementation of the process type: each handler and hook runs its script of the program. */
import { Effect, Layer, Queue, Stream } from "effect"
import { type Process, SwormError } from "@sworm/sworm"
import { type ActorSelf, type Declined, Guard } from "./declarations.ts"
import type { ActorState, Run, Shown, Step } from "./history.ts"
import type { Frame, Interpreter } from "./interpreter.ts"
import type { Hook, Script } from "./program.ts"

/** By default, a repeated timer cancels itself in this firing, so that the program comes to rest. */
const LAST_FIRING = 3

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
      return Stream.onExit(elements, (exit) => Effect.ensuring(finalizer, interpreter.leave(frame, exit)))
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

export const layerActors = (interpreter: Interpreter) => {
  const { declarations: { Actors, Sender, version }, environment, node } = interpreter
  const { history } = environment
  const { hooks } = history.program

  const has = (place: Hook["place"]): boolean => hooks.some((hook) => hook.place === place)
  const scriptOf = (place: Hook["place"], name: string, reason?: Process.StopReason): Script | undefined => {
    const hook = hooks.find((one) => one.place === place && (one.reason ?? reason) === reason)
    return hook !== undefined && !history.isCalm && environment.count(hook, name) <= hook.times ? hook.body : undefined
  }
  const start =
    (place: "acquire" | "init") =>
    ({ handoff, name, timers }: Pick<ActorSelf, "name" | "timers"> & { readonly handoff: ActorState | undefined }) =>
      Effect.suspend(() => {
        const state = handoff ?? { life: place === "init" ? history.ticks + 1 : 0, marks: [], version }
        const frame = { run: history.beginRun({ place, name, node, state }), timers }
        return Effect.as(interpreter.execute(() => frame, scriptOf(place, name)), state)
      })
  const hook = (place: "run" | "stop", self: ActorSelf, reason?: Process.StopReason) =>
    Effect.suspend(() =>
      interpreter.execute(() => interpreter.enter(place, self, { reason }), scriptOf(place, self.name, reason))
    )

  const implementation = {
    init: start("init"),
    handlers: handlersOf(interpreter),
    // Without `send`, these hooks have all that their scripts use.
    run: has("run") ? (self: Omit<ActorSelf, "send">) => hook("run", self as ActorSelf) : undefined,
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
  const actor = has("acquire")
    ? Actors.toLayer(Sender, acquire, implementation)
    : Actors.toLayer(Sender, implementation)
  return Actors.layer.pipe(Layer.provide(actor), Layer.provide(guard))
}
