/** One attempt of a registration: the request to the name's registrar, which may be this node. */
import { Effect, Exit } from "effect"
import type { RequestWithResponse, SingleRequest } from "../messaging/requests/batching.ts"
import type {
  AttemptOutcome,
  Registered,
  RegisterRequest,
  Registration
} from "../messaging/requests/messages/registration.ts"
import type { NoResponse } from "../messaging/requests/requests.ts"
import { Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import { areAllHostsDurable } from "../node/placement/durableHosts.ts"
import { RETRY, tryAgain } from "../node/retries.ts"
import { nodeOf, type RegistrationId, type SectionId } from "../protocol/rules/ids.ts"
import { nameKey } from "../protocol/wire/wire.ts"
import { type RegisterError, Unavailable } from "../SwormError.ts"
import { isSuccessExit } from "../util/effect/exits.ts"
import { registerTimeoutMillis } from "./limits.ts"
import { LostResponses } from "./lostResponses.ts"
import type { Registrar } from "./registrar.ts"
import { isCutOff, registrarOf } from "./registrarOf.ts"
import { mayBeOutdated, requestWithCatchUp } from "./requestWithCatchUp.ts"
import type { StartAttempt } from "../kinds/startCommand.ts"

/** A registration in progress. All attempts have the same id, so that the registration is made only once. */
export interface PendingRegistration {
  readonly reg: RegistrationId
  readonly registration: Registration
  /**
   * The object that finds out whether a timed-out request has succeeded after all. It is created before the first
   * request to another node.
   */
  lostResponses: LostResponses | undefined
  /** The time at which a single registration began to wait. Its retries get the remainder of the timeout. */
  sinceMs: number | undefined
  /** Whether the registration waits for its replication, which has a time limit of its own. */
  isReplicating: boolean
  /** Whether the last attempt has found the name taken by a process that is being deleted. */
  awaitsDeletion: boolean
  /** See `StartCommand.claimMayWait`. */
  claimMayWait: boolean
}

export type FirstResponse = RequestWithResponse<RegisterRequest, AttemptOutcome>

export const registrationOfOutcome = (outcome: AttemptOutcome): Registered | undefined =>
  outcome._tag === "Success" && outcome.value !== RETRY ? outcome.value : undefined

const NOTHING_SEEN: RegisterRequest["seen"] = []

export const operationOf = ({ registration: { name } }: PendingRegistration): string => `register "${name}"`

/** Sends the attempts of this node's registrations to their registrars. */
export class RegistrationAttempts {
  readonly #core: Core
  readonly #registrar: Registrar

  constructor(core: Core, registrar: Registrar) {
    this.#core = core
    this.#registrar = registrar
  }

  lostResponsesOf(pending: PendingRegistration): LostResponses {
    return pending.lostResponses ??= new LostResponses(this.#core, pending.reg, pending.registration)
  }

  /** Begins an attempt. `firstResponse` is the response to a request that was sent ahead. */
  begin(pending: PendingRegistration, firstResponse?: FirstResponse): StartAttempt {
    const { claimMayWait, reg, registration } = pending
    const { members, node } = this.#core.parts
    const registrar = firstResponse?.node ?? this.#registrarOf(pending)
    if (registrar === undefined) return this.#retryUnlessAllLeave(pending)
    const view = firstResponse?.body.view ?? members.view().hash
    if (registrar === node.id) {
      return this.#registrar.serve({ view, reg, registration, caller: node.section, claimMayWait })
    }
    const registered = firstResponse?.response._tag === "Success"
      ? registrationOfOutcome(firstResponse.response.value)
      : undefined
    return registered === undefined
      ? this.#attemptAtRegistrar(registrar, view, pending, firstResponse)
      : Exit.succeed(registered)
  }

  /** Waits for a registrar only if some member can become one. A finalizer would otherwise hold up its node's shutdown. */
  #retryUnlessAllLeave(pending: PendingRegistration): StartAttempt {
    const { members } = this.#core.parts
    const areAllLeaving = [members.self(), ...members.view().present].every(({ status }) => status === "leaving")
    const detail = "this node is leaving the cluster, and no other node remains"
    return areAllLeaving ? Exit.fail(new Unavailable({ operation: operationOf(pending), detail })) : tryAgain
  }

  /**
   * Sends a registration to a registrar on another node. If the registrar may have rejected it because of outdated
   * information, it is retried once.
   */
  #attemptAtRegistrar(
    registrar: string,
    view: number,
    pending: PendingRegistration,
    firstResponse: FirstResponse | undefined
  ): StartAttempt {
    const { registration } = pending
    const { requests } = this.#core.parts
    let pendingResponse = firstResponse?.response
    const sendRequest = (): Effect.Effect<Registered | typeof RETRY, RegisterError | NoResponse> => {
      const response = pendingResponse ?? Effect.suspend(() => {
        const { body, timeoutMs } = this.#buildRequest(registrar, view, pending)
        return requests.ask(registrar, Method.register, body, timeoutMs)
      })
      pendingResponse = undefined
      return Effect.flatMapEager(response, (outcome) => outcome)
    }
    const isRejection = (error: RegisterError | NoResponse): boolean =>
      error._tag !== "NoResponse" && mayBeOutdated(error, registration.name)
    const registered = requestWithCatchUp(this.#core, registrar, sendRequest, isRejection)
    if (isSuccessExit(registered)) return Exit.succeed(registered.value)
    return Effect.catchTag(registered, "NoResponse", () => {
      this.lostResponsesOf(pending).recordTimeout(registrar)
      return tryAgain
    })
  }

  /**
   * Selects the registrar of a name. Returns `undefined` until this node is synced, since its list of members may be
   * incomplete. A durable process needs none, since its record decides. This node also stands in for a registrar that is
   * cut off, unless the name's holder is cut off too: that node may have died while it was deleting the process.
   */
  #registrarOf({ reg, registration: { name, spec, sworm } }: PendingRegistration): string | undefined {
    const { hosts, parts: { directory, members, node, sections } } = this.#core
    const registrar = sections.synced && members.self().synced ? registrarOf(members, name) : undefined
    const isDecidedByRecord = spec !== undefined && areAllHostsDurable(hosts, directory, sworm) &&
      !directory.isClaimed(sworm, name)
    if (registrar !== undefined && isDecidedByRecord) return node.id
    if (!isCutOff(members, registrar)) return registrar
    const top = directory.slot(sworm, name)?.top
    const awaitsHolder = top !== undefined && isCutOff(members, nodeOf(top.section)) &&
      !top.claim.registrations.includes(reg)
    return awaitsHolder ? registrar : node.id
  }

  /**
   * Builds the first request to the registrar. Returns `undefined` if this node is the registrar, or there is no
   * registrar yet.
   */
  firstRequest(pending: PendingRegistration): SingleRequest<RegisterRequest> | undefined {
    const { members, node } = this.#core.parts
    const registrar = this.#registrarOf(pending)
    return registrar === undefined || registrar === node.id
      ? undefined
      : this.#buildRequest(registrar, members.view().hash, pending)
  }

  #buildRequest(
    registrar: string,
    view: number,
    pending: PendingRegistration
  ): SingleRequest<RegisterRequest> {
    const { reg, registration } = pending
    const { aliasOf, name, spec, sworm } = registration
    this.lostResponsesOf(pending)
    const { directory, node: { section: caller }, nowMs } = this.#core.parts
    const elapsedMs = pending.sinceMs === undefined ? 0 : Math.floor(nowMs() - pending.sinceMs)
    const maxLife = aliasOf === undefined ? undefined : directory.view(sworm, aliasOf).highestEpoch
    return {
      node: registrar,
      body: { view, reg, registration, caller, seen: this.#seenVersions(sworm, name), maxLife },
      timeoutMs: Math.max(1, registerTimeoutMillis(spec) - elapsedMs)
    }
  }

  /**
   * Returns the section id of each node that has written a registry entry for the name, with the version of that entry.
   * The registrar waits for these versions, so that it knows of every deletion that the caller knows of.
   */
  #seenVersions(sworm: string, name: string): ReadonlyArray<readonly [SectionId, number]> {
    const { directory, sections } = this.#core.parts
    if (directory.isUnknown(sworm, name)) return NOTHING_SEEN
    return (directory.slot(sworm, name)?.entries ?? [])
      .map(([section]) => [section, sections.replica.versionOf(section, nameKey(sworm, name))])
  }
}
