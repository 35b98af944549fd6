/** A process as the handler of a message sees it that only reads: with a state of its own. */
import { type Effect, Ref } from "effect"
import type { FencingToken, Self, Timers } from "../Process.ts"

export class ReadingSelf implements Self<unknown, never> {
  readonly state: Ref.Ref<unknown>
  readonly #process: Self<unknown, never>

  constructor(process: Self<unknown, never>, state: unknown) {
    this.#process = process
    this.state = Ref.makeUnsafe(state)
  }

  get sworm(): string {
    return this.#process.sworm
  }

  get name(): string {
    return this.#process.name
  }

  get args(): unknown {
    return this.#process.args
  }

  get held(): unknown {
    return this.#process.held
  }

  get node(): string {
    return this.#process.node
  }

  get epoch(): number {
    return this.#process.epoch
  }

  get token(): FencingToken {
    return this.#process.token
  }

  get stop(): Effect.Effect<void> {
    return this.#process.stop
  }

  /** Dies, since a message that only reads has no turn. */
  get send(): unknown {
    return (this.#process as { readonly send?: unknown }).send
  }

  get logParts(): unknown {
    return (this.#process as { readonly logParts?: unknown }).logParts
  }

  get entries(): unknown {
    return (this.#process as { readonly entries?: unknown }).entries
  }

  get timers(): Timers<never> {
    return this.#process.timers
  }
}
