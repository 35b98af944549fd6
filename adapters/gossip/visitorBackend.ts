/**
 * The backend of a visitor. A visitor receives the member list and the members' data, but sends no data of its own.
 * Visitors therefore never affect the decisions of members, however many there are and however often they come and go.
 */
import { Clock, Effect, PubSub, type Scope, Stream } from "effect"
import { Discovery } from "../../src/Discovery.ts"
import type { MemberChange } from "../../src/Membership.ts"
import type { ClusterBackend, EngineEvents } from "../../src/membership/backend.ts"
import { MemberViews, publicMember } from "../../src/membership/memberViews.ts"
import { Dialler } from "../../src/messaging/transport/dialler.ts"
import { Node } from "../../src/Node.ts"
import { hash32 } from "../../src/protocol/rules/hash.ts"
import { bootOf, nodeOf, type SectionId } from "../../src/protocol/rules/ids.ts"
import { isGone, type MemberRecord, overrides, type Update } from "../../src/protocol/rules/members.ts"
import { msgpack } from "../../src/protocol/wire/codec.ts"
import { Channel } from "../../src/protocol/wire/wire.ts"
import { Transport } from "../../src/Transport.ts"
import { publish } from "../../src/util/concurrency/publish.ts"
import { later } from "../../src/util/time/alarms.ts"
import { monotonicMs } from "../../src/util/time/clocks.ts"
import { Ticker } from "../../src/util/time/ticker.ts"
import { decodeSwim } from "./frames.ts"
import * as Joiner from "./joining/join.ts"
import { makeDial } from "./membership/dialling.ts"
import type { GossipMembers } from "./membership/members.ts"
import type { ResolvedGossipOptions } from "./Options.ts"
import { runAntiEntropy } from "./replication/antiEntropy.ts"
import { Replication } from "./replication/replication.ts"

/**
 * Members send their full list with each round of dials. A member that is missing from the lists for this many rounds
 * has been evicted.
 */
const UNLISTED_ROUNDS_BEFORE_DROP = 3

export const makeVisitorBackend = Effect.fnUntraced(function* (
  events: EngineEvents,
  options: ResolvedGossipOptions
): Effect.fn.Return<ClusterBackend, never, Node | Transport | Discovery | Scope.Scope> {
  const node = yield* Node
  const transport = yield* Transport
  const members = yield* makeMembers(node, transport, yield* Discovery, options, events)
  const ticker = new Ticker()
  const replication: Replication = new Replication(
    node.section,
    transport,
    {
      others: () => members.view().present.map(({ id }) => id),
      everyone: () => [],
      isSyncedPeer: (id) => members.member(id)?.synced ?? false,
      isKnown: () => true,
      isGone: () => false,
      isAccepted: () => true
    },
    options.deltaBytes,
    monotonicMs(yield* Clock.Clock),
    (millis, run) => events.fork(later(millis, run)),
    {
      onChange: (section, key, _before, value) => events.onEntry(section, key, value),
      arrivals: events.arrivals,
      onWrite: ticker.wake
    }
  )
  const dropSectionsOfUnknownNodes = (): void => {
    for (const section of [...replication.replica.sections()]) {
      if (members.member(nodeOf(section)) === undefined) replication.bury(section)
    }
  }
  return {
    members,
    sections: replication,
    // A visitor keeps dialling, since it can be upgraded before the cluster is.
    nodeOfOtherRelease: Effect.undefined,
    begin: Effect.andThen(
      runAntiEntropy(ticker, replication, transport, options, dropSectionsOfUnknownNodes, () => false),
      Effect.asVoid(Effect.forkScoped(Joiner.join(members, replication, { ...options, expect: Infinity })))
    )
  }
})

const makeMembers = Effect.fnUntraced(function* (
  { boot, id, labels }: Node,
  transport: Transport,
  discovery: Discovery,
  options: ResolvedGossipOptions,
  { onChange }: Pick<EngineEvents, "onChange">
): Effect.fn.Return<GossipMembers, never, Scope.Scope> {
  const now = monotonicMs(yield* Clock.Clock)
  const changes = yield* PubSub.sliding<MemberChange>(1024)
  const knownMembers = new Map<string, MemberRecord>()
  const listedAtMs = new Map<string, number>()
  const views = new MemberViews([], options.joinGraceMs, now)
  let self: MemberRecord = {
    id,
    boot,
    incarnation: 0,
    status: "alive",
    address: "",
    synced: false,
    labels,
    hash: hash32(id)
  }

  const publishChange = (member: MemberRecord, before: MemberRecord | undefined): void => {
    views.change([...knownMembers.values()].filter(({ status }) => !isGone(status)))
    onChange(member, before)
    publish(changes, {
      member: publicMember(member),
      before: before === undefined ? undefined : publicMember(before)
    })
  }

  const applyUpdate = ({ goneMs: _, ...update }: Update): void => {
    listedAtMs.set(update.id, now())
    const before = knownMembers.get(update.id)
    if (before === undefined ? isGone(update.status) : !overrides(update, before)) return
    const member: MemberRecord = { ...update, hash: before?.hash ?? hash32(update.id) }
    knownMembers.set(member.id, member)
    if (member.address !== "") transport.learn(member.id, member.address)
    publishChange(member, before)
  }

  /**
   * Drops the members that peers have stopped listing. This runs only after a full list has arrived, so a visitor that
   * is cut off retains its last view.
   */
  const dropUnlisted = (): void => {
    for (const [id, member] of knownMembers) {
      if (now() - (listedAtMs.get(id) ?? 0) < UNLISTED_ROUNDS_BEFORE_DROP * options.redialIntervalMs) continue
      knownMembers.delete(id)
      listedAtMs.delete(id)
      if (!isGone(member.status)) publishChange({ ...member, status: "dead" }, member)
    }
  }

  const stopReceiving = transport.receive(Channel.swim, (_, body) => {
    const message = decodeSwim(msgpack.decode(body))
    if (!("updates" in message)) return
    for (const update of message.updates) applyUpdate(update)
    if (message._tag === "State") dropUnlisted()
  })
  yield* Effect.addFinalizer(() => Effect.sync(stopReceiving))

  const hasWriterGone = (section: SectionId): boolean => {
    const member = knownMembers.get(nodeOf(section))
    return member === undefined || member.boot > bootOf(section) ||
      (member.boot === bootOf(section) && isGone(member.status))
  }

  return {
    view: () => views.current,
    previous: () => views.previous,
    member: (memberId) => knownMembers.get(memberId),
    everyone: () => [...knownMembers.values()],
    isGone: hasWriterGone,
    retainedIds: () => [],
    isKnown: () => true,
    isAccepted: () => true,
    isWithdrawn: () => false,
    withdrawnAsDuplicate: Effect.never,
    renew: () => {},
    isForgotten: () => false,
    forgetLongestDead: () => undefined,
    forget: () => false,
    self: () => self,
    backstopMs: options.backstopMs,
    announce: (change) => {
      const before = self
      self = { ...self, ...change, incarnation: self.incarnation + 1 }
      publishChange(self, before)
    },
    changes: Stream.fromPubSub(changes),
    dial: makeDial({
      self: id,
      transport,
      discovery,
      dialler: new Dialler(transport, now, options.redialIntervalMs),
      now,
      redialIntervalMs: options.redialIntervalMs,
      members: () => [...knownMembers.values()],
      onConnectedPeer: () => {}
    }),
    discoveryChanged: discovery.changed
  }
})
