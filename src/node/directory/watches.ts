/**
 * Implements watches and monitors. A watcher receives the current state and then every change, without a gap. It
 * buffers at most one change per name, so a slow reader misses intermediate steps, but never the final state. Sleeping
 * processes leave no trace in the registry, so a watch of a durable sworm starts over if this node has missed changes.
 */
import { Effect, Equal, Stream } from "effect"
import type { EndReason, Held } from "../../protocol/rules/claims.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import {
  claimId,
  originOf,
  replacementMarkerAtEpoch,
  type SectionId,
  sectionOfClaim
} from "../../protocol/rules/ids.ts"
import type { DownReason, Entry, MonitorEvent, WatchEvent, WatchTarget } from "../../Registry.ts"
import type { ProcessRef } from "../../SwormError.ts"
import { haveRegistrationsEnded, overlap } from "../../protocol/rules/lives.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"
import { entryOf, type NameSlot } from "./nameSlot.ts"
import { scanNames, type ScannedNames } from "./scanNames.ts"
import { type WatchedNames, WatcherIndex } from "./watcherIndex.ts"

/** The most sleeping processes per sworm whose last claims are retained, so that watchers can report their deletion. */
const MAX_SLEEPERS = 10_000

/** The methods of the directory that watches use to read the registry. */
export interface NameIndex extends ScannedNames {
  readonly allWithAlias: (sworm: string, alias: string) => ReadonlyArray<NameSlot>
  readonly resolve: (sworm: string, name: string) => NameSlot | undefined
  /** Whether the sworm's names are durable, in which case a name without a claim may belong to a sleeping process. */
  readonly isStored: (sworm: string) => boolean
  readonly isGone: (section: SectionId) => boolean
  readonly mayContinue: (sworm: string, name: string) => boolean
  readonly awaitsSuccessor: (sworm: string, name: string) => boolean
}

/** Lets the reader of a monitor pass on what only the store knows. */
export interface MonitorControl {
  /** Says that the monitored name or alias belongs to this sleeping process. The monitor sets this function when it begins. */
  foundAsleep?: (name: string) => void
}

/** The changes of a name that a watcher has yet to report. */
interface UnreportedChange {
  slot: NameSlot
  /** The claim that was reported last. */
  readonly before: Held | undefined
  /** The latest claim, which still describes the process once it sleeps or has been deleted. */
  last: Held | undefined
  /** Why the process was deleted. Without its tombstone, which may be collected first, the process would seem to sleep. */
  endReason: EndReason | undefined
}

interface Watcher {
  readonly target: WatchedNames
  /** Monitors also react to changes of the membership. */
  readonly isMonitor: boolean
  readonly pending: Map<string, UnreportedChange>
  /** Whether this node may have missed changes of sleeping processes since the last `Present`. */
  hasMissedChanges: boolean
  /**
   * The own name of a monitored process, until that process is deleted. A monitor needs it because the deletion of a
   * sleeping process isn't visible under its aliases.
   */
  processName: string | undefined
  resume: (() => void) | undefined
}

interface SwormWatchers {
  readonly all: Set<Watcher>
  readonly index: WatcherIndex<Watcher>
  /** The watchers that have had pending changes since `isPending` has last looked. */
  readonly behind: Set<Watcher>
}

interface Subscription<A> {
  readonly first: A
  readonly next: () => ReadonlyArray<A>
  /** Reads the current state again, after the watcher has missed changes. */
  readonly refresh?: Effect.Effect<A>
}

/** Turns changes of the registry into the event streams of `watch` and `monitor`. */
export class Watches {
  readonly #index: NameIndex
  readonly #watchers = new Map<string, SwormWatchers>()
  /** The last claims of watched processes that have recently gone to sleep, by sworm and name. */
  readonly #sleepingClaims = new Map<string, OrderedMap<string, Held>>()
  #isBehind = false

  constructor(names: NameIndex) {
    this.#index = names
  }

  changed(slot: NameSlot, last: Held | undefined): void {
    const watchers = this.#watchers.get(slot.sworm)
    if (watchers === undefined) return
    const before = this.#takeClaimOfDeletedSleeper(slot) ?? last
    for (const watcher of watchers.index.of(slot.name, [...aliasesIn(before), ...aliasesIn(slot.top)])) {
      if (!watcher.isMonitor && before !== undefined && this.#isAsleep(slot)) this.#retainSleepingClaim(slot, before)
      const change = watcher.pending.getOrInsert(slot.name, { slot, before, last: before, endReason: undefined })
      change.slot = slot
      change.last = slot.top ?? before ?? change.last
      change.endReason = slot.first === undefined ? slot.view.endReason ?? change.endReason : undefined
      watchers.behind.add(watcher)
      watcher.resume?.()
    }
  }

  #retainSleepingClaim({ name, sworm }: NameSlot, last: Held): void {
    const sleepers = this.#sleepingClaims.getOrInsertComputed(sworm, () => new OrderedMap())
    sleepers.set(name, last)
    if (sleepers.size > MAX_SLEEPERS) sleepers.delete(sleepers.oldest![0])
  }

  /**
   * Returns the last claim of a sleeping process that has just been deleted. The claim is needed because a node that
   * was partitioned can delete the process and later deliver only the tombstone, which doesn't describe the process.
   */
  #takeClaimOfDeletedSleeper(slot: NameSlot): Held | undefined {
    const sleepers = this.#sleepingClaims.get(slot.sworm)
    const last = sleepers?.get(slot.name)
    if (last === undefined) return undefined
    const hasEnded = slot.first === undefined && haveRegistrationsEnded(last.claim.registrations, slot.view.deletedIds)
    if (hasEnded || slot.first !== undefined) sleepers!.delete(slot.name)
    return hasEnded ? last : undefined
  }

  /** Whether a watcher has yet to report a change of the name. */
  isPending(slot: NameSlot): boolean {
    const behind = this.#watchers.get(slot.sworm)?.behind
    for (const watcher of behind ?? []) {
      if (watcher.pending.has(slot.name)) return true
      if (watcher.pending.size === 0) behind!.delete(watcher)
    }
    return false
  }

  /** Returns a predicate for the sworm's watched names, or `undefined` if the sworm has no watchers. */
  watched(sworm: string): ((name: string) => boolean) | undefined {
    const watchers = this.#watchers.get(sworm)
    return watchers && ((name) => watchers.index.covers(name))
  }

  /**
   * Wakes the watchers after a change of the membership, since the node that holds a name may have died or returned.
   */
  membersChanged(): void {
    for (const watchers of this.#watchers.values()) {
      for (const watcher of watchers.all) if (watcher.isMonitor || watcher.pending.size > 0) watcher.resume?.()
    }
  }

  /** Called when the other nodes have gone on without this node. The watches start over once it has caught up. */
  fellBehind(): void {
    this.#isBehind = true
  }

  caughtUp(): void {
    if (this.#isBehind) this.startOver()
  }

  /** Makes the watches of durable sworms repeat `Present`. */
  startOver(): void {
    this.#isBehind = false
    for (const [sworm, { all }] of this.#watchers) {
      for (const watcher of this.#index.isStored(sworm) ? all : []) {
        watcher.hasMissedChanges = true
        watcher.resume?.()
      }
    }
  }

  #subscribe(sworm: string, target: WatchedNames, isMonitor: boolean): Watcher {
    const watcher: Watcher = {
      target,
      isMonitor,
      pending: new Map(),
      hasMissedChanges: false,
      processName: undefined,
      resume: undefined
    }
    const { all, index } = this.#watchers.getOrInsertComputed(sworm, () => ({
      all: new Set(),
      index: new WatcherIndex(),
      behind: new Set()
    }))
    all.add(watcher)
    index.add(target, watcher)
    return watcher
  }

  #unsubscribe(sworm: string, watcher: Watcher): void {
    this.#setProcessName(sworm, watcher, undefined)
    const { all, behind, index } = this.#watchers.get(sworm)!
    index.delete(watcher.target, watcher)
    behind.delete(watcher)
    all.delete(watcher)
    if (all.size > 0) return
    this.#watchers.delete(sworm)
    this.#sleepingClaims.delete(sworm)
  }

  #setProcessName(sworm: string, watcher: Watcher, name: string | undefined): void {
    const watchers = this.#watchers.get(sworm)
    const { processName: before, target } = watcher
    if (name === before || watchers?.all.has(watcher) !== true || !("name" in target)) return
    if (before !== undefined && before !== target.name) watchers.index.delete({ name: before }, watcher)
    if (name !== undefined) watchers.index.add({ name }, watcher)
    watcher.processName = name
  }

  /**
   * Emits the current state, then the result of `next` whenever something may have changed. The watcher is subscribed
   * before `begin` reads the state, so that no change is missed.
   */
  #eventStream<A>(
    sworm: string,
    target: WatchedNames,
    isMonitor: boolean,
    begin: (watcher: Watcher) => Effect.Effect<Subscription<A>>
  ): Stream.Stream<A> {
    return Stream.unwrap(Effect.gen({ self: this }, function* () {
      const watcher = yield* Effect.acquireRelease(
        Effect.sync(() => this.#subscribe(sworm, target, isMonitor)),
        (watcher) => Effect.sync(() => this.#unsubscribe(sworm, watcher))
      )
      const { first, next, refresh } = yield* begin(watcher)
      const nextEvents = Effect.callback<ReadonlyArray<A>>((resume) => {
        const events = next()
        if (watcher.hasMissedChanges && refresh !== undefined) {
          watcher.hasMissedChanges = false
          return resume(Effect.map(refresh, (event) => [...events, event]))
        }
        if (events.length > 0) return resume(Effect.succeed(events))
        watcher.resume = () => {
          watcher.resume = undefined
          // The events are computed in a microtask, so that simultaneous changes are reported as one.
          queueMicrotask(() => resume(Effect.sync(next)))
        }
        return Effect.sync(() => void (watcher.resume = undefined))
      })
      return Stream.concat(Stream.succeed(first), Stream.fromIterableEffectRepeat(nextEvents))
    }))
  }

  watch(sworm: string, watched: WatchTarget): Stream.Stream<WatchEvent> {
    const target = watched === "everything" ? { prefix: "" } : watched
    return this.#eventStream<WatchEvent>(sworm, target, false, (watcher) => {
      const next = (): ReadonlyArray<WatchEvent> => {
        const changes = [...watcher.pending.values()].filter(({ slot }) => !this.#mayHaveBeenDeleted(slot))
        for (const { slot } of changes) watcher.pending.delete(slot.name)
        return changes.flatMap((change) => this.#eventsOf(change))
      }
      const present = Effect.map(
        Effect.suspend(() => this.#presentEntries(sworm, watcher)),
        (entries): WatchEvent => ({ _tag: "Present", entries })
      )
      return Effect.map(present, (first) => ({ first, next, refresh: present }))
    })
  }

  #eventsOf({ before, endReason, last, slot }: UnreportedChange): ReadonlyArray<WatchEvent> {
    if (endReason === undefined || !this.#index.isStored(slot.sworm)) {
      return changeOf(slot, before, this.#isAsleep(slot) ? last : slot.top)
    }
    // The reader may know a durable name from `select`, so its deletion is reported even if its registration wasn't.
    return last === undefined
      ? []
      : [{ _tag: "Unregistered", before: entryOf(slot, before ?? last), reason: endReason }]
  }

  /** Reads the watched entries. The changes during a long read are included, so the result is the state at its end. */
  #presentEntries(sworm: string, { pending, target }: Watcher): Effect.Effect<ReadonlyArray<Entry>> {
    const entries = new Map<string, Entry>()
    const read = (slot: NameSlot | undefined): void => {
      if (slot === undefined) return
      const { name, top } = slot
      const isWatched = "prefix" in target || name === target.name || aliasesIn(top).includes(target.name)
      if (top !== undefined && isWatched) entries.set(name, entryOf(slot, top))
      else entries.delete(name)
    }
    const readAll = "prefix" in target
      ? scanNames(this.#index, sworm, target, read)
      : Effect.sync(() =>
        [this.#index.readSlot(sworm, target.name), ...this.#index.allWithAlias(sworm, target.name)].forEach(read)
      )
    return Effect.map(readAll, () => {
      for (const { slot } of pending.values()) {
        read(slot)
        // A durable process that is absent from the result may sleep, so its change still needs an event.
        if (slot.top !== undefined || !this.#index.isStored(sworm)) pending.delete(slot.name)
      }
      return [...entries.values()]
    })
  }

  /**
   * Whether no node runs the process at the moment, and only the next change of its registry entries will show whether
   * the process has been deleted.
   */
  #mayHaveBeenDeleted({ name, sworm, top }: NameSlot): boolean {
    return top === undefined && (this.#index.mayContinue(sworm, name) || this.#index.awaitsSuccessor(sworm, name))
  }

  /** Whether the process is sleeping: no node runs it, but it hasn't been deleted. */
  #isAsleep({ isEmpty, sworm, view: { endReason } }: NameSlot): boolean {
    return isEmpty && endReason === undefined && this.#index.isStored(sworm)
  }

  monitor(sworm: string, name: string, control: MonitorControl): Stream.Stream<MonitorEvent> {
    return this.#eventStream<MonitorEvent>(sworm, { name }, true, (watcher) =>
      Effect.sync(() => {
        let last = this.#stateOf(sworm, name, undefined, undefined)
        let isFoundAsleep = false
        this.#setProcessName(sworm, watcher, last.up?.ref.name)
        control.foundAsleep = (processName) => {
          isFoundAsleep = true
          this.#setProcessName(sworm, watcher, processName)
        }
        const next = (): ReadonlyArray<MonitorEvent> => {
          watcher.pending.clear()
          if (isFoundAsleep && last.isFinal) last = { ...last, reason: "Stopped", isFinal: false }
          isFoundAsleep = false
          const current = this.#stateOf(sworm, name, last, watcher.processName)
          if (current.up !== undefined || (current.isFinal && current.reason !== "NotRegistered")) {
            this.#setProcessName(sworm, watcher, current.up?.ref.name)
          }
          if (current === last) return []
          const events = transitions(last, current)
          last = current.up !== undefined ? current : { ...current, lastInstance: last.up ?? last.lastInstance }
          return events
        }
        return { first: eventOf(last, undefined), next }
      }))
  }

  #stateOf(sworm: string, name: string, last: MonitorState | undefined, processName: string | undefined): MonitorState {
    const slot = this.#index.resolve(sworm, name)
    const top = slot?.top
    const before = last?.up ?? last?.lastInstance
    const down = (reason: DownReason, isFinal: boolean): MonitorState => ({ up: undefined, reason, isFinal })
    if (slot !== undefined && top !== undefined) {
      if (this.#index.isGone(top.section)) return down(top.claim.mode === "adopted" ? "OwnerGone" : "NodeLost", false)
      if (extrasOf(top.claim).isDown) return down("Crashed", false)
      const reason = before === undefined ? "NotRegistered" : this.#whyInstanceChanged(before, top, slot)
      return { up: { ref: slot.ref!, held: top }, reason, isFinal: false }
    }
    if (this.#index.mayContinue(sworm, processName ?? name)) return last ?? down("Stopped", false)
    if (slot?.view.claims[0] !== undefined) return down("Stopped", false)
    if (last?.isFinal !== true && this.#index.awaitsSuccessor(sworm, name)) return down("Superseded", false)
    const endReason = slot?.view.endReason
    if (endReason !== undefined) return down(endReason, true)
    const ownName = processName ?? before?.ref.name
    if (ownName !== undefined && this.#index.isStored(sworm)) {
      // An alias leaves no tombstone, so only the process's own name shows whether the process sleeps or was deleted.
      const ownView = this.#index.resolve(sworm, ownName)?.view
      const reason = ownView?.claims[0] === undefined ? ownView?.endReason : "Unregistered"
      if (reason !== undefined) return down(reason, true)
      if (last?.isFinal === false) return down("Stopped", false)
    }
    return down(last?.up === undefined ? "NotRegistered" : "Unregistered", true)
  }

  /** Returns why the current instance differs from the instance that the monitor has reported before. */
  #whyInstanceChanged(before: RunningInstance, top: Held, slot: NameSlot): ChangeReason {
    const { claim, section } = before.held
    if (section === top.section && isSameRegistration(before.held, top)) {
      // The instance that survives a conflict continues, with the other instance's state merged into its own.
      return countForeignMerges(top) > countForeignMerges(before.held) ? "Merged" : "Crashed"
    }
    if (this.#index.isGone(section) && isSameRegistration(before.held, top)) return "NodeLost"
    // If the old node still has a live claim, there are two instances. That is a conflict, unless the new instance is
    // the prepared target of a move.
    const claimOnOldNode = slot.entryOf(section)?.claim
    const isConflict = claimOnOldNode?.mode === "live" && claimOnOldNode.epoch >= claim.epoch &&
      top.claim.mode !== "prepared"
    if (section !== top.section && (isConflict || top.claim.merged.includes(claimId(claim.epoch, section)))) {
      return "Superseded"
    }
    // When one adopted process replaces another, the new claim may arrive before the old claim's tombstone. An adopted
    // claim on the old node therefore also counts as replaced.
    const isReplaced = slot.view.deletedIds.includes(replacementMarkerAtEpoch(claim.epoch)) ||
      (section !== top.section && claimOnOldNode?.mode === "adopted")
    if (isReplaced && top.claim.mode === "adopted") return "Superseded"
    if (!isSameRegistration(before.held, top)) return slot.view.endReason ?? "Unregistered"
    return "Moved"
  }
}

type ChangeReason = DownReason | "Moved" | "Merged"

/**
 * Counts the instances on other nodes whose states were merged into this instance. An earlier instance on the same node
 * doesn't count, since it was merged in a move rather than in a conflict.
 */
const countForeignMerges = ({ claim: { merged }, section }: Held): number =>
  merged.filter((id) => sectionOfClaim(id) !== section).length

/** Whether two claims stem from the same call of `register`, and so describe the same process. */
const isSameRegistration = (a: Held, b: Held): boolean =>
  overlap(a.claim.registrations.map(originOf), b.claim.registrations.map(originOf))

interface RunningInstance {
  readonly ref: ProcessRef
  readonly held: Held
}

interface MonitorState {
  readonly up: RunningInstance | undefined
  /** The last known instance, while no node runs the process. */
  readonly lastInstance?: RunningInstance | undefined
  readonly reason: ChangeReason
  readonly isFinal: boolean
}

const downReason = (why: ChangeReason): DownReason => why === "Moved" || why === "Merged" ? "Superseded" : why

const eventOf = ({ isFinal, reason, up }: MonitorState, before: RunningInstance | undefined): MonitorEvent =>
  up !== undefined
    ? { _tag: "Up", ref: up.ref }
    : { _tag: "Down", ref: before?.ref, reason: downReason(reason), isFinal }

const transitions = (last: MonitorState, current: MonitorState): ReadonlyArray<MonitorEvent> => {
  const before = last.up
  if (before === undefined || current.up === undefined) {
    const isSame = before === undefined && current.up === undefined && last.reason === current.reason &&
      last.isFinal === current.isFinal
    return isSame ? [] : [eventOf(current, before ?? last.lastInstance)]
  }
  const { held, ref } = current.up
  const previous = before.held
  const isSame = isSameRegistration(previous, held)
  if (current.reason === "Merged") return []
  if (isSame && previous.section === held.section && previous.claim.continuity === held.claim.continuity) return []
  if (isSame && current.reason === "Moved") {
    return [{
      _tag: "Moved",
      from: before.ref,
      to: ref,
      withState: previous.claim.continuity === held.claim.continuity
    }]
  }
  return [
    {
      _tag: "Down",
      ref: before.ref,
      reason: downReason(current.reason),
      isFinal: !isSame && current.reason !== "Superseded"
    },
    { _tag: "Up", ref }
  ]
}

const aliasesIn = (held: Held | undefined): ReadonlyArray<string> => held?.claim.extras?.aliases ?? []

const changeOf = (slot: NameSlot, before: Held | undefined, top: Held | undefined): ReadonlyArray<WatchEvent> => {
  if (top === undefined) {
    if (before === undefined) return []
    const { claims, endReason = "Unregistered" } = slot.view
    const event = { _tag: "Unregistered", before: entryOf(slot, before), reason: endReason } as const
    return [claims.some((held) => isSameRegistration(before, held)) ? { ...event, isTemporary: true } : event]
  }
  const entry = entryOf(slot, top)
  if (before === undefined) return [{ _tag: "Registered", entry }]
  const previous = entryOf(slot, before)
  return isSameEntry(previous, entry) ? [] : [{ _tag: "Updated", entry, before: previous }]
}

const isSameEntry = (a: Entry, b: Entry): boolean =>
  a.ref.node === b.ref.node && a.ref.epoch === b.ref.epoch && Equal.equals(a.groups, b.groups) &&
  Equal.equals(a.names, b.names) && Equal.equals(a.metadata, b.metadata)
