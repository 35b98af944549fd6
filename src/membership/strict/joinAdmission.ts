/**
 * Decides when a node may join its cluster. The node waits in three cases:
 *
 * - Another program with the same node id is running (rule R15 in protocol.md), since names are assigned to ids.
 * - The cluster has a node of an older release, and no node of this release yet.
 * - The members that the store lists use a different store, of which this node's store is a copy.
 */
import { Effect } from "effect"
import { isSameIdReason, PROBE_TIMEOUT_MS } from "../../protocol/rules/duplicateNodeIds.ts"
import type { EngineEvents } from "../backend.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import { olderReleaseReason } from "../../protocol/rules/versions.ts"
import type { Peer, Transport } from "../../Transport.ts"
import { warn } from "../../util/log.ts"
import { decodeMember, type KeyLayout } from "./keyLayout.ts"
import { listAll } from "./listAll.ts"
import type { SharedStore, StoreError } from "./sharedStore.ts"

const RECHECK_MS = 1000

const UNCONFIRMED_WARNING = "No member sees this node: its store may be a copy of theirs, or they can't reach it. " +
  "This node joins once a member sees it, or their leases have ended in its store"

export interface AdmissionParts {
  readonly store: SharedStore
  readonly layout: KeyLayout
  readonly transport: Transport
  readonly events: Pick<EngineEvents, "releases" | "isListedBy">
  readonly self: SectionId
}

/**
 * Whether dialling a member leads to this peer, which may have taken the member's id or address after the store was
 * copied. A peer that is still joining this store doesn't count, since it sees no members yet.
 */
const isReachedAsMember = (peer: Peer, members: ReadonlyArray<MemberRecord>): boolean =>
  members.some(({ address, id, synced }) => synced && (id === peer.id || address === peer.address)) &&
  !members.some(({ boot, id, synced }) => !synced && id === peer.id && boot === peer.boot)

/** Makes this node wait until it may join its cluster, and reports what prevents it from joining. */
export class JoinAdmission {
  readonly #parts: AdmissionParts
  /** The address of another running program that has this node's id. */
  #duplicateNodeAddress: string | undefined
  /** The id of a member of an older release. */
  #olderMemberId: string | undefined
  #wasAdmitted = false

  constructor(parts: AdmissionParts) {
    this.#parts = parts
  }

  /** Why this node can't join its cluster, or `undefined` if it can. */
  get obstacle(): string | undefined {
    const { self } = this.#parts
    return this.#duplicateNodeAddress === undefined
      ? this.#olderMemberId && olderReleaseReason(this.#olderMemberId)
      : `another node runs as "${nodeOf(self)}" at ${this.#duplicateNodeAddress}, and only one of them can take part`
  }

  /**
   * Completes when neither another program with this node's id nor a node of an older release responds. A dead
   * program's member key stays in the store until its lease ends, so the key alone doesn't prove that the program is
   * alive.
   */
  readonly untilAdmitted: Effect.Effect<void, StoreError> = Effect.gen({ self: this }, function* () {
    while (true) {
      const previousObstacle = this.obstacle
      const members = yield* this.#readMembers
      this.#duplicateNodeAddress = yield* this.#findDuplicateNode(members)
      // The check for older releases is skipped when this node rejoins after losing its lease, since an older node must
      // not get the cluster to itself.
      this.#olderMemberId = this.#wasAdmitted ? undefined : yield* this.#findOlderMember(members)
      if (this.obstacle === undefined) break
      if (this.obstacle !== previousObstacle) {
        const advice = this.#duplicateNodeAddress === undefined
          ? ""
          : ". Stop one of the two, and give each an id of its own"
        yield* warn(
          `This node stays outside its cluster: ${this.obstacle}. It joins once the other has stopped${advice}`
        )
      }
      yield* Effect.sleep(RECHECK_MS)
    }
    this.#wasAdmitted = true
  })

  /**
   * Completes when a peer has seen this node's member key, written at `revision`, which proves that both nodes use the
   * same store. Nobody renews the original leases in a copied store, so the wait also ends when the keys of the reached
   * members have expired.
   */
  readonly confirmStore = Effect.fnUntraced({ self: this }, function* (this: JoinAdmission, revision: number) {
    const { events: { isListedBy, releases }, transport } = this.#parts
    // A node without peers has nobody to ask, and skips the confirmation. The probes for older releases have already
    // connected this node to every member that it can reach.
    if (releases === undefined || isListedBy === undefined || transport.peers().length === 0) return
    const confirmWith = ({ id }: Peer) => Effect.filterOrFail(isListedBy(id, revision), (isListed) => isListed)
    let members = yield* this.#readMembers
    const reachedPeers = transport.peers().filter((peer) => isReachedAsMember(peer, members))
    for (let round = 0; reachedPeers.some((peer) => isReachedAsMember(peer, members)); round++) {
      if (round === 1) yield* warn(UNCONFIRMED_WARNING)
      const peers = transport.peers()
      if (peers.length > 0 && (yield* Effect.isSuccess(Effect.raceAll(peers.map(confirmWith))))) return
      members = yield* Effect.delay(this.#readMembers, RECHECK_MS)
    }
    // This node disconnects from the peers that use another store. While the connections last, those peers would reject
    // a node of their own cluster that has this node's id.
    for (const { id } of reachedPeers) transport.disconnect(id, "it is no member in this node's store")
  })

  /** Reads the other members that listen on an address. */
  readonly #readMembers: Effect.Effect<ReadonlyArray<MemberRecord>, StoreError> = Effect.gen(
    { self: this },
    function* () {
      const { layout, self, store } = this.#parts
      return (yield* listAll(store, layout.members)).kvs.flatMap(({ key, value }) => {
        const parsedKey = layout.parse(key)
        return parsedKey?._tag !== "Member" || parsedKey.section === self
          ? []
          : decodeMember(parsedKey.section, value) ?? []
      }).filter(({ address }) => address !== "")
    }
  )

  /** Returns the address of another running program that has this node's id, if there is one. */
  #findDuplicateNode(members: ReadonlyArray<MemberRecord>): Effect.Effect<string | undefined> {
    const membersWithSameId = members.filter(({ id }) => id === nodeOf(this.#parts.self))
    return Effect.map(
      Effect.filter(membersWithSameId, ({ address }) => this.#isAlive(address)),
      ([alive]) => alive?.address
    )
  }

  /**
   * Returns the id of a member with an older release. An older member that doesn't respond now is drained once it does.
   */
  #findOlderMember(members: ReadonlyArray<MemberRecord>): Effect.Effect<string | undefined> {
    const { events: { releases }, self, transport } = this.#parts
    if (releases === undefined) return Effect.undefined
    const others = members.filter(({ id }) => id !== nodeOf(self))
    for (const { address, id } of others) transport.learn(id, address)
    return Effect.map(
      Effect.forEach(others, releases.probe, { concurrency: "unbounded" }),
      (verdicts) => others.some(({ id }) => releases.isCurrent(id)) ? undefined : others[verdicts.indexOf("older")]?.id
    )
  }

  /**
   * Whether another program with this node's id is running at an address. Such a program rejects the handshake because
   * of the duplicate id.
   */
  #isAlive(address: string): Effect.Effect<boolean> {
    const { self, transport } = this.#parts
    return transport.connect(address).pipe(
      Effect.as(false),
      Effect.catch(({ detail, reason }) =>
        Effect.succeed(reason === "Handshake" && isSameIdReason(detail, nodeOf(self)))
      ),
      Effect.timeoutOrElse({ duration: PROBE_TIMEOUT_MS, orElse: () => Effect.succeed(false) })
    )
  }
}
