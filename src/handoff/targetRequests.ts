/**
 * The requests of a move's source to its target. A single process is sent as the request that every release knows, and a batch as
 * one request where the target knows that.
 */
import { Effect, Exit } from "effect"
import type { SectionId } from "../protocol/rules/ids.ts"
import { asArray } from "../protocol/wire/wire.ts"
import type { Floors } from "../image/handled.ts"
import { sectionOf } from "../backend/views.ts"
import { encodeAttachments } from "../image/formats.ts"
import { attachmentsOf } from "../image/image.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Core } from "../node/core.ts"
import { Method, type NoAnswer } from "../requests/requests.ts"
import { decodeAnswer, encodeCommit, type OfferAnswer, type Part, withLaterFields } from "./frames.ts"
import type { Packed } from "./packing.ts"

/** Delay before an unanswered commit is sent again. */
const RETRY_MS = 200

/** The offer of a frozen process. */
export interface MoveOffer {
  readonly process: LocalProcess
  readonly packed: Packed
  readonly epoch: number
  readonly floors: Floors
  /** As nodes of every release can read it. */
  readonly body: ReadonlyArray<unknown>
  readonly answered: ReadonlyArray<number> | undefined
}

const wholeOf = ({ answered, body, process }: MoveOffer): ReadonlyArray<unknown> =>
  withLaterFields(body, {
    answered,
    keyed: encodeAttachments(attachmentsOf(process)),
    tried: process.late?.tried ?? []
  })

/** A closed process, with the messages that were waiting for it. */
export interface Released extends MoveOffer {
  readonly parts: ReadonlyArray<Part>
  /** The version of this node's section that contains the released claim. */
  readonly version: number
}

export class TargetRequests {
  readonly #core: Core
  /** Nodes of an earlier release, which don't support batches. */
  readonly #old = new Set<SectionId>()

  constructor(core: Core) {
    this.#core = core
  }

  /** Whether the target accepts a batch. On a strict store each claim is accepted by itself. */
  takesSeveral(target: string): boolean {
    const { authority, members } = this.#core.parts
    const member = members.member(target)
    return authority === undefined && member !== undefined && !this.#old.has(sectionOf(member))
  }

  /** Phase 1, prepare: returns the target's answer for each offer. */
  offer(
    target: string,
    section: SectionId,
    offers: ReadonlyArray<MoveOffer>
  ): Effect.Effect<ReadonlyArray<OfferAnswer>, NoAnswer> {
    const [first] = offers
    if (first !== undefined && offers.length === 1) return this.#offerOne(target, first)
    return Effect.matchEffect(this.#ask(target, Method.offerAll, offers.map(wholeOf)), {
      onFailure: (error) => {
        if (error.reason === "Unknown") this.#old.add(section)
        return Exit.fail(error)
      },
      onSuccess: (reply) => Exit.succeed(asArray(reply, offers.length).map(decodeAnswer))
    })
  }

  #offerOne(target: string, offer: MoveOffer): Effect.Effect<ReadonlyArray<OfferAnswer>, NoAnswer> {
    const { body } = offer
    const whole = wholeOf(offer)
    const asked = whole === body ? this.#ask(target, Method.offer, body) : Effect.catch(
      this.#ask(target, Method.offer, whole),
      (error) => error.reason === "Died" ? this.#ask(target, Method.offer, body) : Exit.fail(error)
    )
    return Effect.map(asked, (reply) => [decodeAnswer(reply)])
  }

  /**
   * Phase 2, commit: sends the waiting messages, in several parts only for a single process. If the commit is lost, the
   * target's copy serves when it sees the released claim.
   */
  commit(target: string, section: SectionId, released: ReadonlyArray<Released>): Effect.Effect<void> {
    const { authority, members, nowMs, options } = this.#core.parts
    const first = released[0]!
    const askWith = (withHeaders: boolean): Effect.Effect<unknown, NoAnswer> => {
      const bodyOf = ({ epoch, parts, process }: Released, index: number): ReadonlyArray<unknown> =>
        encodeCommit(process, epoch, index, parts[index]!, nowMs(), withHeaders)
      return released.length === 1
        ? Effect.forEach(first.parts, (_, index) => this.#ask(target, Method.commit, bodyOf(first, index)), {
          discard: true
        })
        : Effect.suspend(() => this.#ask(target, Method.commitAll, released.map((one) => bodyOf(one, 0))))
    }
    const hasHeaders = released.some(({ parts }) =>
      parts.some(({ messages }) => messages.some(({ headers }) => headers !== undefined))
    )
    const ask = hasHeaders
      ? Effect.catch(askWith(true), (error) => error.reason === "Died" ? askWith(false) : Exit.fail(error))
      : askWith(false)
    // on a strict store the target may serve only after the release is accepted; if it isn't, the store decides who does
    const commit = authority === undefined
      ? ask
      : Effect.flatMap(this.#core.accepted(first.version), (is) => is ? ask : Effect.void)
    const deadlineMs = nowMs() + options.handoffTimeoutMs
    const again = (): boolean => !members.isGone(section) && nowMs() < deadlineMs
    return Effect.matchEffect(commit, {
      onFailure: () =>
        again()
          ? Effect.ignore(Effect.retry(commit, { while: () => Effect.as(Effect.sleep(RETRY_MS), again()) }))
          : Effect.void,
      onSuccess: () => Effect.void
    })
  }

  #ask(target: string, method: number, body: unknown): Effect.Effect<unknown, NoAnswer> {
    const { options, requests } = this.#core.parts
    return requests.ask(target, method, body, options.handoffTimeoutMs)
  }
}
