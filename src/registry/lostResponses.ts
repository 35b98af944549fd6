/**
 * Checks a `NameTaken` error after an earlier request for the same registration has timed out. That request may have
 * succeeded, in which case the name is taken by the caller's own registration (failure history H12 in protocol.md). The error
 * therefore counts only if the unresponsive registrars confirm that they have not made the registration, or if the
 * process that has the name is older than the first request. With an external store, the store decides who has the
 * name.
 */
import { Effect, Exit } from "effect"
import { sectionOf } from "../membership/memberViews.ts"
import type { Registered, Registration } from "../messaging/requests/messages/registration.ts"
import { Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import { pollUntil, QUICK_REQUEST_TIMEOUT_MS, RETRY, tryAgain, tryQuickRequest } from "../node/retries.ts"
import { nodeOf, type RegistrationId, type SectionId } from "../protocol/rules/ids.ts"
import { NameTaken, type ProcessRef, Unavailable } from "../SwormError.ts"
import { isCutOff } from "./registrarOf.ts"
import { knownOutcomeOf } from "./registrationOutcome.ts"

/** Finds out whether a registration has succeeded although the response to it was lost. */
export class LostResponses {
  readonly #core: Core
  readonly #registrationId: RegistrationId
  readonly #registration: Registration
  /** The registrars whose responses have timed out. */
  #silentRegistrars: Set<SectionId> | undefined
  /**
   * The `continuity` of the process that had the name before the first request. The value identifies that process
   * across moves and failovers.
   */
  readonly #continuity: number | undefined
  readonly #startedMs: number
  #firstRejectionMs: number | undefined

  constructor(core: Core, reg: RegistrationId, registration: Registration) {
    this.#core = core
    this.#registrationId = reg
    this.#registration = registration
    const { directory } = core.parts
    const { name, sworm } = registration
    this.#continuity = directory.isUnknown(sworm, name) ? undefined : directory.slot(sworm, name)?.top?.claim.continuity
    this.#startedMs = core.parts.nowMs()
  }

  /** Called when a request to a registrar has timed out. */
  recordTimeout(registrar: string): void {
    const member = this.#core.parts.members.member(registrar)
    if (member !== undefined) (this.#silentRegistrars ??= new Set()).add(sectionOf(member))
  }

  /**
   * Checks a `NameTaken` error. Returns the registration if it has succeeded after all, or `RETRY` for a retry, or else
   * fails.
   */
  refused(nameTaken: NameTaken): Effect.Effect<Registered | typeof RETRY, NameTaken | Unavailable> {
    return this.#checkRegistrars(nameTaken).pipe(
      Effect.catchTag("NameTaken", (error) => this.#checkStore(error)),
      Effect.catchTag("NameTaken", (error) => this.#checkAdopter(error))
    )
  }

  /**
   * Checks a `NameTaken` error with the node that has adopted the name. The adoption may be over although its tombstone
   * has not arrived here yet.
   */
  #checkAdopter(nameTaken: NameTaken): Effect.Effect<typeof RETRY, NameTaken> {
    const { names, parts: { directory, node, requests } } = this.#core
    const { epoch, name, node: holder, sworm } = nameTaken.ref
    const { aliasOf, spec } = this.#registration
    const mode = directory.view(sworm, name).claims[0]?.claim.mode
    const mayBeAdopted = mode === undefined ? spec === undefined && aliasOf === undefined : mode === "adopted"
    if (!mayBeAdopted) return Effect.fail(nameTaken)
    // A holder that doesn't respond may still have the name.
    const heldEpoch = holder === node.id
      ? Effect.succeed(names.entry(sworm, name)?.claim?.epoch)
      : Effect.orElseSucceed(requests.ask(holder, Method.confirm, { sworm, name }, QUICK_REQUEST_TIMEOUT_MS), () =>
        epoch)
    return Effect.flatMap(
      heldEpoch,
      (currentEpoch) => currentEpoch === undefined || currentEpoch > epoch ? tryAgain : Effect.fail(nameTaken)
    )
  }

  /** Checks a `NameTaken` error with the external store, since this node's view may be outdated. */
  #checkStore(nameTaken: NameTaken): Effect.Effect<Registered | typeof RETRY, NameTaken> {
    const { authority, directory, nowMs } = this.#core.parts
    const { ref: { epoch, name, sworm } } = nameTaken
    if (authority === undefined) return Effect.fail(nameTaken)
    const failUnlessRegistered = (error: NameTaken): Exit.Exit<Registered, NameTaken> => {
      const registered = knownOutcomeOf(
        this.#core,
        sworm,
        this.#registration.name,
        this.#registrationId,
        this.#registration.aliasOf
      )
      return registered?._tag === "Success" ? Exit.succeed(registered.value) : Exit.fail(error)
    }
    return Effect.matchEffect(authority.registered(sworm, name), {
      onFailure: () => tryAgain,
      onSuccess: (found): Effect.Effect<Registered | typeof RETRY, NameTaken> => {
        if (found === undefined) return tryAgain
        if (!("waitsAt" in found)) {
          // The wait also ends when a tombstone arrives, since the claim never arrives if the process has been deleted
          // meanwhile.
          const hasArrived = (): boolean =>
            Math.max(directory.slot(sworm, name)?.top?.claim.epoch ?? -1, directory.view(sworm, name).deletedEpoch) >=
              found.epoch
          return Effect.andThen(
            pollUntil(hasArrived),
            Effect.suspend(() => failUnlessRegistered(new NameTaken({ ref: found })))
          )
        }
        // The process is registered, but waits for a node to start it. `NameTaken` is final if no later instance has
        // run than the one that this node knows, or if the wait has lasted too long.
        const isFinal = epoch >= found.waitsAt || nowMs() - this.#startedMs > QUICK_REQUEST_TIMEOUT_MS
        return isFinal ? failUnlessRegistered(nameTaken) : tryAgain
      }
    })
  }

  #checkRegistrars(nameTaken: NameTaken): Effect.Effect<Registered | typeof RETRY, NameTaken | Unavailable> {
    const silentRegistrars = this.#silentRegistrars
    if (silentRegistrars === undefined) return Effect.fail(nameTaken)
    return Effect.gen({ self: this }, function* () {
      for (const section of silentRegistrars) {
        const registered = yield* this.#findRegistrationAtRegistrar(section)
        if (registered !== undefined) return registered
      }
      if (silentRegistrars.size === 0 || (yield* this.#predatesRequest(nameTaken.ref))) {
        return yield* Effect.fail(nameTaken)
      }
      const { nowMs } = this.#core.parts
      this.#firstRejectionMs ??= nowMs()
      if (nowMs() - this.#firstRejectionMs < QUICK_REQUEST_TIMEOUT_MS) return RETRY
      const { epoch, node } = nameTaken.ref
      const { name } = this.#registration
      const silentNodes = [...silentRegistrars].map((section) => `"${nodeOf(section)}"`).join(", ")
      const detail =
        `${silentNodes} may have registered it, but does not answer; meanwhile it runs on "${node}" at epoch ${epoch}`
      return yield* Effect.fail(new Unavailable({ operation: `register "${name}"`, detail, holder: nameTaken.ref }))
    })
  }

  /**
   * Asks an unresponsive registrar whether it has made the registration. After this request, the registrar ignores late
   * duplicates of the first request.
   */
  #findRegistrationAtRegistrar(section: SectionId): Effect.Effect<Registered | undefined> {
    const { name, sworm } = this.#registration
    const { members } = this.#core.parts
    if (members.isGone(section)) return Effect.undefined
    // Whatever such a registrar has done is in the store, which is checked next.
    if (isCutOff(members, nodeOf(section))) {
      return Effect.as(Effect.sync(() => this.#silentRegistrars?.delete(section)), undefined)
    }
    const response = tryQuickRequest(this.#core, nodeOf(section), Method.reserved, {
      sworm,
      name,
      reg: this.#registrationId
    })
    return Effect.map(response, (reply) => {
      if (reply === undefined || reply === false) return undefined
      this.#silentRegistrars?.delete(section)
      if (reply === null) return undefined
      const { isSame, ...registered } = reply
      return isSame ? registered : undefined
    })
  }

  /**
   * Whether the process that had the name before the first request still runs, which proves that no other process was
   * started.
   */
  #predatesRequest({ epoch, node: holder }: ProcessRef): Effect.Effect<boolean> {
    const { directory, members, node } = this.#core.parts
    const { name, sworm } = this.#registration
    const topClaim = directory.slot(sworm, name)?.top
    if (topClaim === undefined || topClaim.claim.continuity !== this.#continuity || topClaim.claim.epoch !== epoch) {
      return Effect.succeed(false)
    }
    if (nodeOf(topClaim.section) !== holder || members.isGone(topClaim.section)) return Effect.succeed(false)
    if (topClaim.section === node.section) return Effect.succeed(true)
    return Effect.map(tryQuickRequest(this.#core, holder, Method.confirm, { sworm, name }), (reply) => reply === epoch)
  }
}
