/**
 * Closes a node of `Setup.start`. Finalizers run in their usual order, so that a program can deregister its web server
 * before that server drains. The first web server or sworm to close drains all servers, and calls to sworms work until
 * then. `node.run` can use any of the program's layers, so it works only until those layers begin to close.
 */
import { Duration, Effect, Exit, Fiber, FiberSet, Scope } from "effect"
import { type DrainingNode, runDrainStep, type ServerDrain } from "../../src/util/serverDrains.ts"

const FINISH_CALLS_MS = 5000

const awaitCalls = (calls: Iterable<Fiber.Fiber<unknown, unknown>>): Effect.Effect<unknown> =>
  Effect.timeoutOption(Fiber.awaitAll([...calls]), FINISH_CALLS_MS)

export interface NodeShutdown {
  readonly callFibers: FiberSet.FiberSet
  /** The calls of `node.run`. */
  readonly runFibers: FiberSet.FiberSet
  readonly streamPullFibers: FiberSet.FiberSet
  readonly accepts: (fibers: FiberSet.FiberSet) => boolean
  /** The scope for calls that begin during the shutdown, because the node's scope would release their resources at once. */
  readonly callScope: Scope.Scope
  /** The program's layers close only after the remaining calls have been interrupted. */
  readonly forLayers: DrainingNode
  /** A call may itself close a server or a sworm, whose finalizer therefore can't wait for the end of all calls. */
  readonly forCalls: DrainingNode
  /** Must run when the program's layers have been built. */
  readonly onStarted: Effect.Effect<void>
  readonly run: Effect.Effect<void>
}

export const makeNodeShutdown = (scope: Scope.Closeable): Effect.Effect<NodeShutdown> =>
  Effect.gen(function* () {
    const callScope = Scope.makeUnsafe()
    const [callFibers, runFibers, streamPullFibers] = yield* Scope.provide(
      Effect.all([FiberSet.make(), FiberSet.make(), FiberSet.make()]),
      callScope
    )
    const [servers, closedFiberSets] = [new Set<ServerDrain>(), new Set<FiberSet.FiberSet>()]
    /** The calls that have already had their time to finish. It is `undefined` until the finalizers begin. */
    let awaitedCalls: ReadonlySet<unknown> | undefined
    let waitedForCallsMs = 0

    const rejectCalls = (): void => void closedFiberSets.add(callFibers).add(runFibers).add(streamPullFibers)
    const awaitNewCalls = (...sets: ReadonlyArray<FiberSet.FiberSet>): Effect.Effect<unknown> =>
      awaitCalls(sets.flatMap((calls) => [...calls]).filter((call) => !awaitedCalls?.has(call)))
    /** An endless response, which forwards a stream or polls a sworm, would hold its server for the whole `leaveTimeout`. */
    const endStreamedResponses = Effect.gen(function* () {
      closedFiberSets.add(streamPullFibers)
      yield* FiberSet.clear(streamPullFibers)
      yield* runDrainStep(servers, "awaitHeaders")
      rejectCalls()
    })
    const drain = yield* Effect.cached(Effect.gen(function* () {
      yield* runDrainStep(servers, "giveNotice")
      yield* Effect.forkIn(Effect.delay(endStreamedResponses, FINISH_CALLS_MS), callScope)
      yield* runDrainStep(servers, "finishRequests")
      rejectCalls()
      yield* awaitNewCalls(callFibers, runFibers)
    }))
    const endCalls = yield* Effect.cached(Effect.andThen(drain, Scope.close(callScope, Exit.void)))
    const endRuns = Effect.gen(function* () {
      closedFiberSets.add(runFibers)
      yield* awaitNewCalls(runFibers)
      yield* FiberSet.clear(runFibers)
    })

    // A step gets a fiber of its own, so that it doesn't inherit the clock or the uninterruptibility of a finalizer.
    const ifClosing = (step: Effect.Effect<void>): Effect.Effect<void> =>
      Effect.suspend(() => awaitedCalls === undefined ? Effect.void : Fiber.join(Effect.runFork(step)))

    return {
      callFibers,
      runFibers,
      streamPullFibers,
      accepts: (fibers) => !closedFiberSets.has(fibers),
      callScope,
      forLayers: { servers, drainIfClosing: ifClosing(endCalls), waitedForCallsMs: () => waitedForCallsMs },
      forCalls: { servers, drainIfClosing: ifClosing(drain) },
      // If the layers contain no server, none of them has to close before the drain.
      onStarted: Effect.suspend(() => Scope.addFinalizer(scope, ifClosing(servers.size > 0 ? endRuns : endCalls))),
      run: Effect.gen(function* () {
        if (servers.size === 0) rejectCalls()
        const runningCalls = new Set([...callFibers, ...runFibers])
        const [waited] = yield* Effect.timed(awaitCalls(runningCalls))
        waitedForCallsMs = Duration.toMillis(waited)
        awaitedCalls = runningCalls
        yield* Effect.ensuring(Scope.close(scope, Exit.void), ifClosing(endCalls))
      })
    }
  })
