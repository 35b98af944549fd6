/**
 * A backend on an external, linearizable store, such as etcd. The store decides which node owns a name, so that a process
 * runs on one node at a time, whatever the network does.
 *
 * ```text
 *   node ---- session: lease, member key -------> m/<section>    members: a key disappears with its lease
 *     |------ commits: transactions ------------> n/<name>       one owner for each name
 *     |                                           s/<section>    entries: claims, hosted sworms
 *     |<----- mirror: watch of all keys ---------
 * ```
 *
 * In the normal case a node acquires a name in the same transaction that writes the claim (`nameRules.ts`, `commits.ts`),
 * and all other nodes learn it by the watch (`mirror.ts`). If a node can't renew its lease, it stops its processes before
 * the lease ends by its own clock (`leaseClock.ts`). Then the store deletes its member key, and other nodes acquire its
 * names. When the node has a lease again, it joins with a new session (`session.ts`), and writes again what is still its
 * own (`sections.ts`). The lease of a node that is known to be dead ends early (`eviction.ts`).
 */
import { Clock, Effect, PubSub, type Scope } from "effect"
import type { MemberChange } from "../../Membership.ts"
import { Node } from "../../Node.ts"
import { Replica } from "../../protocol/rules/replica.ts"
import { parseKey } from "../../protocol/wire/wire.ts"
import { steadyMs, wallMs } from "../../util/clocks.ts"
import { info, rareWarnings } from "../../util/log.ts"
import { Transport } from "../../Transport.ts"
import type { Backend, EngineEvents } from "../backend.ts"
import type { ResolvedOptions } from "../options.ts"
import { Admission } from "./admission.ts"
import { Commits } from "./commits.ts"
import { makeDial, REDIAL_MS } from "./dialling.ts"
import { Layout } from "./layout.ts"
import { KeyLookups } from "./lookups.ts"
import { StoreMembers } from "./members.ts"
import { Mirror } from "./mirror.ts"
import { StoreAuthority } from "./authority.ts"
import { StoreSections } from "./sections.ts"
import { StoreSession } from "./session.ts"
import { LeaseClock } from "./leaseClock.ts"
import type { ResolvedStoreOptions } from "./options.ts"
import type { SharedStore, StoreError } from "./sharedStore.ts"
import { repeatWhile } from "../../util/loops.ts"
import { Eviction } from "./eviction.ts"
import { afterForDeadlines, Alarms } from "../../util/alarms.ts"
import { keepAlarmsRunning } from "../../util/timeLimit.ts"

/**
 * After this long a node doesn't wait for a revision any more, since the store decides in any case. The watch may be dead,
 * and is restarted.
 */
const REVISION_TIMEOUT_MS = 2000
/** Interval of checks whether the watch has delivered this node's own announcement. */
const ANNOUNCED_LOOK_MS = 10

/** Optional details that are specific to one kind of store. */
export interface StoreHints {
  /** Advice on how to make the store accept larger values, as a part of a sentence. */
  readonly raiseLimit?: string | undefined
  /** Runs when this node has joined, to check the configuration of the store. */
  readonly check?: Effect.Effect<void> | undefined
  /**
   * The name by which a snapshot store records that this backend uses it. Must be the same on all nodes. Default: the
   * store's name.
   */
  readonly nameInMark?: string | undefined
}

export const makeStoreBackend = (store: SharedStore, given: ResolvedStoreOptions, hints: StoreHints) =>
  Effect.fnUntraced(function* (
    events: EngineEvents,
    options: ResolvedOptions
  ): Effect.fn.Return<Backend, never, Node | Transport | Scope.Scope> {
    const { boot, id, labels, section } = yield* Node
    const transport = yield* Transport
    const clock = yield* Clock.Clock
    const nowMs = steadyMs(clock)
    // A registration has several time limits, which share one timer. Callers may still wait when the node has ended.
    const deadlines = new Alarms(nowMs, yield* afterForDeadlines)
    yield* Effect.addFinalizer(() => keepAlarmsRunning(deadlines))
    const layout = new Layout(given.prefix)
    const leaseClock = new LeaseClock(nowMs, wallMs(clock))
    const replica = new Replica(section, (of, key, _before, after) => {
      if (of === section) authority.entryChanged(key)
      events.onEntry(of, key, after)
    })
    const { address } = transport
    const warnRarely = rareWarnings(nowMs, events.fork)
    const trouble = (error: StoreError): void => warnRarely("trouble", error.message)
    const admission = new Admission({ store, layout, transport, events, self: section })
    const members = new StoreMembers({
      outside: () => admission.outside,
      self: { id, boot, incarnation: 0, status: "alive", address, synced: false, labels, cordoned: options.cordoned },
      joinGraceMs: options.joinGraceMs,
      nowMs,
      onChange: events.onChange,
      changes: yield* PubSub.sliding<MemberChange>(1024),
      onAnnounced: () => session.announce()
    })
    const mirror = new Mirror(layout, replica, {
      onMember: (of, member) => {
        if (member !== undefined && member.address !== "") transport.learn(member.id, member.address)
        if (member === undefined) authority.memberGone(of)
        members.update(of, member)
      },
      onPresence: (of, removed) => eviction.presenceChanged(of, removed),
      onName: (name) => authority.changed(name),
      onArrived: () => sections.wake()
    })
    const commits: Commits = new Commits({
      store,
      layout,
      mirror,
      self: section,
      memberKey: () => session.memberKey,
      onLost: () => session.lose(),
      onTrouble: (error) => {
        authority.lastFailure = { text: error.message, atMs: nowMs() }
        trouble(error)
      }
    })
    const onRefused = (name: string): void => {
      authority.lost(name)
      const parsed = parseKey(name)
      if (parsed?._tag === "Name") events.nameLost(parsed.sworm, parsed.name)
    }
    const shared = { layout, mirror, commits, deadlines, leaseClock, onRefused, ttlSeconds: given.ttlSeconds }
    const sections: StoreSections = new StoreSections({
      ...shared,
      store: store.name,
      replica,
      onClaimed: (name) => authority.claimed(name)
    })
    const authority: StoreAuthority = new StoreAuthority({
      ...shared,
      store: store.name,
      raiseLimit: hints.raiseLimit ?? "raise its limit for the size of values",
      lookups: new KeyLookups(store, events.fork),
      sections,
      maxKeptBytes: given.maxKeptBytes,
      letsSleep: given.sleepingNames,
      isBusy: (name) => {
        const parsed = parseKey(name)
        return parsed?._tag === "Name" && events.isBusy(parsed.sworm, parsed.name)
      },
      declines: (name, left, epoch) => {
        const parsed = parseKey(name)
        if (parsed?._tag === "Name") events.declines(parsed.sworm, parsed.name, left, epoch)
      }
    })
    const eviction: Eviction = new Eviction({
      ...shared,
      store,
      transport,
      self: section,
      evictsOnSuspicion: given.evictOnSuspicion,
      fork: events.fork,
      onLost: () => session.lose()
    })
    const session: StoreSession = new StoreSession({
      ...shared,
      store,
      sections,
      authority,
      members,
      admission,
      eviction,
      self: section,
      onTrouble: trouble,
      onChange: events.lookAgain,
      onCaughtUp: () => {
        events.onCaughtUp()
        if (hints.check !== undefined) events.fork(hints.check)
      },
      onLease: (isHeld) => {
        events.lease(isHeld)
        if (isHeld) events.fork(info(`This node has a lease in ${store.name} again`))
      }
    })
    const dial = Effect.map(makeDial(transport, members, nowMs), () => eviction.look())
    const sweep = Effect.sync(() => {
      sections.sweep()
      authority.sweep()
      events.tend()
    })

    return {
      members,
      sections,
      authority,
      causality: {
        known: () => mirror.known,
        reached: (revision) =>
          // without a lease there is no watch to wait for
          mirror.applied >= revision || (members.self().synced && !leaseClock.holds())
            ? Effect.void
            : Effect.timeoutOrElse(mirror.reached(revision), {
              duration: REVISION_TIMEOUT_MS,
              orElse: () => mirror.stalled.open
            }),
        announced: repeatWhile(
          () => mirror.members.get(section)?.incarnation !== members.self().incarnation,
          () => Effect.sleep(ANNOUNCED_LOOK_MS)
        )
      },
      begin: Effect.gen(function* () {
        yield* Effect.addFinalizer(() => session.leave)
        yield* eviction.listen
        yield* Effect.forkScoped(session.drive)
        yield* Effect.forkScoped(Effect.forever(Effect.andThen(dial, Effect.sleep(REDIAL_MS))))
        yield* Effect.forkScoped(Effect.forever(Effect.delay(sweep, options.syncIntervalMs)))
      })
    }
  })
