/**
 * Adopted names: names for things that run already, and that no supervisor has started. An adopted thing may answer
 * messages. Its name ends with its scope; if other nodes end it earlier, because this node seemed dead, it is registered
 * again.
 */
import { Duration, Effect, type Scope, Semaphore } from "effect"
import type { AdoptOptions } from "../Registry.ts"
import type { Answering } from "../hosted/hosted.ts"
import type { Core } from "../node/core.ts"
import type { Adopted } from "../node/launcher.ts"
import { AdoptedProcess } from "../process/adoptedProcess.ts"
import { type Claim, union } from "../protocol/rules/claims.ts"
import type { ProcessRef, RegisterError } from "../SwormError.ts"
import { keyOf } from "../util/keyOf.ts"
import type { Registering } from "./register.ts"
import type { Ends } from "./unregister.ts"

export interface AdoptingParts {
  readonly core: Core
  readonly ends: Ends
  readonly registering: Registering
}

/** Retry interval for a lost name that could not be registered again. */
const RETRY_MS = 1000

export const adopt = (
  parts: AdoptingParts,
  sworm: string,
  name: string,
  options: AdoptOptions,
  answering: Answering | undefined
): Effect.Effect<ProcessRef, RegisterError, Scope.Scope> => {
  const adoption = new Adoption(parts, sworm, name, options, answering)
  return Effect.acquireRelease(adoption.begin, () => adoption.end)
}

class Adoption implements Adopted {
  readonly #parts: AdoptingParts
  readonly #sworm: string
  readonly #name: string
  readonly #key: string
  readonly #metadata: unknown
  readonly #leaseMs: number | undefined
  readonly #process: AdoptedProcess | undefined
  /** Serialises registering the name again and ending it. */
  readonly #turn = Semaphore.makeUnsafe(1)
  #isClosed = false
  /** The claim that it had when it lost its name. */
  #before: Claim | undefined

  constructor(
    parts: AdoptingParts,
    sworm: string,
    name: string,
    { lease, metadata }: AdoptOptions,
    answering: Answering | undefined
  ) {
    this.#parts = parts
    this.#sworm = sworm
    this.#name = name
    this.#key = keyOf(sworm, name)
    this.#metadata = metadata
    this.#leaseMs = lease === undefined ? undefined : Duration.toMillis(Duration.fromInputUnsafe(lease))
    this.#process = answering === undefined
      ? undefined
      : new AdoptedProcess(parts.core.parts.owner.part, sworm, name, answering)
  }

  /** Adopted names of this node, by key. */
  get #all(): Map<string, Adopted> {
    return this.#parts.core.adopted
  }

  get #isCurrent(): boolean {
    return this.#all.get(this.#key) === this
  }

  #register(metadata: unknown): Effect.Effect<ProcessRef, RegisterError> {
    const registration = { sworm: this.#sworm, name: this.#name, spec: undefined, metadata, leaseMs: this.#leaseMs }
    return this.#parts.registering.register(registration)
  }

  get #dismiss(): Effect.Effect<void> {
    return Effect.suspend(() => {
      if (this.#process === undefined) return Effect.void
      this.#parts.core.parts.processes.dismiss(this.#process)
      return this.#process.close("Unregistered")
    })
  }

  // ---- the owner's scope

  get begin(): Effect.Effect<ProcessRef, RegisterError> {
    return Effect.suspend(() => {
      const process = this.#process
      const register = Effect.gen({ self: this }, function* () {
        const ref = yield* this.#register(this.#metadata)
        if (process === undefined) return ref
        yield* Effect.orDie(process.start(undefined))
        process.serve(ref.epoch)
        return ref
      })
      const other = this.#all.get(this.#key)
      if (other !== undefined) {
        // this node has adopted the name already: unless it is just losing it, the registration fails with `NameTaken`
        return Effect.andThen(
          other.settled,
          Effect.suspend(() => this.#all.get(this.#key) === other ? register : this.begin)
        )
      }
      this.#all.set(this.#key, this)
      if (process !== undefined) this.#parts.core.parts.processes.welcome(process)
      return Effect.onError(
        register,
        () => Effect.andThen(Effect.sync(() => this.#all.delete(this.#key)), this.#dismiss)
      )
    })
  }

  get end(): Effect.Effect<void> {
    return Effect.suspend(() => {
      this.#isClosed = true
      const end = Effect.suspend(() => {
        if (!this.#isCurrent) return Effect.void
        this.#all.delete(this.#key)
        return Effect.andThen(Effect.ignore(this.#parts.ends.unregister(this.#sworm, this.#name)), this.#dismiss)
      })
      return this.#turn.withPermits(1)(end)
    })
  }

  // ---- losing the name

  get settled(): Effect.Effect<void> {
    return this.#turn.withPermits(1)(Effect.void)
  }

  ended(): void {
    this.#all.delete(this.#key)
    this.#parts.core.parts.fork(this.#dismiss)
  }

  leaseLost(): void {
    this.#before = this.#claim
  }

  lost(before?: Claim): void {
    this.#before = before ?? this.#before
    this.#parts.core.parts.fork(this.#turn.withPermits(1)(this.#restore))
  }

  get #claim(): Claim | undefined {
    return this.#parts.core.names.entry(this.#sworm, this.#name)?.claim
  }

  /** No other node could start an adopted name, so its owner registers it again, unless somebody has it by now. */
  get #restore(): Effect.Effect<void> {
    const { members, node } = this.#parts.core.parts
    return Effect.suspend((): Effect.Effect<void> => {
      const before = this.#before
      const isOver = this.#isClosed || !this.#isCurrent || members.self().status !== "alive"
      if (isOver || this.#claim?.mode === "adopted") return Effect.void
      const registered = this.#register(before === undefined ? this.#metadata : before.metadata)
      return Effect.matchEffect(this.#parts.core.restoring.withPermits(1)(registered), {
        onSuccess: (ref) => Effect.sync(() => this.#restored(ref)),
        onFailure: (error) => {
          if (error._tag === "Unavailable") return Effect.andThen(Effect.sleep(RETRY_MS), this.#restore)
          this.#all.delete(this.#key)
          const ref = { sworm: this.#sworm, name: this.#name, node: node.id, epoch: before?.epoch ?? 0 }
          this.#parts.core.reports.emit({ _tag: "Stopped", ref, detail: error.message })
          return this.#dismiss
        }
      })
    })
  }

  #restored({ epoch }: ProcessRef): void {
    const before = this.#before
    const claim = this.#claim
    this.#before = undefined
    this.#process?.serve(epoch)
    if (claim === undefined || before === undefined) return
    const groups = union(before.groups, claim.groups)
    const change = { _tag: "Restore", groups, extras: before.extras } as const
    this.#parts.core.names.attempt(this.#sworm, this.#name, { _tag: "Change", change })
  }
}
