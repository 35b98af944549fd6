/**
 * Ends the lease of a dead member early, so that its names needn't wait for it. There are three reasons:
 *
 * | reason | evidence |
 * | --- | --- |
 * | proof | The member's port is abandoned, as far as the transport can prove that (`DeathProofs`). |
 * | proof | The member has sent a last frame while its program exited, and its connection has ended since. |
 * | suspicion, if all members have the option | Its connection has ended, its port refuses, and it doesn't renew its presence in time. |
 *
 * Each member has a _presence_ in the store. An eviction requires that the presence is unchanged, so it can hit neither a later session of
 * the member, nor a suspect that has answered. While all members are connected, this module sends nothing.
 */
import { Effect, Schedule, type Scope } from "effect"
import { bootOf, nodeOf, type SectionId, sectionId } from "../../protocol/rules/ids.ts"
import { Channel } from "../../protocol/wire/wire.ts"
import type { Peer, Transport } from "../../Transport.ts"
import { later } from "../../util/alarms.ts"
import { backOff } from "../../util/backOff.ts"
import { info } from "../../util/log.ts"
import { encodePresence, type Layout } from "./layout.ts"
import type { LeaseClock } from "./leaseClock.ts"
import type { Mirror, StoredPresence } from "./mirror.ts"
import type { SharedStore, Step, StoreError } from "./sharedStore.ts"

/** The time in which a suspect has to renew its presence. */
const ANSWER_MS = 500
/** A dying program closes its connections and its port one after the other, so the first look may be too early. */
const SECOND_LOOK_MS = 50
const ANSWER_RETRIES = { times: 5, schedule: Schedule.spaced(ANSWER_MS / 6) }
const DIAL_MS = 500

export interface EvictionParts {
  readonly store: SharedStore
  readonly layout: Layout
  readonly mirror: Mirror
  readonly transport: Transport
  readonly leaseClock: LeaseClock
  readonly self: SectionId
  readonly evictsOnSuspicion: boolean
  readonly fork: (effect: Effect.Effect<void>) => void
  /** Ends this node's session. */
  readonly onLost: () => void
}

export class Eviction {
  readonly #parts: EvictionParts
  /** The members whose connection to this node has ended, and that have given no sign of life since. */
  readonly #disconnected = new Set<SectionId>()
  /** The lease that each member has named in its last frame. */
  readonly #exited = new Map<SectionId, string>()
  readonly #examined = new Set<SectionId>()

  constructor(parts: EvictionParts) {
    this.#parts = parts
  }

  /** Listens to the transport until the scope closes. */
  readonly listen: Effect.Effect<void, never, Scope.Scope> = Effect.suspend(() => {
    const { transport } = this.#parts
    const endings = [
      transport.subscribe({ up: () => {}, down: (peer) => this.#onDown(peer), unreachable: () => {} }),
      transport.receive(Channel.exit, ({ boot, id, visitor }, lease) => {
        if (visitor === undefined) this.#exited.set(sectionId(id, boot), new TextDecoder().decode(lease))
      }),
      transport.deathProofs?.onExit(() => this.#sendLastFrame())
    ]
    return Effect.addFinalizer(() => Effect.sync(() => endings.forEach((end) => end?.())))
  })

  #onDown({ boot, id }: Peer): void {
    const { evictsOnSuspicion, fork, mirror } = this.#parts
    if (!mirror.members.has(sectionId(id, boot))) return
    this.#disconnected.add(sectionId(id, boot))
    if (evictsOnSuspicion) {
      // The other node may suspect this one, and the watch may be slow to say so.
      this.#renewPresence()
      fork(later(ANSWER_MS / 2, () => this.#renewPresence()))
    }
    this.look()
  }

  // ---- this node

  /** The write of this node's presence. */
  presenceUnder(lease: string): Step {
    const { evictsOnSuspicion, layout, self, transport } = this.#parts
    const port = transport.deathProofs?.describePort() ?? ""
    const value = encodePresence({ lease, port, evictsOnSuspicion, isSuspected: false })
    return { put: layout.presence(self), value, options: { lease } }
  }

  presenceChanged(section: SectionId, removed: StoredPresence | undefined): void {
    const { mirror, onLost, self } = this.#parts
    if (section !== self) return removed && this.#cleanUp(removed)
    const own = mirror.presences.get(self)
    if (own === undefined) onLost()
    else if (own.isSuspected) this.#renewPresence()
  }

  #renewPresence(): void {
    const { fork, layout, mirror, self, store } = this.#parts
    const own = mirror.presences.get(self)
    if (own === undefined) return
    // A late renewal must not bring back the presence of an evicted node.
    const when = [{ key: layout.presence(self), createRevision: own.createRevision }]
    fork(Effect.ignore(Effect.retry(store.txn({ when, then: [this.presenceUnder(own.lease)] }), ANSWER_RETRIES)))
  }

  #sendLastFrame(): void {
    const { fork, leaseClock, mirror, onLost, self, transport } = this.#parts
    const own = mirror.presences.get(self)
    if (own === undefined) return
    // Other exit listeners may follow. They can begin no message, and if they prevent the exit, this node needs a new lease.
    leaseClock.end()
    fork(later(1, onLost))
    for (const { id } of transport.peers()) {
      transport.send(id, Channel.exit, new TextEncoder().encode(own.lease), "protocol")
    }
  }

  // ---- other members

  /** Examines the members to which this node has no connection. */
  look(): void {
    const { evictsOnSuspicion, fork, leaseClock, mirror, self, transport } = this.#parts
    for (const known of [this.#disconnected, this.#exited]) {
      for (const section of known.keys()) if (!mirror.members.has(section)) known.delete(section)
    }
    if (!leaseClock.holds() || (transport.deathProofs === undefined && !evictsOnSuspicion)) return
    const connected = this.#connected()
    for (const section of mirror.members.keys()) {
      if (section === self || connected.has(section) || this.#examined.has(section)) continue
      this.#examined.add(section)
      // The next round of dials repeats an examination that the store has failed.
      const examined = Effect.ignore(this.#examine(section))
      const twice = Effect.andThen(examined, Effect.delay(examined, SECOND_LOOK_MS))
      fork(Effect.ensuring(twice, Effect.sync(() => this.#examined.delete(section))))
    }
  }

  /** Removes what a dead member has left on this machine, however its lease has ended. */
  #cleanUp({ port }: StoredPresence): void {
    const { fork, transport: { deathProofs } } = this.#parts
    if (deathProofs === undefined) return
    fork(Effect.map(deathProofs.isAbandoned(port), (isDead) => isDead ? deathProofs.forget(port) : undefined))
  }

  #connected(): ReadonlySet<SectionId> {
    return new Set(this.#parts.transport.peers().map(({ boot, id }) => sectionId(id, boot)))
  }

  readonly #examine = Effect.fnUntraced({ self: this }, function* (this: Eviction, section: SectionId) {
    const { mirror, transport: { deathProofs } } = this.#parts
    const presence = mirror.presences.get(section)
    // A member of an earlier release has no presence.
    const all = [...mirror.members.keys()].map((member) => mirror.presences.get(member))
    if (presence === undefined || all.includes(undefined) || this.#connected().has(section)) return
    const hasExited = this.#exited.get(section) === presence.lease
    if (hasExited || (deathProofs !== undefined && (yield* deathProofs.isAbandoned(presence.port)))) {
      const why = hasExited ? "its program has exited" : "its program has ended, since its port is free"
      yield* this.#evict(section, presence, why)
    } else if (all.every((one) => one!.evictsOnSuspicion) && this.#disconnected.has(section)) {
      if (yield* this.#refuses(section)) yield* this.#suspect(section)
    }
  })

  /** Whether nothing listens at a member's address, or its next run does. */
  #refuses(section: SectionId): Effect.Effect<boolean> {
    const { mirror, transport } = this.#parts
    const address = mirror.members.get(section)?.address ?? ""
    return address === "" ? Effect.succeed(false) : transport.connect(address).pipe(
      Effect.match({
        onFailure: ({ reason }) => reason === "Refused",
        onSuccess: ({ boot }) => boot > bootOf(section)
      }),
      Effect.timeoutOrElse({ duration: DIAL_MS, orElse: () => Effect.succeed(false) })
    )
  }

  /** Marks a member's presence, unless another node has, and evicts the member if it doesn't answer. */
  readonly #suspect = Effect.fnUntraced({ self: this }, function* (this: Eviction, section: SectionId) {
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
    yield* Effect.sleep(ANSWER_MS)
    if (this.#connected().has(section)) return
    yield* this.#evict(
      section,
      { ...presence, revision },
      "its port refuses connections, and it has given no sign of life"
    )
    this.#disconnected.delete(section)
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
      // A suspect that lives learns of its eviction by its watch, its next write or its next renewal.
      yield* Effect.ignore(Effect.retry(Effect.tapError(store.revoke(lease), () => backOff(2)), { times: 3 }))
    })
  }
}
