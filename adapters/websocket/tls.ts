/**
 * Manages a node's TLS certificate and the authorities that the node trusts. This module validates them, reloads them
 * while the node runs, and warns before they expire.
 */
import { Cause, Clock, Effect, Metric, Redacted, type Scope } from "effect"
import { Buffer } from "node:buffer"
import { checkServerIdentity, type PeerCertificate } from "node:tls"
import { textOf } from "../../src/protocol/wire/failureText.ts"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import { TransportError } from "../../src/SwormError.ts"
import { warn } from "../../src/util/log.ts"
import {
  checkPems,
  labelOf,
  LOAD_TIMEOUT,
  type PemParts,
  readPems,
  RELOAD_INTERVAL,
  reloadCertificates
} from "../internal/files/certificates.ts"
import { firstToExpire, type Period, periodOf } from "./certificateChain.ts"

/**
 * Certificates and keys in PEM format.
 *
 * Files can be in UTF-8, or in UTF-16 with a byte order mark. A node warns when a certificate in its chain is in the
 * last fifth of its lifetime and expires within two weeks.
 */
export interface Tls {
  /** This node's certificate, followed by intermediate certificates, if any. */
  readonly cert: string
  /** The private key of `cert`. */
  readonly key: string | Redacted.Redacted
  /**
   * The certificate of the CA that signs the cluster's certificates.
   *
   * The CA can be an intermediate one. Include both CAs while you replace one.
   */
  readonly ca: string
  /**
   * A DNS name that all of the cluster's certificates contain, such as `prod.sworm`.
   *
   * The name does not have to resolve, because it only proves that a node belongs to the cluster.
   */
  readonly name: string
  /**
   * Allows unencrypted connections to nodes without TLS, so that you can introduce TLS in a running cluster. Anybody
   * who controls the network can then pose as such a node, which leaves the secret as the only protection. Default
   * `false`.
   */
  readonly optional?: boolean | undefined
}

/** The same settings as `Tls`, with file paths instead of file contents. */
export interface TlsFiles extends Omit<Tls, "key"> {
  readonly key: string
}

/**
 * Reads the certificate, the key and the CA from files. The files are read again every few seconds, so a renewed
 * certificate takes effect without a restart.
 */
export const tlsFiles = ({ ca, cert, key, name, optional }: TlsFiles): Effect.Effect<Tls, Error> =>
  Effect.gen(function* () {
    const paths = { ca, cert, key }
    const pems = yield* readPems(paths)
    const tls = { ca: pems.ca!, cert: pems.cert!, key: Redacted.make(pems.key!), name, optional }
    // The settings are checked here already, where an error can name its file.
    const checked = check(tls, yield* Clock.currentTimeMillis, paths)
    return typeof checked === "string" ? yield* Effect.fail(checked) : tls
  }).pipe(Effect.mapError((problem) => new Error(problem)))

/** Validated `Tls` settings, in the form that sockets accept. */
export interface CheckedTls {
  readonly cert: string
  readonly key: string
  readonly ca: string
  readonly name: string
  readonly optional: boolean
  /** The validity period of the certificate that expires first in the chain. */
  readonly firstExpiring: Period
  /** When the authorities in `ca` expire, in ascending order. */
  readonly caUntilMs: ReadonlyArray<number>
}

/**
 * Returns the current TLS settings. Each new connection calls this function, so that it uses the latest certificates.
 */
export type GetTls = () => CheckedTls

const secondsLeftGauge = Metric.gauge("sworm_certificate_seconds_left", {
  description: "Time until the certificate of this node expires; below 0, other nodes refuse it"
})

const DAY_MS = 24 * 60 * 60 * 1000

/** Whether a certificate is valid for a DNS name. Only the subject alternative names count, not the subject. */
export const isValidForName = (name: string, subjectaltname: string | undefined): boolean =>
  subjectaltname !== undefined &&
  checkServerIdentity(name, { subject: { CN: "" }, subjectaltname } as PeerCertificate) === undefined

/** The DER encoding of the id of a certificate's extended key usage extension (RFC 5280, 4.2.1.12). */
const EXTENDED_KEY_USAGE = Buffer.from("0603551d25", "hex")
/** The DER encodings of the two purposes that a node's certificate needs: `serverAuth` and `clientAuth`. */
const REQUIRED_PURPOSES = ["06082b06010505070301", "06082b06010505070302"].map((oid) => Buffer.from(oid, "hex"))

/**
 * Whether a certificate is valid for both the dialler and the acceptor. Not every runtime exposes its purposes, so the
 * DER bytes are searched.
 */
export const isValidForBothRoles = (der: Uint8Array): boolean => {
  const bytes = Buffer.from(der)
  return !bytes.includes(EXTENDED_KEY_USAGE) || REQUIRED_PURPOSES.every((purpose) => bytes.includes(purpose))
}

/**
 * Trusts an authority in `ca` even if its own issuer is missing: cert-manager writes only the issuing authority to
 * `ca.crt`. Deno does this even without the option.
 */
export const PARTIAL_CHAIN_OPTIONS = { allowPartialTrustChain: true }

/** Validates TLS settings. If they can't be used, the result is a string that explains the problem. */
export const check = (
  { ca, cert, key, name, optional = false }: Tls,
  nowMs: number,
  paths: PemParts = {}
): CheckedTls | string => {
  if (![ca, cert, key, name].every(Boolean)) {
    return `"cert", "key", "ca" and "name" are all required, and can't be empty`
  }
  const checked = checkPems({ ca, cert, key: typeof key === "string" ? key : Redacted.value(key) }, paths)
  if (typeof checked === "string") return checked
  const { authorities, chain, pems } = checked
  const [leaf, label] = [chain[0]!, labelOf("cert", paths)]
  if (!isValidForName(name, leaf.subjectAltName)) {
    const names = leaf.subjectAltName ?? "no DNS name"
    return `${label} is not for "${name}", but for ${asLine(names)}: issue it with that DNS name, or set "name"`
  }
  if (!isValidForBothRoles(leaf.raw)) {
    return `a node dials and is dialled: issue ${label} with extendedKeyUsage=serverAuth,clientAuth`
  }
  const { untilMs } = periodOf(leaf)
  if (untilMs <= nowMs) return `${label} has expired on ${new Date(untilMs).toISOString()}: renew it`
  return {
    ca: pems.ca!,
    cert: pems.cert!,
    key: pems.key!,
    name,
    optional,
    firstExpiring: firstToExpire(leaf, chain.slice(1), authorities),
    caUntilMs: authorities.map((authority) => periodOf(authority).untilMs).sort((a, b) => a - b)
  }
}

/** Returns a warning if a certificate is in the last fifth of its validity period, and expires within two weeks. */
export const expiryWarning = ({ fromMs, isCa, untilMs }: Period, nowMs: number): string | undefined => {
  const remainingMs = untilMs - nowMs
  if (remainingMs > Math.min(14 * DAY_MS, (untilMs - fromMs) / 5)) return undefined
  const expiryDate = new Date(untilMs).toISOString()
  const [subject, advice] = isCa
    ? ["The ca of this node's certificate", "replace it on all nodes"]
    : ["The certificate of this node", "renew it"]
  if (remainingMs <= 0) return `${subject} has expired on ${expiryDate}, so that other nodes refuse this one: ${advice}`
  const days = Math.floor(remainingMs / DAY_MS)
  const remainingTime = days > 0 ? `${days} days` : "less than a day"
  return `${subject} expires on ${expiryDate}, in ${remainingTime}: ${advice}, or other nodes will refuse this one`
}

/**
 * Periodically reloads the certificates if they come from an effect, and warns before they expire. If the new
 * certificates are unusable, the previous certificates stay in use.
 */
export const watchTls = (
  source: Tls | Effect.Effect<Tls, unknown>
): Effect.Effect<GetTls, TransportError, Scope.Scope> =>
  Effect.gen(function* () {
    const load = (Effect.isEffect(source) ? source : Effect.succeed(source)).pipe(
      Effect.timeout(LOAD_TIMEOUT),
      Effect.zipWith(Clock.currentTimeMillis, check),
      Effect.catchCause((cause) => Effect.succeed(asLine(textOf(Cause.squash(cause))))),
      Effect.flatMap((checked) => typeof checked === "string" ? Effect.fail(checked) : Effect.succeed(checked))
    )
    let current = yield* Effect.mapError(
      load,
      (problem) => new TransportError({ reason: "Configuration", address: "", detail: `tls: ${problem}` })
    )
    if (Effect.isEffect(source)) {
      const onRenewal = (renewed: CheckedTls) => Effect.sync(() => void (current = renewed))
      yield* reloadCertificates({ peer: "other nodes", initial: current, load, onRenewal })
    }
    yield* Effect.forkScoped(reportExpiry(() => current))
    return () => current
  })

/** Keeps the metric of the remaining validity current, and logs each new warning about the expiry. */
const reportExpiry = Effect.fnUntraced(function* (getTls: GetTls): Effect.fn.Return<never> {
  let loggedWarning: string | undefined
  while (true) {
    const [{ firstExpiring }, nowMs] = [getTls(), yield* Clock.currentTimeMillis]
    yield* Metric.update(secondsLeftGauge, Math.floor((firstExpiring.untilMs - nowMs) / 1000))
    const warning = expiryWarning(firstExpiring, nowMs)
    if (warning !== undefined && warning !== loggedWarning) yield* warn(warning)
    loggedWarning = warning
    yield* Effect.sleep(RELOAD_INTERVAL)
  }
})
