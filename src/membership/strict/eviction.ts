/**
 * Ends the lease of a dead member early, so that its processes fail over before the lease would expire. There are three
 * reasons:
 *
 * | reason | evidence |
 * | --- | --- |
 * | proof | The member's port is abandoned, as far as the transport can prove that (`DeathProofs`). |
 * | proof | The member has sent a last frame while its program exited, and its connection has ended since. |
 * | suspicion, if all members have the option | Its connection has ended, its port refuses, and it doesn't renew its presence in time. |
 *
 * Each member has a _presence_ key in the store. An eviction requires that the presence is unchanged, so it affects
 * neither a later session of the member nor a suspect that has responded. This module sends nothing while all members
 * are connected.
 */
import { Effect, Schedule, type Scope } from "effect"
import { bootOf, nodeOf, type SectionId, sectionId } from "../../protocol/rules/ids.ts"
import { SUPPORTED_VERSIONS } from "../../protocol/rules/versions.ts"
import { Channel } from "../../protocol/wire/wire.ts"
import type { Peer, Transport } from "../../Transport.ts"
import { info } from "../../util/log.ts"
import { later } from "../../util/time/alarms.ts"
import { backOff } from "../../util/time/backOff.ts"
import { encodePresence, type KeyLayout } from "./keyLayout.ts"
import type { LeaseClock } from "./leaseClock.ts"
import type { SharedStore, Step, StoreError } from "./sharedStore.ts"
import type { StoredPresence, StoreMirror } from "./storeMirror.ts"

/**
 * The time in which a member that is suspected to be dead must rewrite its presence key in the store to avoid eviction.
 */
const RENEWAL_DEADLINE_MS = 500
/**
 * The delay before a disconnected member is checked a second time. A dying program closes its connections and its port
 * one after the other, so the first check may be too early.
 */
const SECOND_CHECK_MS = 50
const RENEWAL_RETRIES = { times: 5, schedule: Schedule.spaced(RENEWAL_DEADLINE_MS / 6) }
const DIAL_TIMEOUT_MS = 500

export interface EvictionParts {
  readonly store: SharedStore
  readonly layout: KeyLayout
  readonly mirror: StoreMirror
  readonly transport: Transport
  readonly leaseClock: LeaseClock
  readonly self: SectionId
  readonly evictsOnSuspicion: boolean
  readonly fork: (effect: Effect.Effect<void>) => void
  /** Ends this node's session in the store, because its lease is gone. */
  readonly onLost: () => void
  /** Called when this node has a proof that a member's program has ended. A suspicion is no proof. */
  readonly onProof: (section: SectionId) => void
}

/**
 * Detects members that have died, and ends their leases early. Also proves that this node is alive when another member
 * suspects it.
 */
export class Eviction {
  readonly #parts: EvictionParts
  /** The members whose connection to this node has ended, and that have given no sign of life since. */
  readonly #disconnectedMembers = new Set<SectionId>()
  /** The lease that each exiting member has reported in its last frame. */
  readonly #exitedLeases = new Map<SectionId, string>()
  readonly #membersUnderExamination = new Set<SectionId>()

  constructor(parts: EvictionParts) {
    this.#parts = parts
  }

  /** Listens to the transport until the scope closes. */
  readonly listen: Effect.Effect<void, never, Scope.Scope> = Effect.suspend(() => {
    const { transport } = this.#parts
    const unsubscribers = [
      transport.subscribe({ up: () => {}, down: (peer) => this.#onDown(peer), unreachable: () => {} }),
      transport.receive(Channel.exit, ({ boot, id, visitor }, lease) => {
        if (visitor === undefined) this.#exitedLeases.set(sectionId(id, boot), new TextDecoder().decode(lease))
      }),
      transport.deathProofs?.onExit(() => this.#sendLastFrame())
    ]
    return Effect.addFinalizer(() => Effect.sync(() => unsubscribers.forEach((unsubscribe) => unsubscribe?.())))
  })

  #onDown({ boot, id }: Peer): void {
    const { evictsOnSuspicion, fork, mirror } = this.#parts
    if (!mirror.members.has(sectionId(id, boot))) return
    this.#disconnectedMembers.add(sectionId(id, boot))
    if (evictsOnSuspicion) {
      // This node renews its presence key without being asked. The disconnected peer may suspect this node, and the
      // watch may be slow to deliver that suspicion.
      this.#renewPresence()
      fork(later(RENEWAL_DEADLINE_MS / 2, () => this.#renewPresence()))
    }
    this.examineMembers()
  }

  // ---- this node

  /** Returns the transaction step that writes this node's presence under a lease. */
  putPresence(lease: string): Step {
    const { evictsOnSuspicion, layout, self, transport } = this.#parts
    const port = transport.deathProofs?.describePort() ?? ""
    const value = encodePresence({ lease, port, evictsOnSuspicion, isSuspected: false, versions: SUPPORTED_VERSIONS })
    return { put: layout.presence(self), value, options: { lease } }
  }

  presenceChanged(section: SectionId, removed: StoredPresence | undefined): void {
    const { mirror, onLost, self } = this.#parts
    if (section !== self) return removed && this.#cleanUp(section, removed)
    const ownPresence = mirror.presences.get(self)
    if (ownPresence === undefined) onLost()
    else if (ownPresence.isSuspected) this.#renewPresence()
  }

  #renewPresence(): void {
    const { fork, layout, mirror, self, store } = this.#parts
    const ownPresence = mirror.presences.get(self)
    if (ownPresence === undefined) return
    // The write requires that the presence key still exists, so that a late renewal can't recreate the key after this
    // node was evicted.
    const when = [{ key: layout.presence(self), createRevision: ownPresence.createRevision }]
    fork(Effect.ignore(Effect.retry(store.txn({ when, then: [this.putPresence(ownPresence.lease)] }), RENEWAL_RETRIES)))
  }

  #sendLastFrame(): void {
    const { fork, leaseClock, mirror, onLost, self, transport } = this.#parts
    const ownPresence = mirror.presences.get(self)
    if (ownPresence === undefined) return
    // This node stops using its lease now, so that exit listeners that run later can't start a handler. If such a
    // listener cancels the exit, the delayed `onLost` makes this node get a new lease.
    leaseClock.end()
    fork(later(1, onLost))
    for (const { id } of transport.peers()) {
      transport.send(id, Channel.exit, new TextEncoder().encode(ownPresence.lease), "protocol")
    }
  }

  // ---- other members

  /** Checks whether the members to which this node has no connection are dead, and evicts those that are. */
  examineMembers(): void {
    const { evictsOnSuspicion, fork, leaseClock, mirror, self, transport } = this.#parts
    for (const tracked of [this.#disconnectedMembers, this.#exitedLeases]) {
      for (const section of tracked.keys()) if (!mirror.members.has(section)) tracked.delete(section)
    }
    if (!leaseClock.holds() || (transport.deathProofs === undefined && !evictsOnSuspicion)) return
    const connected = this.#connectedSections()
    for (const section of mirror.members.keys()) {
      if (section === self || connected.has(section) || this.#membersUnderExamination.has(section)) continue
      this.#membersUnderExamination.add(section)
      // Errors of the store are ignored, since the member is examined again after the next round of connection
      // attempts.
      const examine = Effect.ignore(this.#evictIfDead(section))
      const examineTwice = Effect.andThen(examine, Effect.delay(examine, SECOND_CHECK_MS))
      fork(Effect.ensuring(examineTwice, Effect.sync(() => this.#membersUnderExamination.delete(section))))
    }
  }

  /** Removes what a dead member has left behind on this machine, regardless of how its lease has ended. */
  #cleanUp(section: SectionId, { port }: StoredPresence): void {
    const { fork, onProof, transport: { deathProofs } } = this.#parts
    if (deathProofs === undefined) return
    fork(Effect.map(deathProofs.isAbandoned(port), (isDead) => {
      if (!isDead) return
      onProof(section)
      deathProofs.forget(port)
    }))
  }

  #connectedSections(): ReadonlySet<SectionId> {
    return new Set(this.#parts.transport.peers().map(({ boot, id }) => sectionId(id, boot)))
  }

  readonly #evictIfDead = Effect.fnUntraced({ self: this }, function* (this: Eviction, section: SectionId) {
    const { mirror, transport: { deathProofs } } = this.#parts
    const presence = mirror.presences.get(section)
    const presences = [...mirror.members.keys()].map((member) => mirror.presences.get(member))
    if (presence === undefined || this.#connectedSections().has(section)) return
    const hasExited = this.#exitedLeases.get(section) === presence.lease
    if (hasExited || (deathProofs !== undefined && (yield* deathProofs.isAbandoned(presence.port)))) {
      const why = hasExited ? "its program has exited" : "its program has ended, since its port is free"
      this.#parts.onProof(section)
      yield* this.#evict(section, presence, why)
    } else if (presences.every((other) => other?.evictsOnSuspicion) && this.#disconnectedMembers.has(section)) {
      if (yield* this.#isGoneFromAddress(section)) yield* this.#suspectAndEvict(section)
    }
  })

  /** True if nothing listens at a member's address, or a later boot of the member listens there. */
  #isGoneFromAddress(section: SectionId): Effect.Effect<boolean> {
    const { mirror, transport } = this.#parts
    const address = mirror.members.get(section)?.address ?? ""
    return address === "" ? Effect.succeed(false) : transport.connect(address).pipe(
      Effect.match({
        onFailure: ({ reason }) => reason === "Refused",
        onSuccess: ({ boot }) => boot > bootOf(section)
      }),
      Effect.timeoutOrElse({ duration: DIAL_TIMEOUT_MS, orElse: () => Effect.succeed(false) })
    )
  }

  /**
   * Sets the `isSuspected` flag in a member's presence key, unless another node already has. Then evicts the member if
   * the member doesn't rewrite the key in time.
   */
  readonly #suspectAndEvict = Effect.fnUntraced({ self: this }, function* (this: Eviction, section: SectionId) {
    const { layout, mirror, store } = this.#parts
    const [key, presence] = [layout.presence(section), mirror.presences.get(section)]
    if (presence === undefined) return
    const { revision, succeeded } = presence.isSuspected ? { ...presence, succeeded: true } : yield* store.txn({
      when: [{ key, modRevision: presence.revision }],
      then: [{
        put: key,
        value: encodePresence({ ...presence, isSuspected: true }),
        options: { lease: presence.lease }
      }]
    })
    if (!succeeded) return
    yield* Effect.sleep(RENEWAL_DEADLINE_MS)
    if (this.#connectedSections().has(section)) return
    yield* this.#evict(
      section,
      { ...presence, revision },
      "its port refuses connections, and it has given no sign of life"
    )
    this.#disconnectedMembers.delete(section)
  })

  #evict(section: SectionId, { lease, revision }: StoredPresence, why: string): Effect.Effect<void, StoreError> {
    const { layout, store } = this.#parts
    const key = layout.presence(section)
    return Effect.gen(function* () {
      const { succeeded } = yield* store.txn({
        when: [{ key, modRevision: revision }],
        then: [{ deleteRange: { key: layout.member(section) } }, { deleteRange: { key } }]
      })
      if (!succeeded) return
      yield* info(`The lease of "${nodeOf(section)}" is ended early: ${why}`)
      // A suspect that is still alive learns of its eviction from its watch, its next write or its next renewal.
      yield* Effect.ignore(Effect.retry(Effect.tapError(store.revoke(lease), () => backOff(2)), { times: 3 }))
    })
  }
}
