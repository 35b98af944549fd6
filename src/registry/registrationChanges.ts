/**
 * Changes of registrations: metadata, groups, aliases, links and leases. They are sent to the process's holder, which
 * is the only node that writes its claim (failure history H28 in protocol.md).
 */
import { Effect, Exit, Fiber } from "effect"
import type { SleepingNames } from "../kinds/sleepingNames.ts"
import type { Location } from "../messaging/calls/locator.ts"
import { Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import {
  CHANGE_TIMEOUT_MS,
  checkMetadata,
  RETRY,
  retrying,
  retryingUntilReplicated,
  tryAgain,
  tryQuickRequest,
  type WritePosition
} from "../node/retries.ts"
import { CurrentProcess } from "../process/currentProcess.ts"
import { deletesProcess } from "../process/lifecycle/status.ts"
import { outputGate } from "../process/messages/outputGate.ts"
import type { Change } from "../protocol/rules/claimExtras.ts"
import { nodeOf } from "../protocol/rules/ids.ts"
import { highestLifeNumber } from "../protocol/rules/lives.ts"
import { includesChange, isPendingChange, type PendingChange } from "../protocol/rules/rows.ts"
import { type InvalidInput, NotOwner, NotRegistered, Unavailable } from "../SwormError.ts"
import type { Leases } from "./leases.ts"
import type { Lookups } from "./lookups.ts"
import { StartDeadlocks } from "./startDeadlocks.ts"
import type { VacantLeases } from "./vacantLeases.ts"

const NOT_STORED_DETAIL = "the change is not stored yet, but may still take effect. Check the database, and retry"

/**
 * Returns an effect that waits until the earlier turns of the calling process are stored, which must precede a change
 * of the registry. Returns `undefined` if the code on this fiber needn't wait.
 */
export const outputGateOf = (
  fiber: Fiber.Fiber<unknown, unknown> | undefined,
  operation: string
): Effect.Effect<void, Unavailable> | undefined =>
  fiber &&
  outputGate(fiber, fiber.getRef(CurrentProcess), CHANGE_TIMEOUT_MS, (detail) => new Unavailable({ operation, detail }))

/** Waits until the earlier turns of the calling process are stored, if the calling handler has seen their changes. */
export const awaitOutputGate = (operation: string): Effect.Effect<void, Unavailable> =>
  Effect.withFiber((fiber) => outputGateOf(fiber, operation) ?? Exit.void)

/**
 * Runs a batch of registry operations once the earlier turns of the calling process are stored. If that wait times out,
 * each item of the batch fails.
 */
export const afterOutputGateAll = <A, E>(
  operation: string,
  items: ReadonlyArray<unknown>,
  batch: () => Effect.Effect<ReadonlyArray<Exit.Exit<A, E>>>
): Effect.Effect<ReadonlyArray<Exit.Exit<A, E | Unavailable>>> =>
  Effect.matchEffect(awaitOutputGate(operation), {
    onSuccess: batch,
    onFailure: (error) => Exit.succeed(items.map(() => Exit.fail(error)))
  })

/** Changes the metadata, groups, aliases, links and leases of registered processes. */
export class RegistrationChanges {
  readonly starts: StartDeadlocks
  readonly #core: Core
  readonly #lookups: Lookups
  readonly #leases: Leases
  readonly #vacantLeases: VacantLeases
  readonly #sleeping: SleepingNames

  constructor(core: Core, lookups: Lookups, leases: Leases, vacantLeases: VacantLeases, sleeping: SleepingNames) {
    this.#sleeping = sleeping
    this.starts = new StartDeadlocks(core)
    this.#core = core
    this.#lookups = lookups
    this.#leases = leases
    this.#vacantLeases = vacantLeases
    core.parts.requests.answer(
      Method.change,
      ({ change, maxLife, name, sworm }) =>
        Effect.map(
          this.#applyChange(sworm, name, change, maxLife),
          (version) => version === RETRY ? undefined : version
        )
    )
  }

  change(sworm: string, name: string, change: Change): Effect.Effect<void, NotRegistered | Unavailable> {
    return Effect.withFiber((fiber) => {
      const process = this.#core.parts.processes.get(sworm, name)
      // A process has no claim until its `init` has finished, so the changes that `init` makes are saved for that
      // claim. Other callers must wait, since the start may fail.
      const isInit = process?.status === "starting" && fiber.getRef(CurrentProcess) === process
      if (isInit) return Effect.sync(() => process.addEarlyChange(change))
      return this.starts.unlessCycle(sworm, name, Effect.asVoid(this.changeAndLocate(sworm, name, change)))
    })
  }

  /**
   * Rejects a process's change of its own registration if that would deadlock: the start, move or deletion that has
   * locked the name is waiting for the calling code. `isUnregister` marks an `unregister`, which is also rejected in a
   * finalizer of `run`.
   */
  rejectOwnChange(
    sworm: string,
    name: string,
    operation: string,
    isUnregister = false
  ): Exit.Exit<never, Unavailable> | undefined {
    const ownProcess = this.#core.nameLocks.isLocked(sworm, name)
      ? this.#core.parts.processes.get(sworm, name)
      : undefined
    if (ownProcess === undefined || Fiber.getCurrent()?.getRef(CurrentProcess) !== ownProcess) return undefined
    const isOperationWaitingForCaller = ownProcess.code.isOnMainFiber &&
      (ownProcess.status === "starting" || (isUnregister && !ownProcess.hasRun))
    const detail = "a process can't do that to its own name in init, stop or a finalizer. Do it in a handler or in run"
    // A closing process can't change its registration, unless it was deleted. The `stop` hook of a deleted process is
    // allowed to, since its name is free already.
    const isStopping = ownProcess.status === "closed" && !deletesProcess(ownProcess.lifecycle.stopReason)
    return isOperationWaitingForCaller || isStopping ? Exit.fail(new Unavailable({ operation, detail })) : undefined
  }

  /**
   * Applies a change to a process's claim, and returns which node has written the change, and at which version. If the
   * process was registered at an epoch above `maxLife`, it counts as not registered.
   */
  changeAndLocate(
    sworm: string,
    name: string,
    change: Change,
    maxLife = Infinity
  ): Effect.Effect<WritePosition, NotRegistered | Unavailable> {
    const { directory, node } = this.#core.parts
    const operation = `change "${name}" (${change._tag})`
    const attempt = Effect.gen({ self: this }, function* () {
      const vacancy = change._tag === "Renew" ? this.#vacancyOf(sworm, name) : undefined
      const location = vacancy ?? (yield* this.#holderOf(sworm, name))
      if (location === RETRY) return RETRY
      // A process that has started under the alias's name meanwhile sends the alias back to its registrar.
      const isOutdated = this.#lifeOf(sworm, location.name) > maxLife ||
        (change._tag === "Alias" && directory.slot(sworm, change.alias)?.top !== undefined)
      if (isOutdated) return yield* new NotRegistered({ sworm, name })
      if (location.section === node.section) {
        const version = yield* this.#applyChange(sworm, location.name, change)
        return version === RETRY ? RETRY : { section: node.section, version }
      }
      // An alias is confirmed with the process's node first. The change request carries no alias, so that node couldn't
      // detect that the alias belonged to an earlier, deleted process with the same name.
      const isAlias = vacancy === undefined && location.name !== name
      if (isAlias && (yield* this.#lookups.requestHolderEpoch(sworm, location)) !== location.epoch) {
        return RETRY
      }
      const body = { sworm, name: location.name, change, maxLife: Math.min(maxLife, location.epoch) }
      const version = yield* tryQuickRequest(this.#core, nodeOf(location.section), Method.change, body)
      return version === undefined ? RETRY : { section: location.section, version }
    })
    const describeTimeout = () =>
      this.#lookups.whyNoHolder(sworm, name) ?? (directory.isStored(sworm) ? NOT_STORED_DETAIL : undefined)
    // A renewal writes nothing to the registry. If it waited for the replication of earlier writes, a silent peer would
    // keep its caller from renewing again, and the lease would expire.
    const retry = change._tag === "Renew" ? retrying : retryingUntilReplicated
    const applyChange = () => retry(this.#core, operation, CHANGE_TIMEOUT_MS, () => attempt, undefined, describeTimeout)
    return Effect.andThen(this.#checkCaller(sworm, name, operation), applyChange)
  }

  /**
   * Computes new metadata from the current metadata. Only the node that runs the process can do that atomically, so
   * other nodes fail with `NotOwner`.
   */
  updateMetadata(
    sworm: string,
    name: string,
    update: (metadata: unknown) => unknown
  ): Effect.Effect<unknown, NotOwner | NotRegistered | InvalidInput | Unavailable> {
    const core = this.#core
    const { node, options } = core.parts
    const operation = `update the metadata of "${name}"`
    const attempt = Effect.gen({ self: this }, function* () {
      const location = yield* this.#holderOf(sworm, name)
      if (location === RETRY) return RETRY
      if (location.section !== node.section) {
        const ref = { sworm, name: location.name, node: nodeOf(location.section), epoch: location.epoch }
        return yield* Effect.fail(new NotOwner({ ref }))
      }
      const claim = core.names.entry(sworm, location.name)?.claim
      if (claim === undefined || this.#defersChanges(sworm, location.name)) return RETRY
      const metadata = update(claim.metadata)
      const validationError = checkMetadata(location.name, metadata, options.deltaBytes)
      if (validationError !== undefined) return yield* Effect.fail(validationError)
      const change = { _tag: "Metadata", metadata } as const
      const version = core.names.attempt(sworm, location.name, { _tag: "Change", change })
      if (version === undefined) return RETRY
      // The update fails instead of being retried, since a retry would apply it twice if the change has been stored
      // after all.
      if (!(yield* this.#awaitStored(sworm, location.name, change))) {
        return yield* new Unavailable({
          operation,
          detail: NOT_STORED_DETAIL
        })
      }
      return { section: node.section, version, metadata }
    })
    const describeTimeout = () => this.#lookups.whyNoHolder(sworm, name)
    const changeUntilReplicated = () =>
      retryingUntilReplicated(core, operation, CHANGE_TIMEOUT_MS, () => attempt, undefined, describeTimeout)
    const updated = this.starts.unlessCycle(
      sworm,
      name,
      Effect.andThen(this.#checkCaller(sworm, name, operation), changeUntilReplicated)
    )
    return Effect.map(updated, ({ metadata }) => metadata)
  }

  #checkCaller(sworm: string, name: string, operation: string): Effect.Effect<void, Unavailable> {
    return Effect.withFiber((fiber) =>
      this.rejectOwnChange(sworm, name, operation) ?? outputGateOf(fiber, operation) ?? Exit.void
    )
  }

  /**
   * Waits for a limited time until a change of a durable process's metadata, groups or aliases is in the store. Returns
   * whether the change may be acknowledged.
   */
  #awaitStored(sworm: string, name: string, change: PendingChange): Effect.Effect<boolean> {
    const process = this.#core.parts.processes.get(sworm, name)
    const snapshots = process?.snapshots
    if (process === undefined || snapshots === undefined) return Exit.succeed(true)
    // The change is lost unless this instance commits it, since the next instance takes its groups, aliases and
    // metadata from the row.
    return Effect.mapEager(snapshots.commitClaimChange(change), (mayBeStored) => {
      if (!mayBeStored) return false
      if (!includesChange(snapshots.pendingChanges, change)) return true
      if (process.status === "closed") return deletesProcess(process.lifecycle.stopReason)
      // A first start has no row yet, and may be waiting for this change. The change is stored or lost with that start.
      return !process.isMovable && process.image.stored === undefined && snapshots.committer.mayCommit(process)
    })
  }

  /** Locates the node that runs a process, or returns `RETRY` while the process is moving. */
  #holderOf(sworm: string, name: string): Effect.Effect<Location | typeof RETRY, NotRegistered> {
    return Effect.gen({ self: this }, function* () {
      const location = yield* this.#lookups.holderOf(sworm, name)
      if (location === "moving" || (location === undefined && this.#core.names.isRejoining(sworm, name))) return RETRY
      return location ?? (yield* Effect.fail(new NotRegistered({ sworm, name })))
    })
  }

  /** Locates the node that renews a lease in place of a holder, if the process has none (`vacantLeases.ts`). */
  #vacancyOf(sworm: string, nameOrAlias: string): Pick<Location, "epoch" | "name" | "section"> | undefined {
    const { directory } = this.#core.parts
    const name = directory.resolve(sworm, nameOrAlias)?.name ?? nameOrAlias
    const host = this.#vacantLeases.hostFor(sworm, name)
    return host && { name, section: host.section, epoch: directory.view(sworm, name).highestEpoch }
  }

  /**
   * True if an operation has locked the name, the process is arriving by a move, or the store has rejected the
   * instance. A move may still be rolled back, and a change made here would be lost with it, or with the rejected
   * instance.
   */
  #defersChanges(sworm: string, name: string): boolean {
    const { names, nameLocks, parts: { processes } } = this.#core
    const process = processes.get(sworm, name)
    if (process?.snapshots?.row?.status === "rejected") return true
    if (process?.lifecycle.acceptsOwnChanges === true) return false
    return nameLocks.isLocked(sworm, name) || names.entry(sworm, name)?.claim?.mode === "prepared"
  }

  #lifeOf(sworm: string, name: string): number {
    return highestLifeNumber(this.#core.parts.directory.view(sworm, name).claims[0]?.claim.registrations ?? [])
  }

  /**
   * Applies a change on the node that runs the process. `maxLife` prevents a late request, whose caller may have
   * returned, from changing a process that was registered under the same name later.
   */
  #applyChange(sworm: string, name: string, change: Change, maxLife = Infinity): Effect.Effect<number | typeof RETRY> {
    const applied = this.#changeClaim(sworm, name, change, maxLife)
    return change._tag === "Alias"
      ? Effect.suspend(() => this.#withReservedAlias(sworm, name, change.alias, applied))
      : applied
  }

  /** Owns an alias in the store while the claim gets it, since a durable process could otherwise start under that name. */
  #withReservedAlias(
    sworm: string,
    name: string,
    alias: string,
    apply: Effect.Effect<number | typeof RETRY>
  ): Effect.Effect<number | typeof RETRY> {
    const { nameLocks, names, parts: { directory } } = this.#core
    if (!directory.isStored(sworm) || names.extras(sworm, name)?.aliases.includes(alias) === true) return apply
    const reserveAndApply = () =>
      Effect.flatMap(this.#sleeping.reserve(sworm, alias, name), (reserved) => reserved === "absent" ? apply : tryAgain)
    return nameLocks.run(sworm, alias, reserveAndApply) ?? tryAgain
  }

  #changeClaim(sworm: string, name: string, change: Change, maxLife: number): Effect.Effect<number | typeof RETRY> {
    return Effect.suspend((): Effect.Effect<number | typeof RETRY> => {
      const isRenewal = change._tag === "Renew" && this.#lifeOf(sworm, name) <= maxLife
      const vacantRenewal = isRenewal ? this.#vacantLeases.renew(sworm, name) : undefined
      if (vacantRenewal !== undefined) return vacantRenewal
      // The lease is extended locally even if the renewal has to be retried, since the move or the deletion that delays
      // the renewal may fail.
      if (change._tag === "Renew") this.#leases.prolong(sworm, name)
      if (this.#defersChanges(sworm, name) || this.#lifeOf(sworm, name) > maxLife) return tryAgain
      // The change is retried later if the process's deletion for an expired lease may be on its way to the store,
      // since that deletion would succeed despite a renewal.
      if (this.#core.parts.processes.get(sworm, name)?.snapshots?.row?.hasSentDeletion === true) return tryAgain
      const version = this.#core.names.attempt(sworm, name, { _tag: "Change", change })
      // The change is retried if the process has left this node since it was located.
      if (version === undefined) return tryAgain
      if (change._tag === "Renew") this.#leases.renew(sworm, name)
      const committed = isPendingChange(change) && change._tag !== "Renew"
        ? this.#awaitStored(sworm, name, change)
        : Exit.succeed(true)
      return Effect.map(
        Effect.flatMapEager(
          committed,
          (isCommitted) => isCommitted ? this.#core.accepted(version) : Exit.succeed(false)
        ),
        (isAccepted) => isAccepted ? version : RETRY
      )
    })
  }
}
