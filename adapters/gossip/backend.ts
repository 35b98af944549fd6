/** Wires the gossip backend together: SWIM membership, replication by anti-entropy, and the joining of a cluster. */
import { Clock, Effect, type Scope } from "effect"
import { Discovery } from "../../src/Discovery.ts"
import { Node } from "../../src/Node.ts"
import { latestEpoch } from "../../src/protocol/rules/claims.ts"
import { nodeOf, sectionId } from "../../src/protocol/rules/ids.ts"
import { isGone } from "../../src/protocol/rules/members.ts"
import { steadyMs } from "../../src/util/clocks.ts"
import { type After, later } from "../../src/util/alarms.ts"
import { rareWarnings } from "../../src/util/log.ts"
import { Ticker } from "../../src/util/ticking.ts"
import { Transport } from "../../src/Transport.ts"
import { FailoverPause } from "./failover/failoverPause.ts"
import { FlapDamping } from "./failover/flapDamping.ts"
import type { ResolvedOptions } from "../../src/membership/options.ts"
import { LastWrites } from "./failover/lastWrites.ts"
import { Rejoins } from "./joining/rejoins.ts"
import type { Backend, EngineEvents, View } from "../../src/membership/backend.ts"
import { drive } from "./replication/antiEntropy.ts"
import * as Joiner from "./joining/join.ts"
import * as MembershipDriving from "./membership/members.ts"
import type { GossipMembers } from "./membership/members.ts"
import { type GossipOptions, resolveGossip } from "./Options.ts"
import { makeReleaseGate } from "./joining/releaseGate.ts"
import { Replication } from "./replication/replication.ts"
import { makeVisitorsBackend } from "./visitorBackend.ts"
import { isAlone, sectionOf } from "../../src/membership/views.ts"

/** How long a dead member is dialled before an operator may forget it. */
const FORGET_DIAL_MS = 2000

/** Ids of the other members, cached while the membership is the same: it is read with each change of a section. */
const othersOf = (viewOf: () => View, self: string): () => ReadonlyArray<string> => {
  let of: View | undefined
  let others: ReadonlyArray<string> = []
  return () => {
    const view = viewOf()
    if (view !== of) {
      of = view
      others = view.present.filter(({ id }) => id !== self).map(({ id }) => id)
    }
    return others
  }
}

export const makeBackend = (given: GossipOptions) =>
  Effect.fnUntraced(function* (
    events: EngineEvents,
    resolved: ResolvedOptions
  ): Effect.fn.Return<Backend, never, Node | Transport | Discovery | Scope.Scope> {
    const node = yield* Node
    const transport = yield* Transport
    const clock = yield* Clock.Clock
    const options = resolveGossip(given, resolved)
    if (transport.isVisitor === true) return yield* makeVisitorsBackend(events, options)
    const nowMs = steadyMs(clock)
    const after: After = (millis, run) => events.fork(later(millis, run))
    const warnRarely = rareWarnings(nowMs, events.fork)
    const ticker = new Ticker()
    const gate = makeReleaseGate(events.releases, () => members, transport)
    const replication: Replication = new Replication(
      node.section,
      {
        isVisitor: transport.isVisitor,
        peers: () => transport.peers(),
        lend: transport.lend,
        send: (to, channel, body, lane) => !members.isOutside() && transport.send(to, channel, body, lane)
      },
      {
        others: othersOf(() => members.view(), node.id),
        everyone: () => members.awaited().filter((id) => id !== node.id),
        isSyncedPeer: (id) => members.member(id)?.synced ?? false,
        isKnown: (section) => members.isKnown(section),
        isGone: (section) => members.isGone(section),
        isAccepted: (id) => !members.isOutside() && members.isAccepted(id)
      },
      options.deltaBytes,
      nowMs,
      after,
      {
        onChange: (section, key, _before, value) => events.onEntry(section, key, value),
        arrivals: events.arrivals,
        onWrite: ticker.wake,
        onMessage: () => lastWrites.check(),
        onCaughtUp: () => events.onCaughtUp(),
        mayJoin: gate.mayJoin,
        onUnknownOwnVersion: (peer) =>
          warnRarely(
            peer,
            `"${peer}" has a newer version of this node's data than this node has written: its copy is corrupted, or forged`
          ),
        isSettled: (section) => !lastWrites.isPending(section),
        latestEpoch: () => latestEpoch(clock.currentTimeMillisUnsafe())
      }
    )
    const lastWrites: LastWrites = new LastWrites(replication, nowMs, after, () => {
      events.lookAgain()
      replication.wake()
    })
    const damping = new FlapDamping(() => members, nowMs, events.fork, events.isNeeded)
    const pause = new FailoverPause({
      members: () => members,
      isSynced: () => replication.synced,
      after,
      refuteWithinMs: options.swim.suspicionMaxMs,
      thoughtDead: events.thoughtDead,
      onCaughtUp: events.onCaughtUp
    })
    // no node is evicted sooner than this after a contact
    const rejoins = new Rejoins(nowMs, Math.min(options.tombAgeMs, options.swim.forgetAfterMs))
    /** Whether this node is joining its cluster, or rejoining it. */
    let isJoining = true
    /** The boot of the run that replaced this one in the cluster; this node returns with a higher one. */
    let replacedBy: number | undefined
    const renew = (above: number | undefined): void => {
      if (above === undefined) return
      const boot = Math.max(clock.currentTimeMillisUnsafe(), above + 1)
      Object.assign(node, { boot, section: sectionId(node.id, boot) })
      replication.renew(node.section)
      members.renew(boot)
    }
    const stored = (): Iterable<string> => Array.from(replication.replica.sections(), nodeOf)
    const members: GossipMembers = yield* MembershipDriving.make(node, transport, yield* Discovery, options, {
      onForgotten: events.onForgotten,
      onForgets: events.onForgets,
      onStepOut: (isDisplaced) => {
        replication.synced = false
        // the others have taken over this node's processes
        if (isDisplaced) events.thoughtDead()
      },
      onComeIn: (above) => {
        if (isJoining) return renew(above)
        replacedBy = above
        events.onReplaced()
      },
      // an evicted node erases its claims when it rejoins, so those of names that can't start yet are copied at once
      onEvicted: () => queueMicrotask(events.tend),
      onDeclaredDead: () => {
        pause.begin()
        damping.died()
      },
      onChange: (member, before) => {
        if (member.id === node.id && member.synced) isJoining = false
        rejoins.note(member)
        if (isGone(member.status) && before !== undefined && !isGone(before.status)) lastWrites.start(sectionOf(member))
        lastWrites.check()
        pause.memberChanged(member, before)
        events.onChange(member, before)
      }
    }, stored)
    const { knowledge } = replication
    return {
      members: { ...members, outside: () => members.outside?.() ?? gate.outside() },
      sections: replication,
      convergence: {
        settings: { preset: given.preset ?? "lan", forgetAfterMs: options.swim.forgetAfterMs },
        seenByAll: (section, version) => knowledge.seenByAll(section, version),
        haveAll: (wanted, sinceMs, isLiving) => knowledge.haveAll(wanted, sinceMs, isLiving),
        isDischarged: (section) => knowledge.isDischarged(section),
        isSuperseded: (section) => knowledge.isSuperseded(section),
        isBuriedByAll: (section) => knowledge.isBuriedByAll(section),
        raiseFloor: (epoch) => replication.raiseFloor(epoch),
        isForgotten: (section) => members.isForgotten(section),
        forgetLongestDead: (leastMs) => members.forgetLongestDead(leastMs),
        forget: (other) => {
          const dialled = Effect.timeout(transport.connect(members.member(other)?.address ?? ""), FORGET_DIAL_MS)
          return Effect.map(Effect.ignore(dialled), () => members.forget(other))
        },
        rejoin: () => {
          const sinceMs = nowMs()
          isJoining = true
          replication.synced = false
          renew(replacedBy)
          replacedBy = undefined
          replication.replica.dropForeign()
          return Effect.andThen(
            // the rejoin must reach the others first: until then they ignore this node's data
            Effect.yieldNow,
            Effect.suspend(() => {
              for (const peer of transport.peers()) replication.linkUp(peer)
              return Effect.map(Joiner.catchUp(members, replication, options, clock), () => ({
                isLast: rejoins.haveAllRejoined(members.everyone().filter(({ id }) => id !== node.id), sinceMs)
              }))
            })
          )
        }
      },
      begin: Effect.andThen(
        drive(ticker, replication, transport, options, events.tend, () =>
          isAlone(members, transport) && !events.isTending()),
        Effect.asVoid(Effect.forkScoped(Joiner.join(members, replication, options)))
      )
    }
  })
