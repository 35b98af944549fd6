/**
 * Drives the SWIM state machine: feeds it the time, connections and messages, sends its messages, and publishes its
 * changes of members.
 */
import { Clock, Effect, PubSub, Random, type Scope, Stream } from "effect"
import type { Discovery } from "../../../src/Discovery.ts"
import type { MemberChange } from "../../../src/Membership.ts"
import type { EngineEvents, Members } from "../../../src/membership/backend.ts"
import { watchForStrictNodes } from "../../../src/membership/backendMismatch.ts"
import { MemberViews, publicMember } from "../../../src/membership/memberViews.ts"
import { Dialler } from "../../../src/messaging/transport/dialler.ts"
import type { Node } from "../../../src/Node.ts"
import { bootOf, nodeOf, type SectionId } from "../../../src/protocol/rules/ids.ts"
import { isGone, type MemberRecord } from "../../../src/protocol/rules/members.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import type { Transport } from "../../../src/Transport.ts"
import { publish } from "../../../src/util/concurrency/publish.ts"
import { monotonicMs } from "../../../src/util/time/clocks.ts"
import { makeTicker } from "../../../src/util/time/ticker.ts"
import { decodeSwim, encodeSwim } from "../frames.ts"
import type { ResolvedGossipOptions } from "../Options.ts"
import { Swim, type SwimMessage, type SwimOutput } from "../swim/swim.ts"
import { DIAL_TIMEOUT_MS, type DialRound, makeDial } from "./dialling.ts"
import * as Contesting from "./duplicateId.ts"
import { makeProofSearch } from "./proofSearch.ts"
import * as Redialing from "./redialing.ts"

/** Membership as the gossip backend uses it. */
export interface GossipMembers extends Members {
  /** Whether the node that wrote this section has been evicted. Only the same boot of the node counts. */
  readonly isForgotten: (section: SectionId) => boolean
  /**
   * Evicts the member that has been dead longest, if it has been dead for at least `minDeadMs`, and returns its id
   * (rule R11 in protocol.md).
   */
  readonly forgetLongestDead: (minDeadMs: number) => string | undefined
  /**
   * Evicts a member that an operator has confirmed as stopped. Returns `false` if the member is not dead, or is still
   * connected.
   */
  readonly forget: (id: string) => boolean
  /**
   * Dials every address from discovery and every unconnected member, and completes when each dial has succeeded or
   * failed. Returns the addresses that have given no answer.
   */
  readonly dial: Effect.Effect<DialRound>
  /** Completes when discovery may have new addresses. The field is `undefined` if discovery doesn't report changes. */
  readonly discoveryChanged: Effect.Effect<void> | undefined
  /**
   * Returns the ids of the members for which data is retained: live members, and dead members until their eviction is
   * confirmed.
   */
  readonly retainedIds: () => ReadonlyArray<string>
  /** Whether the node that wrote this section was ever a member, as far as this node knows. */
  readonly isKnown: (section: SectionId) => boolean
  /**
   * Whether a member's messages are accepted. An evicted member is ignored until it rejoins, since it may have claims
   * of deleted processes (rule R11 in protocol.md).
   */
  readonly isAccepted: (id: string) => boolean
  /**
   * Whether this node has withdrawn from the cluster because another node has the same id (rule R15 in protocol.md).
   */
  readonly isWithdrawn: () => boolean
  /** Completes when this node has withdrawn from the cluster in favour of another node with the same id. */
  readonly withdrawnAsDuplicate: Effect.Effect<void>
  /** Makes this node continue under a new boot number, as if it had restarted. */
  readonly renew: (boot: number) => void
}

/** Callbacks for changes of members, and for a conflict over this node's id. */
export interface MembersEvents
  extends
    Pick<EngineEvents, "hasVoterElsewhere" | "mayEvict" | "onChange" | "onForgotten" | "onForgets">,
    Pick<Contesting.DuplicateIdGuardParts, "onMayJoin" | "onWithdraw"> {
  /** Runs when this node learns that it was declared dead (rule R14 in protocol.md). */
  readonly onDeclaredDead: () => void
  /** Runs after another member has been evicted (rule R11 in protocol.md). */
  readonly onEvicted: () => void
}

export const make = Effect.fnUntraced(function* (
  node: Node,
  transport: Transport,
  discovery: Discovery,
  options: ResolvedGossipOptions,
  hooks: MembersEvents,
  /** Returns the ids of the nodes whose data is replicated on this node. */
  nodesWithData: () => Iterable<string>
): Effect.fn.Return<GossipMembers, never, Scope.Scope> {
  const clock = yield* Clock.Clock
  const seed = yield* Random.nextIntBetween(1, 0x7fffffff)
  const changes = yield* PubSub.sliding<MemberChange>(1024)
  const now = monotonicMs(clock)
  const { boot, id, labels } = node
  const { address } = transport
  const { cordoned } = options
  const swim = new Swim(
    { id, boot, incarnation: 0, status: "alive", address, synced: false, labels, cordoned },
    options.swim,
    seededRandom(seed),
    nodesWithData,
    hooks.hasVoterElsewhere
  )
  const views = new MemberViews(swim.roster.present(), options.joinGraceMs, now)

  const send = (to: string, message: SwimMessage): void => {
    if (idContest.isWithdrawn()) return
    transport.send(to, Channel.swim, msgpack.encode(encodeSwim(message)), "protocol")
  }

  /** Sends a member's new status to the visitors, which take no part in SWIM. */
  const notifyVisitors = (member: MemberRecord): void => {
    for (const { id, visitor } of transport.peers()) {
      if (visitor !== undefined) {
        send(id, { _tag: "Gossip", updates: [swim.roster.describeMemberAsUpdate(member, now())] })
      }
    }
  }

  let wakeTicker = (): void => {}
  const onChanged = (member: MemberRecord, before: MemberRecord | undefined): void => {
    wakeTicker()
    if (member.id !== id && member.address !== "") transport.learn(member.id, member.address)
    if (before?.status === "dead" && !isGone(member.status)) redialing.onSeenAlive(member.id)
    views.change(swim.roster.present())
    hooks.onChange(member, before)
    notifyVisitors(member)
    proofSearch.onChanged(member, before)
    if (member.forgotten === true && before?.status === "dead" && before.forgotten !== true) {
      const deadMs = swim.roster.goneMs(member.id, now())
      // An eviction is reported only if it happens well before `forgetAfter` has passed. The margin of 10% is needed
      // because some members reach `forgetAfter` a moment sooner than others.
      if (deadMs < 0.9 * options.swim.forgetAfterMs) hooks.onForgets(member.id, deadMs)
    }
    publish(changes, {
      member: publicMember(member),
      before: before === undefined ? undefined : publicMember(before)
    })
  }

  const applyOutputs = (outputs: ReadonlyArray<SwimOutput>): void => {
    const newlyDeadIds: Array<string> = []
    let isDeclaredDead = false
    for (const output of outputs) {
      switch (output._tag) {
        case "Send":
          send(output.to, output.message)
          break
        case "OtherRun":
          idContest.onOtherRun(output.run)
          break
        case "Seen":
          redialing.onSeenAlive(output.id)
          break
        case "Forgotten":
          hooks.onForgotten()
          break
        case "Evicted":
          hooks.onEvicted()
          break
        case "DeclaredDead":
          isDeclaredDead = true
          break
        case "Changed":
          // The connection to a member that has just been declared dead is closed below, because it may still be open,
          // for example in a network partition. A new connection starts with an exchange of member lists, which lets a
          // live member refute its death.
          if (output.member.status === "dead" && output.before?.status !== "dead") newlyDeadIds.push(output.member.id)
          onChanged(output.member, output.before)
      }
    }
    for (const deadId of newlyDeadIds) {
      transport.disconnect(deadId, "it was declared dead")
      redialing.recordDeath(deadId)
    }
    // `onDeclaredDead` runs last because it may announce a new status of this node. That announcement must not be sent
    // before the message in which this node refutes its death.
    if (isDeclaredDead) hooks.onDeclaredDead()
  }

  const idContest = yield* Contesting.make({
    id,
    boot,
    transport,
    nowMs: now,
    isConnected: () => transport.peers().some((peer) => swim.roster.living(peer.id) !== undefined),
    onWithdraw: (isDisplaced) => {
      hooks.onWithdraw(isDisplaced)
      if (swim.self.synced) applyOutputs(swim.announce({ synced: false }))
    },
    onMayJoin: (bootToExceed) => {
      hooks.onMayJoin(bootToExceed)
      for (const peer of transport.peers()) applyOutputs(swim.linkUp(peer.id))
    }
  })
  const dialler = new Dialler(transport, now, options.redialIntervalMs)
  const redialing = yield* Redialing.make({
    options,
    now,
    random: seededRandom(seed + 1),
    members: () => swim.members,
    deadMs: (id) => swim.roster.goneMs(id, now()),
    isConnected: (id) => transport.peers().some((peer) => peer.id === id),
    dial: (address, limitMs) => Effect.ignore(dialler.dial(address, Math.min(limitMs, DIAL_TIMEOUT_MS)))
  })

  const proofSearch = yield* makeProofSearch({
    transport,
    member: (memberId) => swim.members.get(memberId),
    onProof: (member) => applyOutputs(swim.confirmStop(member, now()))
  })

  /**
   * Skips failure detection while this node has withdrawn from the cluster because another node has its id. The node
   * then sends no probes, so the silence of its peers means nothing.
   */
  const detectUnlessWithdrawn = (detect: () => ReadonlyArray<SwimOutput>): void => {
    if (!idContest.isWithdrawn()) applyOutputs(detect())
  }

  /** When each connected member last sent a membership message. */
  const lastHeardMs = new Map<string, number>()
  const stopReceiving = transport.receive(Channel.swim, (from, body) => {
    if (from.visitor !== undefined) return
    if (swim.members.has(from.id)) lastHeardMs.set(from.id, now())
    applyOutputs(swim.receive(from.id, decodeSwim(msgpack.decode(body)), now()))
  })
  const unsubscribe = transport.subscribe({
    up: (peer) => applyOutputs(swim.linkUp(peer.id)),
    down: (peer) => {
      // The other listeners of this event still need the time.
      queueMicrotask(() => lastHeardMs.delete(peer.id))
      detectUnlessWithdrawn(() => swim.linkDown(peer.id, now()))
    },
    unreachable: (node, refused) => detectUnlessWithdrawn(() => swim.dialFailed(node, refused, now()))
  })
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      stopReceiving()
      unsubscribe()
    })
  )
  yield* watchForStrictNodes(transport)
  wakeTicker = yield* makeTicker({
    everyMs: options.swim.probeTimeoutMs / 2,
    tick: () => detectUnlessWithdrawn(() => swim.tick(now(), hooks.mayEvict)),
    isIdle: () => swim.members.size === 1,
    onResume: () => swim.resume(now())
  })

  const dial = makeDial({
    self: id,
    transport,
    discovery,
    dialler,
    now,
    redialIntervalMs: options.redialIntervalMs,
    members: () => [...swim.members.values()],
    // The member list is sent again to a connected peer that is unknown or considered dead. Such a peer is never
    // probed, so nothing else would repair a lost exchange of member lists.
    onConnectedPeer: (peer) => {
      if ((swim.members.get(peer)?.status ?? "dead") === "dead") applyOutputs(swim.linkUp(peer))
    }
  })

  return {
    view: () => views.current,
    previous: () => views.previous,
    member: (memberId) => swim.members.get(memberId),
    everyone: () => [...swim.members.values()],
    isGone: (section) => swim.roster.hasGone(section),
    retainedIds: () => swim.roster.retainedIds(),
    isKnown: (section) => swim.roster.lastKnown(nodeOf(section)) !== undefined,
    isAccepted: (id) => swim.roster.isAccepted(id),
    isForgotten: (section) => swim.roster.forgotten(nodeOf(section))?.boot === bootOf(section),
    forgetLongestDead: (minDeadMs) => {
      const longestDead = swim.roster.longestDead(minDeadMs, now())
      if (longestDead !== undefined) applyOutputs(swim.evict(longestDead, now()))
      return longestDead?.id
    },
    forget: (memberId) => {
      const member = swim.members.get(memberId)
      if (member?.status !== "dead" || transport.peers().some((peer) => peer.id === memberId)) return false
      // The higher incarnation lets this update override an earlier automatic eviction.
      applyOutputs(swim.evict({ ...member, confirmedStopped: true, incarnation: member.incarnation + 1 }, now()))
      return true
    },
    ports: proofSearch,
    self: () => swim.self,
    backstopMs: options.backstopMs,
    lastHeardMs: (memberId) => lastHeardMs.get(memberId),
    announce: (change) => {
      if (change.synced === true) idContest.joined(swim.self.boot)
      applyOutputs(swim.announce(change))
    },
    repeatAnnouncement: (to) =>
      send(to, { _tag: "Gossip", updates: [swim.roster.describeMemberAsUpdate(swim.self, now())] }),
    outside: idContest.outside,
    isWithdrawn: idContest.isWithdrawn,
    withdrawnAsDuplicate: idContest.withdrawnAsDuplicate,
    renew: (boot) => {
      idContest.renewed(boot)
      applyOutputs(swim.renew(boot))
    },
    changes: Stream.fromPubSub(changes),
    dial: Effect.tap(dial, Effect.sync(idContest.onDialRound)),
    discoveryChanged: discovery.changed
  }
})
