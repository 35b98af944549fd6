/**
 * What other nodes can do. Only this file finds out that a node runs an earlier release, and remembers it.
 *
 * Nodes announce their abilities with their first request or response. Those that don't are probed: such a node is sent the
 * present form of a request, and lacks an ability if it refuses that with the very words that its release has for it. No
 * other failure says anything about a release, and none at all if the node has announced.
 */
import { Effect, Exit } from "effect"
import { nodeOf, type SectionId, sectionId } from "../protocol/rules/ids.ts"
import { asArray } from "../protocol/wire/reading.ts"
import type { Peer } from "../Transport.ts"
import { NoAnswer } from "./exchange.ts"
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

/** Whether a handler has failed with these words. The first release wraps them in the text of a `Cause`. */
const says = ({ detail, reason }: NoAnswer, words: string): boolean =>
  reason === "Died" && new RegExp(`\\b${words}\\b`).test(detail)

const ALL: ReadonlyArray<Ability> = [...new Set(Object.values(Method).map(({ number }) => number)), ...ABILITIES]

/** Above this number of runs, those of nodes that are no members are forgotten: visitors, and members that have gone. */
const MAX_RUNS = 1000

/** What is known of the run of a node. Its next run may be of another release. */
interface RunAbilities {
  announced: ReadonlyArray<Ability> | undefined
  readonly probed: Map<Ability, boolean>
}

export class Peers {
  readonly #send: Ask
  readonly #options: PeersOptions
  readonly #runs = new Map<SectionId, RunAbilities>()
  /** What this node announces. */
  readonly own: ReadonlyArray<Ability>

  constructor(send: Ask, options: PeersOptions) {
    this.#send = send
    this.#options = options
    this.own = ALL.filter((ability) => ability !== "sleepingNames" || options.letsSleep !== false)
  }

  /** Notes an announcement, without the abilities that only a later release knows. */
  readonly onAnnounced = ({ boot, id }: Peer, announced: unknown): void => {
    const theirs = asArray(announced)
    this.#of(sectionId(id, boot)).announced = ALL.filter((ability) => theirs.includes(ability))
  }

  /** Whether a node has an ability; `undefined` if it has neither announced nor been probed for it. */
  can(node: string, ability: Ability): boolean | undefined {
    return this.#has(this.#runOf(node), ability)
  }

  /** Sends a request in the form that the node can read, or not at all if the node is known to lack it. */
  readonly ask: Ask = (node, kind, body, timeoutMs) =>
    Effect.suspend(() => {
      const { earlier, ifUnknown, isDispensable, number } = kind
      const run = this.#runOf(node)
      const unknown = (detail: string) =>
        ifUnknown === undefined ? Exit.fail(new NoAnswer(node, detail, "Unknown")) : Exit.succeed(ifUnknown.reply)
      if (this.#has(run, number) === false) return unknown("it runs an earlier release")
      const isEarlier = earlier !== undefined && this.#has(run, earlier.lacking) === false
      return Effect.catch(this.#send(node, kind, isEarlier ? earlier.of(body) : body, timeoutMs), (error) => {
        // the announcement may have come with this failure
        const announced = run === undefined ? undefined : this.#runs.get(run)?.announced
        const refuses = (ability: Ability, words: string): boolean =>
          !announced?.includes(ability) && says(error, words)
        if (refuses(number, `no method ${number}`)) {
          // a node that is starting says the same until it has the handler, so what can't be done without is asked again
          if (isDispensable) this.#note(run, number, false)
          return unknown(error.detail)
        }
        if (earlier === undefined || isEarlier || !refuses(earlier.lacking, `Expected an array of ${earlier.length}`)) {
          return Exit.fail(error)
        }
        this.#note(run, earlier.lacking, false)
        return this.#send(node, kind, earlier.of(body), timeoutMs)
      })
    })

  /** Whether all these runs have `sleepingNames`; `undefined` while one has not answered, and no other is known to lack it. */
  allLetSleep(runs: ReadonlyArray<SectionId>, timeoutMs: number): Effect.Effect<boolean | undefined> {
    const lets = (run: SectionId): boolean | undefined => this.#has(run, "sleepingNames")
    const verdict = (): boolean | undefined => {
      const answers = runs.map(lets)
      return answers.includes(false) ? false : answers.includes(undefined) ? undefined : true
    }
    const probes = runs.filter((run) => lets(run) === undefined).map((run) => this.#probeSleep(run, timeoutMs))
    return probes.length === 0
      ? Exit.succeed(verdict())
      : Effect.map(Effect.all(probes, { concurrency: "unbounded", discard: true }), verdict)
  }

  /** On gossip every node lets names sleep that knows `wake`, which is asked for a name of no sworm. */
  #probeSleep(run: SectionId, timeoutMs: number): Effect.Effect<void> {
    const asked = this.#options.letsSleep === undefined
      ? Effect.as(this.ask(nodeOf(run), Method.wake, { sworm: "", name: "" }, timeoutMs), true)
      : this.ask(nodeOf(run), Method.letsSleep, {}, timeoutMs)
    return Effect.match(asked, {
      onFailure: ({ reason }) => reason === "Unknown" ? this.#note(run, "sleepingNames", false) : undefined,
      onSuccess: (can) => this.#note(run, "sleepingNames", can)
    })
  }

  #runOf(node: string): SectionId | undefined {
    const member = this.#options.member(node)
    return member === undefined ? undefined : sectionId(node, member.boot)
  }

  #has(run: SectionId | undefined, ability: Ability): boolean | undefined {
    const known = run === undefined ? undefined : this.#runs.get(run)
    return known?.announced?.includes(ability) ?? known?.probed.get(ability)
  }

  #note(run: SectionId | undefined, ability: Ability, can: boolean): void {
    if (run !== undefined) this.#of(run).probed.set(ability, can)
  }

  #of(run: SectionId): RunAbilities {
    let known = this.#runs.get(run)
    if (known !== undefined) return known
    if (this.#runs.size >= MAX_RUNS) {
      for (const other of this.#runs.keys()) if (this.#runOf(nodeOf(other)) !== other) this.#runs.delete(other)
    }
    this.#runs.set(run, known = { announced: undefined, probed: new Map() })
    return known
  }
}
