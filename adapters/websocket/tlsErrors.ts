/**
 * Explains why TLS rejects a peer's certificate, and what to do about it. Both nodes log the same explanation, so it
 * must fit into the 123 bytes that a WebSocket close frame has for a reason.
 */
import type { DetailedPeerCertificate, PeerCertificate } from "node:tls"
import type { Role } from "./handshake.ts"
import { type CheckedTls, isValidForBothRoles, isValidForName } from "./tls.ts"

const roleAdjectives: Record<Role, string> = { dialler: "dialling", acceptor: "dialled" }

export const missingTlsMessage = (role: Role): string =>
  `the ${roleAdjectives[role]} node has no TLS, the other has: set tls on both`

const wrongNameMessage = (role: Role, name: string): string =>
  `the certificate of the ${roleAdjectives[role]} node is not for "${name.slice(0, 32)}": issue it with that name`

/** Identifies the certificate of a chain that has expired, which OpenSSL's error code doesn't reveal. */
type ExpiredPart = "own" | "ca" | "either"

/** Translates an OpenSSL error code for the certificate of one side. */
const explainErrorCode = (role: Role, code: string, expired: ExpiredPart): string => {
  const certificate = `the certificate of the ${roleAdjectives[role]} node`
  if (code === "CERT_HAS_EXPIRED") {
    if (expired === "own") return `${certificate} has expired: renew it`
    return expired === "ca"
      ? `the ca of ${certificate} has expired: replace it on all nodes`
      : `${certificate}, or its ca, has expired: renew that one`
  }
  if (code === "CERT_NOT_YET_VALID") return `${certificate} isn't valid yet: compare the clocks`
  if (code === "INVALID_PURPOSE") return `${certificate} must be for serverAuth and clientAuth`
  return `${certificate} is not signed by an authority in the other node's ca: set the same ca on both`
}

/** Explains what is wrong with the dialler's certificate, or returns `undefined` if the certificate is acceptable. */
export const diallerTlsProblem = (
  { caUntilMs, name }: Pick<CheckedTls, "caUntilMs" | "name">,
  { authorizationError, authorized, certificate }: {
    readonly authorized: boolean
    readonly authorizationError: unknown
    readonly certificate: Partial<PeerCertificate | DetailedPeerCertificate> | undefined
  }
): string | undefined => {
  if (certificate?.raw === undefined) return "the dialling node shows no certificate: set tls on both"
  if (!authorized) {
    const code = String((authorizationError as { code?: unknown } | null)?.code ?? authorizationError)
    // If no CA has expired, the expired certificate must be the dialler's own or an intermediate certificate.
    const hasCaExpired = Date.parse(certificate.valid_to ?? "") > Date.now() && guessExpiredPart(caUntilMs) !== "own"
    return explainErrorCode(
      "dialler",
      isValidForBothRoles(certificate.raw) ? code : "INVALID_PURPOSE",
      hasCaExpired ? "ca" : "own"
    )
  }
  return isValidForName(name, certificate.subjectaltname) ? undefined : wrongNameMessage("dialler", name)
}

/**
 * Guesses which certificate has expired. The peer's certificate can't be read after a failed connection, so the guess
 * relies on this node's own `ca`, which contains the issuer.
 */
const guessExpiredPart = (caUntilMs: ReadonlyArray<number>): ExpiredPart => {
  const expiredCount = caUntilMs.filter((untilMs) => untilMs <= Date.now()).length
  return expiredCount === 0 ? "own" : expiredCount === caUntilMs.length ? "ca" : "either"
}

/**
 * Explains what is wrong with the acceptor's certificate after a failed TLS connection, or returns `undefined` if the
 * failure has another cause.
 */
export const acceptorTlsProblem = (
  { caUntilMs, name }: Pick<CheckedTls, "caUntilMs" | "name">,
  error: Error
): string | undefined => {
  const code = String((error as { readonly code?: unknown }).code ?? "")
  if (/wrong.version.number/i.test(error.message)) return missingTlsMessage("acceptor")
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") return wrongNameMessage("acceptor", name)
  return /CERT|SIGNATURE|INVALID_PURPOSE/.test(code)
    ? explainErrorCode("acceptor", code, guessExpiredPart(caUntilMs))
    : undefined
}
