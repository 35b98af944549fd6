/** One run of a node in a test cluster, from its start until it is killed or has stopped. */
import { Cause, Context, Effect, Exit, type Fiber } from "effect"
import type { NodeRun } from "../../src/testing/simulation/World.ts"
import { summaryOf, type TestRun } from "./testRun.ts"

export class NodeUnderTest<Services> {
  readonly name: string
  readonly id: string
  readonly run: NodeRun<Services>
  /** Why the node's layer has failed, if it has. */
  startFailure: Cause.Cause<unknown> | undefined
  readonly #test: TestRun
  /** For each effect of the test that runs on this node, the function that makes the test's side of it fail. */
  readonly #aborts = new Set<() => void>()

  constructor(test: TestRun, run: NodeRun<Services>, id: string) {
    this.name = run.id
    this.id = id
    this.run = run
    this.#test = test
  }

  /** Whether the node's program has started, and has not begun to stop. */
  get isRunning(): boolean {
    return this.run.services !== undefined && !this.run.machine.isDead && this.run.leaving === undefined
  }

  /** Waits until the node's layer is built. */
  readonly awaitStart: Effect.Effect<unknown> = Effect.suspend(() =>
    this.#test.until(`the layer of ${this.name}`, () => {
      if (this.startFailure === undefined) return this.run.services !== undefined || this.run.machine.isDead
      const cause = Cause.squash(this.startFailure)
      throw new Error(`Node "${this.name}" did not start: ${summaryOf(this.startFailure)}`, { cause })
    })
  )

  service<Id, Service>(key: Context.Key<Id, Service>): Service {
    const service = Context.getOrUndefined(this.run.services!, key)
    if (service === undefined) throw new Error(`The program of node "${this.name}" doesn't provide "${key.key}"`)
    return service
  }

  /** Runs an effect on the node's machine, and returns its result to the test's machine. `label` names it in reports. */
  execute<A, E>(label: string, effect: Effect.Effect<A, E, Services>): Effect.Effect<A, E> {
    const [{ machine, services }, test] = [this.run, this.#test]
    return test.waitingFor(`${label} on ${this.name}`, () =>
      Effect.callback<A, E>((resume) => {
        let fiber: Fiber.Fiber<A, E> | undefined
        const finish = (exit: Exit.Exit<A, E>): void => {
          if (!this.#aborts.delete(abort)) return
          if (Exit.isFailure(exit)) test.note(`${label} on ${this.name} failed with ${summaryOf(exit.cause)}`)
          test.machine.soon(() => resume(exit))
        }
        const abort = (): void => finish(Exit.die(new Error(`Node "${this.name}" has stopped during ${label}`)))
        this.#aborts.add(abort)
        if (machine.isDead) abort()
        machine.soon(() => {
          fiber = Effect.runForkWith(Context.merge(machine.context, services!))(effect)
          fiber.addObserver(finish)
        })
        return Effect.sync(() => {
          this.#aborts.delete(abort)
          machine.soon(() => fiber?.interruptUnsafe())
        })
      }))
  }

  /** Fails the effects of the test that were running on the node, whose machine has died. */
  abortEffects(): void {
    for (const abort of this.#aborts) abort()
  }
}
