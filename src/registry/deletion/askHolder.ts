/**
 * The caller's side of `unregister` (rule R2 in protocol.md), which sends requests to the process's holder (see
 * `deleteAtHolder.ts`) until there is an outcome.
 */
import { Effect, Exit, Fiber } from "effect"
import type { SleepingNames } from "../../kinds/sleepingNames.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import { isDeliveryFrom } from "../../messaging/calls/storedSendMessages.ts"
import {
  type BatchKinds,
  beginEachWithFirstResponse,
  type RequestWithResponse,
  type SingleRequest
} from "../../messaging/requests/batching.ts"
import type { HolderResponse, UnregisterRequest } from "../../messaging/requests/messages/registration.ts"
import type { NoResponse } from "../../messaging/requests/requests.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import {
  CHANGE_TIMEOUT_MS,
  QUICK_REQUEST_TIMEOUT_MS,
  requestWhileNodeIsAlive,
  RETRY,
  retryingUntilReplicated,
  tryAgain,
  type WritePosition
} from "../../node/retries.ts"
import { type CallingProcess, CurrentProcess } from "../../process/currentProcess.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { isTransactional } from "../../protocol/rules/lives.ts"
import { nameKey } from "../../protocol/wire/wire.ts"
import { NotRegistered, Unavailable } from "../../SwormError.ts"
import type { Lookups } from "../lookups.ts"
import { notifyRegistrars } from "../notifyRegistrars.ts"
import { registrarOf } from "../registrarOf.ts"
import type { RegistrationChanges } from "../registrationChanges.ts"
import type { Deletions } from "./deleteAtHolder.ts"
import type { DeletionBackend } from "./deletionBackend.ts"
import type { SpentKeys } from "./spentKeys.ts"

type UnregisterError = NotRegistered | Unavailable
export type UnregisterOutcome = Exit.Exit<void, UnregisterError>

/** A call of `unregister` that is in progress. */
interface PendingUnregister {
  readonly sworm: string
  readonly name: string
  /** The process whose handler waits for this `unregister`, if any. */
  readonly caller: CallingProcess | undefined
  /** The time after which the process's node gets no further request. `#begin` sets it. */
  untilMs?: number
  /** The ids of the registrations to delete. */
  registrations: ReadonlyArray<string>
  /**
   * Whether the process's node has got a request, and may have deleted the process. A tombstone would then prove that.
   */
  mayBeDeleted: boolean
  /** The process's count of refunds when its deletion began to wait for sends. */
  refunds?: number | undefined
  /** The node to which the first request was sent, if that request was part of a batch. */
  firstHolder?: SectionId
}

const grouping: BatchKinds<UnregisterRequest, HolderResponse> = {
  single: Method.unregister,
  batch: Method.unregisterAll,
  bytes: () => 0
}

const HAS_SENDS =
  "it has pending sends, or senders that are not done with it, and stays registered. Retry when those " +
  "processes are available, or drop the sends by reset with dropState"

const REFUNDED =
  "one of its sends has come back meanwhile, and returned has changed its state, so it stays registered. " +
  "Check that state before you unregister it again"

const WAITS_FOR_OWN_TURN =
  "it has made or received sends, so its deletion has to wait until this handler has ended. It stays registered. " +
  "Run self.stop instead, which deletes the process after the handler"

const WAITS_FOR_CALLER =
  "its deletion has to wait until this process has handled a send from it, which can't finish before this handler " +
  "ends. It stays registered. Let it run self.stop, or unregister it in a later turn, such as that of a timer"

const NOT_CONFIRMED_DETAIL =
  "its node or the store has not confirmed the end, so the process may still be running. Retry when both are available"
const UNKNOWN_OUTCOME_DETAIL = "it has ended, but the answer was lost: nobody knows whether this call ended it"
const REGISTERED_AGAIN =
  "the process that this node knew has ended, but the name is registered again. Call unregister again to delete the new process, too"

interface UnregisteringParts {
  readonly sleeping: SleepingNames
  readonly backend: DeletionBackend
  readonly deletions: Deletions
  readonly lookups: Lookups
  readonly changes: RegistrationChanges
  readonly spentKeys: SpentKeys
}

/** Unregisters names for this node's program. */
export class UnregisterClient {
  readonly #core: Core
  readonly #parts: UnregisteringParts

  constructor(core: Core, parts: UnregisteringParts) {
    this.#core = core
    this.#parts = parts
  }

  unregister(sworm: string, name: string): Effect.Effect<void, UnregisterError> {
    return Effect.suspend(() => {
      const hold = this.#core.initialSync.hold()
      if (hold !== undefined) return Effect.flatMap(hold, () => this.unregister(sworm, name))
      const pending = this.#prepare(sworm, name)
      const finish = (tombstonePosition: WritePosition) => notifyRegistrars(this.#core, [[name, tombstonePosition]])
      const deleted = Effect.flatMapEager(this.#awaitQueuedCasts(sworm, [name]), () => this.#begin(pending))
      return Effect.flatMapEager(deleted, finish)
    })
  }

  /** Lets a member that is starting receive what this node has published to it, before the member is deleted. */
  #awaitQueuedCasts(sworm: string, names: ReadonlyArray<string>): Effect.Effect<void> {
    return this.#core.parts.dispatch.castQueues.awaitReceivers(sworm, names)
  }

  /** Unregisters a list of names. The first requests to each node are sent as one batch. */
  unregisterAll(sworm: string, names: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<UnregisterOutcome>> {
    return Effect.gen({ self: this }, function* () {
      yield* this.#core.initialSync.hold() ?? Exit.void
      const batch = names.map((name) => this.#prepare(sworm, name))
      yield* this.#awaitQueuedCasts(sworm, names)
      const exits = yield* beginEachWithFirstResponse(
        this.#core.parts.requests,
        grouping,
        batch,
        (pending) => this.#requestOf(pending),
        (pending, firstResponse) => this.#begin(pending, firstResponse)
      )
      const deletedNames = exits.flatMap((exit, index) =>
        exit._tag === "Success" ? [[names[index]!, exit.value] as const] : []
      )
      yield* notifyRegistrars(this.#core, deletedNames)
      return exits.map(Exit.asVoid)
    })
  }

  /**
   * Prepares to delete exactly the registrations that this node knows. Otherwise a retry, after the first response was
   * lost, would delete a process that another caller has registered since.
   */
  #prepare(sworm: string, name: string): PendingUnregister {
    const registrations = this.#core.parts.directory.slot(sworm, name)?.top?.claim.registrations ?? []
    return { sworm, name, caller: waitingProcess(), registrations, mayBeDeleted: false }
  }

  /**
   * Sends requests to the process's node for up to `CHANGE_TIMEOUT_MS`, and then still waits for the last response,
   * because that node continues without its caller. `firstResponse` is given if the first request was part of a batch.
   */
  #begin(
    pending: PendingUnregister,
    firstResponse?: RequestWithResponse<UnregisterRequest, HolderResponse>
  ): Effect.Effect<WritePosition, UnregisterError> {
    const { nowMs } = this.#core.parts
    const untilMs = pending.untilMs = nowMs() + CHANGE_TIMEOUT_MS
    let pendingResponse = firstResponse
    const attempt = (): Effect.Effect<WritePosition | typeof RETRY, UnregisterError> => {
      if (pendingResponse === undefined) {
        if (this.#waitsForOwnTurn(pending)) return Exit.fail(unavailable(pending, WAITS_FOR_OWN_TURN))
        this.#repeatReceipts(pending)
        if (isDeadlocked(pending)) return Exit.fail(unavailable(pending, WAITS_FOR_CALLER))
        return nowMs() < untilMs
          ? this.#attempt(pending)
          : Exit.fail(unavailable(pending, this.#whyNotDeleted(pending)))
      }
      const { response } = pendingResponse
      pendingResponse = undefined
      return this.#onResponse(pending, pending.firstHolder!, holderResponseOf(response))
    }
    const limitMs = CHANGE_TIMEOUT_MS + QUICK_REQUEST_TIMEOUT_MS
    // Each request has a timeout of its own.
    return this.#parts.changes.rejectOwnChange(pending.sworm, pending.name, operationOf(pending), true) ??
      retryingUntilReplicated(
        this.#core,
        operationOf(pending),
        limitMs,
        attempt,
        () => true,
        () => NOT_CONFIRMED_DETAIL
      )
  }

  /**
   * Whether a handler unregisters its own process, whose deletion can't interrupt that handler because it waits for
   * sends.
   */
  #waitsForOwnTurn({ caller, name, sworm }: PendingUnregister): boolean {
    const process = caller && this.#core.parts.processes.get(sworm, name)
    return process !== undefined && process === caller && process.owner.sends?.isBound(process) === true
  }

  /** Repeats the receipts that the target of `unregister` has missed, so that they don't wait for the caller. */
  #repeatReceipts(pending: PendingUnregister): void {
    const receiver = pending.caller && this.#core.parts.processes.get(pending.caller.sworm, pending.caller.name)
    receiver?.owner.sends?.repeatReceipts(receiver, pending)
  }

  /**
   * Explains why an `unregister` has timed out. The process is known to stay registered only if its node has rejected
   * every request.
   */
  #whyNotDeleted({ mayBeDeleted, name, sworm }: PendingUnregister): string {
    if (this.#parts.sleeping.lacksHost(sworm)) {
      return `no node that hosts "${sworm}" is available to store the deletion`
    }
    const claim = this.#core.parts.directory.view(sworm, name).claims[0]?.claim
    return claim?.extras?.hasSends === true && !mayBeDeleted ? HAS_SENDS : NOT_CONFIRMED_DETAIL
  }

  #attempt(pending: PendingUnregister): Effect.Effect<WritePosition | typeof RETRY, UnregisterError> {
    const location = pending.mayBeDeleted ? undefined : this.#core.parts.directory.find(pending.sworm, pending.name)
    return location?.name === pending.name
      ? this.#requestDeletionAtNode(location.section, pending)
      : this.#locateAndDelete(pending)
  }

  /**
   * Locates a process that is missing from this node's registry, or may have been deleted already, and asks its node to
   * delete it.
   */
  readonly #locateAndDelete = Effect.fnUntraced({ self: this }, function* (
    this: UnregisterClient,
    pending: PendingUnregister
  ): Effect.fn.Return<WritePosition | typeof RETRY, UnregisterError> {
    const { mayBeDeleted, name, sworm } = pending
    const [{ directory }, { backend, lookups }] = [this.#core.parts, this.#parts]
    const tombstonePosition = mayBeDeleted ? this.#findTombstone(pending) : undefined
    if (tombstonePosition !== undefined && !backend.tombstoneProvesSuccess) {
      return yield* unavailable(pending, UNKNOWN_OUTCOME_DETAIL)
    }
    if (tombstonePosition !== undefined && !isTransactional(pending)) return tombstonePosition
    const initialLocation = directory.find(sworm, name) ?? (yield* lookups.locate(sworm, name))
    // For an alias, this call waits until the process has woken, since only the process's node can remove an alias. A
    // process itself can be deleted before its start, but not during it.
    const mustWake = initialLocation === "moving" &&
      (directory.bestWithAlias(sworm, name) !== undefined || this.#core.nameLocks.isLocked(sworm, name))
    const location = mustWake ? yield* lookups.holderOf(sworm, name) : initialLocation
    // A tombstone counts as success only if the name is free. The process may have been deleted long before this call,
    // and the name registered again behind a network partition.
    if (tombstonePosition !== undefined) {
      return location === undefined
        ? tombstonePosition
        : location === "moving"
        ? RETRY
        : yield* unavailable(pending, REGISTERED_AGAIN)
    }
    if (location === undefined) {
      if (this.#core.names.isRejoining(sworm, name)) return RETRY
      // The outcome is unknown if an earlier request may have deleted the process. A deletion in the store can leave no
      // tombstone, so a missing tombstone proves nothing.
      const isOutcomeUnknown = mayBeDeleted && (!backend.tombstoneProvesSuccess || isTransactional(pending))
      if (isOutcomeUnknown && directory.failure(sworm, name) === undefined) {
        return yield* unavailable(pending, UNKNOWN_OUTCOME_DETAIL)
      }
      // The store is checked, since this node's view may be outdated.
      if (yield* backend.hasName(sworm, name)) return RETRY
      if (!(yield* this.#parts.spentKeys.erase(sworm, name))) return RETRY
      return yield* this.#deleteFailedProcess(sworm, name)
    }
    // Unregistering an alias removes only that alias. The process and its other names stay.
    if (location !== "moving" && location.name !== name) {
      return yield* this.#parts.changes.changeAndLocate(sworm, location.name, { _tag: "Unalias", alias: name })
    }
    const section = location === "moving" ? this.#nodeToDeleteOrphan(sworm, name) : location.section
    return section === undefined ? RETRY : yield* this.#requestDeletionAtNode(section, pending)
  })

  /**
   * Unregisters a process that has failed permanently, and therefore has no claim. The tombstone's epoch is above that
   * of the failure, so that every node regards the report of the failure as outdated, and its author drops it.
   */
  #deleteFailedProcess(sworm: string, name: string): Effect.Effect<WritePosition | typeof RETRY, NotRegistered> {
    const { names, nameLocks, parts: { directory, node } } = this.#core
    const failure = directory.failure(sworm, name)?.[1]
    if (failure === undefined) return Exit.fail(new NotRegistered({ sworm, name }))
    if (directory.isClaimed(sworm, name) || nameLocks.isLocked(sworm, name)) return tryAgain
    const { highestEpoch, lapsed: registrations } = directory.view(sworm, name)
    const epoch = Math.max(highestEpoch, failure.epoch) + 1
    const version = names.apply(sworm, name, { _tag: "End", registrations, epoch, reason: "Unregistered" })
    return Exit.succeed({ section: node.section, version })
  }

  // ---- requests

  /**
   * Returns the node that deletes a process which no node runs. That is the name's registrar or, in a durable sworm, a
   * host, since only hosts have the store.
   */
  #nodeToDeleteOrphan(sworm: string, name: string): SectionId | undefined {
    const { members } = this.#core.parts
    const { sleeping } = this.#parts
    const id = sleeping.maySleep(sworm) ? sleeping.wakingHostOfName(sworm, name)?.id : registrarOf(members, name)
    const registrar = members.member(id ?? "")
    return registrar === undefined ? undefined : sectionOf(registrar)
  }

  /** Builds the first request for a name, if another node is known to hold the name. */
  #requestOf(pending: PendingUnregister): SingleRequest<UnregisterRequest> | undefined {
    const { directory, node } = this.#core.parts
    if (!this.#parts.backend.allowsBatches || isDeadlocked(pending)) return undefined
    const location = directory.find(pending.sworm, pending.name)
    if (location?.name !== pending.name || location.section === node.section) return undefined
    pending.firstHolder = location.section
    return { node: nodeOf(location.section), body: pending, timeoutMs: QUICK_REQUEST_TIMEOUT_MS }
  }

  #requestDeletionAtNode(
    section: SectionId,
    pending: PendingUnregister
  ): Effect.Effect<WritePosition | typeof RETRY, Unavailable> {
    const { node, nowMs } = this.#core.parts
    const onResponse = (response: HolderResponse) => this.#onResponse(pending, section, response)
    if (section === node.section) return Effect.flatMapEager(this.#parts.deletions.deleteIfHeld(pending), onResponse)
    // The request gets a long timeout, since the process's node waits for sends and finalizers. A retry would find the
    // name gone, and only on the gossip backend does a tombstone prove who deleted it.
    const timeoutMs = Math.max(0, pending.untilMs! - nowMs()) + QUICK_REQUEST_TIMEOUT_MS
    const hasTombstone = (): boolean =>
      this.#parts.backend.tombstoneProvesSuccess && this.#findTombstone(pending) !== undefined
    const request = Effect.exit(
      requestWhileNodeIsAlive(this.#core, section, Method.unregister, pending, timeoutMs, hasTombstone)
    )
    return Effect.flatMap(request, (exit) => onResponse(holderResponseOf(exit)))
  }

  #onResponse(
    pending: PendingUnregister,
    section: SectionId,
    response: HolderResponse
  ): Effect.Effect<WritePosition | typeof RETRY, Unavailable> {
    if (response === "refunded") return Exit.fail(unavailable(pending, REFUNDED))
    if (response === "perhaps" || typeof response === "number") pending.mayBeDeleted = true
    if (typeof response === "number") return Exit.succeed({ section, version: response })
    if (response !== null && typeof response === "object" && "refunds" in response) {
      pending.refunds = response.refunds
      return this.#requestDeletionAtNode(section, pending)
    }
    if (!Array.isArray(response) || pending.mayBeDeleted) return tryAgain
    // The process's node has other registrations of the name than this node knew of, so those registrations are deleted
    // instead.
    pending.registrations = response
    pending.refunds = undefined
    return this.#requestDeletionAtNode(section, pending)
  }

  /** Finds the tombstone of these registrations. */
  #findTombstone({ name, registrations, sworm }: PendingUnregister): WritePosition | undefined {
    const { directory, sections } = this.#core.parts
    for (const [section, { tombstone }] of directory.slot(sworm, name)?.entries ?? []) {
      if (tombstone?.reason === "Unregistered" && tombstone.registrations.some((id) => registrations.includes(id))) {
        return { section, version: sections.replica.versionOf(section, nameKey(sworm, name)) }
      }
    }
    return undefined
  }
}

/**
 * Returns the process whose handler runs on the current fiber. A handler need not wait for a fiber that it has forked.
 */
const waitingProcess = (): CallingProcess | undefined => {
  const fiber = Fiber.getCurrent()
  const process = fiber?.getRef(CurrentProcess)
  return process?.isAtomic === true && process.waits.waitChainOfFiber(fiber!) !== undefined ? process : undefined
}

/**
 * Whether the `unregister` would deadlock: the process to delete waits for one of its sends, which the calling handler
 * is handling, or which is queued behind that handler.
 */
const isDeadlocked = (pending: PendingUnregister): boolean =>
  pending.caller !== undefined && !pending.mayBeDeleted &&
  [pending.caller.currentEnvelope, ...pending.caller.queued].some((envelope) => isDeliveryFrom(envelope, pending))

const holderResponseOf = (exit: Exit.Exit<HolderResponse, NoResponse>): HolderResponse =>
  exit._tag === "Failure" ? "perhaps" : exit.value

const operationOf = ({ name }: PendingUnregister): string => `unregister "${name}"`

const unavailable = (pending: PendingUnregister, detail: string): Unavailable =>
  new Unavailable({ operation: operationOf(pending), detail })
