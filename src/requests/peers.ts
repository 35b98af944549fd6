/**
 * What other nodes can do. Only this file finds out that a node runs an earlier release, and remembers it.
 *
 * A node is probed: it is sent the present form of a request, and lacks an ability if it refuses that with the very words that
 * earlier releases have for it. No other failure says anything about its release.
 */
import { Effect, Exit } from "effect"
import { bootOf, nodeOf, type SectionId, sectionId } from "../protocol/rules/ids.ts"
import type { Peer } from "../Transport.ts"
import { NoAnswer } from "./exchange.ts"
import { type Ability, Method, type RequestKind } from "./table.ts"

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

export class Peers {
  readonly #send: Ask
  readonly #options: PeersOptions
  /** Abilities by the run of a node, since its next run may be of another release. */
  readonly #known = new Map<SectionId, Map<Ability, boolean>>()

  constructor(send: Ask, options: PeersOptions) {
    this.#send = send
    this.#options = options
  }

  /** Whether a node has an ability; `undefined` if that is not known yet. */
  can(node: string, ability: Ability): boolean | undefined {
    return this.#known.get(this.#runOf(node) ?? "")?.get(ability)
  }

  /** Sends a request in the form that the node can read, or not at all if the node is known to lack it. */
  readonly ask: Ask = (node, kind, body, timeoutMs) =>
    Effect.suspend(() => {
      const { earlier, ifUnknown, isDispensable, number } = kind
      const unknown = (detail: string) =>
        ifUnknown === undefined ? Exit.fail(new NoAnswer(node, detail, "Unknown")) : Exit.succeed(ifUnknown.reply)
      if (this.can(node, number) === false) return unknown("it runs an earlier release")
      const isEarlier = earlier !== undefined && this.can(node, earlier.lacking) === false
      const run = this.#runOf(node)
      return Effect.catch(this.#send(node, kind, isEarlier ? earlier.of(body) : body, timeoutMs), (error) => {
        if (says(error, `no method ${number}`)) {
          // a node that is starting says the same until it has the handler, so what can't be done without is asked again
          if (isDispensable) this.#note(run, number, false)
          return unknown(error.detail)
        }
        if (earlier === undefined || isEarlier || !says(error, `Expected an array of ${earlier.length}`)) {
          return Exit.fail(error)
        }
        this.#note(run, earlier.lacking, false)
        return this.#send(node, kind, earlier.of(body), timeoutMs)
      })
    })

  /**
   * Whether all these runs have the ability `sleepingNames`; `undefined` while one has not answered, and no other is known to
   * lack it. Runs that are not among them are probed anew when they come back.
   */
  allLetSleep(runs: ReadonlyArray<SectionId>, timeoutMs: number): Effect.Effect<boolean | undefined> {
    const listed = new Set(runs)
    for (const [run, known] of this.#known) if (!listed.has(run)) known.delete("sleepingNames")
    const lets = (run: SectionId): boolean | undefined => this.#known.get(run)?.get("sleepingNames")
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

  /** Called with each request that arrives. On gossip, one to wake a name saves a probe. */
  askedBy({ boot, id }: Peer, number: number): void {
    if (number !== Method.wake.number || this.#options.letsSleep !== undefined) return
    this.#note(sectionId(id, boot), "sleepingNames", true)
  }

  #runOf(node: string): SectionId | undefined {
    const member = this.#options.member(node)
    return member === undefined ? undefined : sectionId(node, member.boot)
  }

  #note(run: SectionId | undefined, ability: Ability, can: boolean): void {
    if (run === undefined) return
    if (!this.#known.has(run)) this.#forgetEnded()
    this.#known.set(run, (this.#known.get(run) ?? new Map()).set(ability, can))
  }

  /** Forgets nodes that are no members any more, and runs that a later one has replaced. */
  #forgetEnded(): void {
    for (const [run, known] of this.#known) {
      // `allLetSleep` removes its answers itself: a run may still be listed after it was replaced
      if (known.has("sleepingNames")) continue
      if ((this.#options.member(nodeOf(run))?.boot ?? Infinity) > bootOf(run)) this.#known.delete(run)
    }
  }
}
