/**
 * Wakes durable names that no node has in its registry: after a restart of the whole cluster, or because they left memory
 * while they were idle. A node that hosts the sworm reads the record and writes its claim, released without a successor,
 * into its own section. From there it is a failover: the home of the name starts the process from its stored state.
 *
 * On a strict backend the node owns the name before it trusts the record: there the epoch of a start is above all earlier ones,
 * so the store would not refuse a copy that began from an outdated record. Each change of the owner takes a transaction, so the
 * node that is to run the process does all this itself: it releases the claim to itself, and starts the process at once.
 *
 * A call of `ensure` needs the name whether or not it has a record. So if the caller is on the name's home, and the process has
 * a life, the node acquires the name during the look-up, which saves a round trip. Other calls must not write for an absent name.
 *
 * Faults:
 * - Several nodes wake a name at once: they write the same claim, and the home starts one process.
 * - The claim of a running process has not arrived here yet: its holder is asked first.
 * - The store does not answer, or its record does not decode: nobody knows whether the name exists. Callers wait,
 *   and get the reason if they time out.
 */
import { Cause, Deferred, Effect, Exit } from "effect"
import type { Claim } from "../../protocol/rules/claims.ts"
import { claimToWake, type DurableName, endOf } from "../../protocol/rules/durableNames.ts"
import { areEnded } from "../../protocol/rules/lives.ts"
import { hash32, rendezvous } from "../../protocol/rules/hash.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { ASK_TIMEOUT_MS, checkName } from "../../node/attempts.ts"
import type { Core } from "../../node/core.ts"
import type { Authority } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/views.ts"
import { Method } from "../../messaging/requests/table.ts"
import { keyOf } from "../../util/keyOf.ts"
import type { DurableNames } from "./durableNames.ts"
import type { Lives } from "./lives.ts"
import { UNREADABLE_RECORD } from "./storeAccess.ts"
import type { RowEnd } from "../../protocol/rules/rows.ts"
import type { Slot } from "../../node/directory/nameEntries.ts"
import type { Recall } from "../snapshots/recall.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import type { LookUp, StoredParts } from "../../model/rows/transactions.ts"
import { ReadAhead } from "../../util/readAhead.ts"
import { Port } from "../../util/port.ts"
import type { Host } from "../../node/placement/hosts.ts"

/**
 * What became of a name that was unknown here. `"absent"`: no process has it. `"coming"`: one exists, and its claim is about
 * to arrive. Otherwise the reason why nobody can tell; `isRefused` if the store is overloaded, and was not asked.
 */
export type Woken = "absent" | "coming" | { readonly trouble: string; readonly isRefused?: boolean | undefined }

const absent = Exit.succeed<Woken>("absent")
const coming = Exit.succeed<Woken>("coming")
const troubled = (trouble: string): Exit.Exit<Woken> => Exit.succeed({ trouble })

/** Waits for a wake that runs in the node's scope. A shutdown interrupts that wake, but must not interrupt its callers. */
const outcomeOf = (wake: Deferred.Deferred<Woken>): Effect.Effect<Woken> =>
  Effect.catchCause(
    Deferred.await(wake),
    (cause) => Cause.hasInterruptsOnly(cause) ? troubled("this node is shutting down") : Exit.failCause(cause)
  )

/** Limit of remembered names with unreadable records. Callers that still wait find theirs again. */
const MAX_UNREADABLE = 10_000

/** A stored name whose process still exists. */
export interface Sleeping {
  readonly name: string
  readonly record: DurableName
  readonly claim: Claim
}

/** What the store had of a name: a process, which is woken now, an end, or nothing. */
type Earlier = "woken" | RowEnd | undefined

interface LookedUp extends Pick<StoredParts, "row"> {
  /** The record under the name itself, which may have ended. */
  readonly record: DurableName | undefined
  /** On a strict backend, whether the name has had no owner since the look-up began. */
  readonly wasVacant: (() => boolean) | undefined
  /** The process with that name or alias. */
  readonly found: Sleeping | undefined
}

export class Waking {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #lives: Lives
  readonly #underWay = new Map<string, Deferred.Deferred<Woken>>()
  /** Sworms whose names are durable, as programs on this node have declared them. */
  readonly #declared = new Set<string>()
  /** Why the last look-up of a sworm's names failed. */
  readonly #troubles = new Map<string, string>()
  /** Names whose records can't be read, as their last look-up has found. */
  readonly #unreadable = new Set<string>()

  readonly #recall: Recall
  readonly #rows: RowStore | undefined
  /** Look-ups that have just begun. If one finds nothing, a registration is likely to follow, as that of `ensure`. */
  readonly #ahead: ReadAhead<Effect.Effect<LookedUp, string>>
  /** Starts the process of a name that this node has locked, owns, and has released to itself. */
  readonly starter: Port<(sworm: string, name: string) => Effect.Effect<unknown>> = new Port()

  constructor(core: Core, durable: DurableNames, lives: Lives, recall: Recall, rows: RowStore | undefined) {
    this.#rows = rows
    this.#recall = recall
    this.#ahead = new ReadAhead(core.parts.nowMs)
    this.#core = core
    this.#durable = durable
    this.#lives = lives
    const { authority, directory, processes, requests } = core.parts
    requests.answer(Method.wake, ({ name, sworm, timeoutMs }) => this.#wakeHere(sworm, name, timeoutMs))
    requests.answer(Method.wakeOwn, ({ name, sworm }) => {
      if (authority === undefined || !durable.storesNamesOf(sworm)) return this.#wakeHere(sworm, name)
      recall.readAhead(sworm, name, true)
      return this.#beginOwned(authority, sworm, name, core.parts.node.section)
    })
    // a life is in the store before its claim is written
    requests.answer(
      Method.claimed,
      ({ name, sworm }) =>
        Exit.succeed(directory.isClaimed(sworm, name) || processes.get(sworm, name)?.status === "starting")
    )
    requests.answer(Method.clock, () => Exit.succeed(core.parts.wallMs()))
    requests.answer(Method.letsSleep, () => Exit.succeed(authority?.letsSleep === true))
  }

  /** A program on this node uses a sworm with durable names. */
  declare(sworm: string): void {
    if (this.#core.parts.authority?.letsSleep !== false) this.#declared.add(sworm)
  }

  /** Whether the names of a sworm are known to be durable, and no node could store a change of them. */
  lacksHost(sworm: string): boolean {
    return this.#declared.has(sworm) && !this.#durable.storesNamesOf(sworm) &&
      this.#durable.storeHostsOf(sworm).length === 0
  }

  /** Drops what was read ahead of a name that has started or ended since. */
  nameChanged({ first, name, sworm }: Slot): void {
    this.#ahead.take(sworm, name)
    for (const alias of first?.extras?.aliases ?? []) this.#ahead.take(sworm, alias)
    if (first?.mode !== "released") this.#recall.ahead.take(sworm, name)
  }

  /** Why nobody can tell whether a name exists. */
  trouble(sworm: string, name: string): string | undefined {
    return this.#unreadable.has(keyOf(sworm, name)) ? UNREADABLE_RECORD : this.#troubles.get(sworm)
  }

  /** The host that looks a name up for all nodes. */
  wakerOf(sworm: string, name: string): Host | undefined {
    return rendezvous(hash32(name), this.#durable.storeHostsOf(sworm))
  }

  /** Whether this node is reading the record of a name for a caller, or waking its process. */
  isLookingUp(sworm: string, name: string): boolean {
    return this.#underWay.has(keyOf(sworm, name))
  }

  /**
   * Looks up a name that no node knows, and wakes it if it exists. `timeoutMs`: that of a call which may be refused. `ensures`: the
   * process type that the call registers if the name is absent.
   */
  wake(sworm: string, name: string, timeoutMs?: number, ensures?: string): Effect.Effect<Woken> {
    return Effect.suspend(() => {
      const { node, requests } = this.#core.parts
      const home = this.wakerOf(sworm, name)
      const woken = home === undefined
        ? this.#declared.has(sworm) ? troubled(`no node that hosts "${sworm}" is there`) : absent
        : home.id === node.id
        ? this.#wakeHere(sworm, name, timeoutMs, ensures)
        : Effect.catch(
          requests.ask(home.id, Method.wake, { sworm, name, timeoutMs }, ASK_TIMEOUT_MS),
          // the node is about to answer, or to be declared dead
          ({ detail }) => troubled(`"${home.id}" does not answer: ${detail}`)
        )
      return Effect.tap(woken, (result) => Effect.sync(() => this.#note(sworm, name, result)))
    })
  }

  #note(sworm: string, name: string, woken: Woken): void {
    if (typeof woken === "object" && woken.isRefused) return
    // an unreadable record says nothing about other names, nor do they about it
    if (typeof woken === "object" && woken.trouble === UNREADABLE_RECORD) {
      if (this.#unreadable.size >= MAX_UNREADABLE) this.#unreadable.clear()
      return void this.#unreadable.add(keyOf(sworm, name))
    }
    if (this.#unreadable.size > 0) this.#unreadable.delete(keyOf(sworm, name))
    if (typeof woken === "object") this.#troubles.set(sworm, woken.trouble)
    else if (this.#troubles.size > 0) this.#troubles.delete(sworm)
  }

  /** Callers that ask for the same name at once share one look-up. `hasWaited`: any that is under way has begun after the call. */
  #wakeHere(
    sworm: string,
    name: string,
    timeoutMs?: number,
    ensures?: string,
    hasWaited = false
  ): Effect.Effect<Woken> {
    if (this.#core.parts.directory.isClaimed(sworm, name)) return coming
    if (!this.#durable.storesNamesOf(sworm)) {
      return troubled(`"${this.#core.parts.node.id}" has stopped hosting "${sworm}"`)
    }
    const key = keyOf(sworm, name)
    const before = this.#underWay.get(key)
    if (before !== undefined) {
      // the name may have been registered since that look-up has read its record
      const unlessOld = (woken: Woken) =>
        woken !== "absent" || hasWaited ? Exit.succeed(woken) : this.#wakeHere(sworm, name, undefined, ensures, true)
      return Effect.flatMap(outcomeOf(before), unlessOld)
    }
    const { nowMs, workload: { store } } = this.#core.parts
    const trouble = timeoutMs && store.whyStartRejected(timeoutMs)
    if (trouble) return Exit.succeed({ trouble, isRefused: true })
    const result = Deferred.makeUnsafe<Woken>()
    this.#underWay.set(key, result)
    store.startsInProgress++
    const sinceMs = nowMs()
    const unreserve = ensures === undefined ? undefined : this.#reserve(sworm, name, ensures)
    const look = Effect.matchEffect(this.#readAndCache(sworm, name, false), {
      onFailure: troubled,
      onSuccess: ({ found }) => {
        if (found === undefined) return absent
        // The reservation would block the claim of an alias's process, or the start of another type on its own home.
        if (found.name !== name || found.claim.spec?.type !== ensures) unreserve?.()
        return this.#begin(sworm, found)
      }
    })
    // a caller that gives up does not stop it for the others
    this.#core.parts.fork(Effect.onExit(look, (exit) => {
      this.#underWay.delete(key)
      // The registration of an absent name takes the reservation over.
      if (!Exit.isSuccess(exit) || exit.value !== "absent") unreserve?.()
      if (Exit.isSuccess(exit) && exit.value === "coming") store.recordWake(nowMs() - sinceMs)
      store.startsInProgress--
      return Deferred.done(result, exit)
    }))
    return outcomeOf(result)
  }

  /** Begins to acquire a name whose process is to run on this node, whatever the look-up finds. Returns the function that cancels that. */
  #reserve(sworm: string, name: string, type: string): (() => void) | undefined {
    const { names, operations, parts: { authority } } = this.#core
    const isNeeded = this.#lives.beginsHere(sworm, name, type) && !operations.isUnderWay(sworm, name) &&
      checkName("name", name) === undefined
    return isNeeded ? authority?.reserve?.(sworm, name, names.nextEpoch(sworm, name)) : undefined
  }

  /** Reads the record of a name or an alias. */
  find(sworm: string, name: string): Effect.Effect<Sleeping | undefined, string> {
    return Effect.map(this.#read(sworm, name), ({ found }) => found)
  }

  /** Begins the reads of a registration, unless a look-up has. On a strict backend they run while the name is acquired. */
  readAhead(sworm: string, name: string): void {
    if (!this.#ahead.has(sworm, name)) this.#core.parts.fork(Effect.ignore(this.#readAndCache(sworm, name, true)))
  }

  /** Keeps the row for the start that may follow, and the records unless that has begun. `isHere`: it is on this node. */
  #readAndCache(sworm: string, name: string, isHere: boolean, hasBegun = false): Effect.Effect<LookedUp, string> {
    const result = Deferred.makeUnsafe<LookedUp, string>()
    if (!hasBegun) this.#ahead.put(sworm, name, Deferred.await(result))
    const transactions = this.#rows?.transactions
    const lookUp = this.#durable.isIn(transactions?.names) ? transactions!.lookUp : undefined
    const withRow = lookUp !== undefined && this.#recall.needsRow(sworm, name, isHere)
    const load = (exit: Exit.Exit<LookedUp, string>) =>
      this.#rows!.load({ sworm, name }, Exit.isSuccess(exit) ? exit.value.row : undefined)
    if (withRow) this.#recall.ahead.put(sworm, name, Effect.flatMap(Effect.exit(Deferred.await(result)), load))
    else this.#recall.readAhead(sworm, name, isHere)
    return Effect.onExit(this.#read(sworm, name, lookUp, withRow), (exit) => Deferred.done(result, exit))
  }

  readonly #read = Effect.fnUntraced({ self: this }, function* (
    this: Waking,
    sworm: string,
    name: string,
    lookUp?: LookUp,
    withRow: boolean = false
  ): Effect.fn.Return<LookedUp, string> {
    const wasVacant = this.#core.parts.authority?.watchVacancy?.(sworm, name)
    const { aliased, own, row } = yield* this.#durable.find(sworm, name, lookUp, withRow)
    const record = yield* this.#durable.decode(own)
    const found = this.#living(sworm, name, record) ??
      (aliased && this.#living(sworm, aliased.name, yield* this.#durable.decode(aliased)))
    return { record, wasVacant, found, row }
  })

  /** The name if its process still exists, by the store and by the tombstones that this node has. */
  #living(sworm: string, name: string, record: DurableName | undefined): Sleeping | undefined {
    const claim = record?.claim
    if (record === undefined || claim === undefined) return undefined
    const { tombed } = this.#core.parts.directory.view(sworm, name)
    return areEnded(claim.registrations, tombed) ? undefined : { name, record, claim }
  }

  #begin(sworm: string, sleeping: Sleeping): Effect.Effect<Woken> {
    const { authority } = this.#core.parts
    if (authority !== undefined) return this.#beginAtTarget(authority, sworm, sleeping)
    return Effect.map(this.#isKnownTo(sworm, sleeping.name, sleeping.record.holder), (isKnown): Woken => {
      if (!isKnown) this.restore(sworm, sleeping)
      return "coming"
    })
  }

  /** Leaves a wake to the node that placement selects. Without one that answers, the name is released, as for a failover. */
  #beginAtTarget(authority: Authority, sworm: string, { claim, name }: Sleeping): Effect.Effect<Woken> {
    const { placing, parts: { node, processes, requests } } = this.#core
    const hosted = processes.hosted(sworm)
    const target = hosted && claim.spec && placing.target(hosted, name, claim.spec.type, node.id)?.id
    const here = () => this.#beginOwned(authority, sworm, name, target === node.id ? node.section : undefined)
    if (target === node.id || !this.#durable.storeHostsOf(sworm).some(({ id }) => id === target)) return here()
    return Effect.catch(requests.ask(target!, Method.wakeOwn, { sworm, name }, ASK_TIMEOUT_MS), here)
  }

  /** `successor`: this node, if it is to start the process. The answer doesn't wait for `init`. */
  #beginOwned(authority: Authority, sworm: string, name: string, successor?: SectionId): Effect.Effect<Woken> {
    const { names, operations, parts: { directory, fork } } = this.#core
    // The process may have started during the look-up. An acquisition would raise the name's epoch in the store above its claim.
    if (directory.isClaimed(sworm, name)) return coming
    const answer = Deferred.makeUnsafe<Woken>()
    const record = Effect.suspend(() => this.#readOwned(sworm, name))
    const restored = Effect.matchEffect(Effect.suspend(() => this.#restoreIfStored(sworm, name, successor, record)), {
      onFailure: troubled,
      onSuccess: (found) => {
        if (found !== "woken") return directory.isClaimed(sworm, name) ? coming : absent
        queueMicrotask(() => Deferred.doneUnsafe(answer, coming))
        return successor === undefined ? coming : Effect.andThen(this.starter.part(sworm, name), coming)
      }
    })
    const owned = () =>
      Effect.catch(
        authority.owning(sworm, name, names.nextEpoch(sworm, name), restored),
        (error) => error._tag === "Refused" ? coming : troubled(error.detail)
      )
    fork(Deferred.into(operations.run(sworm, name, owned) ?? coming, answer))
    return outcomeOf(answer)
  }

  /** Returns the record of a name that this node owns. The result of a look-up still holds if the name has had no owner since. */
  #readOwned(sworm: string, name: string): Effect.Effect<DurableName | undefined, string> {
    const ahead = this.#ahead.take(sworm, name)
    const readNow = () => this.#durable.read(sworm, name)
    return ahead === undefined ? readNow() : Effect.matchEffect(ahead, {
      onFailure: readNow,
      onSuccess: ({ record, wasVacant }) => wasVacant?.() === true ? Exit.succeed(record) : readNow()
    })
  }

  /** Whether the last holder still has a claim of the name, which has not arrived here yet. */
  #isKnownTo(sworm: string, name: string, holder: SectionId): Effect.Effect<boolean> {
    const { members, node, requests } = this.#core.parts
    const id = nodeOf(holder)
    // an earlier run of a member has nothing any more, whatever the clocks say
    const isThere = members.view().present.some((member) => sectionOf(member) === holder)
    if (holder === node.section || !isThere) return Exit.succeed(false)
    // after a failure the node answers, or is declared dead, before the caller looks again
    return Effect.orElseSucceed(requests.ask(id, Method.claimed, { sworm, name }, ASK_TIMEOUT_MS), () => true)
  }

  /** Writes the stored claim into this node's section, for the successor or else the home of the name to start it. */
  restore(sworm: string, { claim, name, record }: Sleeping, successor?: SectionId): void {
    const core = this.#core
    const { directory, processes } = core.parts
    if (directory.isClaimed(sworm, name) || processes.get(sworm, name) !== undefined) return
    const epoch = Math.max(record.epoch + 1, core.names.nextEpoch(sworm, name))
    const { registrations } = claim
    const from = claimToWake(claim, record.dueMs, core.parts.wallMs())
    core.names.attempt(sworm, name, { _tag: "Decline", from, epoch, registrations, successor })
  }

  /**
   * Called before a name is started by a registration: wakes the process that has it as its name or as an alias.
   * Otherwise returns its stored end, or `undefined` if it was never registered. `isConditional`: the store refuses the
   * registration if the record has changed, so an earlier look-up will do.
   */
  beforeStart(sworm: string, name: string, isConditional: boolean): Effect.Effect<Earlier, string> {
    if (this.#core.parts.directory.isClaimed(sworm, name)) return Exit.succeed(undefined)
    const ahead = this.#ahead.take(sworm, name)
    const wakeFound = ({ found, record }: LookedUp): Effect.Effect<Earlier, string> =>
      found === undefined || found.name === name
        ? this.#restoreIfStored(sworm, name, undefined, Exit.succeed(record))
        : Effect.as(this.#begin(sworm, found), "woken")
    const readNow = () => Effect.flatMap(this.#readAndCache(sworm, name, true, true), wakeFound)
    return ahead === undefined || !isConditional ? readNow() : Effect.matchEffect(ahead, {
      onFailure: readNow,
      onSuccess: ({ found, record }) => found === undefined ? Exit.succeed(record && endOf(record)) : readNow()
    })
  }

  #restoreIfStored(
    sworm: string,
    name: string,
    successor: SectionId | undefined,
    read: Effect.Effect<DurableName | undefined, string>
  ): Effect.Effect<Earlier, string> {
    if (this.#core.parts.directory.isClaimed(sworm, name)) return Exit.succeed(undefined)
    return Effect.flatMap(read, (record): Effect.Effect<Earlier> => {
      const found = this.#living(sworm, name, record)
      if (found === undefined) return Exit.succeed(record && endOf(record))
      this.restore(sworm, found, successor)
      if (successor !== undefined) return Exit.succeed("woken")
      // a strict backend has to count the name as registered before anyone ends it
      const { authority, sections: { replica } } = this.#core.parts
      return Effect.as(authority?.accepted(replica.version(replica.own)) ?? Effect.void, "woken")
    })
  }
}
