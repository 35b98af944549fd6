/**
 * Plain effects: a request with a callback, and the functions that follow its answer. `start` runs them without a fiber. Any of
 * the functions may return another kind of effect, as for a rare case: the rest then runs in a fiber.
 */
import { type Cause, type Context, Effect, Effectable, Exit, Fiber } from "effect"
import { attempted, isDone, isOver } from "./done.ts"

/** The effect that interrupts some work; nothing if that has ended. */
export type Interrupter = Effect.Effect<void> | void

/** Begins a request, as in `Effect.callback`: only the first answer counts. It must not throw. */
type BeginRequest<A, E> = (
  answer: (result: Effect.Effect<A, E>) => void,
  context: Context.Context<never>
) => Interrupter
type RawAnswer = Effect.Effect<unknown, unknown>

/** Applies a function to the result so far: `flatMap` or `catchCause`. */
type Operator = (self: RawAnswer, f: never) => RawAnswer

class PlainEffect<A, E> extends Effectable.Class<A, E> {
  readonly begin: BeginRequest<unknown, unknown>
  /** The effect that this one continues. A list takes less memory than nested closures. */
  readonly #before: PlainEffect<unknown, unknown> | undefined
  readonly #operator: Operator | undefined
  readonly #f: unknown

  constructor(
    begin: BeginRequest<unknown, unknown>,
    before?: PlainEffect<unknown, unknown>,
    operator?: Operator,
    f?: unknown
  ) {
    super()
    this.begin = begin
    this.#before = before
    this.#operator = operator
    this.#f = f
  }

  /** Applies the functions to the answer. */
  finish(result: RawAnswer): Effect.Effect<A, E> {
    return (this.#operator?.(this.#before!.finish(result), this.#f as never) ?? result) as Effect.Effect<A, E>
  }

  start(context: Context.Context<never>, onExit: (exit: Exit.Exit<A, E>) => void): Interrupter {
    let state: "waiting" | "answered" | "interrupted" = "waiting"
    let interruptRest: Interrupter = undefined
    const cancel = this.begin((result) => {
      if (state !== "waiting") return
      state = "answered"
      const rest = attempted(() => this.finish(result))
      // the functions may have interrupted their own effect
      interruptRest = start(context, state === "answered" ? rest : Exit.interrupt(), onExit)
    }, context)
    return state !== "waiting" ? interruptRest : Effect.suspend(() => {
      const isWaiting = state === "waiting"
      state = "interrupted"
      if (!isWaiting) return interruptRest ?? Effect.void
      return Effect.uninterruptible(Effect.map(cancel ?? Effect.void, () => onExit(Exit.interrupt())))
    })
  }

  asEffect(): Effect.Effect<A, E> {
    const answered = Effect.withFiber(({ context }) =>
      Effect.callback<RawAnswer>((resume) => this.begin((result) => resume(Effect.succeed(result)), context))
    )
    return Effect.flatMap(answered, (result) => this.finish(result))
  }
}

export const callback = <A, E = never>(begin: BeginRequest<A, E>): Effect.Effect<A, E> =>
  new PlainEffect(begin) as Effect.Effect<A, E>

/** Like `Effect.flatMapEager`, but a plain effect stays plain. */
export const flatMap = <A, E, B>(self: Effect.Effect<A, E>, f: (a: A) => Effect.Effect<B, E>): Effect.Effect<B, E> => {
  if (self instanceof PlainEffect) return new PlainEffect(self.begin, self, flatMap, f)
  return isDone(self) ? f(self.value) : Effect.flatMap(self, f)
}

export const catchCause = <A, E, E2>(
  self: Effect.Effect<A, E>,
  recover: (cause: Cause.Cause<E>) => Effect.Effect<A, E2>
): Effect.Effect<A, E2> => {
  if (self instanceof PlainEffect) return new PlainEffect(self.begin, self, catchCause, recover)
  return isDone(self) ? self as Effect.Effect<A, unknown> as Effect.Effect<A> : Effect.catchCause(self, recover)
}

/** Runs an effect. `onExit` is called once, also after an interruption. */
export const start = <A, E>(
  context: Context.Context<never>,
  effect: Effect.Effect<A, E>,
  onExit: (exit: Exit.Exit<A, E>) => void
): Interrupter => {
  if (effect instanceof PlainEffect) return effect.start(context, onExit)
  if (isOver(effect)) return void onExit(effect)
  const fiber = Effect.runForkWith(context)(effect)
  fiber.addObserver(onExit)
  return fiber.pollUnsafe() === undefined ? Fiber.interrupt(fiber) : undefined
}
