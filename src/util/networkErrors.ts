/** Classifies the errors of sockets and of `fetch` by their codes. Browsers give no codes, so their errors are `Other`. */

const REFUSED_CODES = /ECONNREFUSED|ConnectionRefused/
/** Deno's `fetch` gives no code, and names the failed step only in its message. */
const CONNECT_STEP = /\(Connect\)/

/** The patterns of the codes for each kind of failure. The first match counts. */
const CODES_BY_FAILURE = {
  Refused: REFUSED_CODES,
  NoSuchName: /^ENOTFOUND$/,
  LookupFailed: /^(EAI_.*|ETIMEOUT|ESERVFAIL)$/,
  NoRoute: /^E(HOST|NET)UNREACH$/,
  Timeout: /^ETIMEDOUT$/,
  /** No connection was made, for a reason that the code doesn't reveal. */
  NotConnected: /^(UND_ERR_CONNECT_TIMEOUT|FailedToOpenSocket)$/,
  TlsHandshake: /CERT|SIGNATURE|_CA$|INVALID_PURPOSE|SSL_.*(VERSION|HANDSHAKE)|^EPROTO$/,
  /** TLS has failed, possibly after the handshake. */
  Tls: /^ERR_(TLS|O?SSL)_/,
  WrongProtocol: /^HPE_/,
  AddressInUse: /^EADDRINUSE$/,
  /** The machine has no such address, which Deno reports as `EINVAL`. */
  NoSuchAddress: /^(EADDRNOTAVAIL|EINVAL)$/,
  NotAllowed: /^EACCES$/
} as const

/** The cause of a network error. */
export type NetworkFailure = keyof typeof CODES_BY_FAILURE | "Other"

interface SystemError {
  readonly code?: unknown
  readonly syscall?: unknown
  readonly message?: unknown
  readonly cause?: unknown
  readonly errors?: ReadonlyArray<unknown>
}

const MAX_CAUSES = 5

/**
 * Returns the innermost cause of an error that has a code, or else the innermost cause. If a name has several addresses,
 * the error of the first address counts.
 */
const rootCauseOf = (error: unknown, depth = 0): SystemError => {
  const outer: SystemError = Object(error)
  const cause = outer.errors?.[0] ?? outer.cause
  if (cause === undefined || depth === MAX_CAUSES) return outer
  const inner = rootCauseOf(cause, depth + 1)
  return inner.code === undefined && outer.code !== undefined ? outer : inner
}

/** Returns the cause of an error of a socket or of `fetch`. */
export const networkFailureOf = (error: unknown): NetworkFailure => {
  const { code, message } = rootCauseOf(error)
  if (typeof code === "string") {
    const match = Object.entries(CODES_BY_FAILURE).find(([, codes]) => codes.test(code))
    return match === undefined ? "Other" : match[0] as NetworkFailure
  }
  if (!CONNECT_STEP.test(String(message))) return "Other"
  return String(message).includes("invalid peer certificate") ? "TlsHandshake" : "NotConnected"
}

/** Whether an error comes from TLS. */
export const isTlsFailure = (error: unknown): boolean => ["TlsHandshake", "Tls"].includes(networkFailureOf(error))

/**
 * Whether an error proves that the server has not received the request. An established connection can time out or lose
 * its route too, so those failures count only if they have occurred while connecting.
 */
export const isUnsent = (error: unknown): boolean =>
  ["Refused", "NoSuchName", "LookupFailed", "NotConnected", "TlsHandshake"].includes(networkFailureOf(error)) ||
  rootCauseOf(error).syscall === "connect"

/**
 * Whether `fetch` has failed to connect. This function recognizes only the common cases of `isUnsent`, and is meant for
 * web clients, whose bundles thereby omit the table of codes.
 */
export const isConnectFailure = (error: unknown): boolean => {
  const { cause, code }: { readonly cause?: { readonly code?: string }; readonly code: string } = Object(error)
  return REFUSED_CODES.test(cause?.code ?? code) || CONNECT_STEP.test(`${cause ?? error}`)
}
