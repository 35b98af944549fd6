/**
 * Watching names: a watcher gets the current state and then every change, without a gap. It buffers at most one change
 * per name, so a slow reader misses intermediate steps, but never the final state.
 */
import { Effect, Equal, Stream } from "effect"
import type { Held } from "../../protocol/rules/claims.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import { claimId, originOf, replacementAt, type SectionId, sectionOfClaim } from "../../protocol/rules/ids.ts"
import type { DownReason, Entry, MonitorEvent, WatchEvent, WatchTarget } from "../../Registry.ts"
import type { ProcessRef } from "../../SwormError.ts"
import { entryOf, type Slot } from "./nameEntries.ts"
import { areEnded, overlap } from "../../protocol/rules/lives.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"

/** The number of sleeping processes whose last claims are kept for the watchers of a sworm. */
const MAX_SLEEPERS = 10_000

/** The index that is watched. */
export interface NameIndex {
  readonly slots: (sworm: string) => Iterable<Slot>
  readonly resolve: (sworm: string, name: string) => Slot | undefined
  /** Whether a store keeps the sworm's names: then a name without a claim has only left memory. */
  readonly isStored: (sworm: string) => boolean
  readonly isGone: (section: SectionId) => boolean
  readonly mayContinue: (sworm: string, name: string) => boolean
  readonly awaitsSuccessor: (sworm: string, name: string) => boolean
}

/** The process of a monitored name, until that has ended. The end of a sleeping one shows under none of its aliases. */
export interface MonitoredProcess {
  name?: string | undefined
  /** Whether the last event has reported a sleep that only the store knows. */
  isFoundAsleep?: boolean
}

interface Watcher {
  readonly target: WatchTarget
  /** Changed slots that were not reported yet, with the last reported holder. */
  readonly pending: Map<Slot, Held | undefined>
  /** Set for a monitor, which changes of members concern, too. */
  readonly process: MonitoredProcess | undefined
  resume: (() => void) | undefined
}

export class Watches {
  readonly #names: NameIndex
  readonly #watchers = new Map<string, Set<Watcher>>()
  /** The last claims of watched processes that have recently left memory, by sworm and name. */
  readonly #sleepers = new Map<string, OrderedMap<string, Held>>()

  constructor(names: NameIndex) {
    this.#names = names
  }

  changed(slot: Slot, last: Held | undefined): void {
    const watchers = this.#watchers.get(slot.sworm)
    if (watchers === undefined) return
    const before = this.#takeEndedSleeper(slot) ?? last
    for (const watcher of watchers) {
      const { process, target } = watcher
      if (process?.name !== slot.name && !matches(target, slot, before) && !matches(target, slot, slot.top)) continue
      if (process === undefined && before !== undefined && this.#isAsleep(slot)) this.#noteSleeper(slot, before)
      const endsAsleep = before?.claim.mode === "released" && watcher.pending.get(slot) === undefined
      if (endsAsleep || !watcher.pending.has(slot)) watcher.pending.set(slot, before)
      watcher.resume?.()
    }
  }

  #noteSleeper({ name, sworm }: Slot, last: Held): void {
    const sleepers = getOrInsert(this.#sleepers, sworm, () => new OrderedMap())
    sleepers.set(name, last)
    if (sleepers.size > MAX_SLEEPERS) sleepers.delete(sleepers.oldest![0])
  }

  /**
   * Returns the last claim of a sleeping process that has just ended. A node that was cut off can end its instance, and then
   * brings only the tombstone, which doesn't describe the process.
   */
  #takeEndedSleeper(slot: Slot): Held | undefined {
    const sleepers = this.#sleepers.get(slot.sworm)
    const last = sleepers?.get(slot.name)
    if (last === undefined) return undefined
    const hasEnded = slot.first === undefined && areEnded(last.claim.registrations, slot.view.tombed)
    if (hasEnded || slot.first !== undefined) sleepers!.delete(slot.name)
    return hasEnded ? last : undefined
  }

  /** Whether a watcher has yet to report a change of the name. */
  isPending(slot: Slot): boolean {
    for (const { pending } of this.#watchers.get(slot.sworm) ?? []) if (pending.has(slot)) return true
    return false
  }

  /** Tells for which names of a sworm there are watchers; `undefined` without any. */
  watched(sworm: string): ((name: string) => boolean) | undefined {
    const watchers = this.#watchers.get(sworm)
    if (watchers === undefined) return undefined
    return (name) => {
      for (const { process, target } of watchers) if (isIn(target, name) || process?.name === name) return true
      return false
    }
  }

  /** Checks all watchers: the holder of a name may have died or come back. */
  membersChanged(): void {
    for (const watchers of this.#watchers.values()) {
      for (const watcher of watchers) if (watcher.process !== undefined || watcher.pending.size > 0) watcher.resume?.()
    }
  }

  /** Emits the current state, then the result of `next` whenever something may have changed. */
  #stream<A>(
    sworm: string,
    target: WatchTarget,
    process: MonitoredProcess | undefined,
    begin: (watcher: Watcher) => { readonly first: A; readonly next: () => ReadonlyArray<A> }
  ): Stream.Stream<A> {
    return Stream.unwrap(Effect.gen({ self: this }, function* () {
      const watcher: Watcher = { target, pending: new Map(), process, resume: undefined }
      // reads the state and subscribes in one step, so that no change is missed
      const subscribe = Effect.sync(() => {
        this.#watchers.set(sworm, (this.#watchers.get(sworm) ?? new Set<Watcher>()).add(watcher))
        return begin(watcher)
      })
      const unsubscribe = Effect.sync(() => {
        const watchers = this.#watchers.get(sworm)
        watchers?.delete(watcher)
        if (watchers?.size !== 0) return
        this.#watchers.delete(sworm)
        this.#sleepers.delete(sworm)
      })
      const { first, next } = yield* Effect.acquireRelease(subscribe, () => unsubscribe)
      const more = Effect.callback<ReadonlyArray<A>>((resume) => {
        const told = next()
        if (told.length > 0) return resume(Effect.succeed(told))
        watcher.resume = () => {
          watcher.resume = undefined
          // reports at the end of the turn, so that simultaneous changes are one
          queueMicrotask(() => resume(Effect.sync(next)))
        }
        return Effect.sync(() => void (watcher.resume = undefined))
      })
      return Stream.concat(Stream.succeed(first), Stream.fromIterableEffectRepeat(more))
    }))
  }

  watch(sworm: string, target: WatchTarget): Stream.Stream<WatchEvent> {
    return this.#stream<WatchEvent>(sworm, target, undefined, (watcher) => {
      const entries = [...this.#names.slots(sworm)].flatMap((slot) =>
        slot.top !== undefined && matches(target, slot, slot.top) ? [entryOf(slot, slot.top)] : []
      )
      const next = (): ReadonlyArray<WatchEvent> => {
        const changes = [...watcher.pending].filter(([slot]) => !this.#isUndecided(slot))
        for (const [slot] of changes) watcher.pending.delete(slot)
        return changes.flatMap(([slot, before]) => this.#isAsleep(slot) ? [] : changeOf(slot, before))
      }
      return { first: { _tag: "Present", entries }, next }
    })
  }

  /** Whether a name has no holder just now, but its next change tells whether it has ended. */
  #isUndecided({ name, sworm, top }: Slot): boolean {
    return top === undefined && (this.#names.mayContinue(sworm, name) || this.#names.awaitsSuccessor(sworm, name))
  }

  /** Whether nobody runs the process though its registration has not ended. */
  #isAsleep({ isEmpty, sworm, view: { endReason } }: Slot): boolean {
    return isEmpty && endReason === undefined && this.#names.isStored(sworm)
  }

  monitor(sworm: string, name: string, process: MonitoredProcess): Stream.Stream<MonitorEvent> {
    return this.#stream<MonitorEvent>(sworm, { name }, process, (watcher) => {
      let last = this.#stateOf(sworm, name, undefined, undefined)
      process.name = last.up?.ref.name
      const next = (): ReadonlyArray<MonitorEvent> => {
        watcher.pending.clear()
        if (process.isFoundAsleep === true && last.isFinal) last = { ...last, reason: "Stopped", isFinal: false }
        process.isFoundAsleep = false
        const now = this.#stateOf(sworm, name, last, process.name)
        if (now.up !== undefined || (now.isFinal && now.reason !== "NotRegistered")) process.name = now.up?.ref.name
        if (now === last) return []
        const events = transitions(last, now)
        last = now.up !== undefined ? now : { ...now, was: last.up ?? last.was }
        return events
      }
      return { first: eventOf(last, undefined), next }
    })
  }

  #stateOf(sworm: string, name: string, last: MonitorState | undefined, known: string | undefined): MonitorState {
    const slot = this.#names.resolve(sworm, name)
    const top = slot?.top
    const before = last?.up ?? last?.was
    const down = (reason: DownReason, isFinal: boolean): MonitorState => ({ up: undefined, reason, isFinal })
    if (slot !== undefined && top !== undefined) {
      if (this.#names.isGone(top.section)) return down(top.claim.mode === "adopted" ? "OwnerGone" : "NodeLost", false)
      if (extrasOf(top.claim).isDown) return down("Crashed", false)
      const reason = before === undefined ? "NotRegistered" : this.#whyElsewhere(before, top, slot)
      return { up: { ref: slot.ref!, held: top }, reason, isFinal: false }
    }
    if (this.#names.mayContinue(sworm, known ?? name)) return last ?? down("Stopped", false)
    if (slot?.view.claims[0] !== undefined) return down("Stopped", false)
    if (last?.isFinal !== true && this.#names.awaitsSuccessor(sworm, name)) return down("Superseded", false)
    const ended = slot?.view.endReason
    if (ended !== undefined) return down(ended, true)
    const ownName = known ?? before?.ref.name
    if (ownName !== undefined && this.#names.isStored(sworm)) {
      // an alias leaves no tombstone: only the name of its process tells a sleep from an end
      const own = this.#names.resolve(sworm, ownName)?.view
      const reason = own?.claims[0] === undefined ? own?.endReason : "Unregistered"
      if (reason !== undefined) return down(reason, true)
      if (last?.isFinal === false) return down("Stopped", false)
    }
    return down(last?.up === undefined ? "NotRegistered" : "Unregistered", true)
  }

  /** Explains why the current process is not the one that was reported before. */
  #whyElsewhere(before: Up, top: Held, slot: Slot): Why {
    const { claim, section } = before.held
    if (section === top.section && isSameRegistration(before.held, top)) {
      // the surviving copy of a conflict goes on, with the other's state merged
      return mergedOthers(top) > mergedOthers(before.held) ? "Merged" : "Crashed"
    }
    if (this.#names.isGone(section) && isSameRegistration(before.held, top)) return "NodeLost"
    // there are two copies: a conflict to resolve, or a prepared copy of a move
    const own = slot.entryOf(section)?.claim
    const isConflict = own?.mode === "live" && own.epoch >= claim.epoch && top.claim.mode !== "prepared"
    if (section !== top.section && (isConflict || top.claim.merged.includes(claimId(claim.epoch, section)))) {
      return "Superseded"
    }
    // The claim of a successor may arrive before the tombstone of the adoption that it replaces.
    const isReplaced = slot.view.tombed.includes(replacementAt(claim.epoch)) ||
      (section !== top.section && own?.mode === "adopted")
    if (isReplaced && top.claim.mode === "adopted") return "Superseded"
    if (!isSameRegistration(before.held, top)) return slot.view.endReason ?? "Unregistered"
    return "Moved"
  }
}

type Why = DownReason | "Moved" | "Merged"

/** Number of merged claims of other nodes. A claim of the same node was merged in a move, not in a conflict. */
const mergedOthers = ({ claim: { merged }, section }: Held): number =>
  merged.filter((id) => sectionOfClaim(id) !== section).length

/** Whether two claims have a registration in common. */
const isSameRegistration = (a: Held, b: Held): boolean =>
  overlap(a.claim.registrations.map(originOf), b.claim.registrations.map(originOf))

interface Up {
  readonly ref: ProcessRef
  readonly held: Held
}

interface MonitorState {
  readonly up: Up | undefined
  /** The last known process, while nobody runs it. */
  readonly was?: Up | undefined
  readonly reason: Why
  readonly isFinal: boolean
}

const downReason = (why: Why): DownReason => why === "Moved" || why === "Merged" ? "Superseded" : why

const eventOf = ({ isFinal, reason, up }: MonitorState, before: Up | undefined): MonitorEvent =>
  up !== undefined
    ? { _tag: "Up", ref: up.ref }
    : { _tag: "Down", ref: before?.ref, reason: downReason(reason), isFinal }

const transitions = (last: MonitorState, now: MonitorState): ReadonlyArray<MonitorEvent> => {
  const before = last.up
  if (before === undefined || now.up === undefined) {
    const isSame = before === undefined && now.up === undefined && last.reason === now.reason &&
      last.isFinal === now.isFinal
    return isSame ? [] : [eventOf(now, before ?? last.was)]
  }
  const { held, ref } = now.up
  const old = before.held
  const isSame = isSameRegistration(old, held)
  if (now.reason === "Merged") return []
  if (isSame && old.section === held.section && old.claim.continuity === held.claim.continuity) return []
  if (isSame && now.reason === "Moved") {
    return [{ _tag: "Moved", from: before.ref, to: ref, withState: old.claim.continuity === held.claim.continuity }]
  }
  return [
    { _tag: "Down", ref: before.ref, reason: downReason(now.reason), isFinal: !isSame && now.reason !== "Superseded" },
    { _tag: "Up", ref }
  ]
}

const isIn = (target: WatchTarget, name: string): boolean =>
  target === "everything" || ("prefix" in target ? name.startsWith(target.prefix) : name === target.name)

const matches = (target: WatchTarget, { name }: Slot, held: Held | undefined): boolean =>
  isIn(target, name) ||
  (typeof target === "object" && "name" in target && held?.claim.extras?.aliases.includes(target.name) === true)

const changeOf = (slot: Slot, before: Held | undefined): ReadonlyArray<WatchEvent> => {
  const { top } = slot
  if (top === undefined) {
    if (before === undefined) return []
    const { claims, endReason = "Unregistered" } = slot.view
    const event = { _tag: "Unregistered", before: entryOf(slot, before), reason: endReason } as const
    return [claims.some((held) => isSameRegistration(before, held)) ? { ...event, isTemporary: true } : event]
  }
  const entry = entryOf(slot, top)
  if (before === undefined) return [{ _tag: "Registered", entry }]
  const old = entryOf(slot, before)
  return isSameEntry(old, entry) ? [] : [{ _tag: "Updated", entry, before: old }]
}

const isSameEntry = (a: Entry, b: Entry): boolean =>
  a.ref.node === b.ref.node && a.ref.epoch === b.ref.epoch && Equal.equals(a.groups, b.groups) &&
  Equal.equals(a.names, b.names) && Equal.equals(a.metadata, b.metadata)
