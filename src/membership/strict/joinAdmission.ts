/**
 * Decides when a node may join its cluster. The node waits in three cases:
 *
 * - Another program with the same node id is running (rule R15 in protocol.md), since names are assigned to ids.
 * - The store lists a member whose release can't be in one cluster with this one.
 * - The members that the store lists use a different store, of which this node's store is a copy.
 */
import { Deferred, Effect } from "effect"
import { isSameIdReason, PROBE_TIMEOUT_MS } from "../../protocol/rules/duplicateNodeIds.ts"
import type { EngineEvents } from "../backend.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import {
  haveCommonVersion,
  isVersionMismatch,
  otherReleaseReason,
  SUPPORTED_VERSIONS
} from "../../protocol/rules/versions.ts"
import type { Peer, Transport } from "../../Transport.ts"
import { warn } from "../../util/log.ts"
import { decodeMember, decodePresence, type KeyLayout } from "./keyLayout.ts"
import { listAll } from "./listAll.ts"
import type { SharedStore, StoreError } from "./sharedStore.ts"

const RECHECK_MS = 1000
const DIAL_TIMEOUT_MS = 2000

const UNCONFIRMED_WARNING = "No member sees this node: its store may be a copy of theirs, or they can't reach it. " +
  "This node joins once a member sees it, or their leases have ended in its store"

export interface AdmissionParts {
  readonly store: SharedStore
  readonly layout: KeyLayout
  readonly transport: Transport
  readonly events: Pick<EngineEvents, "isListedBy">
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
  /** The id of a member of another release. */
  #otherReleaseId: string | undefined
  readonly #firstRejection = Deferred.makeUnsafe<string | undefined>()
  #wasAdmitted = false

  constructor(parts: AdmissionParts) {
    this.#parts = parts
  }

  /** Why this node can't join its cluster, or `undefined` if it can. */
  get obstacle(): string | undefined {
    const { self } = this.#parts
    return this.#duplicateNodeAddress === undefined
      ? this.#otherReleaseId && otherReleaseReason(this.#otherReleaseId)
      : `another node runs as "${nodeOf(self)}" at ${this.#duplicateNodeAddress}, and only one of them can take part`
  }

  /** Waits for the first attempt to join, and returns a member that has rejected this node because of its release. */
  readonly nodeOfOtherRelease: Effect.Effect<string | undefined> = Deferred.await(this.#firstRejection)

  /**
   * Completes when no other program with this node's id responds, and no member runs another release. A dead program's
   * member key stays in the store until its lease ends, so the key alone doesn't prove that the program is alive.
   */
  readonly untilAdmitted: Effect.Effect<void, StoreError> = Effect.gen({ self: this }, function* () {
    while (true) {
      const previousObstacle = this.obstacle
      const members = yield* this.#readMembers
      this.#duplicateNodeAddress = yield* this.#findDuplicateNode(members)
      // Releases are not checked when this node rejoins after losing its lease, since a node of another release must not
      // get the cluster to itself.
      if (!this.#wasAdmitted) {
        yield* Deferred.succeed(this.#firstRejection, yield* this.#dialAndFindRejection(members))
        this.#otherReleaseId = yield* this.#findOtherRelease
      }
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
  }).pipe(Effect.tapError(() => Deferred.succeed(this.#firstRejection, undefined)))

  /**
   * Completes when a peer has seen this node's member key, written at `revision`, which proves that both nodes use the
   * same store. Nobody renews the original leases in a copied store, so the wait also ends when the keys of the reached
   * members have expired.
   */
  readonly confirmStore = Effect.fnUntraced({ self: this }, function* (this: JoinAdmission, revision: number) {
    const { events: { isListedBy }, transport } = this.#parts
    // A node without peers has nobody to ask, and skips the confirmation. `untilAdmitted` has already
    // connected this node to every member that it can reach.
    if (isListedBy === undefined || transport.peers().length === 0) return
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

  /** Connects to the members, and returns the id of one that has no version of the protocol in common with this node. */
  #dialAndFindRejection(members: ReadonlyArray<MemberRecord>): Effect.Effect<string | undefined> {
    const { self, transport } = this.#parts
    const rejects = ({ address }: MemberRecord): Effect.Effect<boolean> =>
      transport.connect(address).pipe(
        Effect.match({ onSuccess: () => false, onFailure: ({ detail }) => isVersionMismatch(detail) }),
        Effect.timeoutOrElse({ duration: DIAL_TIMEOUT_MS, orElse: () => Effect.succeed(false) })
      )
    const others = members.filter(({ id }) => id !== nodeOf(self))
    return Effect.map(Effect.filter(others, rejects, { concurrency: "unbounded" }), ([member]) => member?.id)
  }

  /** Finds a member whose presence key shows no common version of the protocol, even if this node can't reach it. */
  readonly #findOtherRelease: Effect.Effect<string | undefined, StoreError> = Effect.suspend(() => {
    const { layout, store } = this.#parts
    return Effect.map(listAll(store, layout.presences), ({ kvs }) => {
      for (const { key, value } of kvs) {
        const [parsedKey, versions] = [layout.parse(key), decodePresence(value)?.versions]
        const isCompatible = versions !== undefined && haveCommonVersion(versions, SUPPORTED_VERSIONS)
        if (parsedKey?._tag === "Presence" && !isCompatible) return nodeOf(parsedKey.section)
      }
    })
  })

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
