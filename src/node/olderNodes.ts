/**
 * Rejects nodes of releases before 0.3.0, which could damage what later ones have stored.
 *
 * Closing their connections would leave two clusters on one store. So the backends keep the node that comes second from
 * joining. An older node can still get in, since a strict store and nodes of 0.3.0 admit it. Such a node is drained.
 */
import { Effect } from "effect"
import type { Members, ReleaseChecks, ReleaseVerdict } from "../membership/backend.ts"
import { type SectionId, sectionId } from "../protocol/rules/ids.ts"
import { isGone, type MemberRecord } from "../protocol/rules/members.ts"
import { olderReleaseReason, OLDEST_COMPATIBLE, SUPPORTED_VERSIONS } from "../protocol/rules/versions.ts"
import type { Transport } from "../Transport.ts"
import { warn } from "../util/log.ts"
import type { Port } from "../util/port.ts"
import type { Requests } from "../messaging/requests/requests.ts"
import { Method } from "../messaging/requests/table.ts"

const ASK_MS = 2000
const RETRY_MS = 100
const LOOK_AGAIN_MS = 1000

export interface OlderNodesParts {
  /** Id of this node. */
  readonly self: string
  readonly transport: Transport
  readonly requests: Port<Requests>
  readonly members: () => Members
  readonly fork: (effect: Effect.Effect<unknown>) => void
}

/** A request without a body: it fails on every release, and a failure always comes with the node's abilities. */
const PROBE = { ...Method.mailbox, body: { ...Method.mailbox.body, encode: () => null } }

export class OlderNodes implements ReleaseChecks {
  readonly #parts: OlderNodesParts
  /** The members that are not known to be compatible; `undefined` during the first probe. */
  readonly #watched = new Map<SectionId, ReleaseVerdict | undefined>()

  constructor(parts: OlderNodesParts) {
    this.#parts = parts
  }

  isCurrent(node: string): boolean {
    return this.#parts.transport.versionWith?.(node) === SUPPORTED_VERSIONS.newest
  }

  verdictOn(member: MemberRecord): ReleaseVerdict | undefined {
    return this.#isCompatible(member) ? "compatible" : this.#watched.get(sectionId(member.id, member.boot))
  }

  /** Asks a node twice, since one that is being built may answer before it can announce. */
  readonly probe = Effect.fnUntraced({ self: this }, function* (this: OlderNodes, run: MemberRecord) {
    for (let asked = 0; asked < 2 && !this.#isCompatible(run); asked++) {
      const reply = yield* Effect.result(this.#parts.requests.part.ask(run.id, PROBE, { sworm: "", name: "" }, ASK_MS))
      const hasAnswered = reply._tag === "Failure" && reply.failure.reason === "Died"
      if (!hasAnswered || !this.#isConnected(run)) return "silent"
    }
    return this.#isCompatible(run) ? "compatible" : "older"
  })

  /** Called with each change of a member. */
  watch(member: MemberRecord): void {
    const section = sectionId(member.id, member.boot)
    if (member.id === this.#parts.self || this.#watched.has(section) || this.#isCompatible(member)) return
    this.#watched.set(section, undefined)
    this.#parts.fork(Effect.ensuring(this.#follow(member, section), Effect.sync(() => this.#watched.delete(section))))
  }

  /** Probes a member until it answers. An older one is kept free of processes until it has gone. */
  readonly #follow = Effect.fnUntraced(
    { self: this },
    function* (this: OlderNodes, run: MemberRecord, section: SectionId) {
      while (this.#parts.requests.connected === undefined) yield* Effect.sleep(RETRY_MS)
      while (this.#isPresent(run)) {
        const verdict = yield* this.probe(run)
        this.#watched.set(section, verdict)
        if (verdict === "compatible") return
        if (verdict === "older") return yield* this.#refuse(run)
        yield* Effect.sleep(LOOK_AGAIN_MS)
      }
    }
  )

  readonly #refuse = Effect.fnUntraced({ self: this }, function* (this: OlderNodes, run: MemberRecord) {
    const { members, requests } = this.#parts
    yield* warn(olderReleaseReason(run.id))
    const drain = requests.part.ask(run.id, Method.control, { command: "drain", deadlineMs: 0 }, ASK_MS)
    while (this.#isPresent(run)) {
      // a node that is outside itself leaves the older cluster alone
      const isDraining = members().self().synced && (yield* Effect.isSuccess(drain))
      yield* Effect.sleep(isDraining ? LOOK_AGAIN_MS : RETRY_MS)
    }
  })

  /** A relayed connection has no version. The announcement of `clock`, which 0.3.0 introduced, then identifies the release. */
  #isCompatible({ boot, id }: MemberRecord): boolean {
    const { requests, transport } = this.#parts
    return (transport.versionWith?.(id) ?? 0) >= OLDEST_COMPATIBLE ||
      requests.connected?.peers.runCan(sectionId(id, boot), Method.clock.number) === true
  }

  /** Whether answers come from this run, and not from a later one with its id. */
  #isConnected({ boot, id }: MemberRecord): boolean {
    return this.#parts.transport.peers().some((peer) => peer.id === id && peer.boot === boot)
  }

  #isPresent({ boot, id }: MemberRecord): boolean {
    const member = this.#parts.members().member(id)
    return member?.boot === boot && !isGone(member.status)
  }
}
