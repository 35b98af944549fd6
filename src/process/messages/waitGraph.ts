/**
 * The place of a process in the wait-for graph, in which a cycle is a deadlock. Each call of a handler carries the
 * chain of the handlers that wait for it, on any node.
 */
import { Effect, type Fiber } from "effect"
import { isUninterruptible } from "../../util/effect/effectInternals.ts"
import { repeatWhile } from "../../util/time/pollingLoops.ts"
import type { Envelope, WaitingProcess } from "./envelope.ts"
import { POLL_MS } from "./explicitCommits.ts"

const MAX_CHAIN = 32
/**
 * The suffix of a handler's entry in a call chain if that handler can't be interrupted, and therefore doesn't propagate
 * a cancellation.
 */
const UNINTERRUPTIBLE = "!"
/**
 * How long a cancellation may take to travel along a chain of waiting handlers. Interrupting a nested call sooner would
 * make the calls of the handlers in between fail, and those handlers would continue.
 */
const CANCEL_WITHIN_MS = 1000

export interface RunningHandler {
  readonly envelope: Envelope
  /**
   * The id of this handler execution, which is unique on this node. Chains contain the id to distinguish a waiting
   * handler from earlier handlers.
   */
  readonly run: number
  /** `false` while a reentrant call waits for the other handlers to be suspended. */
  hasBegun: boolean
  readonly fiber: Fiber.Fiber<unknown, unknown> | undefined
}

interface ChainedProcess {
  readonly key: string
  readonly options: { readonly reentrant: boolean }
  readonly handlers: { readonly running: ReadonlyArray<RunningHandler> }
}

const isExecuting = ({ fiber, hasBegun }: RunningHandler): boolean =>
  hasBegun && fiber !== undefined && fiber.pollUnsafe() === undefined

const waitWhile = (condition: () => boolean): Effect.Effect<void> => repeatWhile(condition, () => Effect.sleep(POLL_MS))

/** Tracks which process one process is waiting for, in order to detect deadlocks and reentrant calls. */
export class WaitGraph {
  readonly #process: ChainedProcess
  #waitingFor: WaitingProcess | undefined
  /** The number of calls for which the process's handlers are waiting. */
  #outgoingCalls = 0

  constructor(process: ChainedProcess) {
    this.#process = process
  }

  get waitingFor(): WaitingProcess | undefined {
    return this.#waitingFor
  }

  waitFor(process: WaitingProcess | undefined): void {
    this.#waitingFor = process
  }

  /**
   * Returns the chain of handlers that wait for a call made on this fiber, or `undefined` unless this is the fiber of a
   * handler. A fiber that a handler has forked may call the handler's own process: the handler does not wait for that
   * fiber, so there is no deadlock.
   */
  waitChainOfFiber(fiber: Fiber.Fiber<unknown, unknown>): ReadonlyArray<string> | undefined {
    const handler = this.#process.handlers.running.find((other) => other.fiber === fiber)
    if (handler === undefined) return undefined
    const link = this.#linkOf(handler) + (isUninterruptible() ? UNINTERRUPTIBLE : "")
    return [...handler.envelope.chain.slice(1 - MAX_CHAIN), link]
  }

  /**
   * Runs a call for which a handler waits, and counts it. An incoming call can close a cycle only during such a call.
   */
  calling<A, E>(chain: ReadonlyArray<string>, call: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.suspend(() => {
      this.#outgoingCalls++
      const callWithNested = this.#process.options.reentrant ? this.#awaitNestedHandlers(chain.at(-1)!, call) : call
      return Effect.ensuring(
        callWithNested,
        Effect.sync(() => {
          // The callee may continue after a timeout, but this process no longer waits for it.
          if (--this.#outgoingCalls === 0) this.#waitingFor = undefined
        })
      )
    })
  }

  /**
   * Runs a call, and then waits for the reentrant handlers that it has caused. Such a handler can outlast the call's
   * timeout, and must never run concurrently with the caller.
   */
  #awaitNestedHandlers<A, E>(link: string, call: Effect.Effect<A, E>): Effect.Effect<A, E> {
    const { handlers } = this.#process
    const outerHandlerIds = handlers.running.filter(isExecuting).map(({ run }) => run)
    const hasNested = (): boolean =>
      handlers.running.some((other) => isExecuting(other) && !outerHandlerIds.includes(other.run))
    return Effect.flatMap(Effect.exit(call), (exit) => {
      if (!hasNested()) return exit
      const cancelPeriodically = Effect.forever(
        Effect.delay(Effect.sync(() => this.#cancelCallsAfter(link)), CANCEL_WITHIN_MS)
      )
      return Effect.andThen(Effect.raceFirst(waitWhile(hasNested), cancelPeriodically), exit)
    })
  }

  /**
   * Interrupts the reentrant calls whose cancellation was lost, for example because a node in the middle of their chain
   * has died.
   */
  #cancelCallsAfter(link: string): void {
    for (const { envelope: { chain }, fiber } of this.#process.handlers.running) {
      if (chain.findLast((other) => other === link || other.endsWith(UNINTERRUPTIBLE)) === link) {
        fiber?.interruptUnsafe()
      }
    }
  }

  /**
   * Completes when each running handler waits for a call. A handler whose caller has left may still be executing, or
   * running a finalizer.
   */
  get untilAllWaiting(): Effect.Effect<void> {
    return waitWhile(() => this.#process.handlers.running.filter(isExecuting).length > this.#outgoingCalls)
  }

  /** Whether this process waits, directly or through others, for the process that calls it. */
  isCycle({ chain, from }: Envelope): boolean {
    if (chain.length > 0 && this.#outgoingCalls > 0 && this.hasHandlerInChain(chain)) return true
    if (from === undefined) return false
    // Two independent calls can also deadlock, when each of two processes waits for the other. Such a cycle is detected
    // only among the processes of this node.
    let process = this.#waitingFor
    for (let hops = 0; process !== undefined && hops < 64; hops++) {
      if (process === from) return true
      process = process.waits.waitingFor
    }
    return false
  }

  /**
   * Whether a chain of waiting handlers contains a handler that is running in this process. An earlier handler of this
   * process doesn't count, since it has finished.
   */
  hasHandlerInChain(chain: ReadonlyArray<string>): boolean {
    const links = this.#process.handlers.running.map((handler) => this.#linkOf(handler))
    return links.some((link) => chain.includes(link) || chain.includes(link + UNINTERRUPTIBLE))
  }

  #linkOf({ run }: RunningHandler): string {
    return `${this.#process.key}\n${run}`
  }
}
