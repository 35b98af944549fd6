/** The caller's side of `unregister` (PROTOCOL R2, H2): asks the holder (`ends.ts`) until there is an outcome. */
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
interface Ending {
  readonly sworm: string
  readonly name: string
  /** The process whose handler waits for this end, if any. */
  readonly caller: CallingProcess | undefined
  /** The time after which the holder gets no further request. `#begin` sets it. */
  untilMs?: number
  /** Registrations to end. */
  registrations: ReadonlyArray<string>
  /** Set if a holder was asked and may have ended them: then a tombstone proves it. */
  mayHaveEnded: boolean
  /** Set if the holder has stored the end before its answer, as it does for a life. */
  isStored?: boolean
  /** The holder to which the first request was sent, if that was in a batch. */
  firstAsked?: SectionId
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
      const ending = this.#want(sworm, name)
      const finish = (written: WritePosition) =>
        Effect.flatMapEager(notifyRegistrars(this.#core, [[name, written]]), () => this.#awaitDurable(sworm, [ending]))
      return Effect.flatMapEager(this.#begin(ending), finish)
    })
  }

  /** Waits until the ends are durable, if the names of the sworm are. */
  #awaitDurable(sworm: string, endings: ReadonlyArray<Ending>): Effect.Effect<void, Unavailable> {
    // without a registration it was an alias
    const ended = endings.flatMap(({ isStored, name, registrations }): ReadonlyArray<EndedName> =>
      registrations.length === 0 || isStored === true ? [] : [[name, registrations]]
    )
    return (ended.length === 0 ? undefined : this.#parts.storedEnds.awaitDurable(sworm, ended)) ?? Exit.void
  }

  /** Ends a list of names. The first requests to each holder are sent as one. */
  unregisterAll(sworm: string, names: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<UnregisterOutcome>> {
    return Effect.gen({ self: this }, function* () {
      const endings = names.map((name) => this.#want(sworm, name))
      const exits = yield* beginEachAsked(
        this.#core.parts.requests,
        grouping,
        endings,
        (ending) => this.#requestOf(ending),
        (ending, responded) => this.#begin(ending, responded)
      )
      const ended = exits.flatMap((exit, at) => exit._tag === "Success" ? [[names[at]!, exit.value] as const] : [])
      yield* notifyRegistrars(this.#core, ended)
      const durableExit = yield* Effect.exit(
        this.#awaitDurable(sworm, endings.filter((_, at) => exits[at]!._tag === "Success"))
      )
      return exits.map((exit) => exit._tag === "Success" ? durableExit : Exit.asVoid(exit))
    })
  }

  /**
   * Ends exactly the registrations that this node knows. Otherwise a repeated request, whose first response was lost,
   * would end what somebody else has registered since.
   */
  #want(sworm: string, name: string): Ending {
    const registrations = this.#core.parts.directory.slot(sworm, name)?.top?.claim.registrations ?? []
    return { sworm, name, caller: waitingProcess(), registrations, mayHaveEnded: false }
  }

  /**
   * Asks the holder for `CHANGE_TIMEOUT_MS`, and then still waits for the answer to the last request, because the holder goes on
   * without its caller. `responded`: the first response, if it came with those of other names.
   */
  #begin(ending: Ending, responded?: Responded<ToEnd, HolderAnswer>): Effect.Effect<WritePosition, EndError> {
    const { nowMs } = this.#core.parts
    const untilMs = ending.untilMs = nowMs() + CHANGE_TIMEOUT_MS
    let first = responded
    const attempt = (): Effect.Effect<WritePosition | typeof AGAIN, EndError> => {
      if (first === undefined) {
        if (this.#waitsForOwnTurn(ending)) return Exit.fail(unavailable(ending, WAITS_FOR_OWN_TURN))
        if (isDeadlocked(ending)) return Exit.fail(unavailable(ending, WAITS_FOR_CALLER))
        return nowMs() < untilMs ? this.#attempt(ending) : Exit.fail(unavailable(ending, this.#whyNotEnded(ending)))
      }
      const { response } = first
      first = undefined
      return this.#answered(ending, ending.firstAsked!, answerOf(response))
    }
    const limitMs = CHANGE_TIMEOUT_MS + ASK_TIMEOUT_MS
    // each request has a timeout of its own
    return this.#parts.changes.refuseOwn(ending.sworm, ending.name, operationOf(ending), true) ??
      retryingUntilReplicated(this.#core, operationOf(ending), limitMs, attempt, () => true, () => NOT_CONFIRMED)
  }

  /** Whether a handler unregisters its own process, whose deletion can't interrupt that handler because it waits for sends. */
  #waitsForOwnTurn({ caller, name, sworm }: Ending): boolean {
    const process = caller && this.#core.parts.processes.get(sworm, name)
    return process !== undefined && process === caller && process.owner.sends?.isBound(process) === true
  }

  /** Explains a failure while no request is under way. The name is known to stay only if the holder has refused every request. */
  #whyNotEnded({ mayHaveEnded, name, sworm }: Ending): string {
    if (this.#parts.ends.lacksHost(sworm)) return `no node that hosts "${sworm}" is available to store the deletion`
    const claim = this.#core.parts.directory.view(sworm, name).claims[0]?.claim
    return claim?.extras?.hasSends === true && !mayHaveEnded ? HAS_SENDS : NOT_CONFIRMED
  }

  #attempt(ending: Ending): Effect.Effect<WritePosition | typeof AGAIN, EndError> {
    if (this.#parts.ends.lacksHost(ending.sworm)) return again
    const at = ending.mayHaveEnded ? undefined : this.#core.parts.directory.find(ending.sworm, ending.name)
    return at?.name === ending.name ? this.#endAt(at.section, ending) : this.#search(ending)
  }

  /** Locates the holder if this node is not sure of it. */
  readonly #search = Effect.fnUntraced({ self: this }, function* (
    this: Unregistering,
    ending: Ending
  ): Effect.fn.Return<WritePosition | typeof AGAIN, EndError> {
    const { mayHaveEnded, name, sworm } = ending
    const { authority, directory } = this.#core.parts
    const written = mayHaveEnded ? this.#endedAt(ending) : undefined
    // two concurrent calls may both have ended it: an external store can't tell which one did
    if (written !== undefined && authority !== undefined) return yield* unavailable(ending, UNKNOWN_END)
    if (written !== undefined && !hasLife(ending)) return written
    const { lookups } = this.#parts
    const located = directory.find(sworm, name) ?? (yield* lookups.locate(sworm, name))
    // A process can be deleted before it has started, but only its holder can remove an alias.
    const isWakingAlias = located === "moving" && directory.bestWithAlias(sworm, name) !== undefined
    const at = isWakingAlias ? yield* lookups.holderOf(sworm, name) : located
    // the life may have ended long before this call, and the next one have begun behind a split
    if (written !== undefined) {
      return at === undefined ? written : at === "moving" ? AGAIN : yield* unavailable(ending, LIVES_AGAIN)
    }
    if (at === undefined) {
      if (this.#core.names.isReturning(sworm, name)) return AGAIN
      // a life can end without a tombstone
      const isUnknown = mayHaveEnded && (authority !== undefined || hasLife(ending))
      if (isUnknown && directory.failure(sworm, name) === undefined) return yield* unavailable(ending, UNKNOWN_END)
      // this node's view may be outdated
      if (authority !== undefined && (yield* authority.registered(sworm, name)) !== undefined) return AGAIN
      return yield* this.#endFailed(sworm, name)
    }
    // removes an alias; the process and its other names stay
    if (at !== "moving" && at.name !== name) {
      return yield* this.#parts.changes.changed(sworm, at.name, { _tag: "Unalias", alias: name })
    }
    const section = at === "moving" ? this.#standInFor(sworm, name) : at.section
    return section === undefined ? AGAIN : yield* this.#endAt(section, ending)
  })

  /**
   * Ends a name that is not registered, if its process has failed permanently. The tombstone is above the epoch of the failure, so that
   * every node regards the record as outdated, and its node drops it.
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

  /** The node that ends a name without a holder: its registrar, or for a life a host, which has the store. */
  #standInFor(sworm: string, name: string): SectionId | undefined {
    const { directory, members } = this.#core.parts
    const host = hasLife(directory.view(sworm, name).claims[0]?.claim)
      ? this.#parts.waking.wakerOf(sworm, name)
      : undefined
    const registrar = members.member(host?.id ?? registrarOf(members, name) ?? "")
    return registrar === undefined ? undefined : sectionOf(registrar)
  }

  /** The first request for a name, if another node is known to hold it. */
  #requestOf(ending: Ending): SingleRequest<ToEnd> | undefined {
    const { authority, directory, node } = this.#core.parts
    // with an external store, each name may take its own time
    if (authority !== undefined || isDeadlocked(ending)) return undefined
    const at = directory.find(ending.sworm, ending.name)
    if (at?.name !== ending.name || at.section === node.section) return undefined
    ending.firstAsked = at.section
    return { node: nodeOf(at.section), body: ending, timeoutMs: ASK_TIMEOUT_MS }
  }

  #endAt(section: SectionId, ending: Ending): Effect.Effect<WritePosition | typeof AGAIN> {
    const { authority, node, nowMs } = this.#core.parts
    const answered = (answer: HolderAnswer) => this.#answered(ending, section, answer)
    if (section === node.section) return Effect.flatMapEager(this.#parts.ends.endIfHeld(ending), answered)
    // The holder waits for sends and finalizers. A retry would find the name gone, and only on gossip does a tombstone prove the outcome.
    const timeoutMs = Math.max(0, ending.untilMs! - nowMs()) + ASK_TIMEOUT_MS
    const hasProof = (): boolean => authority === undefined && this.#endedAt(ending) !== undefined
    const asked = Effect.exit(askWhileAlive(this.#core, section, Method.unregister, ending, timeoutMs, hasProof))
    return Effect.flatMap(asked, (response) => answered(answerOf(response)))
  }

  #answered(ending: Ending, section: SectionId, answer: HolderAnswer): Effect.Effect<WritePosition | typeof AGAIN> {
    if (answer === "perhaps" || typeof answer === "number") ending.mayHaveEnded = true
    ending.isStored = typeof answer === "number" && hasLife(ending) &&
      this.#parts.lives.areTransactionalOn(ending.sworm, section)
    if (typeof answer === "number") return Exit.succeed({ section, version: answer })
    if (!Array.isArray(answer) || ending.mayHaveEnded) return again
    // the holder has other registrations than this node knew: ends those
    ending.registrations = answer
    return this.#endAt(section, ending)
  }

  /** Finds the tombstone of these registrations. */
  #endedAt({ name, registrations, sworm }: Ending): WritePosition | undefined {
    const { directory, sections } = this.#core.parts
    for (const [section, { tombstone }] of directory.slot(sworm, name)?.entries ?? []) {
      if (tombstone?.reason === "Unregistered" && tombstone.registrations.some((id) => registrations.includes(id))) {
        return { section, version: sections.replica.versionOf(section, nameKey(sworm, name)) }
      }
    }
    return undefined
  }
}

/** Returns the process whose handler runs on the current fiber. A handler need not wait for a fiber that it has forked. */
const waitingProcess = (): CallingProcess | undefined => {
  const fiber = Fiber.getCurrent()
  const process = fiber?.getRef(CurrentProcess)
  return process?.isAtomic === true && process.waits.chainOn(fiber!) !== undefined ? process : undefined
}

/** Whether the process has a pending send that the waiting handler is handling, or that is queued behind that handler. */
const isDeadlocked = (ending: Ending): boolean =>
  ending.caller !== undefined && !ending.mayHaveEnded &&
  [ending.caller.atHand, ...ending.caller.queued].some((envelope) => isDeliveryFrom(envelope, ending))

const answerOf = (response: Exit.Exit<HolderAnswer, NoAnswer>): HolderAnswer =>
  response._tag === "Failure" ? "perhaps" : response.value

const operationOf = ({ name }: Ending): string => `unregister "${name}"`

const unavailable = (ending: Ending, detail: string): Unavailable =>
  new Unavailable({ operation: operationOf(ending), detail })
