/**
 * Manages a node's TLS certificate and the authorities that the node trusts. This module validates them, reloads them
 * while the node runs, and warns before they expire.
 */
import { Cause, Clock, Effect, Metric, Redacted, type Scope } from "effect"
import { Buffer } from "node:buffer"
import { createPrivateKey, X509Certificate } from "node:crypto"
import { readFile } from "node:fs/promises"
import { checkServerIdentity, createSecureContext, type PeerCertificate } from "node:tls"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import { TransportError } from "../../src/SwormError.ts"
import { info, warn } from "../../src/util/log.ts"
import { firstToExpire, type Period, periodOf } from "./certificateChain.ts"

/** Certificates and keys in PEM format. */
export interface Tls {
  /** This node's certificate, followed by intermediate certificates, if any. */
  readonly cert: string
  /** The private key of `cert`. */
  readonly key: string | Redacted.Redacted
  /**
   * The certificate of the CA that signs the cluster's certificates.
   *
   * Include both CAs while you replace one.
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
  Effect.tryPromise({
    try: async () => {
      const [certText, keyText, caText] = await Promise.all([cert, key, ca].map((path) => readFile(path, "utf8")))
      return { cert: certText!, key: Redacted.make(keyText!), ca: caText!, name, optional }
    },
    catch: (error) => error as Error
  })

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

const RELOAD_INTERVAL = "5 seconds"
const LOAD_TIMEOUT = "30 seconds"
const DAY_MS = 24 * 60 * 60 * 1000

const parseCertificates = (text: string): ReadonlyArray<X509Certificate> =>
  (text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((pem) =>
    new X509Certificate(pem)
  )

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
 * `ca.crt`. Deno always does this; Node supports the option since 20.18 and 22.9.
 */
export const PARTIAL_CHAIN_OPTIONS = { allowPartialTrustChain: true }

/** Validates TLS settings. If they can't be used, the result is a string that explains the problem. */
export const check = ({ ca, cert, key, name, optional = false }: Tls, nowMs: number): CheckedTls | string => {
  const secretKey = typeof key === "string" ? key : Redacted.value(key)
  const tryParse = <A>(optionName: string, parse: () => A): A | string => {
    try {
      return parse()
    } catch {
      return `"${optionName}" can't be read: it must be the text of a .pem file`
    }
  }
  const chain = tryParse("cert", () => parseCertificates(cert))
  if (typeof chain === "string") return chain
  const authorities = tryParse("ca", () => parseCertificates(ca))
  if (typeof authorities === "string") return authorities
  const privateKey = tryParse("key", () => createPrivateKey(secretKey))
  if (typeof privateKey === "string") return privateKey
  const [leaf] = chain
  if (leaf === undefined) return `"cert" holds no certificate`
  if (authorities.length === 0) return `"ca" holds no certificate`
  if (!leaf.checkPrivateKey(privateKey)) return `"key" is not the key of "cert": give both from the same renewal`
  if (!isValidForName(name, leaf.subjectAltName)) {
    const names = leaf.subjectAltName ?? "no DNS name"
    return `the certificate is not for "${name}", but for ${asLine(names)}: issue it with that DNS name, or set "name"`
  }
  if (!isValidForBothRoles(leaf.raw)) {
    return "a node dials and is dialled: issue the certificate with extendedKeyUsage=serverAuth,clientAuth"
  }
  const { untilMs } = periodOf(leaf)
  if (untilMs <= nowMs) return `the certificate has expired on ${new Date(untilMs).toISOString()}: renew it`
  try {
    createSecureContext({ ca, cert, key: secretKey, ...PARTIAL_CHAIN_OPTIONS })
  } catch (error) {
    return `this runtime can't use the certificate: ${asLine(String(error))}. Issue one with an EC key (prime256v1)`
  }
  return {
    ca,
    cert,
    key: secretKey,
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
      Effect.catchCause((cause) => Effect.succeed(`it can't be read: ${asLine(String(Cause.squash(cause)))}`))
    )
    const initialTls = yield* load
    if (typeof initialTls === "string") {
      return yield* new TransportError({ reason: "Configuration", address: "", detail: `tls: ${initialTls}` })
    }
    let currentTls = initialTls
    const lastLogged = { problem: "", expiry: "" }
    const reloadAndWarn = Effect.gen(function* () {
      const reloadedTls = yield* load
      const problem = typeof reloadedTls === "string" ? reloadedTls : ""
      if (typeof reloadedTls !== "string" && !isSameTls(reloadedTls, currentTls)) {
        currentTls = reloadedTls
        yield* info(
          `The certificate of this node was renewed: it is valid until ${
            new Date(reloadedTls.firstExpiring.untilMs).toISOString()
          }`
        )
      }
      const now = yield* Clock.currentTimeMillis
      yield* Metric.update(secondsLeftGauge, Math.floor((currentTls.firstExpiring.untilMs - now) / 1000))
      const expiryMessage = expiryWarning(currentTls.firstExpiring, now) ?? ""
      if (expiryMessage !== "" && expiryMessage !== lastLogged.expiry) yield* warn(expiryMessage)
      // An unusable certificate is reported only if the settings are reloaded from an effect. Constant settings can
      // become unusable only by expiring, which has been logged above.
      if (problem !== "" && problem !== lastLogged.problem && Effect.isEffect(source)) {
        yield* warn(`The new certificate is not used, and the one before stays: ${problem}`)
      }
      lastLogged.problem = problem
      lastLogged.expiry = expiryMessage
    })
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(reloadAndWarn, Effect.sleep(RELOAD_INTERVAL))))
    return () => currentTls
  })

const isSameTls = (a: CheckedTls, b: CheckedTls): boolean =>
  a.cert === b.cert && a.key === b.key && a.ca === b.ca && a.name === b.name &&
  a.optional === b.optional
