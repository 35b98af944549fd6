/**
 * Adopted names are names for objects that already run, and that no supervisor has started. An adopted object may
 * handle messages. Its name is unregistered when its scope closes. If other nodes unregister the name earlier, because
 * this node seemed dead, the name is registered again. Without a lease or a quorum, the object begins no message, and an
 * adoption with `onLost` ends. On gossip, it also ends when its node loses most members (`lostContact.ts`).
 *
 * A node has one adoption of a name at a time, and a claim for the adopted name only while it has that adoption. So an
 * adoption accepts only the registration that it waits for, and is unregistered by a local write, which needs neither a
 * store nor another node.
 */
import { Effect, Exit, Fiber, Latch, Scope } from "effect"
import type { Registration } from "../messaging/requests/messages/registration.ts"
import type { AdoptedHandlers } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import type { Adopted } from "../node/launcher.ts"
import { type RETRY, retrying, tryAgain } from "../node/retries.ts"
import type { Placement } from "../Placement.ts"
import { AdoptedProcess } from "../process/adoptedProcess.ts"
import { type Claim, union } from "../protocol/rules/claims.ts"
import type { RegistrationId } from "../protocol/rules/ids.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import type { AdoptOptions, ReplaceOptions } from "../Registry.ts"
import { NameTaken, type ProcessRef, type RegisterError, Unavailable, Unregistered } from "../SwormError.ts"
import { type LogSubject, warn, withLogSubject } from "../util/log.ts"
import { millisOfOption } from "../util/time/durations.ts"
import { withShutdownClock } from "../util/time/shutdownClock.ts"
import type { DeletionSequence } from "./deletion/removeInstance.ts"
import { checkData, registerTimeoutMillis } from "./limits.ts"
import type { RegisterClient } from "./register.ts"
import { endEarlierAdoption } from "./replaceAdoption.ts"

/** The parts of the engine that `adopt` uses. */
export interface AdoptingParts {
  readonly core: Core
  readonly deletionSequence: DeletionSequence
  readonly registerClient: RegisterClient
}

/** The retry interval for an adopted name that this node has lost, and could not register again. */
const RETRY_MS = 1000

/**
 * How long `onLost` may continue after its scope has closed, for an adoption without a type. This equals the default
 * `shutdownTimeout`.
 */
const ON_LOST_TIMEOUT_MS = 5000

/**
 * Runs `onLost` outside the scope of its adoption, since `onLost` may close that scope itself. Once the scope closes,
 * `onLost` is interrupted after `limitMs`.
 */
const runOnLost = (ref: LogSubject, onLost: Effect.Effect<unknown>, limitMs: number): Effect.Effect<unknown> =>
  Effect.acquireUseRelease(
    Effect.forkDetach(
      Effect.catchDefect(
        onLost,
        (defect) => withLogSubject(ref, warn(`The onLost of an adopted name died: ${String(defect)}`))
      )
    ),
    Fiber.await,
    (fiber) =>
      Effect.forkDetach(Effect.andThen(Effect.timeoutOption(Fiber.await(fiber), limitMs), Fiber.interrupt(fiber)))
  )

/** Registers a name for an object of this program, until the current scope closes. */
export const adopt = (
  parts: AdoptingParts,
  sworm: string,
  name: string,
  { lease, metadata, ...options }: AdoptOptions & ReplaceOptions,
  handlers: AdoptedHandlers | undefined,
  placement: Placement | undefined
): Effect.Effect<ProcessRef, RegisterError, Scope.Scope> =>
  Effect.uninterruptibleMask(Effect.fnUntraced(function* (interruptible) {
    const leaseMs = lease === undefined ? undefined : millisOfOption("lease", lease)
    const registration = { sworm, name, spec: undefined, metadata, leaseMs }
    // The registration is validated first, so that an invalid `adopt` doesn't remove the adoption that it would
    // replace.
    yield* checkData(registration, parts.core.parts.options.deltaBytes) ?? Effect.void
    const adoption = new Adoption(parts, registration, options, handlers, placement)
    // The adoption gets a child scope, so that a failed adoption leaves no finalizer in the caller's scope.
    const scope = yield* Scope.fork(yield* Effect.scope)
    yield* Scope.addFinalizer(scope, withShutdownClock(Effect.suspend(() => adoption.end())))
    const ref = yield* Effect.onError(interruptible(adoption.begin()), () => Scope.close(scope, Exit.void))
    // A closing scope interrupts the fiber below before it ends the adoption, so a normal close doesn't run `onLost`.
    const limitMs = handlers?.type.options.shutdownTimeoutMs ?? ON_LOST_TIMEOUT_MS
    if (options.onLost) {
      yield* Effect.forkIn(Effect.andThen(adoption.over.await, runOnLost(ref, options.onLost, limitMs)), scope)
    }
    return ref
  }))

/**
 * One call of `adopt`: registers the name, registers it again if it is lost, and unregisters it when the scope closes.
 */
class Adoption implements Adopted {
  readonly #parts: AdoptingParts
  readonly #registration: Registration
  readonly #key: string
  readonly #process: AdoptedProcess | undefined
  readonly since: number
  readonly options: ReplaceOptions
  readonly keepsAllSides: boolean
  readonly over = Latch.makeUnsafe(false)
  readonly settled = Latch.makeUnsafe(false)
  #status: "beginning" | "holding" | "restoring" | "over" = "beginning"
  /** The id of the latest registration that this adoption has requested. */
  #requestedId: RegistrationId | undefined
  /**
   * Whether this node's claim for the name belongs to this adoption. If not, a notification that the name was
   * unregistered or lost concerns another holder.
   */
  #ownsClaim = false
  #epoch = 0
  /**
   * The claim that this adoption had when it lost its name. Its metadata, groups and aliases are restored with the
   * name.
   */
  #lostClaim: Claim | undefined

  constructor(
    parts: AdoptingParts,
    registration: Registration,
    options: ReplaceOptions,
    handlers: AdoptedHandlers | undefined,
    placement: Placement | undefined
  ) {
    const { name, sworm } = this.#registration = registration
    const { directory, owner, processes, stamps, wallMs } = parts.core.parts
    // This adoption's timestamp must be later than that of the name's current holder, even if the holder's clock is
    // ahead.
    this.since = Math.max(stamps.next(wallMs()), (directory.view(sworm, name).claims[0]?.claim.continuity ?? 0) + 1)
    this.options = options
    this.keepsAllSides = (placement ?? processes.hosted(sworm)?.placement)?.keepsAllSides === true
    this.#parts = parts
    this.#key = keyOf(sworm, name)
    const mayHandle = (): boolean => parts.core.quorum.mayServeAdoption(processes.hosted(sworm))
    this.#process = handlers && new AdoptedProcess(owner.part, sworm, name, handlers, mayHandle)
  }

  get ref(): ProcessRef {
    const { name, sworm } = this.#registration
    return { sworm, name, node: this.#parts.core.parts.node.id, epoch: this.#claim?.epoch ?? this.#epoch }
  }

  get #claim(): Claim | undefined {
    const { name, sworm } = this.#registration
    const claim = this.#ownsClaim ? this.#parts.core.names.entry(sworm, name)?.claim : undefined
    return claim?.mode === "adopted" ? claim : undefined
  }

  // ---- getting the name

  begin(): Effect.Effect<ProcessRef, RegisterError> {
    const { adopted, initialSync, parts: { fork, nowMs } } = this.#parts.core
    const { name, sworm } = this.#registration
    return Effect.gen({ self: this }, function* () {
      if (this.#process?.status === "starting") yield* Effect.orDie(this.#process.code.start(undefined))
      yield* initialSync.hold() ?? Effect.void
      for (const untilMs = nowMs() + registerTimeoutMillis(undefined); nowMs() < untilMs;) {
        if (this.#status === "over") return yield* new Unregistered({ sworm, name })
        const earliestAdoption = adopted.get(this.#key) ?? this
        adopted.set(this.#key, earliestAdoption)
        if (earliestAdoption !== this && this.options.replace) fork(earliestAdoption.end(true))
        else if (earliestAdoption !== this) {
          yield* earliestAdoption.settled.await
          if (adopted.get(this.#key) === earliestAdoption) return yield* new NameTaken({ ref: earliestAdoption.ref })
        } else if (yield* this.options.replace ? this.#replace(untilMs) : this.#register()) return this.ref
        else if (adopted.get(this.#key) === this) yield* Effect.sleep(RETRY_MS)
      }
      const detail = "this node could not keep the name, since it is losing contact with its cluster. Try again"
      return yield* new Unavailable({ operation: `adopt "${name}"`, detail })
    })
  }

  /** Unregisters earlier adoptions of the name on other nodes, and then registers the name on this node. */
  #replace(untilMs: number): Effect.Effect<boolean, RegisterError> {
    const { core } = this.#parts
    const { name, sworm } = this.#registration
    const onNameTaken = (nameTaken: NameTaken): Effect.Effect<boolean | typeof RETRY, NameTaken> =>
      this.#status === "over" ? Effect.succeed(false) : endEarlierAdoption(core, name, this.since, nameTaken)
    // An `Unavailable` error is retried if the name is taken. A taken name is reported that way after an earlier
    // request to a registrar has timed out.
    const onUnavailable = (error: Unavailable): Effect.Effect<typeof RETRY, Unavailable> =>
      core.parts.directory.isClaimed(sworm, name) ? tryAgain : Effect.fail(error)
    const register = () => Effect.catchTags(this.#register(), { NameTaken: onNameTaken, Unavailable: onUnavailable })
    const attempt = () => this.#status === "over" ? Effect.succeed(false) : register()
    const describeTimeout = () => "the node of its earlier adoption, or the store, does not answer. Try again"
    return retrying<boolean, RegisterError>(
      core,
      `adopt "${name}"`,
      untilMs - core.parts.nowMs(),
      attempt,
      undefined,
      describeTimeout
    )
  }

  /**
   * Registers the name, or confirms that an earlier attempt has registered it. Returns `false` if the name was lost
   * meanwhile.
   */
  #register(): Effect.Effect<boolean, RegisterError> {
    const { registerClient } = this.#parts
    const { metadata } = this.#lostClaim ?? this.#registration
    this.#requestedId = this.#claim?.registrations[0] ?? registerClient.nextId()
    return Effect.catchIf(
      Effect.map(
        registerClient.registerNow({ ...this.#registration, metadata }, this.#requestedId),
        () => this.#beginHolding()
      ),
      // These errors lead to a retry. Either other nodes have removed the registration because this node seemed dead,
      // or the registration has got another id when this node rejoined the cluster (rule R11 in protocol.md).
      ({ _tag }: RegisterError) => _tag === "Unregistered" || (_tag === "NameTaken" && this.#claim !== undefined),
      () => Effect.succeed(false)
    )
  }

  accept(reg: RegistrationId): boolean {
    if (reg !== this.#requestedId) return false
    this.#ownsClaim = true
    if (this.#process !== undefined) this.#parts.core.parts.processes.addAdopted(this.#process)
    return true
  }

  #beginHolding(): boolean {
    const [lostClaim, claim] = [this.#lostClaim, this.#claim]
    if (claim === undefined) return false
    this.#status = "holding"
    this.#epoch = claim.epoch
    if (lostClaim !== undefined) this.#restoreGroupsAndAliases(lostClaim, claim)
    this.#process?.serve(claim.epoch)
    this.settled.openUnsafe()
    return true
  }

  // ---- ending

  /** Unregisters this adoption. Only its own claim is removed, since the name may have another holder by now. */
  end(isReplaced = false): Effect.Effect<void> {
    if (this.#status === "over") return Effect.void
    const { core: { adopted, names, parts: { processes } }, deletionSequence } = this.#parts
    const { name, sworm } = this.#registration
    const [claim, hasBegun] = [this.#claim, this.#status !== "beginning"]
    this.#status = "over"
    this.#ownsClaim = false
    if (adopted.get(this.#key) === this) adopted.delete(this.#key)
    if (this.#process !== undefined) processes.removeAdopted(this.#process)
    const tombstone = claim &&
      deletionSequence.tombstoneOf(sworm, name, "Unregistered", { claim, isStored: false, isReplaced })
    const version = tombstone && names.apply(sworm, name, tombstone)
    this.settled.openUnsafe()
    this.over.openUnsafe()
    // A replaced adoption is closed as `Superseded`, so that its callers retry their waiting calls at the new holder.
    const closed = this.#process?.close(isReplaced ? "Superseded" : "Unregistered") ?? Effect.void
    // The wait for the tombstone's replication is skipped if the `adopt` never succeeded, since an `adopt` that has
    // timed out must not wait for the store once more.
    return version !== undefined && hasBegun
      ? Effect.ensuring(deletionSequence.awaitPublished(name, version), closed)
      : closed
  }

  ended(): void {
    if (this.#ownsClaim) this.#parts.core.parts.fork(this.end())
  }

  // ---- losing the name

  leaseLost(): void {
    if (this.#status === "holding") this.#lostClaim = this.#claim
    this.cutOff()
  }

  cutOff(): void {
    if (this.#status === "holding" && this.options.onLost !== undefined) this.#parts.core.parts.fork(this.end())
  }

  lost(lostClaim?: Claim): void {
    if (this.#claim !== undefined) return
    this.#ownsClaim = false
    if (this.#status !== "holding") return
    this.#status = "restoring"
    this.#lostClaim = lostClaim ?? this.#lostClaim
    this.#parts.core.parts.fork(this.#registerAgain())
  }

  /**
   * Registers a lost name again, unless it has another holder by now. The adopting node must do this itself, since no
   * other node can start an adopted process.
   */
  #registerAgain(): Effect.Effect<void> {
    const { parts: { directory, members }, reports, restorePermits } = this.#parts.core
    const { deletedEpoch, endReason } = directory.view(this.ref.sworm, this.ref.name)
    // If another holder has registered and unregistered the name since, this adoption is outdated. It is given up only
    // if `onLost` can notify the program.
    const wasReplaced = endReason !== "OwnerGone" && deletedEpoch > (this.#lostClaim?.epoch ?? Infinity)
    if (wasReplaced && this.options.onLost !== undefined) return this.end()
    const shouldRestore = (): boolean => this.#status === "restoring" && members.self().status === "alive"
    const retry = () => Effect.flatMap(Effect.sleep(RETRY_MS), () => this.#registerAgain())
    const attempt = Effect.suspend(() => shouldRestore() ? this.#register() : Effect.succeed(true))
    return Effect.matchEffect(restorePermits.withPermits(1)(attempt), {
      onSuccess: (isDone) => isDone ? Effect.void : retry(),
      onFailure: (error) => {
        if (error._tag === "Unavailable" || !shouldRestore()) return retry()
        reports.emit({ _tag: "Stopped", ref: this.ref, detail: error.message })
        return this.end()
      }
    })
  }

  #restoreGroupsAndAliases({ extras, groups }: Claim, claim: Claim): void {
    const { name, sworm } = this.#registration
    const change = { _tag: "Restore", groups: union(groups, claim.groups), extras } as const
    this.#parts.core.names.attempt(sworm, name, { _tag: "Change", change })
  }
}
