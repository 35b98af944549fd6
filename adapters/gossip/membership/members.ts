/**
 * Drives the SWIM state machine: feeds it the time, connections and messages, sends its messages, and publishes its
 * changes of members.
 */
import { Clock, Effect, PubSub, Random, type Scope, Stream } from "effect"
import type { Discovery } from "../../../src/Discovery.ts"
import type { MemberChange } from "../../../src/Membership.ts"
import type { Node } from "../../../src/Node.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { bootOf, nodeOf, type SectionId } from "../../../src/protocol/rules/ids.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { isGone, type MemberRecord } from "../../../src/protocol/rules/members.ts"
import { Swim, type SwimMessage, type SwimOutput } from "../swim/swim.ts"
import { decodeSwim, encodeSwim } from "../frames.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { steadyMs } from "../../../src/util/clocks.ts"
import { ticking } from "../../../src/util/ticking.ts"
import type { Transport } from "../../../src/Transport.ts"
import { publish } from "../../../src/util/publish.ts"
import type { EngineEvents, Members } from "../../../src/membership/backend.ts"
import { watchForStrictNodes } from "../../../src/membership/otherBackend.ts"
import { Dialler } from "../../../src/messaging/transport/dialler.ts"
import * as Contesting from "./duplicateId.ts"
import { DIAL_TIMEOUT_MS, makeDial } from "./dialling.ts"
import * as Redialing from "./redialing.ts"
import { publicMember, Views } from "../../../src/membership/views.ts"
import type { ResolvedGossipOptions } from "../Options.ts"

/** Membership as the gossip backend uses it. */
export interface GossipMembers extends Members {
  /** Whether the run that wrote this section was evicted. */
  readonly isForgotten: (section: SectionId) => boolean
  /** Evicts the member that has been dead longest, if for at least `leastMs` (R11); returns its id. */
  readonly forgetLongestDead: (leastMs: number) => string | undefined
  /** Evicts a member; `false` if it is not dead, or has a connection. */
  readonly forget: (id: string) => boolean
  /**
   * Dials every address from discovery and every unconnected member; completes when each dial has succeeded or failed.
   */
  readonly dial: Effect.Effect<void>
  /** Completes when discovery may have new addresses; `undefined` if it does not notify. */
  readonly discoveryChanged: Effect.Effect<void> | undefined
  /** Ids of the members for which data is retained: live ones, and dead ones until their eviction is confirmed. */
  readonly awaited: () => ReadonlyArray<string>
  /** Whether the node that wrote this section was ever a member, as far as this node knows. */
  readonly isKnown: (section: SectionId) => boolean
  /** Whether messages of a member are accepted: not after its eviction, until it rejoins (R11). */
  readonly isAccepted: (id: string) => boolean
  /** Whether this node stays outside the cluster because another run has its id (R15). */
  readonly isOutside: () => boolean
  /** Completes when this node has stepped out of the cluster. */
  readonly steppedOut: Effect.Effect<void>
  /** Continues under a new boot. */
  readonly renew: (boot: number) => void
}

/** Callbacks for changes of members, and for a conflict over this node's id. */
export interface MembersEvents
  extends
    Pick<EngineEvents, "onChange" | "onForgotten" | "onForgets">,
    Pick<Contesting.ContestingParts, "onComeIn" | "onStepOut"> {
  /** Called when this node learns that it was declared dead (R14). */
  readonly onDeclaredDead: () => void
  /** Called after the eviction of another member (R11). */
  readonly onEvicted: () => void
}

export const make = Effect.fnUntraced(function* (
  node: Node,
  transport: Transport,
  discovery: Discovery,
  options: ResolvedGossipOptions,
  hooks: MembersEvents,
  /** Ids of nodes that have replicated data here. */
  stored: () => Iterable<string>
): Effect.fn.Return<GossipMembers, never, Scope.Scope> {
  const clock = yield* Clock.Clock
  const seed = yield* Random.nextIntBetween(1, 0x7fffffff)
  const changes = yield* PubSub.sliding<MemberChange>(1024)
  const now = steadyMs(clock)
  const { boot, id, labels } = node
  const { address } = transport
  const { cordoned } = options
  const swim = new Swim(
    { id, boot, incarnation: 0, status: "alive", address, synced: false, labels, cordoned },
    options.swim,
    seededRandom(seed),
    stored
  )
  const views = new Views(swim.roster.present(), options.joinGraceMs, now)

  const send = (to: string, message: SwimMessage): void => {
    if (contesting.isOutside()) return
    transport.send(to, Channel.swim, msgpack.encode(encodeSwim(message)), "protocol")
  }

  /** Sends a change to the visitors, which take no part in SWIM. */
  const notifyVisitors = (member: MemberRecord): void => {
    for (const { id, visitor } of transport.peers()) {
      if (visitor !== undefined) send(id, { _tag: "Gossip", updates: [swim.roster.updateFor(member, now())] })
    }
  }

  let wake = (): void => {}
  const onChanged = (member: MemberRecord, before: MemberRecord | undefined): void => {
    wake()
    if (member.id !== id && member.address !== "") transport.learn(member.id, member.address)
    if (before?.status === "dead" && !isGone(member.status)) redialing.seenAlive(member.id)
    views.change(swim.roster.present())
    hooks.onChange(member, before)
    notifyVisitors(member)
    if (member.forgotten === true && before?.status === "dead" && before.forgotten !== true) {
      const deadMs = swim.roster.goneMs(member.id, now())
      // at the regular end of `forgetAfter`, some members evict a moment earlier than others
      if (deadMs < 0.9 * options.swim.forgetAfterMs) hooks.onForgets(member.id, deadMs)
    }
    publish(changes, {
      member: publicMember(member),
      before: before === undefined ? undefined : publicMember(before)
    })
  }

  const perform = (outputs: ReadonlyArray<SwimOutput>): void => {
    const dropped: Array<string> = []
    let isDeclaredDead = false
    for (const output of outputs) {
      switch (output._tag) {
        case "Send":
          send(output.to, output.message)
          break
        case "OtherRun":
          contesting.onOtherRun(output.run)
          break
        case "Seen":
          redialing.seenAlive(output.id)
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
          // a connection may outlive the death of its member, for instance in a partition. Closed and dialled anew, it
          // starts with a full exchange, in which a live member refutes its death
          if (output.member.status === "dead" && output.before?.status !== "dead") dropped.push(output.member.id)
          onChanged(output.member, output.before)
      }
    }
    for (const dead of dropped) {
      transport.disconnect(dead, "it was declared dead")
      redialing.died(dead)
    }
    // last, because the hook may announce a change, which must not overtake the refutation
    if (isDeclaredDead) hooks.onDeclaredDead()
  }

  const contesting = yield* Contesting.make({
    id,
    boot,
    transport,
    nowMs: now,
    isConnected: () => transport.peers().some((peer) => swim.roster.living(peer.id) !== undefined),
    onStepOut: (isDisplaced) => {
      hooks.onStepOut(isDisplaced)
      if (swim.self.synced) perform(swim.announce({ synced: false }))
    },
    onComeIn: (above) => {
      hooks.onComeIn(above)
      for (const peer of transport.peers()) perform(swim.linkUp(peer.id))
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

  /** Skips failure detection while this node is outside: it sends no probes, so silence of its peers means nothing. */
  const whileInside = (look: () => ReadonlyArray<SwimOutput>): void => {
    if (!contesting.isOutside()) perform(look())
  }

  const endReceive = transport.receive(Channel.swim, (from, body) => {
    if (from.visitor !== undefined) return
    perform(swim.receive(from.id, decodeSwim(msgpack.decode(body)), now()))
  })
  const endEvents = transport.subscribe({
    up: (peer) => perform(swim.linkUp(peer.id)),
    down: (peer) => whileInside(() => swim.linkDown(peer.id, now())),
    unreachable: (node, refused) => whileInside(() => swim.dialFailed(node, refused, now()))
  })
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      endReceive()
      endEvents()
    })
  )
  yield* watchForStrictNodes(transport)
  wake = yield* ticking({
    everyMs: options.swim.probeTimeoutMs / 2,
    tick: () => whileInside(() => swim.tick(now())),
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
    // a connected peer that is unknown or dead is never probed, so a full exchange that was lost has to be repeated
    connected: (peer) => {
      if ((swim.members.get(peer)?.status ?? "dead") === "dead") perform(swim.linkUp(peer))
    }
  })

  return {
    view: () => views.current,
    previous: () => views.previous,
    member: (other) => swim.members.get(other),
    everyone: () => [...swim.members.values()],
    isGone: (section) => swim.roster.hasGone(section),
    awaited: () => swim.roster.awaited(),
    isKnown: (section) => swim.roster.lastKnown(nodeOf(section)) !== undefined,
    isAccepted: (id) => swim.roster.isAccepted(id),
    isForgotten: (section) => swim.roster.forgotten(nodeOf(section))?.boot === bootOf(section),
    forgetLongestDead: (leastMs) => {
      const longest = swim.roster.longestDead(leastMs, now())
      if (longest !== undefined) perform(swim.evict(longest, now()))
      return longest?.id
    },
    forget: (other) => {
      const member = swim.members.get(other)
      if (member?.status !== "dead" || transport.peers().some((peer) => peer.id === other)) return false
      perform(swim.evict(member, now()))
      return true
    },
    self: () => swim.self,
    announce: (change) => {
      if (change.synced === true) contesting.joined(swim.self.boot)
      perform(swim.announce(change))
    },
    outside: contesting.outside,
    isOutside: contesting.isOutside,
    steppedOut: contesting.steppedOut,
    renew: (boot) => {
      contesting.renewed(boot)
      perform(swim.renew(boot))
    },
    changes: Stream.fromPubSub(changes),
    dial: Effect.andThen(dial, Effect.sync(contesting.onDialRound)),
    discoveryChanged: discovery.changed
  }
})
