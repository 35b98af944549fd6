/**
 * Runs the finalizers of all nodes when a test has ended, including those of killed nodes.
 *
 * The history is over by then, and the network is gone. Each machine revives, abandons its processes, and closes its
 * scope. The engine runs as usual meanwhile, because finalizers rely on its timers. The other code of the program stays
 * asleep until it is interrupted.
 */
import { type Cause, Clock, Context, Deferred, Effect, Exit, Fiber, Layer, Scope, Stream } from "effect"
import { Dispatch } from "../../src/Dispatch.ts"
import { Abandonments } from "../../src/services/abandonment.ts"
import type { Machine } from "../../src/testing/simulation/Machine.ts"
import type { World } from "../../src/testing/simulation/World.ts"
import { isUninterruptible } from "../../src/util/effect/effectInternals.ts"
import type { NodeUnderTest } from "./nodeUnderTest.ts"
import { sleepInRealTime, startRealLimit } from "./realLimit.ts"
import { printWarning, summaryOf } from "./testRun.ts"

/**
 * The real time that all finalizers get together. A busy machine may triple it, and Bun and Vitest end a test after five
 * seconds.
 */
const REAL_LIMIT_MS = 1000
/** The part of that time after which the finalizers of layers no longer wait for those of processes. */
const PROCESS_LIMIT_MS = 750
/** The real time between two attempts to run the machines, while a finalizer waits for real I/O. */
const POLL_MS = 1
/**
 * The virtual time that may pass in one attempt. It passes once more at the end, for the finalizers that nobody awaits,
 * such as those of a process that was deleted in the last moment.
 */
const VIRTUAL_STEP_MS = 60_000

const clockOf = ({ context }: Machine): Clock.Clock => Context.getUnsafe(context, Clock.Clock)

/** The release of one run of a node. */
class NodeRelease {
  readonly #node: NodeUnderTest<never>
  #isClosed = false
  #hasOverdueProcess = false

  /** Begins to run the finalizers. The node stops waiting for those of its processes when `processesOverdue` succeeds. */
  constructor(
    node: NodeUnderTest<never>,
    abandonments: ReadonlyArray<Effect.Effect<void>>,
    processesOverdue: Effect.Effect<void>
  ) {
    this.#node = node
    const { machine, scope } = node.run
    // In virtual time, the `shutdownTimeout` of a process would expire before its finalizers' real I/O has ended.
    const closeProcesses = Effect.all([...abandonments, node.cancelEffects()], { concurrency: "unbounded" }).pipe(
      Effect.provideService(Clock.Clock, { ...clockOf(machine), sleep: () => Effect.never }),
      Effect.forkDetach({ startImmediately: true })
    )
    const giveUp = Effect.map(processesOverdue, () => this.#hasOverdueProcess = true)
    const warn = (cause: Cause.Cause<unknown>): Effect.Effect<void> =>
      Effect.sync(() => printWarning(`A finalizer of node "${node.name}" has failed: ${summaryOf(cause)}`))
    const release = Effect.gen(function* () {
      const closing = yield* closeProcesses
      // A node that was killed before its first turn begins to start in a lost task.
      yield* Effect.yieldNow
      const { starting } = node.run
      const interruptStart = starting === undefined ? Effect.void : Fiber.interrupt(starting)
      yield* Effect.raceFirst(Effect.andThen(interruptStart, Fiber.await(closing)), giveUp)
      yield* Effect.catchCause(Scope.close(scope, Exit.void), warn)
    })
    machine.revive(() => Effect.runForkWith(machine.context)(release).addObserver(() => this.#isClosed = true))
  }

  /** If the node was already stopping, that shutdown runs the finalizers, because a scope closes only once. */
  get hasEnded(): boolean {
    const { leaving } = this.#node.run
    return this.#isClosed && (leaving === undefined || leaving.exit !== undefined)
  }

  /** Kills the machine for good. */
  end(): void {
    const { name, run } = this.#node
    run.machine.die()
    if (this.hasEnded && !this.#hasOverdueProcess) return
    printWarning(
      `A finalizer of node "${name}" has not ended in time, so resources may stay open. ` +
        `When a test has ended, all finalizers together get at least ${REAL_LIMIT_MS} ms of real time.`
    )
  }
}

/** Prepares the nodes of a test cluster for their release, and releases them. */
export class ClusterRelease {
  readonly #abandonments = new Map<Machine, Array<Effect.Effect<void>>>()
  /** The id of the first fiber after the end of the test. Fibers have ascending ids. */
  #firstLateFiberId: number | undefined

  get hasBegun(): boolean {
    return this.#firstLateFiberId !== undefined
  }

  /** The layer below the backend of a node. */
  layerForEngine(machine: Machine): Layer.Layer<never> {
    this.#abandonments.set(machine, [])
    return Layer.succeed(Abandonments)(this.#abandonments.get(machine))
  }

  /**
   * The layer below the program of a node. After the test, a timer or a failed call wakes only finalizers and their new
   * fibers, so that the program doesn't report errors that the release itself has caused.
   */
  layerForProgram(machine: Machine): Layer.Layer<Dispatch, never, Dispatch> {
    const clock = clockOf(machine)
    const wake = Effect.withFiber(({ id }) =>
      id < (this.#firstLateFiberId ?? 0) && !isUninterruptible() ? Effect.never : Effect.void
    )
    const wakeAndFail = (cause: Cause.Cause<unknown>): Effect.Effect<never, unknown> =>
      Effect.andThen(wake, Effect.failCause(cause))
    const wrap = (dispatch: Dispatch): Dispatch => ({
      ...dispatch,
      call: (...args) => Effect.catchCause(dispatch.call(...args), wakeAndFail),
      ensure: (...args) => Effect.catchCause(dispatch.ensure(...args), wakeAndFail),
      stream: (...args) => Stream.catchCause(dispatch.stream(...args), (cause) => Stream.fromEffect(wakeAndFail(cause)))
    })
    return Layer.merge(
      Layer.succeed(Clock.Clock)({ ...clock, sleep: (duration) => Effect.andThen(clock.sleep(duration), wake) }),
      Layer.effect(Dispatch)(Effect.map(Dispatch, wrap))
    )
  }

  /** Kills all machines, and runs the finalizers of `nodes`. A finalizer that fails or hangs only causes a warning. */
  async run(
    { network, timeline }: Pick<World<never, unknown>, "network" | "timeline">,
    nodes: ReadonlyArray<NodeUnderTest<never>>
  ): Promise<void> {
    this.#firstLateFiberId = Effect.runSync(Effect.fiberId)
    const endMs = timeline.nowMs
    for (const machine of timeline.machines) machine.die()
    for (const { name } of nodes) network.kill(name)
    const machines = timeline.machines.splice(0, Infinity, ...nodes.map(({ run }) => run.machine))

    let isOverdue = false
    const processesOverdue = Deferred.makeUnsafe<void>()
    const cancelLimits = [
      startRealLimit(PROCESS_LIMIT_MS, () => Deferred.doneUnsafe(processesOverdue, Effect.void)),
      startRealLimit(REAL_LIMIT_MS, () => isOverdue = true)
    ]
    // Only an error ends `pass` while a finalizer loops without sleeping.
    timeline.beforeStep = () => {
      if (isOverdue) throw new Error("The finalizers are overdue")
    }
    const pass = (isDone?: () => boolean): Promise<void> =>
      timeline.pass(timeline.nowMs + VIRTUAL_STEP_MS, isDone).catch((error: unknown) => {
        if (!isOverdue) printWarning(`A finalizer has failed: ${error}`)
      })
    const releases = nodes.map((node) =>
      new NodeRelease(node, this.#abandonments.get(node.run.machine) ?? [], Deferred.await(processesOverdue))
    )
    const isDone = (): boolean => isOverdue || releases.every(({ hasEnded }) => hasEnded)
    for (await pass(isDone); !isDone(); await pass(isDone)) await sleepInRealTime(POLL_MS)
    await pass()

    for (const cancel of cancelLimits) cancel()
    for (const release of releases) release.end()
    // The test may still inspect its world, which must show the end of the history.
    timeline.machines.splice(0, Infinity, ...machines)
    timeline.nowMs = endMs
  }
}
