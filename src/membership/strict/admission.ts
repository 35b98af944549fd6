/**
 * Keeps a node out of the cluster while another run with its id is alive (PROTOCOL R15), since names are assigned to ids.
 * Also keeps it out of a cluster that has a node of an older release, unless this release runs there already, and away
 * from the nodes of another store, which a copy of that store lists as members.
 */
import { Effect } from "effect"
import type { EngineEvents } from "../backend.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import { ALIVE_MS, isSameIdReason } from "../../protocol/rules/runs.ts"
import { olderReleaseReason } from "../../protocol/rules/versions.ts"
import type { Peer, Transport } from "../../Transport.ts"
import { warn } from "../../util/log.ts"
import { decodeMember, type Layout } from "./layout.ts"
import { listAll } from "./listing.ts"
import type { SharedStore, StoreError } from "./sharedStore.ts"

const LOOK_AGAIN_MS = 1000

const UNCONFIRMED = "No member sees this node: its store may be a copy of theirs, or they can't reach it. " +
  "This node joins once a member sees it, or their leases have ended in its store"

export interface AdmissionParts {
  readonly store: SharedStore
  readonly layout: Layout
  readonly transport: Transport
  readonly events: Pick<EngineEvents, "releases" | "isListedBy">
  readonly self: SectionId
}

/**
 * Whether a dial to a member leads to this peer, which may have got the member's id or address after a copy was made. A peer
 * that is joining this store doesn't count, since it sees no members yet.
 */
const answersForMember = (peer: Peer, members: ReadonlyArray<MemberRecord>): boolean =>
  members.some(({ address, id, synced }) => synced && (id === peer.id || address === peer.address)) &&
  !members.some(({ boot, id, synced }) => !synced && id === peer.id && boot === peer.boot)

export class Admission {
  readonly #parts: AdmissionParts
  /** The address at which the other run answers. */
  #other: string | undefined
  /** The id of a member of an older release. */
  #older: string | undefined
  #wasAdmitted = false

  constructor(parts: AdmissionParts) {
    this.#parts = parts
  }

  /** Why this node stays outside; `undefined` if it doesn't. */
  get outside(): string | undefined {
    const { self } = this.#parts
    return this.#other === undefined
      ? this.#older && olderReleaseReason(this.#older)
      : `another node runs as "${nodeOf(self)}" at ${this.#other}, and only one of them can take part`
  }

  /**
   * Completes when no such node answers. The store keeps the member key of a lost run until its lease ends, so the key
   * alone is no sign of life.
   */
  readonly awaited: Effect.Effect<void, StoreError> = Effect.gen({ self: this }, function* () {
    while (true) {
      const before = this.outside
      const members = yield* this.#members
      this.#other = yield* this.#findOtherRun(members)
      // after a lost lease this node returns in any case: an older node must not get the cluster to itself
      this.#older = this.#wasAdmitted ? undefined : yield* this.#findOlder(members)
      if (this.outside === undefined) break
      if (this.outside !== before) {
        const advice = this.#other === undefined ? "" : ". Stop one of the two, and give each an id of its own"
        yield* warn(
          `This node stays outside its cluster: ${this.outside}. It joins once the other has stopped${advice}`
        )
      }
      yield* Effect.sleep(LOOK_AGAIN_MS)
    }
    this.#wasAdmitted = true
  })

  /**
   * Completes when a peer has seen this node's member key, written at `revision`, which proves that both use one store. In a
   * copy of a store nobody renews the original's leases, so this also completes when the keys of the reached members are gone.
   */
  readonly confirmStore = Effect.fnUntraced({ self: this }, function* (this: Admission, revision: number) {
    const { events: { isListedBy, releases }, transport } = this.#parts
    // the probes for older releases have connected this node to the members
    if (releases === undefined || isListedBy === undefined || transport.peers().length === 0) return
    const ask = ({ id }: Peer) => Effect.filterOrFail(isListedBy(id, revision), (isListed) => isListed)
    let members = yield* this.#members
    const reached = transport.peers().filter((peer) => answersForMember(peer, members))
    for (let round = 0; reached.some((peer) => answersForMember(peer, members)); round++) {
      if (round === 1) yield* warn(UNCONFIRMED)
      const peers = transport.peers()
      if (peers.length > 0 && (yield* Effect.isSuccess(Effect.raceAll(peers.map(ask))))) return
      members = yield* Effect.delay(this.#members, LOOK_AGAIN_MS)
    }
    // while this node is connected to them, they refuse a node of their own that has its id
    for (const { id } of reached) transport.disconnect(id, "it is no member in this node's store")
  })

  /** The other members that listen on an address. */
  readonly #members: Effect.Effect<ReadonlyArray<MemberRecord>, StoreError> = Effect.gen({ self: this }, function* () {
    const { layout, self, store } = this.#parts
    return (yield* listAll(store, layout.members)).kvs.flatMap(({ key, value }) => {
      const place = layout.parse(key)
      return place?._tag !== "Member" || place.section === self ? [] : decodeMember(place.section, value) ?? []
    }).filter(({ address }) => address !== "")
  })

  /** Returns the address of another run that is alive. */
  #findOtherRun(members: ReadonlyArray<MemberRecord>): Effect.Effect<string | undefined> {
    const runs = members.filter(({ id }) => id === nodeOf(this.#parts.self))
    return Effect.map(Effect.filter(runs, ({ address }) => this.#isAlive(address)), ([alive]) => alive?.address)
  }

  /** Returns the id of an older member. One that doesn't answer now is drained when it does. */
  #findOlder(members: ReadonlyArray<MemberRecord>): Effect.Effect<string | undefined> {
    const { events: { releases }, self, transport } = this.#parts
    if (releases === undefined) return Effect.undefined
    const others = members.filter(({ id }) => id !== nodeOf(self))
    for (const { address, id } of others) transport.learn(id, address)
    return Effect.map(
      Effect.forEach(others, releases.probe, { concurrency: "unbounded" }),
      (verdicts) => others.some(({ id }) => releases.isCurrent(id)) ? undefined : others[verdicts.indexOf("older")]?.id
    )
  }

  /** A run with this node's id is alive if it refuses the connection for that reason. */
  #isAlive(address: string): Effect.Effect<boolean> {
    const { self, transport } = this.#parts
    return transport.connect(address).pipe(
      Effect.as(false),
      Effect.catch(({ detail, reason }) =>
        Effect.succeed(reason === "Handshake" && isSameIdReason(detail, nodeOf(self)))
      ),
      Effect.timeoutOrElse({ duration: ALIVE_MS, orElse: () => Effect.succeed(false) })
    )
  }
}
