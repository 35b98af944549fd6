/** Reads, checks and reloads the certificates for connections to other nodes, to etcd and to PostgreSQL. */
import { Effect, Equal, type Scope } from "effect"
import { createPrivateKey, X509Certificate } from "node:crypto"
import { createSecureContext } from "node:tls"
import { textOf } from "../../../src/protocol/wire/failureText.ts"
import { asLine } from "../../../src/protocol/wire/sanitizeText.ts"
import { info, warn } from "../../../src/util/log.ts"
import { readText } from "./text.ts"

/** The trusted authorities, a certificate and its private key, either as PEM texts or as the paths of such files. */
export interface PemParts {
  readonly ca?: string | undefined
  readonly cert?: string | undefined
  readonly key?: string | undefined
}

/** Certificates that the runtime can use. */
export interface CheckedCertificates {
  /** The PEM blocks without any surrounding text, because of which Deno and Bun might skip them silently. */
  readonly pems: PemParts
  /** The certificate, followed by its intermediate certificates. */
  readonly chain: ReadonlyArray<X509Certificate>
  readonly authorities: ReadonlyArray<X509Certificate>
}

export const RELOAD_INTERVAL = "5 seconds"
export const LOAD_TIMEOUT = "30 seconds"

const CERTIFICATE_BLOCK = /-----BEGIN (?:TRUSTED )?CERTIFICATE-----[^-]+-----END (?:TRUSTED )?CERTIFICATE-----/g

/** Names a part in an error, with its file if it has one. */
export const labelOf = (part: keyof PemParts, paths: PemParts): string =>
  paths[part] === undefined ? `"${part}"` : `"${part}" (${paths[part]})`

/** Reads the parts that have a path. Fails with an explanation that names the file. */
export const readPems = Effect.fnUntraced(function* (paths: PemParts): Effect.fn.Return<PemParts, string> {
  const pems: { -readonly [Part in keyof PemParts]: string } = {}
  for (const part of ["ca", "cert", "key"] as const) {
    const path = paths[part]
    if (path === undefined) continue
    pems[part] = yield* Effect.tryPromise({ try: () => readText(path), catch: textOf }).pipe(
      Effect.timeoutOrElse({ duration: LOAD_TIMEOUT, orElse: () => Effect.fail(`no response in ${LOAD_TIMEOUT}`) }),
      Effect.mapError((reason) => `${labelOf(part, paths)} can't be read: ${reason}`)
    )
  }
  return pems
})

/** Parses the certificates in a string, or explains why it can't. An absent string has no certificates. */
const parseCertificates = (
  label: string,
  text: string | undefined
): { readonly pem?: string; readonly certificates: ReadonlyArray<X509Certificate> } | string => {
  if (text === undefined) return { certificates: [] }
  const blocks = text.match(CERTIFICATE_BLOCK)
  if (blocks === null) return `${label} holds no certificate: it must be in the PEM format`
  try {
    return { pem: `${blocks.join("\n")}\n`, certificates: blocks.map((block) => new X509Certificate(block)) }
  } catch {
    return `${label} can't be read: one of its certificates is damaged`
  }
}

/**
 * Checks that the parts are valid and belong together, and decrypts the key. If they can't be used, the result is an
 * explanation, which names the file in `paths`. Without this check, Deno would silently omit a key that it can't read,
 * and the driver of PostgreSQL would throw in a socket's listener, which crashes the program.
 */
export const checkPems = (
  { ca, cert, key, passphrase = "" }: PemParts & { readonly passphrase?: string | undefined },
  paths: PemParts = {}
): CheckedCertificates | string => {
  const [caLabel, certLabel, keyLabel] = [labelOf("ca", paths), labelOf("cert", paths), labelOf("key", paths)]
  if ((cert === undefined) !== (key === undefined)) return `${certLabel} and ${keyLabel} must be given together`
  const trusted = parseCertificates(caLabel, ca)
  if (typeof trusted === "string") return trusted
  const own = parseCertificates(certLabel, cert)
  if (typeof own === "string") return own
  const pems: { -readonly [Part in keyof PemParts]: string } = trusted.pem === undefined ? {} : { ca: trusted.pem }
  if (key !== undefined) {
    try {
      const privateKey = createPrivateKey({ key, passphrase })
      if (!own.certificates[0]!.checkPrivateKey(privateKey)) {
        return `${keyLabel} is not the key of ${certLabel}: give both from the same renewal`
      }
      pems.cert = own.pem!
      pems.key = String(privateKey.export({ type: "pkcs8", format: "pem" }))
    } catch {
      return `${keyLabel} can't be read: it must be a private key in the PEM format` +
        (key.includes("ENCRYPTED") ? ", and this key is encrypted with a passphrase that is missing or wrong" : "")
    }
    try {
      createSecureContext(pems)
    } catch (error) {
      return `this runtime can't use the certificate ${certLabel}: ${asLine(String(error))}. ` +
        "Issue one with an EC key (prime256v1)"
    }
  }
  return { pems, chain: own.certificates, authorities: trusted.certificates }
}

/** Reads the parts that have a path, takes the other parts from `given`, and checks all of them. */
export const loadPems = (
  paths: PemParts,
  given: Parameters<typeof checkPems>[0] = {}
): Effect.Effect<PemParts, string> =>
  Effect.flatMap(readPems(paths), (read) => {
    const checked = checkPems({ ...given, ...read }, paths)
    return typeof checked === "string" ? Effect.fail(checked) : Effect.succeed(checked.pems)
  })

/** Describes how to keep the certificates for one kind of peer current. */
export interface CertificateReloading<A> {
  /** The party that the certificates are for, such as `etcd`. */
  readonly peer: string
  /** The certificates that are in use at the start, as plain data. */
  readonly initial: A
  readonly load: Effect.Effect<A, string>
  readonly onRenewal: (renewed: A) => Effect.Effect<void>
}

/**
 * Loads the certificates periodically until the scope closes. If they are unusable, as in the middle of a renewal, the
 * previous certificates stay in use, and the problem is logged once.
 */
export const reloadCertificates = <A>(
  { initial, load, onRenewal, peer }: CertificateReloading<A>
): Effect.Effect<void, never, Scope.Scope> => {
  let current = initial
  let loggedProblem: string | undefined
  const reload = Effect.matchEffect(load, {
    onSuccess: (loaded) => {
      loggedProblem = undefined
      if (Equal.equals(loaded, current)) return Effect.void
      current = loaded
      return Effect.andThen(onRenewal(loaded), info(`The certificates for ${peer} were renewed`))
    },
    onFailure: (problem) => {
      if (problem === loggedProblem) return Effect.void
      loggedProblem = problem
      return warn(`The new certificates for ${peer} are not used, and the previous ones stay: ${problem}`)
    }
  })
  return Effect.asVoid(Effect.forkScoped(Effect.forever(Effect.delay(reload, RELOAD_INTERVAL))))
}
