/**
 * Start requests without a response: those that have timed out or were interrupted, and those of a previous registrar. The
 * host may still be starting the process, and would then take the name. Until the outcome is known, the registrar grants the
 * name to no other registration, and starts this registration on no other host, since either could create a second instance
 * (failure history H14 in protocol.md).
 */
import { Effect } from "effect"
import { sectionOf } from "../membership/memberViews.ts"
import { Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../node/retries.ts"
import { nodeOf, type RegistrationId, type SectionId } from "../protocol/rules/ids.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { isCutOff } from "./registrarOf.ts"

/** How long a search waits for a host. */
export const SEARCH_TIMEOUT_MS = 1000
/** Stands for the registration of a start that a search has found. */
const UNKNOWN_REGISTRATION: RegistrationId = ""

interface TimedOutStart {
  readonly reg: RegistrationId
  /** The host that got the request. */
  readonly section: SectionId
  /** The latest time at which the start can still be under way. */
  readonly untilMs: number
}

/** Remembers the start requests that have no response, until their outcome is known. */
export class TimedOutStarts {
  readonly #core: Core
  readonly #starts = new Map<string, TimedOutStart>()
  #sweepAtSize = 0

  constructor(core: Core) {
    this.#core = core
    core.parts.requests.answer(Method.starting, ({ name, sworm }) => Effect.sync(() => this.#isStarting(sworm, name)))
  }

  #isStarting(sworm: string, name: string): boolean {
    return this.#core.nameLocks.isLocked(sworm, name) || this.#core.names.entry(sworm, name)?.claim !== undefined
  }

  #askHost(section: SectionId, sworm: string, name: string, timeoutMs: number): Effect.Effect<boolean | undefined> {
    const { node, requests } = this.#core.parts
    return section === node.section
      ? Effect.sync(() => this.#isStarting(sworm, name))
      : Effect.orElseSucceed(requests.ask(nodeOf(section), Method.starting, { sworm, name }, timeoutMs), () =>
        undefined)
  }

  /**
   * Searches for a start that a previous registrar has requested and can't report, and notes such a start. Every present
   * member is asked, because a member that leaves or stops hosting the sworm still finishes the starts that it has begun.
   */
  search(sworm: string, name: string, startTimeoutMs: number): Effect.Effect<void> {
    const { members, nowMs } = this.#core.parts
    const ask = (section: SectionId): Effect.Effect<void> =>
      Effect.map(this.#askHost(section, sworm, name, SEARCH_TIMEOUT_MS), (isStarting) => {
        if (isStarting !== true || this.of(sworm, name) !== undefined) return
        this.note(sworm, name, { reg: UNKNOWN_REGISTRATION, section, untilMs: nowMs() + startTimeoutMs })
      })
    return Effect.suspend(() =>
      Effect.forEach(members.view().present.map(sectionOf), ask, { concurrency: "unbounded", discard: true })
    )
  }

  note(sworm: string, name: string, start: TimedOutStart): void {
    if (this.#starts.size >= this.#sweepAtSize) this.#sweep()
    this.#starts.set(keyOf(sworm, name), start)
  }

  /** Removes the expired entries, which otherwise stay until their names are registered again. */
  #sweep(): void {
    const nowMs = this.#core.parts.nowMs()
    for (const [key, { untilMs }] of this.#starts) if (untilMs <= nowMs) this.#starts.delete(key)
    this.#sweepAtSize = 2 * this.#starts.size
  }

  answered(sworm: string, name: string): void {
    this.#starts.delete(keyOf(sworm, name))
  }

  /** Returns the unanswered start request for a name, if its outcome is still unknown. */
  of(sworm: string, name: string): TimedOutStart | undefined {
    if (this.#starts.size === 0) return undefined
    const key = keyOf(sworm, name)
    const start = this.#starts.get(key)
    if (start === undefined) return undefined
    const { directory, members, nowMs } = this.#core.parts
    const { claims, deletedIds } = directory.view(sworm, name)
    const isOutcomeKnown = deletedIds.includes(start.reg) ||
      claims.some(({ claim }) => claim.registrations.includes(start.reg))
    const isAwaited = !members.isGone(start.section) && !isCutOff(members, nodeOf(start.section))
    if (!isOutcomeKnown && isAwaited && nowMs() < start.untilMs) return start
    this.#starts.delete(key)
    return undefined
  }

  /**
   * Asks the host whether the start is still in progress. If it isn't, and the host has no claim for the name, the name
   * is free.
   */
  resolve(sworm: string, name: string, { section }: TimedOutStart): Effect.Effect<void> {
    const response = this.#askHost(section, sworm, name, QUICK_REQUEST_TIMEOUT_MS)
    return Effect.map(response, (isStarting) => isStarting === false ? this.answered(sworm, name) : undefined)
  }
}
