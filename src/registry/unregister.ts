/**
 * The caller's side of `unregister` (PROTOCOL R2, H2), which sends requests to the holder (`ends.ts`) until there is an
 * outcome.
 */
import { Effect, Exit, Fiber } from "effect"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { hasLife } from "../protocol/rules/lives.ts"
import { nameKey } from "../protocol/wire/wire.ts"
import { NotRegistered, Unavailable } from "../SwormError.ts"
import {
  AGAIN,
  again,
  ASK_TIMEOUT_MS,
  askWhileAlive,
  CHANGE_TIMEOUT_MS,
  retryingUntilReplicated,
  type WritePosition
} from "../node/attempts.ts"
import type { Core } from "../node/core.ts"
import { registrarOf } from "./registrarOf.ts"
import { sectionOf } from "../membership/views.ts"
import type { Changes } from "./changes.ts"
import type { Lookups } from "./lookups.ts"
import { beginEachAsked, type Grouping, type Responded, type SingleRequest } from "../messaging/requests/grouped.ts"
import type { NoAnswer } from "../messaging/requests/requests.ts"
import { Method } from "../messaging/requests/table.ts"
import type { HolderAnswer, ToEnd } from "../messaging/requests/messages/registration.ts"
import type { EndedName } from "../storage/names/storedEnds.ts"
import type { Ends } from "./ends.ts"
import { notifyRegistrars } from "./notifyRegistrars.ts"
import { isDeliveryFrom } from "../messaging/calls/sendMessages.ts"
import { type CallingProcess, CurrentProcess } from "../process/currentProcess.ts"
import type { DurableParts } from "../storage/names/parts.ts"

type EndError = NotRegistered | Unavailable
export type UnregisterOutcome = Exit.Exit<void, EndError>

/** An end in progress. */
interface PendingUnregister {
  readonly sworm: string
  readonly name: string
  /** The process whose handler waits for this end, if any. */
  readonly caller: CallingProcess | undefined
  /** The time after which the holder gets no further request. `#begin` sets it. */
  untilMs?: number
  /** The ids of the registrations to end. */
  registrations: ReadonlyArray<string>
  /** Whether a holder has got a request, and may have ended the registrations. A tombstone would then prove that. */
  mayHaveEnded: boolean
  /** Whether the holder has stored the end before its response, as it does for a life. */
  isStored?: boolean
  /** The holder to which the first request was sent, if that request was part of a batch. */
  firstHolder?: SectionId
}

const grouping: Grouping<ToEnd, HolderAnswer> = {
  single: Method.unregister,
  batch: Method.unregisterAll,
  bytes: () => 0
}

const HAS_SENDS =
  "it has pending sends, or senders that are not done with it, and stays registered. Retry when those " +
  "processes are available, or drop the sends by reset with dropState"

const WAITS_FOR_OWN_TURN =
  "it has made or received sends, so its deletion has to wait until this handler has ended. It stays registered. " +
  "Run self.stop instead, which deletes the process after the handler"

const WAITS_FOR_CALLER =
  "its deletion has to wait until this process has handled a send from it, which can't finish before this handler " +
  "ends. It stays registered. Let it run self.stop, or unregister it in a later turn, such as that of a timer"

const NOT_CONFIRMED =
  "its node or the store has not confirmed the end, so the process may still be running. Retry when both are available"
const UNKNOWN_END = "it has ended, but the answer was lost: nobody knows whether this call ended it"
const LIVES_AGAIN =
  "the process that this node knew has ended, but the name is registered again. Call unregister again to delete the new process, too"

interface UnregisteringParts extends Pick<DurableParts, "lives" | "storedEnds" | "waking"> {
  readonly ends: Ends
  readonly lookups: Lookups
  readonly changes: Changes
}

export class Unregistering {
  readonly #core: Core
  readonly #parts: UnregisteringParts

  constructor(core: Core, parts: UnregisteringParts) {
    this.#core = core
    this.#parts = parts
  }

  unregister(sworm: string, name: string): Effect.Effect<void, EndError> {
    return Effect.suspend(() => {
      const pending = this.#prepare(sworm, name)
      const finish = (position: WritePosition) =>
        Effect.flatMapEager(
          notifyRegistrars(this.#core, [[name, position]]),
          () => this.#awaitDurable(sworm, [pending])
        )
      return Effect.flatMapEager(this.#begin(pending), finish)
    })
  }

  /** Waits until the ends are stored, if the sworm has durable names. */
  #awaitDurable(sworm: string, batch: ReadonlyArray<PendingUnregister>): Effect.Effect<void, Unavailable> {
    // A name without registrations was an alias, which has no stored end.
    const ended = batch.flatMap(({ isStored, name, registrations }): ReadonlyArray<EndedName> =>
      registrations.length === 0 || isStored === true ? [] : [[name, registrations]]
    )
    return (ended.length === 0 ? undefined : this.#parts.storedEnds.awaitDurable(sworm, ended)) ?? Exit.void
  }

  /** Ends a list of names. The first requests to each holder are sent as one batch. */
  unregisterAll(sworm: string, names: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<UnregisterOutcome>> {
    return Effect.gen({ self: this }, function* () {
      const batch = names.map((name) => this.#prepare(sworm, name))
      const exits = yield* beginEachAsked(
        this.#core.parts.requests,
        grouping,
        batch,
        (pending) => this.#requestOf(pending),
        (pending, firstResponse) => this.#begin(pending, firstResponse)
      )
      const ended = exits.flatMap((exit, index) =>
        exit._tag === "Success" ? [[names[index]!, exit.value] as const] : []
      )
      yield* notifyRegistrars(this.#core, ended)
      const durableExit = yield* Effect.exit(
        this.#awaitDurable(sworm, batch.filter((_, index) => exits[index]!._tag === "Success"))
      )
      return exits.map((exit) => exit._tag === "Success" ? durableExit : Exit.asVoid(exit))
    })
  }

  /**
   * Prepares the end of exactly the registrations that this node knows. Otherwise a retry, after the first response was
   * lost, would end a registration that another caller has made since.
   */
  #prepare(sworm: string, name: string): PendingUnregister {
    const registrations = this.#core.parts.directory.slot(sworm, name)?.top?.claim.registrations ?? []
    return { sworm, name, caller: waitingProcess(), registrations, mayHaveEnded: false }
  }

  /**
   * Sends requests to the holder for up to `CHANGE_TIMEOUT_MS`, and then still waits for the last response, because the
   * holder continues without its caller. `firstResponse` is given if the first request was part of a batch.
   */
  #begin(
    pending: PendingUnregister,
    firstResponse?: Responded<ToEnd, HolderAnswer>
  ): Effect.Effect<WritePosition, EndError> {
    const { nowMs } = this.#core.parts
    const untilMs = pending.untilMs = nowMs() + CHANGE_TIMEOUT_MS
    let pendingResponse = firstResponse
    const attempt = (): Effect.Effect<WritePosition | typeof AGAIN, EndError> => {
      if (pendingResponse === undefined) {
        if (this.#waitsForOwnTurn(pending)) return Exit.fail(unavailable(pending, WAITS_FOR_OWN_TURN))
        if (isDeadlocked(pending)) return Exit.fail(unavailable(pending, WAITS_FOR_CALLER))
        return nowMs() < untilMs ? this.#attempt(pending) : Exit.fail(unavailable(pending, this.#whyNotEnded(pending)))
      }
      const { response } = pendingResponse
      pendingResponse = undefined
      return this.#onResponse(pending, pending.firstHolder!, holderResponseOf(response))
    }
    const limitMs = CHANGE_TIMEOUT_MS + ASK_TIMEOUT_MS
    // Each request has a timeout of its own.
    return this.#parts.changes.rejectOwnChange(pending.sworm, pending.name, operationOf(pending), true) ??
      retryingUntilReplicated(this.#core, operationOf(pending), limitMs, attempt, () => true, () => NOT_CONFIRMED)
  }

  /**
   * Whether a handler unregisters its own process, whose deletion can't interrupt that handler because it waits for
   * sends.
   */
  #waitsForOwnTurn({ caller, name, sworm }: PendingUnregister): boolean {
    const process = caller && this.#core.parts.processes.get(sworm, name)
    return process !== undefined && process === caller && process.owner.sends?.isBound(process) === true
  }

  /**
   * Explains a failure while no request is under way. The name is known to stay only if the holder has rejected every
   * request.
   */
  #whyNotEnded({ mayHaveEnded, name, sworm }: PendingUnregister): string {
    if (this.#parts.ends.lacksHost(sworm)) return `no node that hosts "${sworm}" is available to store the deletion`
    const claim = this.#core.parts.directory.view(sworm, name).claims[0]?.claim
    return claim?.extras?.hasSends === true && !mayHaveEnded ? HAS_SENDS : NOT_CONFIRMED
  }

  #attempt(pending: PendingUnregister): Effect.Effect<WritePosition | typeof AGAIN, EndError> {
    if (this.#parts.ends.lacksHost(pending.sworm)) return again
    const location = pending.mayHaveEnded ? undefined : this.#core.parts.directory.find(pending.sworm, pending.name)
    return location?.name === pending.name ? this.#requestEndAt(location.section, pending) : this.#locateAndEnd(pending)
  }

  /**
   * Locates the holder of a name that is missing from this node's registry, or may have ended, and ends the name there.
   */
  readonly #locateAndEnd = Effect.fnUntraced({ self: this }, function* (
    this: Unregistering,
    pending: PendingUnregister
  ): Effect.fn.Return<WritePosition | typeof AGAIN, EndError> {
    const { mayHaveEnded, name, sworm } = pending
    const { authority, directory } = this.#core.parts
    const position = mayHaveEnded ? this.#findTombstone(pending) : undefined
    // Two concurrent calls may both have ended the name, and an external store doesn't record which call did.
    if (position !== undefined && authority !== undefined) return yield* unavailable(pending, UNKNOWN_END)
    if (position !== undefined && !hasLife(pending)) return position
    const { lookups } = this.#parts
    const initialLocation = directory.find(sworm, name) ?? (yield* lookups.locate(sworm, name))
    // A process can be deleted before it has started, but only its holder can remove an alias.
    const isWakingAlias = initialLocation === "moving" && directory.bestWithAlias(sworm, name) !== undefined
    const location = isWakingAlias ? yield* lookups.holderOf(sworm, name) : initialLocation
    // The life may have ended long before this call, and the next life may have begun behind a network partition.
    if (position !== undefined) {
      return location === undefined
        ? position
        : location === "moving"
        ? AGAIN
        : yield* unavailable(pending, LIVES_AGAIN)
    }
    if (location === undefined) {
      if (this.#core.names.isReturning(sworm, name)) return AGAIN
      // A life can end without a tombstone, so a missing tombstone proves nothing.
      const isUnknown = mayHaveEnded && (authority !== undefined || hasLife(pending))
      if (isUnknown && directory.failure(sworm, name) === undefined) return yield* unavailable(pending, UNKNOWN_END)
      // The store is checked, since this node's view may be outdated.
      if (authority !== undefined && (yield* authority.registered(sworm, name)) !== undefined) return AGAIN
      return yield* this.#endFailed(sworm, name)
    }
    // Unregistering an alias removes only that alias. The process and its other names stay.
    if (location !== "moving" && location.name !== name) {
      return yield* this.#parts.changes.changeAndLocate(sworm, location.name, { _tag: "Unalias", alias: name })
    }
    const section = location === "moving" ? this.#nodeToEndOrphan(sworm, name) : location.section
    return section === undefined ? AGAIN : yield* this.#requestEndAt(section, pending)
  })

  /**
   * Ends a name that is not registered, if its process has failed permanently. The tombstone is above the epoch of the
   * failure, so that every node regards the record as outdated, and its node drops it.
   */
  #endFailed(sworm: string, name: string): Effect.Effect<WritePosition | typeof AGAIN, NotRegistered> {
    const { names, operations, parts: { directory, node } } = this.#core
    const failure = directory.failure(sworm, name)?.[1]
    if (failure === undefined) return Exit.fail(new NotRegistered({ sworm, name }))
    if (directory.isClaimed(sworm, name) || operations.isUnderWay(sworm, name)) return again
    const { highestEpoch, lapsed: registrations } = directory.view(sworm, name)
    const epoch = Math.max(highestEpoch, failure.epoch) + 1
    const version = names.apply(sworm, name, { _tag: "End", registrations, epoch, reason: "Unregistered" })
    return Exit.succeed({ section: node.section, version })
  }

  // ---- requests

  /**
   * Returns the node that ends a name without a holder. That is the name's registrar or, for a life, a host, since only
   * hosts have the store.
   */
  #nodeToEndOrphan(sworm: string, name: string): SectionId | undefined {
    const { directory, members } = this.#core.parts
    const host = hasLife(directory.view(sworm, name).claims[0]?.claim)
      ? this.#parts.waking.wakerOf(sworm, name)
      : undefined
    const registrar = members.member(host?.id ?? registrarOf(members, name) ?? "")
    return registrar === undefined ? undefined : sectionOf(registrar)
  }

  /** Builds the first request for a name, if another node is known to hold the name. */
  #requestOf(pending: PendingUnregister): SingleRequest<ToEnd> | undefined {
    const { authority, directory, node } = this.#core.parts
    // With an external store, names are not batched, since each end may take a different time.
    if (authority !== undefined || isDeadlocked(pending)) return undefined
    const location = directory.find(pending.sworm, pending.name)
    if (location?.name !== pending.name || location.section === node.section) return undefined
    pending.firstHolder = location.section
    return { node: nodeOf(location.section), body: pending, timeoutMs: ASK_TIMEOUT_MS }
  }

  #requestEndAt(section: SectionId, pending: PendingUnregister): Effect.Effect<WritePosition | typeof AGAIN> {
    const { authority, node, nowMs } = this.#core.parts
    const onResponse = (response: HolderAnswer) => this.#onResponse(pending, section, response)
    if (section === node.section) return Effect.flatMapEager(this.#parts.ends.endIfHeld(pending), onResponse)
    // The request gets a long timeout, since the holder waits for sends and finalizers. A retry would find the name
    // gone, and only on gossip does a tombstone prove the outcome.
    const timeoutMs = Math.max(0, pending.untilMs! - nowMs()) + ASK_TIMEOUT_MS
    const hasProof = (): boolean => authority === undefined && this.#findTombstone(pending) !== undefined
    const request = Effect.exit(askWhileAlive(this.#core, section, Method.unregister, pending, timeoutMs, hasProof))
    return Effect.flatMap(request, (exit) => onResponse(holderResponseOf(exit)))
  }

  #onResponse(
    pending: PendingUnregister,
    section: SectionId,
    response: HolderAnswer
  ): Effect.Effect<WritePosition | typeof AGAIN> {
    if (response === "perhaps" || typeof response === "number") pending.mayHaveEnded = true
    pending.isStored = typeof response === "number" && hasLife(pending) &&
      this.#parts.lives.areTransactionalOn(pending.sworm, section)
    if (typeof response === "number") return Exit.succeed({ section, version: response })
    if (!Array.isArray(response) || pending.mayHaveEnded) return again
    // The holder has other registrations than this node knew of, so those registrations are ended instead.
    pending.registrations = response
    return this.#requestEndAt(section, pending)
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
  return process?.isAtomic === true && process.waits.chainOn(fiber!) !== undefined ? process : undefined
}

/**
 * Whether the process has a pending send that the waiting handler is handling, or that is queued behind that handler.
 */
const isDeadlocked = (pending: PendingUnregister): boolean =>
  pending.caller !== undefined && !pending.mayHaveEnded &&
  [pending.caller.currentEnvelope, ...pending.caller.queued].some((envelope) => isDeliveryFrom(envelope, pending))

const holderResponseOf = (exit: Exit.Exit<HolderAnswer, NoAnswer>): HolderAnswer =>
  exit._tag === "Failure" ? "perhaps" : exit.value

const operationOf = ({ name }: PendingUnregister): string => `unregister "${name}"`

const unavailable = (pending: PendingUnregister, detail: string): Unavailable =>
  new Unavailable({ operation: operationOf(pending), detail })
