/**
 * Whether all members can live with names that only the store of names has. On gossip those of earlier releases can't. On a
 * strict backend only those with the option `sleepingNames` can: the programs of others count on a complete registry.
 */
import { Effect, Exit } from "effect"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { MemberRecord } from "../protocol/rules/members.ts"
import { ASK_TIMEOUT_MS } from "../node/attempts.ts"
import type { Core } from "../node/core.ts"
import { sectionOf } from "../backend/views.ts"
import { Method } from "../requests/requests.ts"

/** In a request to wake a name: asks whether the node has the option `sleepingNames`. */
export const HAS_OPTION = "option"

export class SleepAbility {
  readonly #core: Core
  readonly #known = new Map<SectionId, boolean>()

  constructor(core: Core) {
    this.#core = core
  }

  /** Called when a member has asked this node to wake a name, which on gossip shows that it can. */
  askedBy(section: SectionId): void {
    if (this.#core.parts.authority === undefined) this.#known.set(section, true)
  }

  /** `undefined` while a member has not answered, and no other is known to be unable. */
  readonly ofAll: Effect.Effect<boolean | undefined> = Effect.suspend(() => {
    const { authority, members, node } = this.#core.parts
    if (authority?.letsSleep === false) return Exit.succeed(false)
    const present = members.view().present.filter(({ id }) => id !== node.id)
    const sections = new Set(present.map(sectionOf))
    for (const section of this.#known.keys()) if (!sections.has(section)) this.#known.delete(section)
    const verdict = (): boolean | undefined => {
      const answers = [...sections].map((section) => this.#known.get(section))
      return answers.includes(false) ? false : answers.includes(undefined) ? undefined : true
    }
    const unknown = present.filter((member) => !this.#known.has(sectionOf(member)))
    if (unknown.length === 0) return Exit.succeed(verdict())
    return Effect.map(
      Effect.forEach(unknown, (member) => this.#ask(member), { concurrency: "unbounded", discard: true }),
      verdict
    )
  })

  /** Asks for a name of no sworm: any answer shows that the member knows the request. */
  #ask(member: MemberRecord): Effect.Effect<void> {
    const { authority, requests } = this.#core.parts
    const body = authority === undefined ? ["", ""] : ["", "", HAS_OPTION]
    return Effect.match(requests.ask(member.id, Method.wake, body, ASK_TIMEOUT_MS), {
      onFailure: ({ reason }) => void (reason === "Unknown" && this.#known.set(sectionOf(member), false)),
      onSuccess: (reply) => void this.#known.set(sectionOf(member), authority === undefined || reply === true)
    })
  }
}
