/** What other nodes can do. They announce their abilities with their first request or response. */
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

const ALL: ReadonlyArray<Ability> = [...new Set(Object.values(Method).map(({ number }) => number)), ...ABILITIES]

/** Above this number of runs, those of nodes that are no members are forgotten: visitors, and members that have gone. */
const MAX_RUNS = 1000

export class Peers {
  readonly #ask: Ask
  readonly #options: PeersOptions
  /** By run, since the next run of a node may be of another release. */
  readonly #announced = new Map<SectionId, ReadonlyArray<Ability>>()
  /** What this node announces. */
  readonly own: ReadonlyArray<Ability>

  constructor(ask: Ask, options: PeersOptions) {
    this.#ask = ask
    this.#options = options
    this.own = ALL.filter((ability) => ability !== "sleepingNames" || options.letsSleep !== false)
  }

  /** Notes an announcement, without the abilities that only a later release knows. */
  readonly onAnnounced = ({ boot, id }: Peer, announced: unknown): void => {
    if (this.#announced.size >= MAX_RUNS) {
      for (const run of this.#announced.keys()) if (this.#runOf(nodeOf(run)) !== run) this.#announced.delete(run)
    }
    const theirs = asArray(announced)
    this.#announced.set(sectionId(id, boot), ALL.filter((ability) => theirs.includes(ability)))
  }

  /** Whether a node has an ability; `undefined` until it has announced. */
  can(node: string, ability: Ability): boolean | undefined {
    const run = this.#runOf(node)
    return run === undefined ? undefined : this.runCan(run, ability)
  }

  /** Like `can`, for one run of a node, which need not be a member. */
  runCan(run: SectionId, ability: Ability): boolean | undefined {
    return this.#announced.get(run)?.includes(ability)
  }

  /** Whether all these runs have `sleepingNames`; `undefined` while one has not answered, and no other is known to lack it. */
  allLetSleep(runs: ReadonlyArray<SectionId>, timeoutMs: number): Effect.Effect<boolean | undefined> {
    if (this.#options.letsSleep === undefined) return Exit.succeed(true)
    const lets = (run: SectionId): Effect.Effect<boolean | undefined> =>
      this.#announced.has(run)
        ? Exit.succeed(this.runCan(run, "sleepingNames"))
        : Effect.orElseSucceed(this.#ask(nodeOf(run), Method.letsSleep, {}, timeoutMs), () => undefined)
    return Effect.map(
      Effect.forEach(runs, lets, { concurrency: "unbounded" }),
      (answers) => answers.includes(false) ? false : answers.includes(undefined) ? undefined : true
    )
  }

  #runOf(node: string): SectionId | undefined {
    const member = this.#options.member(node)
    return member === undefined ? undefined : sectionId(node, member.boot)
  }
}
