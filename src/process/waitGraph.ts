/**
 * The place of a process in the wait-for graph, in which a cycle is a deadlock. Each call of a handler carries the chain of
 * the handlers that wait for it, on any node.
 */
import { Effect, type Fiber } from "effect"
import type { Envelope, WaitingProcess } from "./envelope.ts"
import { LOOK_MS } from "./ownTurns.ts"
import { isUninterruptible } from "../util/effectInternals.ts"
import { repeatWhile } from "../util/loops.ts"

const MAX_CHAIN = 32
/** The suffix of a link whose handler can't be interrupted, and so passes no cancellation on. */
const UNINTERRUPTIBLE = "!"
/** How long a cancellation may take along a chain. Handlers that it hasn't reached would see their calls fail, and go on. */
const CANCEL_WITHIN_MS = 1000

export interface RunningHandler {
  readonly envelope: Envelope
  /** Unique on this node. Chains contain it, to tell a waiting handler from earlier ones. */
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

const isAtWork = ({ fiber, hasBegun }: RunningHandler): boolean =>
  hasBegun && fiber !== undefined && fiber.pollUnsafe() === undefined

const waitWhile = (holds: () => boolean): Effect.Effect<void> => repeatWhile(holds, () => Effect.sleep(LOOK_MS))

export class WaitGraph {
  readonly #process: ChainedProcess
  #waitingFor: WaitingProcess | undefined
  /** Number of calls for which its handlers wait. */
  #outgoing = 0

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
   * Returns the chain for a call made on this fiber; `undefined` unless it is the fiber of a handler. A fiber that a
   * handler has forked may call the handler's own process: the handler does not wait for it, so there is no deadlock.
   */
  chainOn(fiber: Fiber.Fiber<unknown, unknown>): ReadonlyArray<string> | undefined {
    const handler = this.#process.handlers.running.find((one) => one.fiber === fiber)
    if (handler === undefined) return undefined
    const link = this.#linkOf(handler) + (isUninterruptible() ? UNINTERRUPTIBLE : "")
    return [...handler.envelope.chain.slice(1 - MAX_CHAIN), link]
  }

  /** Counts a call for which a handler waits. Only while there is one can an incoming call close a cycle. */
  calling<A, E>(chain: ReadonlyArray<string>, call: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.suspend(() => {
      this.#outgoing++
      const whole = this.#process.options.reentrant ? this.#withNested(chain.at(-1)!, call) : call
      return Effect.ensuring(
        whole,
        Effect.sync(() => {
          // The callee may continue after a timeout, but this process no longer waits for it.
          if (--this.#outgoing === 0) this.#waitingFor = undefined
        })
      )
    })
  }

  /** A reentrant call can outlast its timeout. The caller waits for it, so that the two handlers never run at once. */
  #withNested<A, E>(link: string, call: Effect.Effect<A, E>): Effect.Effect<A, E> {
    const { handlers } = this.#process
    const outer = handlers.running.filter(isAtWork).map(({ run }) => run)
    const hasNested = (): boolean => handlers.running.some((one) => isAtWork(one) && !outer.includes(one.run))
    return Effect.flatMap(Effect.exit(call), (exit) => {
      if (!hasNested()) return exit
      const cancelling = Effect.forever(Effect.delay(Effect.sync(() => this.#cancelAfter(link)), CANCEL_WITHIN_MS))
      return Effect.andThen(Effect.raceFirst(waitWhile(hasNested), cancelling), exit)
    })
  }

  /** Interrupts the reentrant calls whose cancellation was lost, as with a node in the middle of their chain. */
  #cancelAfter(link: string): void {
    for (const { envelope: { chain }, fiber } of this.#process.handlers.running) {
      if (chain.findLast((one) => one === link || one.endsWith(UNINTERRUPTIBLE)) === link) fiber?.interruptUnsafe()
    }
  }

  /** Completes when each running handler waits for a call. One whose caller has left may still be at work, or in a finalizer. */
  get allWaiting(): Effect.Effect<void> {
    return waitWhile(() => this.#process.handlers.running.filter(isAtWork).length > this.#outgoing)
  }

  /** Whether this process waits, directly or through others, for the process that calls it. */
  isCycle({ chain, from }: Envelope): boolean {
    if (chain.length > 0 && this.#outgoing > 0 && this.isIn(chain)) return true
    if (from === undefined) return false
    // two calls with separate chains can also close a cycle; that is detected only among processes of this node
    let at = this.#waitingFor
    for (let hops = 0; at !== undefined && hops < 64; hops++) {
      if (at === from) return true
      at = at.waits.waitingFor
    }
    return false
  }

  /** Whether the chain contains a message that is being handled here. An earlier message of this process doesn't wait. */
  isIn(chain: ReadonlyArray<string>): boolean {
    const links = this.#process.handlers.running.map((handler) => this.#linkOf(handler))
    return links.some((link) => chain.includes(link) || chain.includes(link + UNINTERRUPTIBLE))
  }

  #linkOf({ run }: RunningHandler): string {
    return `${this.#process.key}\n${run}`
  }
}
