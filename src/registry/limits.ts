/** The limits of the data of a registration, and its timeouts. */
import { checkName } from "../model/hosted/nameLimit.ts"
import { checkMetadata } from "../node/retries.ts"
import type { Spec, SpecOptions } from "../protocol/rules/claims.ts"
import type { Registration } from "../messaging/requests/messages/registration.ts"
import { estimateBytes } from "../protocol/wire/estimateBytes.ts"
import { InvalidInput } from "../SwormError.ts"

/** The default timeout of `init`. */
const START_TIMEOUT_MS = 30_000
/** The time that is added to the timeout of `init` for the requests between nodes and for replication. */
const MARGIN_MS = 5000

/** Returns how long the registrar waits for the host to start a process. */
export const startTimeoutMillis = (spec: Spec | undefined): number =>
  Math.min(MAX_WAIT_MS, Math.max(START_TIMEOUT_MS, spec?.options?.startTimeoutMs ?? 0) + MARGIN_MS)

/** Returns how long a caller waits for a registration. */
export const registerTimeoutMillis = (spec: Spec | undefined): number => startTimeoutMillis(spec) + MARGIN_MS

/** Longest delay that timers support. */
const MAX_WAIT_MS = 0x7fff0000

/**
 * Validates a registration. Args and metadata are replicated to every node, so they must be plain data of limited size.
 */
export const checkData = (registration: Registration, maxBytes: number): InvalidInput | undefined => {
  const { aliasOf, leaseMs, metadata, name, spec } = registration
  const validationError = checkOptions(spec?.options) ?? checkLease(leaseMs) ??
    checkMetadata(name, metadata, maxBytes) ??
    (aliasOf === undefined ? undefined : checkName("name", aliasOf))
  if (validationError !== undefined || estimateBytes(spec?.args) + estimateBytes(metadata) <= maxBytes) {
    return validationError
  }
  const detail = `args and metadata of "${name}" take more than ${maxBytes} bytes: keep large data elsewhere`
  return new InvalidInput({ what: "registration", detail })
}

/** Rejects the numeric options of a registration that other nodes would reject when they decode them. */
const checkOptions = (options: SpecOptions | undefined): InvalidInput | undefined => {
  if (options === undefined) return undefined
  const { mailboxCapacity, restartLimit, ...otherOptions } = options
  const isValidLimit = (value = 0): boolean => value === Infinity || (Number.isSafeInteger(value) && value >= 0)
  const invalidOption = (what: string): InvalidInput =>
    new InvalidInput({ what, detail: "it must be a number of at least 0" })
  if (!isValidLimit(mailboxCapacity)) return invalidOption("mailboxCapacity")
  if (!isValidLimit(restartLimit?.max) || !((restartLimit?.withinMs ?? 0) >= 0)) return invalidOption("restartLimit")
  for (const [what, value] of Object.entries(otherOptions)) {
    if (typeof value === "number" && !(value >= 0)) return invalidOption(what)
  }
  return undefined
}

const checkLease = (leaseMs = 1): InvalidInput | undefined =>
  leaseMs > 0 && leaseMs < Infinity
    ? undefined
    : new InvalidInput({ what: "lease", detail: `${leaseMs} ms: give a finite time, or none` })
