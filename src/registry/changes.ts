/**
 * Changes of registrations: metadata, groups, aliases, links and leases (PROTOCOL H28). They are sent to the
 * holder of the name, the only node that writes its claim.
 */
import { Effect, Exit, Fiber } from "effect"
import type { Location } from "../messaging/calls/locator.ts"
import type { Change } from "../protocol/rules/claimExtras.ts"
import { nodeOf } from "../protocol/rules/ids.ts"
import { lifeIn } from "../protocol/rules/lives.ts"
import { type InvalidInput, NotOwner, NotRegistered, Unavailable } from "../SwormError.ts"
import {
  AGAIN,
  again,
  CHANGE_TIMEOUT_MS,
  checkMetadata,
  retryingUntilReplicated,
  tryAsk,
  type WritePosition
} from "../node/attempts.ts"
import type { Core } from "../node/core.ts"
import { Method } from "../messaging/requests/table.ts"
import type { Leases } from "./leases.ts"
import type { Lookups } from "./lookups.ts"
import { isOrder, type Order } from "../protocol/rules/rows.ts"
import { CurrentProcess } from "../process/currentProcess.ts"
import { outputGate } from "../process/outputGate.ts"
import { ORDER_TIMEOUT_MS } from "../process/processSnapshots.ts"
import type { DurableNames } from "../storage/names/durableNames.ts"
import { deletesProcess } from "../process/status.ts"
import { WaitingStarts } from "./waitingStarts.ts"

/** Returns the output gate for a change of the registry, or `undefined` if the code on this fiber needn't wait. */
export const outputGateOf = (
  fiber: Fiber.Fiber<unknown, unknown> | undefined,
  operation: string
): Effect.Effect<void, Unavailable> | undefined =>
  fiber &&
  outputGate(fiber, fiber.getRef(CurrentProcess), CHANGE_TIMEOUT_MS, (detail) => new Unavailable({ operation, detail }))

/** Waits at the output gate, if the calling handler has seen changes that are not stored yet. */
export const awaitOutputGate = (operation: string): Effect.Effect<void, Unavailable> =>
  Effect.withFiber((fiber) => outputGateOf(fiber, operation) ?? Exit.void)

/** Runs a batch after the output gate has opened. If the gate times out, each item of the batch fails. */
export const afterOutputGateAll = <A, E>(
  operation: string,
  items: ReadonlyArray<unknown>,
  batch: () => Effect.Effect<ReadonlyArray<Exit.Exit<A, E>>>
): Effect.Effect<ReadonlyArray<Exit.Exit<A, E | Unavailable>>> =>
  Effect.matchEffect(awaitOutputGate(operation), {
    onSuccess: batch,
    onFailure: (error) => Exit.succeed(items.map(() => Exit.fail(error)))
  })

export class Changes {
  readonly starts: WaitingStarts
  readonly #core: Core
  readonly #lookups: Lookups
  readonly #leases: Leases
  readonly #durable: DurableNames

  constructor(core: Core, lookups: Lookups, leases: Leases, durable: DurableNames) {
    this.starts = new WaitingStarts(core)
    this.#durable = durable
    this.#core = core
    this.#lookups = lookups
    this.#leases = leases
    core.parts.requests.answer(
      Method.change,
      ({ change, maxLife, name, sworm }) =>
        Effect.map(
          this.#applyChange(sworm, name, change, maxLife),
          (version) => version === AGAIN ? undefined : version
        )
    )
  }

  change(sworm: string, name: string, change: Change): Effect.Effect<void, NotRegistered | Unavailable> {
    return Effect.withFiber((fiber) => {
      const process = this.#core.parts.processes.get(sworm, name)
      // `init` can't wait for its own claim, so its changes are added to that claim. Other callers must wait, since the
      // start may fail.
      const isInit = process?.status === "starting" && fiber.getRef(CurrentProcess) === process
      if (isInit) return Effect.sync(() => process.addEarlyChange(change))
      return this.starts.unlessCycle(sworm, name, Effect.asVoid(this.changeAndLocate(sworm, name, change)))
    })
  }

  /**
   * Rejects a process's change of its own name if the start, move or end that has locked the name waits for the calling
   * code. `isEnd` marks an `unregister`, which is also rejected in a finalizer of `run`.
   */
  rejectOwnChange(
    sworm: string,
    name: string,
    operation: string,
    isEnd = false
  ): Exit.Exit<never, Unavailable> | undefined {
    const ownProcess = this.#core.operations.isUnderWay(sworm, name)
      ? this.#core.parts.processes.get(sworm, name)
      : undefined
    if (ownProcess === undefined || Fiber.getCurrent()?.getRef(CurrentProcess) !== ownProcess) return undefined
    const isAwaited = ownProcess.code.isOnMainFiber &&
      (ownProcess.status === "starting" || (isEnd && !ownProcess.hasRun))
    const detail = "a process can't do that to its own name in init, stop or a finalizer. Do it in a handler or in run"
    // The `stop` hook of a deleted process is allowed, since its name is free already.
    const isStopping = ownProcess.status === "closed" && !deletesProcess(ownProcess.lifecycle.stopReason)
    return isAwaited || isStopping ? Exit.fail(new Unavailable({ operation, detail })) : undefined
  }

  /** Like `change`, and returns the position of the changed claim. A life above `maxLife` counts as not registered. */
  changeAndLocate(
    sworm: string,
    name: string,
    change: Change,
    maxLife = Infinity
  ): Effect.Effect<WritePosition, NotRegistered | Unavailable> {
    const { node } = this.#core.parts
    const operation = `change "${name}" (${change._tag})`
    const attempt = Effect.gen({ self: this }, function* () {
      const location = yield* this.#holderOf(sworm, name)
      if (location === AGAIN) return AGAIN
      if (this.#lifeOf(sworm, location.name) > maxLife) return yield* new NotRegistered({ sworm, name })
      if (location.section === node.section) {
        const version = yield* this.#applyChange(sworm, location.name, change)
        return version === AGAIN ? AGAIN : { section: node.section, version }
      }
      // The request carries no alias, so the holder couldn't detect that the alias belonged to an earlier life.
      if (location.name !== name && (yield* this.#lookups.epochAt(sworm, location)) !== location.epoch) return AGAIN
      const body = { sworm, name: location.name, change, maxLife: Math.min(maxLife, location.epoch) }
      const version = yield* tryAsk(this.#core, nodeOf(location.section), Method.change, body)
      return version === undefined ? AGAIN : { section: location.section, version }
    })
    const describeTimeout = () => this.#lookups.whyNoHolder(sworm, name)
    const changeUntilReplicated = () =>
      retryingUntilReplicated(this.#core, operation, CHANGE_TIMEOUT_MS, () => attempt, undefined, describeTimeout)
    return Effect.andThen(this.#checkCaller(sworm, name, operation), changeUntilReplicated)
  }

  /**
   * Computes new metadata from the current metadata. Only the holder can do that atomically, so other nodes fail with
   * `NotOwner`.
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
      if (location === AGAIN) return AGAIN
      if (location.section !== node.section) {
        const ref = { sworm, name: location.name, node: nodeOf(location.section), epoch: location.epoch }
        return yield* Effect.fail(new NotOwner({ ref }))
      }
      const claim = core.names.entry(sworm, location.name)?.claim
      if (claim === undefined || this.#isBusy(sworm, location.name)) return AGAIN
      const metadata = update(claim.metadata)
      const validationError = checkMetadata(location.name, metadata, options.deltaBytes)
      if (validationError !== undefined) return yield* Effect.fail(validationError)
      const change = { _tag: "Metadata", metadata } as const
      const version = core.names.attempt(sworm, location.name, { _tag: "Change", change })
      if (version === undefined) return AGAIN
      // A retry would apply the update twice if the change has been stored after all.
      if (!(yield* this.#awaitStored(sworm, location.name, change))) {
        return yield* new Unavailable({ operation, detail: "its process has closed before the change was stored" })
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
   * Waits for a limited time until the store has the change, both in the row and in the name's record, which `stored`
   * lists. Returns `false` if the process has closed without storing the change.
   */
  #awaitStored(sworm: string, name: string, order: Order): Effect.Effect<boolean> {
    const { nowMs, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    const storedInRow = process?.snapshots?.commitOrder(order) ?? Exit.void
    // The next instance takes its groups, aliases and metadata from the row, which a closed instance no longer writes.
    const mayBeStored = (): boolean =>
      process?.status !== "closed" || deletesProcess(process.lifecycle.stopReason) ||
      process.snapshots?.row.orders.includes(order) !== true
    if (!this.#durable.storesNamesOf(sworm)) return Effect.mapEager(storedInRow, mayBeStored)
    const untilMs = nowMs() + ORDER_TIMEOUT_MS
    const storedInRecord = this.#durable.settled(sworm, name, "store")
    return Effect.map(
      Effect.andThen(storedInRow, () => Effect.ignore(Effect.timeout(storedInRecord, untilMs - nowMs()))),
      mayBeStored
    )
  }

  /** Locates the holder of a name, or returns `AGAIN` while the name is moving. */
  #holderOf(sworm: string, name: string): Effect.Effect<Location | typeof AGAIN, NotRegistered> {
    return Effect.gen({ self: this }, function* () {
      const location = yield* this.#lookups.holderOf(sworm, name)
      if (location === "moving" || (location === undefined && this.#core.names.isReturning(sworm, name))) return AGAIN
      return location ?? (yield* Effect.fail(new NotRegistered({ sworm, name })))
    })
  }

  /**
   * Whether the name is locked, or arriving by a move. A move may still be rolled back, and a change made here would be
   * lost with it.
   */
  #isBusy(sworm: string, name: string): boolean {
    const { names, operations, parts: { processes } } = this.#core
    if (processes.get(sworm, name)?.lifecycle.acceptsOwnChanges === true) return false
    return operations.isUnderWay(sworm, name) || names.entry(sworm, name)?.claim?.mode === "prepared"
  }

  #lifeOf(sworm: string, name: string): number {
    return lifeIn(this.#core.parts.directory.view(sworm, name).claims[0]?.claim.registrations ?? [])
  }

  /**
   * Applies a change on the holder. `maxLife` prevents a late request, whose caller may have returned, from changing
   * the name's next life.
   */
  #applyChange(sworm: string, name: string, change: Change, maxLife = Infinity): Effect.Effect<number | typeof AGAIN> {
    return Effect.suspend((): Effect.Effect<number | typeof AGAIN> => {
      // A renewal counts even if it has to wait, since the move or the end that it waits for may fail.
      if (change._tag === "Renew") this.#leases.prolong(sworm, name)
      if (this.#isBusy(sworm, name) || this.#lifeOf(sworm, name) > maxLife) return again
      // The change waits while an expiry may be on its way to the store, since that expiry would end a renewed lease.
      if (this.#core.parts.processes.get(sworm, name)?.snapshots?.row.mayHaveEnded === true) return again
      const version = this.#core.names.attempt(sworm, name, { _tag: "Change", change })
      // The name has left this node since it was located.
      if (version === undefined) return again
      if (change._tag === "Renew") this.#leases.renew(sworm, name)
      const committed = isOrder(change) && change._tag !== "Renew"
        ? this.#awaitStored(sworm, name, change)
        : Exit.succeed(true)
      return Effect.map(
        Effect.flatMapEager(
          committed,
          (isCommitted) => isCommitted ? this.#core.accepted(version) : Exit.succeed(false)
        ),
        (isAccepted) => isAccepted ? version : AGAIN
      )
    })
  }
}
