/** One run of a node in a test cluster, from its start until it is killed or has stopped. */
import { Cause, Context, Effect, Exit, Fiber } from "effect"
import { RpcClient } from "effect/rpc"
import { projectionsByClient } from "../../src/model/hosted/projections.ts"
import { Registry } from "../../src/Registry.ts"
import type { NodeRun } from "../../src/testing/simulation/World.ts"
import { summaryOf, type TestRun } from "./testRun.ts"

export class NodeUnderTest<Services> {
  readonly name: string
  readonly id: string
  readonly run: NodeRun<Services>
  /** Why the node's layer has failed, if it has. */
  startFailure: Cause.Cause<unknown> | undefined
  /** The services of the backend that the test cluster has provided. */
  backend: Context.Context<Registry> | undefined
  readonly #test: TestRun
  /** For each effect of the test that runs on this node, the function that makes the test's side of it fail. */
  readonly #aborts = new Set<() => void>()
  /** The fibers of those effects. They outlive a kill, and are interrupted only when the test has ended. */
  readonly #fibers = new Set<Fiber.Fiber<unknown, unknown>>()
  #hasTestEnded = false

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

  /** Returns the client of a sworm. Throws unless the sworm runs on the backend of the test cluster. */
  client<Id, Client>(sworm: Context.Key<Id, Client>): Client {
    const client = Context.getOrUndefined(this.run.services!, sworm)
    if (client === undefined) throw new Error(`The program of node "${this.name}" doesn't provide "${sworm.key}"`)
    // Each engine has one such object, which therefore shows the engine of a client. A mock has a function instead.
    const projections = projectionsByClient().get(client as object)
    if (typeof projections === "object" && projections !== Context.get(this.backend!, Registry).projections) {
      throw new Error(`"${sworm.key}" has a backend of its own. Pass the program without its backend or Setup layer`)
    }
    return client
  }

  /**
   * Runs an effect on the node's machine with the test's headers, and returns its result to the test's machine. `label`
   * names it in reports.
   */
  execute<A, E>(label: string, effect: Effect.Effect<A, E, Services>): Effect.Effect<A, E> {
    const [{ machine, services }, test] = [this.run, this.#test]
    return test.waitingFor(`${label} on ${this.name}`, () =>
      Effect.callback<A, E>((resume) => {
        const headers = Fiber.getCurrent()!.getRef(RpcClient.CurrentHeaders)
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
          if (this.#hasTestEnded) return
          const started = fiber = Effect.runForkWith(Context.merge(machine.context, services!))(
            RpcClient.withHeaders(effect, headers)
          )
          this.#fibers.add(started)
          started.addObserver((exit) => {
            this.#fibers.delete(started)
            finish(exit)
          })
        })
        return Effect.sync(() => {
          this.#aborts.delete(abort)
          machine.soon(() => fiber?.interruptUnsafe())
        })
      }))
  }

  /** Cancels the effects of the test that have yet to begin. The result interrupts the others, and waits for them. */
  cancelEffects(): Effect.Effect<void> {
    this.#hasTestEnded = true
    this.#aborts.clear()
    return Fiber.interruptAll([...this.#fibers])
  }

  /** Fails the effects of the test that were running on the node, whose machine has died. */
  abortEffects(): void {
    for (const abort of this.#aborts) abort()
  }
}
