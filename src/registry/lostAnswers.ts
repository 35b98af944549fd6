/**
 * Checks refusals of a registration after an earlier request for it has timed out. That request may have succeeded, and
 * then the caller itself has the name that another registrar refuses (H12). So a refusal counts only if the registrars
 * that did not respond confirm that they have not made the registration, or if the process that has the name is older
 * than the first request. With an external store, the store decides who has the name.
 */
import { Effect, Exit } from "effect"
import { nodeOf, type RegistrationId, type SectionId } from "../protocol/rules/ids.ts"
import { NameTaken, type ProcessRef, Unavailable } from "../SwormError.ts"
import { AGAIN, again, ASK_TIMEOUT_MS, pollUntil, tryAsk } from "../node/attempts.ts"
import type { Core } from "../node/core.ts"
import { known } from "./knownOutcome.ts"
import { sectionOf } from "../membership/views.ts"
import type { Registered, Registration } from "../messaging/requests/messages/registration.ts"
import { Method } from "../messaging/requests/table.ts"
import { withHolder } from "../util/holderOf.ts"

export class LostAnswers {
  readonly #core: Core
  readonly #reg: RegistrationId
  readonly #registration: Registration
  /** Registrars that did not answer. */
  #silent: Set<SectionId> | undefined
  /** State lineage of the process that had the name before the first request. */
  readonly #continuity: number | undefined
  readonly #sinceMs: number
  #refusedMs: number | undefined

  constructor(core: Core, reg: RegistrationId, registration: Registration) {
    this.#core = core
    this.#reg = reg
    this.#registration = registration
    const { directory } = core.parts
    const { name, sworm } = registration
    this.#continuity = directory.isUnknown(sworm, name) ? undefined : directory.slot(sworm, name)?.top?.claim.continuity
    this.#sinceMs = core.parts.nowMs()
  }

  /** Called when a request to a registrar has timed out. */
  noAnswer(registrar: string): void {
    const member = this.#core.parts.members.member(registrar)
    if (member !== undefined) (this.#silent ??= new Set()).add(sectionOf(member))
  }

  /** Checks a refusal: returns it, or the registration if that was made, or retries. */
  refused(refusal: NameTaken): Effect.Effect<Registered | typeof AGAIN, NameTaken | Unavailable> {
    return this.#checkRegistrars(refusal).pipe(
      Effect.catchTag("NameTaken", (error) => this.#checkStore(error)),
      Effect.catchTag("NameTaken", (error) => this.#checkAdopter(error))
    )
  }

  /** Checks a refusal with the holder of an adopted name: its scope may have closed, and the tombstone be on its way. */
  #checkAdopter(refusal: NameTaken): Effect.Effect<typeof AGAIN, NameTaken> {
    const { names, parts: { directory, node, requests } } = this.#core
    const { epoch, name, node: holder, sworm } = refusal.ref
    const { aliasOf, spec } = this.#registration
    const mode = directory.view(sworm, name).claims[0]?.claim.mode
    const mayBeAdopted = mode === undefined ? spec === undefined && aliasOf === undefined : mode === "adopted"
    if (!mayBeAdopted) return Effect.fail(refusal)
    // a holder that does not answer may still have the name
    const heldAt = holder === node.id
      ? Effect.succeed(names.entry(sworm, name)?.claim?.epoch)
      : Effect.orElseSucceed(requests.ask(holder, Method.confirm, { sworm, name }, ASK_TIMEOUT_MS), () => epoch)
    return Effect.flatMap(heldAt, (held) => held === undefined || held > epoch ? again : Effect.fail(refusal))
  }

  /** Checks a refusal with the external store, since this node's view may be outdated. */
  #checkStore(refusal: NameTaken): Effect.Effect<Registered | typeof AGAIN, NameTaken> {
    const { authority, directory, nowMs } = this.#core.parts
    const { ref: { epoch, name, sworm } } = refusal
    if (authority === undefined) return Effect.fail(refusal)
    const unlessMade = (by: NameTaken): Exit.Exit<Registered, NameTaken> => {
      const made = known(this.#core, sworm, this.#registration.name, this.#reg, this.#registration.aliasOf)
      return made?._tag === "Success" ? Exit.succeed(made.value) : Exit.fail(by)
    }
    return Effect.matchEffect(authority.registered(sworm, name), {
      onFailure: () => again,
      onSuccess: (found): Effect.Effect<Registered | typeof AGAIN, NameTaken> => {
        if (found === undefined) return again
        if (!("waitsAt" in found)) {
          // The claim never arrives if the process has been deleted meanwhile, but then its tombstone does.
          const isHere = (): boolean =>
            Math.max(directory.slot(sworm, name)?.top?.claim.epoch ?? -1, directory.view(sworm, name).endedEpoch) >=
              found.epoch
          return Effect.andThen(pollUntil(isHere), Effect.suspend(() => unlessMade(new NameTaken({ ref: found }))))
        }
        // nobody has held the name since the copy that is known here, or nobody can run it for a while
        const isLast = epoch >= found.waitsAt || nowMs() - this.#sinceMs > ASK_TIMEOUT_MS
        return isLast ? unlessMade(refusal) : again
      }
    })
  }

  #checkRegistrars(refusal: NameTaken): Effect.Effect<Registered | typeof AGAIN, NameTaken | Unavailable> {
    const asked = this.#silent
    if (asked === undefined) return Effect.fail(refusal)
    return Effect.gen({ self: this }, function* () {
      for (const section of asked) {
        const made = yield* this.#madeAt(section)
        if (made !== undefined) return made
      }
      if (asked.size === 0 || (yield* this.#stoodBefore(refusal.ref))) return yield* Effect.fail(refusal)
      const { nowMs } = this.#core.parts
      this.#refusedMs ??= nowMs()
      if (nowMs() - this.#refusedMs < ASK_TIMEOUT_MS) return AGAIN
      const { epoch, node } = refusal.ref
      const { name } = this.#registration
      const silent = [...asked].map((section) => `"${nodeOf(section)}"`).join(", ")
      const detail =
        `${silent} may have registered it, but does not answer; meanwhile it runs on "${node}" at epoch ${epoch}`
      return yield* Effect.fail(withHolder(new Unavailable({ operation: `register "${name}"`, detail }), refusal.ref))
    })
  }

  /**
   * Asks a registrar that did not respond whether it has made the registration. After this request, it ignores late
   * copies of the first one.
   */
  #madeAt(section: SectionId): Effect.Effect<Registered | undefined> {
    const { name, sworm } = this.#registration
    if (this.#core.parts.members.isGone(section)) return Effect.undefined
    const asked = tryAsk(this.#core, nodeOf(section), Method.reserved, { sworm, name, reg: this.#reg })
    return Effect.map(asked, (reply) => {
      if (reply === undefined || reply === false) return undefined
      this.#silent?.delete(section)
      if (reply === null) return undefined
      const { isSame, ...made } = reply
      return isSame ? made : undefined
    })
  }

  /** Whether the process that had the name before the first request still runs: then no other was started. */
  #stoodBefore({ epoch, node: at }: ProcessRef): Effect.Effect<boolean> {
    const { directory, members, node } = this.#core.parts
    const { name, sworm } = this.#registration
    const top = directory.slot(sworm, name)?.top
    if (top === undefined || top.claim.continuity !== this.#continuity || top.claim.epoch !== epoch) {
      return Effect.succeed(false)
    }
    if (nodeOf(top.section) !== at || members.isGone(top.section)) return Effect.succeed(false)
    if (top.section === node.section) return Effect.succeed(true)
    return Effect.map(tryAsk(this.#core, at, Method.confirm, { sworm, name }), (reply) => reply === epoch)
  }
}
