/** The `self` of a process: all that its code may use. The process itself is out of that code's reach. */
import { Effect, Exit, type Ref } from "effect"
import type { FencingToken, Self, Timers } from "../Process.ts"
import { InvalidInput } from "../SwormError.ts"
import type { Declared, SendOptions } from "../Sends.ts"
import { INTERNALS } from "../model/hosted/ownCode.ts"
import type { CollectingInternals } from "../model/hosted/collections.ts"
import type { ProcessHandlers } from "./handlers.ts"
import type { OwnerOf } from "./owner.ts"
import { commitOwnTurn, type TurnTaker } from "./ownTurns.ts"
import { type CollectingProcess, ProcessEntries } from "./processEntries.ts"
import { StreamTurn } from "./streamTurn.ts"
import { CurrentTurn } from "./turn.ts"

interface OwnProcess extends TurnTaker, CollectingProcess, Omit<Self<unknown, never>, "args" | "held" | "stop"> {
  readonly owner: Pick<OwnerOf<this>, "deadlines" | "sends">
  readonly self: { readonly args: unknown }
  readonly code: { readonly held: unknown; readonly isResident: boolean }
  readonly handlers: Pick<ProcessHandlers, "changeFor" | "isInTurn">
  readonly ending: { stopSoon(): void }
}

type SendFn = (to: Declared, key: unknown, tag: string, payload?: unknown, options?: SendOptions<unknown>) => unknown

export class ProcessSelf implements Self<unknown, never> {
  /** The name is an own property, so that logs and copies of `self` have it. */
  readonly name: string
  readonly #process: OwnProcess
  #args: unknown

  constructor(process: OwnProcess) {
    this.name = process.name
    this.#process = process
  }

  get sworm(): string {
    return this.#process.sworm
  }

  get held(): unknown {
    return this.#process.code.held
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

  get state(): Ref.Ref<unknown> {
    return this.#process.state
  }

  get timers(): Timers<never> {
    return this.#process.timers
  }

  get args(): unknown {
    const { self, spec, type } = this.#process
    // a `ReadingSelf` shares the decoded args
    if (self !== this) return self.args
    if (this.#args === undefined) {
      const decoded = type.args.decode(spec.args)
      if (decoded._tag === "Success") this.#args = decoded.value
    }
    return this.#args
  }

  get stop(): Effect.Effect<void> {
    const process = this.#process
    return Effect.flatMap(
      CurrentTurn,
      (turn) =>
        turn instanceof StreamTurn && turn.isOpen
          ? turn.commitStop(this.stop)
          : Exit.succeed(process.handlers.changeFor(turn, "stop", () => process.ending.stopSoon()))
    )
  }

  get send(): SendFn {
    const process = this.#process
    return (to, key, tag, payload, options) => process.owner.sends!.send(process, { to, key, tag, payload, options })
  }

  [INTERNALS](): CollectingInternals {
    const process = this.#process
    return {
      entries: new ProcessEntries(process),
      logParts: process.snapshots?.storage.logParts,
      storedParts: process.snapshots?.row.base?.parts,
      commit: (change, timeoutMs) => commitOwnTurn(process, change, process.owner.deadlines, timeoutMs)
    }
  }
}

/** The `self` of code that only reads: it has a state of its own, and commits nothing. */
export class ReadingSelf extends ProcessSelf {
  readonly #state: Ref.Ref<unknown>
  readonly #timers: Timers<never>

  constructor(process: OwnProcess, state: Ref.Ref<unknown>, timers: Timers<never>) {
    super(process)
    this.#state = state
    this.#timers = timers
  }

  override get timers(): Timers<never> {
    return this.#timers
  }

  override get state(): Ref.Ref<unknown> {
    return this.#state
  }

  override [INTERNALS](): CollectingInternals {
    return { ...super[INTERNALS](), storedParts: undefined, commit: refuseCommit }
  }
}

const refuseCommit = (): Effect.Effect<never> =>
  Effect.die(new InvalidInput({ what: "commit", detail: "a message that only reads can't commit. Commit in run" }))
