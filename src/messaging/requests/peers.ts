/** Tracks what other nodes support. Each node announces its abilities with its first request or response. */
import { Effect, Exit } from "effect"
import { nodeOf, type SectionId, sectionId } from "../../protocol/rules/ids.ts"
import { asArray } from "../../protocol/wire/reading.ts"
import type { Peer } from "../../Transport.ts"
import type { NoAnswer } from "./exchange.ts"
import { ABILITIES, type Ability, Method, type RequestKind } from "./table.ts"

export type Ask = <Body, Reply>(
  node: string,
  kind: RequestKind<Body, Reply>,
  body: NoInfer<Body>,
  timeoutMs: number
) => Effect.Effect<Reply, NoAnswer>

export interface PeersOptions {
  readonly member: (node: string) => { readonly boot: number } | undefined
  /** On a strict backend: whether this node has the option `sleepingNames`. `undefined` on gossip. */
  readonly letsSleep: boolean | undefined
}

const ALL_ABILITIES: ReadonlyArray<Ability> = [
  ...new Set(Object.values(Method).map(({ number }) => number)),
  ...ABILITIES
]

/**
 * Above this number of runs, the announcements of non-members are dropped: those of visitors, and of members that have
 * gone.
 */
const MAX_RUNS = 1000

export class Peers {
  readonly #ask: Ask
  readonly #options: PeersOptions
  /** The announced abilities by run, because the next run of a node may use another release. */
  readonly #announced = new Map<SectionId, ReadonlyArray<Ability>>()
  /** What this node announces. */
  readonly own: ReadonlyArray<Ability>

  constructor(ask: Ask, options: PeersOptions) {
    this.#ask = ask
    this.#options = options
    this.own = ALL_ABILITIES.filter((ability) => ability !== "sleepingNames" || options.letsSleep !== false)
  }

  /** Records an announcement, ignoring the abilities that only a later release knows. */
  readonly onAnnounced = ({ boot, id }: Peer, announced: unknown): void => {
    if (this.#announced.size >= MAX_RUNS) {
      for (const run of this.#announced.keys()) if (this.#runOf(nodeOf(run)) !== run) this.#announced.delete(run)
    }
    const peerAbilities = asArray(announced)
    this.#announced.set(sectionId(id, boot), ALL_ABILITIES.filter((ability) => peerAbilities.includes(ability)))
  }

  /** Whether a node has an ability, or `undefined` until that node has announced its abilities. */
  can(node: string, ability: Ability): boolean | undefined {
    const run = this.#runOf(node)
    return run === undefined ? undefined : this.runCan(run, ability)
  }

  /** Like `can`, for one run of a node, which need not be a member. */
  runCan(run: SectionId, ability: Ability): boolean | undefined {
    return this.#announced.get(run)?.includes(ability)
  }

  /**
   * Whether all these runs have `sleepingNames`. The result is `undefined` if a run has not responded, and no other run
   * is known to lack the option.
   */
  allLetSleep(runs: ReadonlyArray<SectionId>, timeoutMs: number): Effect.Effect<boolean | undefined> {
    if (this.#options.letsSleep === undefined) return Exit.succeed(true)
    const hasSleepingNames = (run: SectionId): Effect.Effect<boolean | undefined> =>
      this.#announced.has(run)
        ? Exit.succeed(this.runCan(run, "sleepingNames"))
        : Effect.orElseSucceed(this.#ask(nodeOf(run), Method.letsSleep, {}, timeoutMs), () => undefined)
    return Effect.map(
      Effect.forEach(runs, hasSleepingNames, { concurrency: "unbounded" }),
      (responses) => responses.includes(false) ? false : responses.includes(undefined) ? undefined : true
    )
  }

  #runOf(node: string): SectionId | undefined {
    const member = this.#options.member(node)
    return member === undefined ? undefined : sectionId(node, member.boot)
  }
}
