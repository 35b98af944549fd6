/**
 * The TLS certificate of a node and the authorities that it trusts: checks them, reloads them while the node runs, and
 * warns before they expire.
 */
import { Cause, Clock, Effect, Metric, Redacted, type Scope } from "effect"
import { Buffer } from "node:buffer"
import { createPrivateKey, X509Certificate } from "node:crypto"
import { readFile } from "node:fs/promises"
import { checkServerIdentity, createSecureContext, type PeerCertificate } from "node:tls"
import { asLine } from "../../src/protocol/wire/text.ts"
import { TransportError } from "../../src/SwormError.ts"
import { info, warn } from "../../src/util/log.ts"
import { firstToExpire, type Period, periodOf } from "./certificateChain.ts"

/** Certificates and keys in PEM format. */
export interface Tls {
  /** This node's certificate, followed by intermediate certificates, if any. */
  readonly cert: string
  /** The private key of `cert`. */
  readonly key: string | Redacted.Redacted
  /** The certificate of the CA that signs the cluster's certificates. Include both CAs while you replace one. */
  readonly ca: string
  /**
   * A DNS name that all of the cluster's certificates contain, such as `prod.sworm`. The name does not have to resolve,
   * because it only proves that a node belongs to the cluster.
   */
  readonly name: string
  /**
   * Allows unencrypted connections to nodes without TLS, so that you can introduce TLS in a running cluster. Anybody
   * who controls the network can then pose as such a node, which leaves the secret as the only protection. Default
   * `false`.
   */
  readonly optional?: boolean | undefined
}

/** `Tls` with file paths instead of contents. */
export interface TlsFiles extends Omit<Tls, "key"> {
  readonly key: string
}

/**
 * Reads certificate, key and CA from files. They are read again every few seconds, so that renewed ones are used
 * without a restart.
 */
export const tlsFiles = ({ ca, cert, key, name, optional }: TlsFiles): Effect.Effect<Tls, Error> =>
  Effect.tryPromise({
    try: async () => {
      const [certText, keyText, caText] = await Promise.all([cert, key, ca].map((path) => readFile(path, "utf8")))
      return { cert: certText!, key: Redacted.make(keyText!), ca: caText!, name, optional }
    },
    catch: (error) => error as Error
  })

/** Checked `Tls`, in the form that sockets take. */
export interface CheckedTls {
  readonly cert: string
  readonly key: string
  readonly ca: string
  readonly name: string
  readonly optional: boolean
  /** The certificate that expires first in the chain. */
  readonly ends: Period
  /** When the authorities in `ca` expire, in ascending order. */
  readonly caUntilMs: ReadonlyArray<number>
}

/** Returns the current certificates; called for each new connection. */
export type Trust = () => CheckedTls

const timeLeft = Metric.gauge("sworm_certificate_seconds_left", {
  description: "Time until the certificate of this node expires; below 0, other nodes refuse it"
})

const ASK_EVERY = "5 seconds"
const ASK_WITHIN = "30 seconds"
const DAY_MS = 24 * 60 * 60 * 1000

const certificatesIn = (text: string): ReadonlyArray<X509Certificate> =>
  (text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((pem) =>
    new X509Certificate(pem)
  )

/** Whether a certificate is for a name. Only subject alternative names count, not the subject. */
export const isFor = (name: string, subjectaltname: string | undefined): boolean =>
  subjectaltname !== undefined &&
  checkServerIdentity(name, { subject: { CN: "" }, subjectaltname } as PeerCertificate) === undefined

/**
 * DER encodings of the extension that limits what a certificate is for, and of the two purposes that a node needs (RFC
 * 5280, 4.2.1.12).
 */
const LIMITED = Buffer.from("0603551d25", "hex")
const USES = ["06082b06010505070301", "06082b06010505070302"].map((oid) => Buffer.from(oid, "hex"))

/**
 * Whether a certificate is valid for both the dialler and the acceptor. Not every runtime exposes its purposes, so the
 * DER bytes are searched.
 */
export const isForBothSides = (der: Uint8Array): boolean => {
  const bytes = Buffer.from(der)
  return !bytes.includes(LIMITED) || USES.every((use) => bytes.includes(use))
}

/**
 * Trusts an authority in `ca` even if its own issuer is missing: cert-manager writes only the issuing authority to
 * `ca.crt`. Deno always does this; Node supports the option since 20.18 and 22.9.
 */
export const PARTIAL_CHAIN = { allowPartialTrustChain: true }

/** Checks `Tls`; returns a text that explains the problem if it can't be used. */
export const check = ({ ca, cert, key, name, optional = false }: Tls, nowMs: number): CheckedTls | string => {
  const secretKey = typeof key === "string" ? key : Redacted.value(key)
  const read = <A>(what: string, make: () => A): A | string => {
    try {
      return make()
    } catch {
      return `"${what}" can't be read: it must be the text of a .pem file`
    }
  }
  const own = read("cert", () => certificatesIn(cert))
  if (typeof own === "string") return own
  const signers = read("ca", () => certificatesIn(ca))
  if (typeof signers === "string") return signers
  const privateKey = read("key", () => createPrivateKey(secretKey))
  if (typeof privateKey === "string") return privateKey
  const [leaf] = own
  if (leaf === undefined) return `"cert" holds no certificate`
  if (signers.length === 0) return `"ca" holds no certificate`
  if (!leaf.checkPrivateKey(privateKey)) return `"key" is not the key of "cert": give both from the same renewal`
  if (!isFor(name, leaf.subjectAltName)) {
    const names = leaf.subjectAltName ?? "no DNS name"
    return `the certificate is not for "${name}", but for ${asLine(names)}: issue it with that DNS name, or set "name"`
  }
  if (!isForBothSides(leaf.raw)) {
    return "a node dials and is dialled: issue the certificate with extendedKeyUsage=serverAuth,clientAuth"
  }
  const { untilMs } = periodOf(leaf)
  if (untilMs <= nowMs) return `the certificate has expired on ${new Date(untilMs).toISOString()}: renew it`
  try {
    createSecureContext({ ca, cert, key: secretKey, ...PARTIAL_CHAIN })
  } catch (error) {
    return `this runtime can't use the certificate: ${asLine(String(error))}. Issue one with an EC key (prime256v1)`
  }
  return {
    ca,
    cert,
    key: secretKey,
    name,
    optional,
    ends: firstToExpire(leaf, own.slice(1), signers),
    caUntilMs: signers.map((signer) => periodOf(signer).untilMs).sort((one, other) => one - other)
  }
}

/**
 * The warning for a certificate that expires soon: in the last fifth of its validity, and at most two weeks before its
 * end.
 */
export const expiryWarning = ({ fromMs, isCa, untilMs }: Period, nowMs: number): string | undefined => {
  const leftMs = untilMs - nowMs
  if (leftMs > Math.min(14 * DAY_MS, (untilMs - fromMs) / 5)) return undefined
  const on = new Date(untilMs).toISOString()
  const [what, advice] = isCa
    ? ["The ca of this node's certificate", "replace it on all nodes"]
    : ["The certificate of this node", "renew it"]
  if (leftMs <= 0) return `${what} has expired on ${on}, so that other nodes refuse this one: ${advice}`
  const days = Math.floor(leftMs / DAY_MS)
  const left = days > 0 ? `${days} days` : "less than a day"
  return `${what} expires on ${on}, in ${left}: ${advice}, or other nodes will refuse this one`
}

/**
 * Reloads certificates given by an effect, and warns before they expire. Unusable ones are never applied: the previous
 * ones stay in use.
 */
export const watchTls = (
  given: Tls | Effect.Effect<Tls, unknown>
): Effect.Effect<Trust, TransportError, Scope.Scope> =>
  Effect.gen(function* () {
    const load = (Effect.isEffect(given) ? given : Effect.succeed(given)).pipe(
      Effect.timeout(ASK_WITHIN),
      Effect.zipWith(Clock.currentTimeMillis, check),
      Effect.catchCause((cause) => Effect.succeed(`it can't be read: ${asLine(String(Cause.squash(cause)))}`))
    )
    const first = yield* load
    if (typeof first === "string") {
      return yield* new TransportError({ reason: "Configuration", address: "", detail: `tls: ${first}` })
    }
    let current = first
    const logged = { problem: "", expiry: "" }
    const update = Effect.gen(function* () {
      const next = yield* load
      const problem = typeof next === "string" ? next : ""
      if (typeof next !== "string" && !isSame(next, current)) {
        current = next
        yield* info(
          `The certificate of this node was renewed: it is valid until ${new Date(next.ends.untilMs).toISOString()}`
        )
      }
      const now = yield* Clock.currentTimeMillis
      yield* Metric.update(timeLeft, Math.floor((current.ends.untilMs - now) / 1000))
      const ending = expiryWarning(current.ends, now) ?? ""
      if (ending !== "" && ending !== logged.expiry) yield* warn(ending)
      // the expiry of a fixed certificate has been logged above
      if (problem !== "" && problem !== logged.problem && Effect.isEffect(given)) {
        yield* warn(`The new certificate is not used, and the one before stays: ${problem}`)
      }
      logged.problem = problem
      logged.expiry = ending
    })
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(update, Effect.sleep(ASK_EVERY))))
    return () => current
  })

const isSame = (one: CheckedTls, other: CheckedTls): boolean =>
  one.cert === other.cert && one.key === other.key && one.ca === other.ca && one.name === other.name &&
  one.optional === other.optional
