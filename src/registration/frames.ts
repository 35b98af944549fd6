/** Registrations on the wire, with the limits and timeouts of their data. */
import { Effect, Exit } from "effect"
import type { Spec, SpecOptions } from "../protocol/rules/claims.ts"
import type { RegistrationId, SectionId } from "../protocol/rules/ids.ts"
import { weigh } from "../protocol/wire/weigh.ts"
import { asArray, asCount, asFlag, asMillis, asText, decodeSpec, encodeSpec, optional } from "../protocol/wire/wire.ts"
import type { Grouping } from "../requests/grouped.ts"
import { Method } from "../requests/requests.ts"
import { isDone } from "../util/done.ts"
import {
  decodeRegisterError,
  encodeRegisterError,
  InvalidInput,
  type RegisterError,
  StartFailed
} from "../SwormError.ts"
import { AGAIN, again, checkMetadata, checkName } from "../node/attempts.ts"

/** A registration as requested. */
export interface Registration {
  readonly sworm: string
  readonly name: string
  /** Missing for an adopted name, which runs already on the node that registers it. */
  readonly spec: Spec | undefined
  readonly metadata: unknown
  readonly leaseMs?: number | undefined
  /** Set for an alias: the name of the process that gets it. */
  readonly aliasOf?: string | undefined
}

/** A registration that was made: where its claim is written. */
export interface Registered {
  readonly section: SectionId
  readonly version: number
  readonly epoch: number
}

/** Default timeout of `init`, plus time for the requests and for replication. */
const START_TIMEOUT_MS = 30_000
const MARGIN_MS = 5000

export const startMillis = (spec: Spec | undefined): number =>
  Math.min(MAX_WAIT_MS, Math.max(START_TIMEOUT_MS, spec?.options?.startTimeoutMs ?? 0) + MARGIN_MS)

export const registerMillis = (spec: Spec | undefined): number => startMillis(spec) + MARGIN_MS

/** Longest delay that timers support. */
const MAX_WAIT_MS = 0x7fff0000

/** Args and metadata are replicated to every node, so they must be plain data of limited size. */
export const checkData = (registration: Registration, maxBytes: number): InvalidInput | undefined => {
  const { aliasOf, leaseMs, metadata, name, spec } = registration
  const invalid = checkOptions(spec?.options) ?? checkLease(leaseMs) ?? checkMetadata(name, metadata, maxBytes) ??
    (aliasOf === undefined ? undefined : checkName("name", aliasOf))
  if (invalid !== undefined || weigh(spec?.args) + weigh(metadata) <= maxBytes) return invalid
  const detail = `args and metadata of "${name}" take more than ${maxBytes} bytes: keep large data elsewhere`
  return new InvalidInput({ what: "registration", detail })
}

/** Rejects numbers that other nodes would reject. */
const checkOptions = (options: SpecOptions | undefined): InvalidInput | undefined => {
  if (options === undefined) return undefined
  const { mailboxCapacity, restartLimit, ...rest } = options
  const isLimit = (n = 0): boolean => n === Infinity || (Number.isSafeInteger(n) && n >= 0)
  const refuse = (what: string): InvalidInput => new InvalidInput({ what, detail: "it must be a number of at least 0" })
  if (!isLimit(mailboxCapacity)) return refuse("mailboxCapacity")
  if (!isLimit(restartLimit?.max) || !((restartLimit?.withinMs ?? 0) >= 0)) return refuse("restartLimit")
  for (const [what, value] of Object.entries(rest)) if (typeof value === "number" && !(value >= 0)) return refuse(what)
  return undefined
}

const checkLease = (leaseMs = 1): InvalidInput | undefined =>
  leaseMs > 0 && leaseMs < Infinity
    ? undefined
    : new InvalidInput({ what: "lease", detail: `${leaseMs} ms: give a finite time, or none` })

const writeRegistration = (registration: Registration): ReadonlyArray<unknown> => {
  const { aliasOf, leaseMs, metadata, name, spec, sworm } = registration
  return [
    sworm,
    name,
    spec === undefined ? null : encodeSpec(spec),
    metadata ?? null,
    leaseMs ?? null,
    aliasOf ?? null
  ]
}

export const readRegistration = (u: unknown): Registration => {
  const [sworm, name, spec, metadata, leaseMs, aliasOf] = asArray(u, 6)
  return {
    sworm: asText(sworm),
    name: asText(name),
    spec: spec === null ? undefined : decodeSpec(spec),
    metadata: metadata ?? undefined,
    leaseMs: optional(leaseMs, asMillis),
    aliasOf: aliasOf === null ? undefined : asText(aliasOf)
  }
}

// ---- requests to registrars

/** A request to a registrar. */
export interface RegisterRequest {
  /** Hash of the view with which the caller has selected the registrar. */
  readonly view: number
  readonly reg: RegistrationId
  readonly registration: Registration
  readonly caller: SectionId
  /** Sections that mention the name, with the versions that the caller has. */
  readonly seen: ReadonlyArray<readonly [SectionId, number]>
}

export const registerRequests: Grouping<RegisterRequest> = {
  alone: ({ caller, reg, registration, seen, view }) => [
    Method.register,
    [view, reg, writeRegistration(registration), caller, seen]
  ],
  together: (all) => [Method.registerAll, [
    all[0]!.view,
    all[0]!.caller,
    all.map(({ reg, registration, seen }) => [reg, writeRegistration(registration), seen])
  ]],
  bytes: ({ registration: { metadata, spec } }) => weigh(spec?.args) + weigh(metadata)
}

export const readToRegister = (u: unknown): RegisterRequest => {
  const [view, reg, registration, caller, seen] = asArray(u, 5)
  return {
    view: asCount(view),
    reg: asText(reg),
    registration: readRegistration(registration),
    caller: asText(caller),
    seen: asArray(seen).map((one) => {
      const [section, version] = asArray(one, 2)
      return [asText(section), asCount(version)]
    })
  }
}

export const readAllToRegister = (u: unknown): ReadonlyArray<RegisterRequest> => {
  const [view, caller, all] = asArray(u, 3)
  return asArray(all).map((one) => {
    const [reg, registration, seen] = asArray(one, 3)
    return readToRegister([view, reg, registration, caller, seen])
  })
}

/** The holder of a name in another registrar's view, and whether it has the name by the registration in question. */
export const readHolder = (u: unknown): { readonly made: Registered; readonly isSame: boolean } => {
  const [section, version, epoch, isSame] = asArray(u, 4)
  return {
    made: { section: asText(section), version: asCount(version), epoch: asCount(epoch) },
    isSame: asFlag(isSame)
  }
}

// ---- outcomes on the wire

const writeOutcome = (exit: Exit.Exit<Registered | typeof AGAIN, RegisterError>): unknown => {
  if (exit._tag === "Failure") {
    const reason = exit.cause.reasons[0]
    const error = reason?._tag === "Fail"
      ? reason.error
      : new StartFailed({ name: "", node: "", detail: String(exit.cause) })
    return [1, encodeRegisterError(error)]
  }
  return exit.value === AGAIN ? [2] : [0, exit.value.section, exit.value.version, exit.value.epoch]
}

/** Encodes the outcome of a registration, synchronously if it is known. */
export const outcomeOf = (made: Effect.Effect<Registered | typeof AGAIN, RegisterError>): Effect.Effect<unknown> =>
  isDone(made) ? Exit.succeed(writeOutcome(made)) : Effect.map(Effect.exit(made), writeOutcome)

/** Decodes an outcome if it is a success. */
export const readRegistered = (u: unknown): Registered | undefined => {
  const [kind, section, version, epoch] = asArray(u)
  return kind === 0 ? { section: asText(section), version: asCount(version), epoch: asCount(epoch) } : undefined
}

export const readOutcome = (u: unknown): Effect.Effect<Registered | typeof AGAIN, RegisterError> => {
  const made = readRegistered(u)
  if (made !== undefined) return Effect.succeed(made)
  const [kind, error] = asArray(u)
  return kind === 1 ? Effect.fail(decodeRegisterError(error)) : again
}
