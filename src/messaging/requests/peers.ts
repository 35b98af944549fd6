/** Tracks what other nodes support. Each node announces its abilities with its first request or response. */
import { Effect, Exit } from "effect"
import { nodeOf, type SectionId, sectionId } from "../../protocol/rules/ids.ts"
import { asArray } from "../../protocol/wire/decoders.ts"
import type { Peer } from "../../Transport.ts"
import type { NoResponse } from "./exchange.ts"
import { Method, PEER_CAPABILITIES, type PeerCapability, type RequestKind } from "./table.ts"

export type RequestSender = <Body, Reply>(
  node: string,
  kind: RequestKind<Body, Reply>,
  body: NoInfer<Body>,
  timeoutMs: number
) => Effect.Effect<Reply, NoResponse>

export interface PeersOptions {
  readonly member: (node: string) => { readonly boot: number } | undefined
  /** On a strict backend: whether this node has the option `sleepingNames`. `undefined` on gossip. */
  readonly letsSleep: boolean | undefined
}

const ALL_ABILITIES: ReadonlyArray<PeerCapability> = [
  ...new Set(Object.values(Method).map(({ number }) => number)),
  ...PEER_CAPABILITIES
]

/**
 * When the abilities of this many node boots are stored, the entries of non-members are dropped: those of visitors, and
 * of members that have gone.
 */
const MAX_KNOWN_BOOTS = 1000

/** Records which requests and features each other node has announced that it supports. */
export class Peers {
  readonly #ask: RequestSender
  readonly #options: PeersOptions
  /** The announced abilities by node id and boot, because a node may use another release after a restart. */
  readonly #abilitiesBySection = new Map<SectionId, ReadonlyArray<PeerCapability>>()
  /** The abilities that this node announces to other nodes. */
  readonly own: ReadonlyArray<PeerCapability>

  constructor(ask: RequestSender, options: PeersOptions) {
    this.#ask = ask
    this.#options = options
    this.own = ALL_ABILITIES.filter((ability) => ability !== "sleepingNames" || options.letsSleep !== false)
  }

  /** Records an announcement, ignoring the abilities that only a later release knows. */
  readonly onAnnounced = ({ boot, id }: Peer, announced: unknown): void => {
    if (this.#abilitiesBySection.size >= MAX_KNOWN_BOOTS) {
      for (const section of this.#abilitiesBySection.keys()) {
        if (this.#sectionOf(nodeOf(section)) !== section) this.#abilitiesBySection.delete(section)
      }
    }
    const peerAbilities = asArray(announced)
    this.#abilitiesBySection.set(
      sectionId(id, boot),
      ALL_ABILITIES.filter((ability) => peerAbilities.includes(ability))
    )
  }

  /** Returns whether a node has an ability. The result is `undefined` until that node has announced its abilities. */
  can(node: string, ability: PeerCapability): boolean | undefined {
    const section = this.#sectionOf(node)
    return section === undefined ? undefined : this.bootHasAbility(section, ability)
  }

  /**
   * Whether one boot of a node, which need not be a member, has an ability. Returns `undefined` if the abilities of
   * that boot are unknown.
   */
  bootHasAbility(section: SectionId, ability: PeerCapability): boolean | undefined {
    return this.#abilitiesBySection.get(section)?.includes(ability)
  }

  /**
   * Whether all these node boots have the option `sleepingNames`. The result is `undefined` if a node has not
   * responded, and no other node is known to lack the option.
   */
  doAllSupportSleeping(sections: ReadonlyArray<SectionId>, timeoutMs: number): Effect.Effect<boolean | undefined> {
    if (this.#options.letsSleep === undefined) return Exit.succeed(true)
    const hasSleepingNames = (section: SectionId): Effect.Effect<boolean | undefined> =>
      this.#abilitiesBySection.has(section)
        ? Exit.succeed(this.bootHasAbility(section, "sleepingNames"))
        : Effect.orElseSucceed(this.#ask(nodeOf(section), Method.letsSleep, {}, timeoutMs), () => undefined)
    return Effect.map(
      Effect.forEach(sections, hasSleepingNames, { concurrency: "unbounded" }),
      (responses) => responses.includes(false) ? false : responses.includes(undefined) ? undefined : true
    )
  }

  #sectionOf(node: string): SectionId | undefined {
    const member = this.#options.member(node)
    return member === undefined ? undefined : sectionId(node, member.boot)
  }
}
