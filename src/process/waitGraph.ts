/**
 * The place of a process in the wait-for graph, in which a cycle is a deadlock. Each call of a handler carries the chain of
 * the handlers that wait for it, on any node.
 */
import { Effect, type Fiber } from "effect"
import type { Envelope, WaitingProcess } from "./envelope.ts"
import { LOOK_MS } from "./ownTurns.ts"
import { repeatWhile } from "../util/loops.ts"

const MAX_CHAIN = 32

export interface RunningHandler {
  readonly envelope: Envelope
  /** Unique on this node. Chains contain it, to tell a waiting handler from earlier ones. */
  readonly run: number
  readonly fiber: Fiber.Fiber<unknown, unknown> | undefined
}

interface ChainedProcess {
  readonly key: string
  readonly options: { readonly reentrant: boolean }
  readonly handlers: { readonly running: ReadonlyArray<RunningHandler> }
}

const isInTurn = ({ envelope, fiber }: RunningHandler): boolean =>
  envelope.turn !== undefined && fiber !== undefined && fiber.pollUnsafe() === undefined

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
    return handler && [...handler.envelope.chain.slice(1 - MAX_CHAIN), this.#linkOf(handler)]
  }

  /** Counts a call for which a handler waits. Only while there is one can an incoming call close a cycle. */
  calling<A, E>(call: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.suspend(() => {
      this.#outgoing++
      const whole = this.#process.options.reentrant ? this.#withNested(call) : call
      return Effect.ensuring(whole, Effect.sync(() => void this.#outgoing--))
    })
  }

  /** A reentrant turn can outlast a call that times out. The caller waits for it, since its undoing would erase later changes. */
  #withNested<A, E>(call: Effect.Effect<A, E>): Effect.Effect<A, E> {
    const { handlers } = this.#process
    const outer = handlers.running.filter(isInTurn).map(({ run }) => run)
    const hasNested = (): boolean => handlers.running.some((one) => isInTurn(one) && !outer.includes(one.run))
    return Effect.flatMap(Effect.exit(call), (exit) => Effect.andThen(waitWhile(hasNested), exit))
  }

  /** Completes when each running turn waits for a call. One whose caller has left may still be at work, or in a finalizer. */
  get allWaiting(): Effect.Effect<void> {
    return waitWhile(() => this.#process.handlers.running.filter(isInTurn).length > this.#outgoing)
  }

  /** Whether this process waits, directly or through others, for the process that calls it. */
  isCycle({ chain, from }: Envelope): boolean {
    if (chain.length > 0 && this.#outgoing > 0 && this.#isIn(chain)) return true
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
  #isIn(chain: ReadonlyArray<string>): boolean {
    return this.#process.handlers.running.some((handler) => chain.includes(this.#linkOf(handler)))
  }

  #linkOf({ run }: RunningHandler): string {
    return `${this.#process.key}\n${run}`
  }
}
