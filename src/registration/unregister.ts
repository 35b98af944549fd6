/**
 * Ends registrations (PROTOCOL R2, H2, H26): the holder writes a tombstone in place of its claim, and closes the process.
 */
import { Deferred, Effect, Exit } from "effect"
import { type Claim, type EndReason, union } from "../protocol/rules/claims.ts"
import { lapseOf, nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { hasLife } from "../protocol/rules/lives.ts"
import { nameKey } from "../protocol/wire/wire.ts"
import { NotRegistered, Unavailable } from "../SwormError.ts"
import {
  AGAIN,
  again,
  ASK_TIMEOUT_MS,
  CHANGE_TIMEOUT_MS,
  retrying,
  retryingUntilKept,
  type WritePosition
} from "../node/attempts.ts"
import type { Authority } from "../backend/backend.ts"
import type { Core } from "../node/core.ts"
import { whyTypeIsMissing } from "../placement/missingTypes.ts"
import { registrarOf } from "./registrarOf.ts"
import { sectionOf } from "../backend/views.ts"
import type { Changes } from "./changes.ts"
import type { Lookups } from "./lookups.ts"
import { beginEachAsked, type Grouping, type Responded, type Single } from "../requests/grouped.ts"
import type { NoAnswer } from "../requests/requests.ts"
import { Method } from "../requests/table.ts"
import type { HolderAnswer, ToEnd } from "../requests/messages/registration.ts"
import type { EndedName, StoredEnds } from "../durableNames/storedEnds.ts"
import { isDone } from "../util/done.ts"
import { countProcess } from "../util/effectInternals.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { STORED } from "../process/storage.ts"
import type { ExpiredLease } from "./leases.ts"
import type { Waking } from "../durableNames/waking.ts"
import type { Lives } from "../durableNames/lives.ts"
import type { DurableParts } from "../durableNames/parts.ts"

export type UnregisterOutcome = Exit.Exit<void, NotRegistered | Unavailable>

/** An end in progress. */
interface Ending {
  readonly sworm: string
  readonly name: string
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
  alone: Method.unregister,
  together: Method.unregisterAll,
  bytes: () => 0
}

/** How long the end of a name waits for its process to close. */
export const CLOSE_MS = 2000

const HAS_SENDS =
  "it has pending sends, or senders that are not done with it, and stays registered. Repeat this when their " +
  "other ends are back, or drop them by reset with dropState"

const NOT_CONFIRMED = "its node or the store has not confirmed the end, so it may go on. Repeat this when both are back"

/** The claim that a tombstone is limited to. */
export interface EndedClaim {
  readonly claim: Claim | undefined
  /** Whether a transaction has ended its life. */
  readonly isStored: boolean
}

export class Ends {
  readonly #core: Core
  readonly #stored: StoredEnds
  readonly #lookups: Lookups
  readonly #changes: Changes
  readonly #waking: Waking
  readonly #lives: Lives

  constructor(
    core: Core,
    lookups: Lookups,
    changes: Changes,
    { lives, storedEnds, waking }: Pick<DurableParts, "lives" | "storedEnds" | "waking">
  ) {
    this.#lives = lives
    this.#waking = waking
    this.#core = core
    this.#stored = storedEnds
    this.#lookups = lookups
    this.#changes = changes
    const { requests, sections } = core.parts
    requests.answer(Method.unregister, (one) => this.#endIfHeld(one))
    requests.answer(
      Method.unregisterAll,
      (all) => Effect.forEach(all, (one) => this.#endIfHeld(one), { concurrency: "unbounded" })
    )
    requests.answer(
      Method.ended,
      ({ name, section, version }) => Effect.ignore(sections.have(section, version, `unregister "${name}"`))
    )
  }

  unregister(sworm: string, name: string): Effect.Effect<void, NotRegistered | Unavailable> {
    return Effect.suspend(() => {
      const ending = this.#want(sworm, name)
      return Effect.flatMapEager(
        this.#begin(ending),
        (written) => Effect.flatMapEager(this.#notifyRegistrars([[name, written]]), () => this.#kept(sworm, [ending]))
      )
    })
  }

  /** Waits until the ends are durable, if the names of the sworm are. */
  #kept(sworm: string, endings: ReadonlyArray<Ending>): Effect.Effect<void, Unavailable> {
    // without a registration it was an alias
    const ended = endings.flatMap(({ isStored, name, registrations }): ReadonlyArray<EndedName> =>
      registrations.length === 0 || isStored === true ? [] : [[name, registrations]]
    )
    return (ended.length === 0 ? undefined : this.#stored.kept(sworm, ended)) ?? Exit.void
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
      yield* this.#notifyRegistrars(
        exits.flatMap((exit, at) => exit._tag === "Success" ? [[names[at]!, exit.value] as const] : [])
      )
      const kept = yield* Effect.exit(this.#kept(sworm, endings.filter((_, at) => exits[at]!._tag === "Success")))
      return exits.map((exit) => exit._tag === "Success" ? kept : Exit.asVoid(exit))
    })
  }

  /**
   * Ends exactly the registrations that this node knows. Otherwise a repeated request, whose first response was lost,
   * would end what somebody else has registered since.
   */
  #want(sworm: string, name: string): Ending {
    const registrations = this.#core.parts.directory.slot(sworm, name)?.top?.claim.registrations ?? []
    return { sworm, name, registrations, mayHaveEnded: false }
  }

  /** `responded`: the first response, if it came with those of other names. */
  #begin(
    ending: Ending,
    responded?: Responded<ToEnd, HolderAnswer>
  ): Effect.Effect<WritePosition, NotRegistered | Unavailable> {
    let first = responded
    const attempt = (): Effect.Effect<WritePosition | typeof AGAIN, NotRegistered | Unavailable> => {
      if (first === undefined) return this.#attempt(ending)
      const { response } = first
      first = undefined
      return this.#answered(ending, ending.firstAsked!, answerOf(response))
    }
    const why = (): string | undefined => {
      const { name, sworm } = ending
      if (this.#lacksHost(sworm)) return `no node that hosts "${sworm}" is there to store the end`
      const claim = this.#core.parts.directory.view(sworm, name).claims[0]?.claim
      return claim?.extras?.hasSends === true ? HAS_SENDS : hasLife(claim) ? NOT_CONFIRMED : undefined
    }
    // each request has a timeout of its own
    return retryingUntilKept(this.#core, operationOf(ending), CHANGE_TIMEOUT_MS, attempt, () => true, why)
  }

  /** A durable name that ends without a host would come back from its record. A strict backend keeps the end itself. */
  #lacksHost(sworm: string): boolean {
    return this.#core.parts.authority === undefined && this.#waking.lacksHost(sworm)
  }

  #attempt(ending: Ending): Effect.Effect<WritePosition | typeof AGAIN, NotRegistered | Unavailable> {
    if (this.#lacksHost(ending.sworm)) return again
    const at = ending.mayHaveEnded ? undefined : this.#core.parts.directory.find(ending.sworm, ending.name)
    return at?.name === ending.name ? this.#endAt(at.section, ending) : this.#search(ending)
  }

  /** Locates the holder if this node is not sure of it. */
  readonly #search = Effect.fnUntraced({ self: this }, function* (
    this: Ends,
    ending: Ending
  ): Effect.fn.Return<WritePosition | typeof AGAIN, NotRegistered | Unavailable> {
    const { mayHaveEnded, name, sworm } = ending
    const { authority, directory } = this.#core.parts
    const written = mayHaveEnded ? this.#endedAt(ending) : undefined
    // two concurrent calls may both have ended it: an external store can't tell which one did
    if (written !== undefined && authority !== undefined) return yield* Effect.fail(unknownEnd(ending))
    if (written !== undefined && !hasLife(ending)) return written
    const at = directory.find(sworm, name) ?? (yield* this.#lookups.locate(sworm, name))
    // the life may have ended long before this call, and the next one have begun behind a split
    if (written !== undefined) {
      return at === undefined ? written : at === "moving" ? AGAIN : yield* Effect.fail(livesAgain(ending))
    }
    if (at === undefined) {
      if (this.#core.names.isReturning(sworm, name)) return AGAIN
      // a life can end without a tombstone
      if (mayHaveEnded && (authority !== undefined || hasLife(ending))) return yield* Effect.fail(unknownEnd(ending))
      if (authority === undefined) return yield* Effect.fail(new NotRegistered({ sworm, name }))
      // this node's view may be outdated
      if ((yield* authority.registered(sworm, name)) !== undefined) return AGAIN
      return yield* Effect.fail(new NotRegistered({ sworm, name }))
    }
    // removes an alias; the process and its other names stay
    if (at !== "moving" && at.name !== name) {
      return yield* this.#changes.changed(sworm, at.name, { _tag: "Unalias", alias: name })
    }
    const section = at === "moving" ? this.#standInFor(sworm, name) : at.section
    return section === undefined ? AGAIN : yield* this.#endAt(section, ending)
  })

  /** Ends a registration whose lease has expired. */
  expire(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    const { authority } = this.#core.parts
    if (authority === undefined) return this.#expire(sworm, name, lease)
    // a node that is cut off from a strict backend may be missing renewals, and keeps the state for the next owner
    return Effect.flatMap(
      Effect.isSuccess(authority.registered(sworm, name)),
      (isReached) => isReached && lease.isExpired() ? this.#expire(sworm, name, lease) : Effect.void
    )
  }

  #expire(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    return Effect.suspend(() => {
      if (this.#core.operations.isUnderWay(sworm, name) || this.#held(sworm, name).length === 0) return Effect.void
      const process = this.#core.parts.processes.get(sworm, name)
      // the process waits for its sends already, and an expired lease is looked at again
      if (process?.isDraining === true) return Effect.void
      const settled = this.#settleSends(sworm, name)
      if (settled === undefined) return this.#lapse(sworm, name, lease)
      // goes on at once: a call before the next look could make new sends
      const goOn = () => process !== undefined && lease.isExpired() ? this.#expire(sworm, name, lease) : Effect.void
      return Effect.flatMap(settled, goOn)
    })
  }

  /** A cached process commits its end first. Its lease starts over if another copy has written, or the store is away. */
  #lapse(sworm: string, name: string, lease: ExpiredLease): Effect.Effect<void> {
    const { names, operations, parts: { nowMs, processes } } = this.#core
    const process = processes.get(sworm, name)
    const own = names.entry(sworm, name)?.claim
    const isStored = process?.snapshots?.storage.hasLife(process) === true
    const end = () =>
      this.#end(sworm, name, "LeaseExpired", { claim: names.entry(sworm, name)?.claim ?? own, isStored })
    // the process goes on serving, and a turn may get its commit in first
    const isDue = (): boolean => lease.isExpired() && this.#settleSends(sworm, name) === undefined
    const committed = process?.snapshots?.storage.commitEnd(process, isDue)
    if (committed === undefined) return Effect.asVoid(this.#endClosed(sworm, name, end))
    if (nowMs() - process!.snapshots!.row.otherChangedMs < lease.leaseMs) return Effect.void
    const ended = () =>
      Effect.flatMap(
        committed,
        (outcome) =>
          outcome === STORED && processes.get(sworm, name) === process
            ? Effect.asVoid(Effect.flatMapEager(this.#closeFirst(process), end))
            : Effect.sync(lease.startOver)
      )
    return operations.run(sworm, name, ended) ?? Effect.void
  }

  /** Ends a process of this node whose registration has ended elsewhere. Other claims may be of the next registration. */
  endHere(sworm: string, name: string): Effect.Effect<void> {
    return Effect.suspend(() => {
      const own = this.#core.names.entry(sworm, name)?.claim
      return own === undefined || this.#core.operations.isUnderWay(sworm, name)
        ? Effect.void
        : Effect.asVoid(this.#endAccepted(sworm, name, { claim: own, isStored: hasLife(own) }))
    })
  }

  /** Writes a tombstone for all known registrations of a name that has ended for good (H26), or for those of one claim. */
  writeTombstone(sworm: string, name: string, reason: EndReason, ended?: EndedClaim): number {
    const { authority, directory } = this.#core.parts
    const [only, isStored] = [ended?.claim, ended?.isStored]
    const view = directory.view(sworm, name)
    const known = only?.registrations ?? union(...view.claims.map(({ claim }) => claim.registrations))
    const epoch = only === undefined ? view.highestEpoch : Math.max(view.endedEpoch, only.epoch)
    // without an external store, another copy may exist behind a partition, and its lease may have been renewed
    const isLapse = reason === "LeaseExpired" && authority === undefined && isStored !== true
    const registrations = isLapse ? known.map(lapseOf) : known
    return this.#core.names.apply(sworm, name, { _tag: "End", registrations, epoch, reason, isStored })
  }

  /** Waits, for a limited time, until a tombstone of this node has freed its name for all nodes. */
  published(name: string, version: number): Effect.Effect<void> {
    const { node: { section }, sections } = this.#core.parts
    const stored = Effect.ignore(sections.stored(version, `end "${name}"`))
    return briefly(Effect.andThen(stored, () => this.#notifyRegistrars([[name, { section, version }]])))
  }

  /** Waits, for a limited time, until the tombstone of an adopted name is replicated, and its registrar has it. */
  published(name: string, version: number): Effect.Effect<void> {
    const { node: { section }, sections } = this.#core.parts
    const stored = sections.stored(version, `unregister "${name}"`)
    return Effect.ignore(Effect.flatMap(stored, () => this.#notifyRegistrars([[name, { section, version }]])))
  }

  // ---- requests

  /** The node that ends a name without a holder: its registrar, or for a life a host, which has the store. */
  #standInFor(sworm: string, name: string): SectionId | undefined {
    const { directory, members } = this.#core.parts
    const host = hasLife(directory.view(sworm, name).claims[0]?.claim) ? this.#waking.wakerOf(sworm, name) : undefined
    const registrar = members.member(host?.id ?? registrarOf(members, name) ?? "")
    return registrar === undefined ? undefined : sectionOf(registrar)
  }

  /** The first request for a name, if another node is known to hold it. */
  #requestOf(ending: Ending): Single<ToEnd> | undefined {
    const { authority, directory, node } = this.#core.parts
    // with an external store, each name may take its own time
    if (authority !== undefined) return undefined
    const at = directory.find(ending.sworm, ending.name)
    if (at?.name !== ending.name || at.section === node.section) return undefined
    ending.firstAsked = at.section
    return { node: nodeOf(at.section), body: ending, timeoutMs: ASK_TIMEOUT_MS }
  }

  #endAt(section: SectionId, ending: Ending): Effect.Effect<WritePosition | typeof AGAIN> {
    const { node, requests } = this.#core.parts
    return section === node.section
      ? Effect.flatMapEager(this.#endIfHeld(ending), (answer) => this.#answered(ending, section, answer))
      : Effect.flatMap(
        Effect.exit(requests.ask(nodeOf(section), Method.unregister, ending, ASK_TIMEOUT_MS)),
        (response) => this.#answered(ending, section, answerOf(response))
      )
  }

  #answered(ending: Ending, section: SectionId, answer: HolderAnswer): Effect.Effect<WritePosition | typeof AGAIN> {
    if (answer === "perhaps" || typeof answer === "number") ending.mayHaveEnded = true
    ending.isStored = typeof answer === "number" && hasLife(ending) && this.#lives.areKeptBy(ending.sworm, section)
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
      if (tombstone?.reason !== "Unregistered" || !tombstone.registrations.some((id) => registrations.includes(id))) {
        continue
      }
      return { section, version: sections.replica.versionOf(section, nameKey(sworm, name)) }
    }
    return undefined
  }

  /**
   * Waits until the registrars have the tombstones, if they can be reached, so that everybody can register the names
   * again. A registrar gets one request per holder, about its last tombstone: sections are replicated in order.
   */
  #notifyRegistrars(ended: ReadonlyArray<readonly [name: string, WritePosition]>): Effect.Effect<void> {
    const { members, node } = this.#core.parts
    const last = new Map<string, readonly [registrar: string, name: string, WritePosition]>()
    for (const [name, written] of ended) {
      const { section, version } = written
      const registrar = registrarOf(members, name)
      if (registrar === undefined || registrar === node.id || registrar === nodeOf(section)) continue
      const key = `${section} ${registrar}`
      if (version > (last.get(key)?.[2].version ?? 0)) last.set(key, [registrar, name, written])
    }
    if (last.size === 0) return Exit.void
    return Effect.forEach(
      last.values(),
      ([registrar, name, written]) => this.#notify(registrar, name, written),
      { concurrency: "unbounded", discard: true }
    )
  }

  /** Repeats the request if its connection breaks, since a registrar that is still alive goes on refusing the name. */
  #notify(registrar: string, name: string, { section, version }: WritePosition): Effect.Effect<void> {
    const { members, requests } = this.#core.parts
    const attempt = (): Effect.Effect<unknown> =>
      Effect.catch(
        requests.ask(registrar, Method.ended, { name, section, version }, ASK_TIMEOUT_MS),
        ({ reason }) => reason === "Unreachable" && members.member(registrar)?.status === "alive" ? again : Effect.void
      )
    return Effect.ignore(retrying(this.#core, `unregister "${name}"`, ASK_TIMEOUT_MS, attempt, () => true))
  }

  // ---- responses

  #endIfHeld({ name, registrations, sworm }: ToEnd): Effect.Effect<HolderAnswer> {
    const { operations, parts: { authority, directory, processes } } = this.#core
    if (operations.isUnderWay(sworm, name) || this.#lacksHost(sworm)) return Exit.succeed(null)
    // without its lease this node may not know of a later copy, whose sends the end would drop
    if (authority?.holds() === false && processes.hosted(sworm)?.names === "durable") return Exit.succeed(null)
    const held = this.#held(sworm, name)
    if (!held.some((id) => registrations.includes(id))) return Exit.succeed(held.length === 0 ? null : held)
    const settled = this.#settleSends(sworm, name)
    if (settled !== undefined) {
      return Effect.flatMap(settled, (is) => is ? this.#endIfHeld({ sworm, name, registrations }) : Exit.succeed(null))
    }
    if (authority !== undefined && directory.isStored(sworm) && processes.get(sworm, name) === undefined) {
      return this.#endOwned(authority, { sworm, name, registrations })
    }
    const life = this.#lifeOf(sworm, name)
    return life === undefined
      ? this.#endAccepted(sworm, name)
      : this.#locked(sworm, name, () => this.#endLife(sworm, name, life))
  }

  /** Runs an end under the name's lock. It goes on if its caller leaves: the tombstone must follow the transaction. */
  #locked(sworm: string, name: string, end: () => Effect.Effect<HolderAnswer>): Effect.Effect<HolderAnswer> {
    const answer = Deferred.makeUnsafe<HolderAnswer>()
    const ended = this.#core.operations.run(sworm, name, end) ?? Exit.succeed(null)
    this.#core.parts.fork(Effect.onExit(ended, (exit) => Deferred.succeed(answer, answerOf(exit))))
    return Deferred.await(answer)
  }

  #lifeOf(sworm: string, name: string): Claim | undefined {
    const { names, parts: { directory } } = this.#core
    if (!directory.isStored(sworm)) return undefined
    const claim = names.entry(sworm, name)?.claim ?? directory.view(sworm, name).claims[0]?.claim
    return this.#lives.has(sworm, claim) ? claim : undefined
  }

  /**
   * Ends a life in the store, and then here. Its messages wait meanwhile, and are handled if that fails. If the life was over
   * already, this copy goes, and the caller looks for the present one.
   */
  readonly #endLife = Effect.fnUntraced({ self: this }, function* (
    this: Ends,
    sworm: string,
    name: string,
    claim: Claim
  ): Effect.fn.Return<HolderAnswer> {
    const process = this.#core.parts.processes.get(sworm, name)
    const isHeldBack = process?.isServing === true && !process.isDraining
    if (isHeldBack) process.freezeNow()
    const isForced = process === undefined && this.#mayForce(sworm, claim)
    const ending = yield* Effect.orElseSucceed(
      this.#lives.end({ sworm, name }, claim, isForced),
      () => "perhaps" as const
    )
    if (ending === "perhaps" || ending === "bound") {
      if (isHeldBack && process.isFrozen) process.serve(process.epoch)
      process?.snapshots?.commitAgain()
      return ending === "bound" ? null : ending
    }
    yield* this.#closeFirst(process)
    const version = yield* this.#end(sworm, name, "Unregistered", { claim, isStored: true })
    return ending === "over" ? null : yield* this.#accepted(version)
  })

  /** Returns whether the sends and senders of a name are settled by now; `undefined` if it has none, or nobody could. */
  #settleSends(sworm: string, name: string): Effect.Effect<boolean> | undefined {
    const { directory, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    if (process !== undefined) return process.settleSends()
    const claim = directory.view(sworm, name).claims[0]?.claim
    return claim?.extras?.hasSends !== true || this.#mayForce(sworm, claim) ? undefined : Exit.succeed(false)
  }

  /** Only the record of a name reports an end by force, and lets its senders know that an outcome is unknown. */
  #mayForce(sworm: string, { spec }: Claim): boolean {
    const { hosts, parts: { directory } } = this.#core
    return directory.isStored(sworm) && whyTypeIsMissing(hosts, sworm, spec?.type) !== undefined
  }

  /**
   * Ends a name that no node runs, as its owner in a strict backend. A name that was woken to be ended is being started at the
   * same time, and a tombstone that races with that start would have an unknown outcome.
   */
  #endOwned(authority: Authority, { name, registrations, sworm }: ToEnd): Effect.Effect<HolderAnswer> {
    const { names } = this.#core
    let isBegun = false
    const end = Effect.suspend(() => {
      // the watch has caught up by now: the last holder may have set the mark of sends since this node looked
      isBegun = this.#held(sworm, name).some((id) => registrations.includes(id)) &&
        this.#settleSends(sworm, name) === undefined
      if (!isBegun) return Exit.succeed(null)
      const life = this.#lifeOf(sworm, name)
      return life === undefined ? this.#endAccepted(sworm, name) : this.#endLife(sworm, name, life)
    })
    const owned = () =>
      Effect.orElseSucceed(
        authority.owning(sworm, name, names.nextEpoch(sworm, name), end),
        (): HolderAnswer => isBegun ? "perhaps" : null
      )
    return this.#locked(sworm, name, owned)
  }

  /**
   * Registrations that this node may end: its own, and as their registrar those of dead holders. A node that takes these
   * over finds the tombstone (R3).
   */
  #held(sworm: string, name: string): ReadonlyArray<string> {
    const own = this.#core.names.entry(sworm, name)?.claim
    if (own !== undefined) return own.registrations
    const { directory, members } = this.#core.parts
    const { claims } = directory.view(sworm, name)
    const isOrphan = claims.every(({ claim, section }) => claim.mode === "released" || members.isGone(section))
    return isOrphan ? union(...claims.map(({ claim }) => claim.registrations)) : []
  }

  #end(sworm: string, name: string, reason: EndReason, only?: EndedClaim): Effect.Effect<number> {
    const core = this.#core
    countProcess()
    const process = core.parts.processes.get(sworm, name)
    if (process !== undefined) core.closings.mark(process)
    const version = this.writeTombstone(sworm, name, reason, only)
    core.launcher.letGo(sworm, name, process)
    // `#endClosed` may have closed it already
    const closed = process === undefined || process.status === "closed"
      ? Exit.void
      : core.closings.close(process, "Unregistered")
    // once its stored state is removed, no restart brings that back and no copy behind a partition can write
    const removed = Effect.flatMapEager(closed, () => core.closings.released(sworm, name))
    return Effect.flatMapEager(briefly(removed), () => Exit.succeed(version))
  }

  /** Ends the name, and waits until an external store has accepted that. */
  #endAccepted(sworm: string, name: string, only?: EndedClaim): Effect.Effect<HolderAnswer> {
    return this.#endClosed(
      sworm,
      name,
      () => Effect.flatMapEager(this.#end(sworm, name, "Unregistered", only), (version) => this.#accepted(version))
    )
  }

  #accepted(version: number): Effect.Effect<HolderAnswer> {
    return Effect.mapEager(this.#core.accepted(version), (is) => is ? version : "perhaps")
  }

  /** Runs `end` after `#closeFirst`, which needs the name's lock. */
  #endClosed<A>(sworm: string, name: string, end: () => Effect.Effect<A>): Effect.Effect<A | null> {
    const { operations, parts: { authority, processes } } = this.#core
    const process = processes.get(sworm, name)
    if (authority === undefined || process === undefined) return end()
    const closeFirst = () => Effect.flatMap(this.#closeFirst(process), end)
    return Effect.suspend(() => operations.run(sworm, name, closeFirst) ?? Exit.succeed(null))
  }

  /** With an external store, closes the process before its tombstone: the next copy may start as soon as the name is free. */
  #closeFirst(process: LocalProcess | undefined): Effect.Effect<void> {
    const { closings, parts: { authority } } = this.#core
    return authority === undefined || process === undefined
      ? Exit.void
      : briefly(closings.close(process, "Unregistered"))
  }
}

/** Waits for a close, but not for longer than a caller would: the next registration of the name waits for the rest. */
const briefly = (closed: Effect.Effect<void>): Effect.Effect<void> =>
  isDone(closed) ? closed : Effect.timeoutOrElse(closed, { duration: CLOSE_MS, orElse: () => Effect.void })

const answerOf = (response: Exit.Exit<HolderAnswer, NoAnswer>): HolderAnswer =>
  response._tag === "Failure" ? "perhaps" : response.value

const operationOf = ({ name }: Ending): string => `unregister "${name}"`

const unknownEnd = (ending: Ending): Unavailable =>
  new Unavailable({
    operation: operationOf(ending),
    detail: "it has ended, but the answer was lost: nobody knows whether this call ended it"
  })

const livesAgain = (ending: Ending): Unavailable =>
  new Unavailable({
    operation: operationOf(ending),
    detail:
      "the process that this node knew has ended, but the name is registered again. Repeat this to end that one, too"
  })
