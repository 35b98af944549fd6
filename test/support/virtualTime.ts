/**
 * Runs the effect of a test in virtual time, which advances only when no fiber can run. Waiting costs nothing, and no stall
 * of the machine makes a timeout fire or a node seem dead. The effect must not wait for real I/O: time would run on without it.
 */
import { Cause, Context, Effect, Exit, Logger, type Scope } from "effect"
import { it, type TestContext } from "vitest"
import { Machine } from "../../src/testing/simulation/Machine.ts"
import { Timeline } from "../../src/testing/simulation/Timeline.ts"

/** Virtual time that each turn of the event loop takes, so that timers fire while fibers keep each other busy. */
const TURN_MS = 0.05
/** Virtual time after which a test counts as hanging. */
const LIMIT_MS = 15 * 60_000

class BusyMachine extends Machine {
  override turn(): void {
    super.turn()
    this.work(TURN_MS)
  }
}

export const inVirtualTime = async <A>(effect: Effect.Effect<A, unknown, Scope.Scope>): Promise<A> => {
  const timeline = new Timeline(1)
  const machine = new BusyMachine("test", timeline, 1)
  timeline.machines.push(machine)
  // the machine's logger would keep the log from the report of a failure
  const context = Context.omit(Logger.CurrentLoggers)(machine.context)
  // the yield makes the first steps a turn of the machine, after which promises settle
  const fiber = Effect.runForkWith(context)(Effect.andThen(Effect.yieldNow, Effect.scoped(effect)))
  await timeline.pass(LIMIT_MS, () => fiber.pollUnsafe() !== undefined)
  const exit = fiber.pollUnsafe()
  if (exit === undefined) throw new Error(`The test has not ended within ${LIMIT_MS / 60_000} minutes of virtual time`)
  if (Exit.isSuccess(exit)) return exit.value
  throw Cause.prettyErrors(exit.cause)[0] ?? new Error("The test was interrupted")
}

/** Defines a test like `it.live`, in virtual time. */
export const itVirtual = (
  title: string,
  test: (context: TestContext) => Effect.Effect<unknown, unknown, Scope.Scope>
): void => it(title, (context) => inVirtualTime(Effect.asVoid(Effect.suspend(() => test(context)))))
