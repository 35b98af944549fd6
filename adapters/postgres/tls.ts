/** Converts libpq's `sslmode` and certificate files, or the option `ssl`, to options of `node:tls`. */
import { Effect, Redacted } from "effect"
import { createPrivateKey } from "node:crypto"
import { existsSync } from "node:fs"
import { readFile } from "node:fs/promises"
import { isIP } from "node:net"
import { checkServerIdentity, type ConnectionOptions, createSecureContext, type PeerCertificate } from "node:tls"
import { warn } from "../../src/util/log.ts"
import type { PgAddress, SslMode } from "./address.ts"
import type { PostgresSsl } from "./Options.ts"
import { PostgresError } from "./PostgresError.ts"

/**
 * Yields the TLS options of a connection, or `false` for a connection without TLS. Files are read again for each
 * connection, so that certificates can be renewed.
 */
export type TlsChoice = Effect.Effect<ConnectionOptions | false, PostgresError>

const withoutTls: TlsChoice = Effect.succeed(false)

/** Returns the ways to connect, in the order in which they are tried. Fails if a file can't be used. */
export const tlsChoices = (
  address: PgAddress,
  ssl: PostgresSsl | boolean | undefined
): Effect.Effect<ReadonlyArray<TlsChoice>, PostgresError> =>
  Effect.gen(function* () {
    const { parameters, sslmode } = address
    if (ssl === false || (ssl === undefined && sslmode === "disable")) return [withoutTls]
    const options: Effect.Effect<ConnectionOptions, PostgresError> = ssl === undefined
      ? optionsFromFiles(sslmode, yield* usableFiles(address))
      : Effect.succeed(optionsFromSsl(ssl === true ? {} : ssl))
    const withTls = Effect.flatMap(options, loadCredentials)
    yield* withTls
    // With `sslrootcert=system`, libpq never falls back to a connection without TLS.
    if (ssl !== undefined || parameters.sslrootcert === "system") return [withTls]
    return sslmode === "allow" ? [withoutTls, withTls] : sslmode === "prefer" ? [withTls, withoutTls] : [withTls]
  })

/**
 * Checks that the certificates and the key can be loaded, and decrypts the key. The driver loads them in a socket's
 * listener, where an exception would crash the program.
 */
const loadCredentials = (
  { key, passphrase, ...rest }: ConnectionOptions
): Effect.Effect<ConnectionOptions, PostgresError> =>
  Effect.try({
    try: () => {
      // The key is parsed here, because Deno's TLS silently omits a key that it can't read.
      const privateKey = typeof key === "string" ? createPrivateKey({ key, passphrase: passphrase ?? "" }) : undefined
      const options = privateKey === undefined
        ? rest
        : { ...rest, key: privateKey.export({ type: "pkcs8", format: "pem" }) }
      createSecureContext(options)
      return options
    },
    catch: (error) =>
      new PostgresError({ reason: "Untrusted", operation: "load the certificates and the key", detail: String(error) })
  })

const optionsFromSsl = (
  { ca, cert, key, passphrase, rejectUnauthorized = true, servername }: PostgresSsl
): ConnectionOptions => ({
  rejectUnauthorized,
  checkServerIdentity: checkHost,
  ...ca === undefined ? {} : { ca: [ca].flat() },
  ...cert === undefined ? {} : { cert },
  ...key === undefined ? {} : { key: revealSecret(key) },
  ...passphrase === undefined ? {} : { passphrase: revealSecret(passphrase) },
  ...servername === undefined ? {} : { servername }
})

/** Returns a secret as a plain string. */
export const revealSecret = (secret: string | Redacted.Redacted): string =>
  Redacted.isRedacted(secret) ? Redacted.value(secret) : secret

type SslParameters = { readonly [Name in "sslrootcert" | "sslcert" | "sslkey" | "sslpassword"]?: string | undefined }

/**
 * Drops the TLS parameters whose files are missing, with a warning, in the cases in which libpq also tolerates a
 * missing file. This is decided once, so a file that disappears later causes an error.
 */
const usableFiles = ({ parameters, sslmode }: PgAddress): Effect.Effect<SslParameters> =>
  Effect.gen(function* () {
    let files: SslParameters = parameters
    const { sslcert, sslkey, sslrootcert = "system" } = files
    if (sslrootcert !== "system" && !sslmode.startsWith("verify") && isMissing(sslrootcert)) {
      yield* warn(`The file of sslrootcert is missing, so PostgreSQL's certificate is not verified: ${sslrootcert}`)
      files = { ...files, sslrootcert: undefined }
    }
    if ((sslcert ?? sslkey) !== undefined && (sslcert === undefined || sslkey === undefined || isMissing(sslcert))) {
      yield* warn("PostgreSQL gets no client certificate: that needs the files of both sslcert and sslkey")
      files = { ...files, sslcert: undefined, sslkey: undefined }
    }
    return files
  })

/**
 * Whether a file doesn't exist. Deno throws for a path that the program may not read. Such a file counts as present, so
 * that reading it later reports the error.
 */
const isMissing = (path: string): boolean => {
  try {
    return !existsSync(path)
  } catch {
    return false
  }
}

const optionsFromFiles = (
  mode: SslMode,
  { sslcert, sslkey, sslpassword, sslrootcert }: SslParameters
): Effect.Effect<ConnectionOptions, PostgresError> =>
  Effect.gen(function* () {
    const ca = sslrootcert === "system" ? undefined : yield* readPem("sslrootcert", sslrootcert)
    const options = optionsFromSsl({
      ca,
      cert: yield* readPem("sslcert", sslcert),
      key: yield* readPem("sslkey", sslkey),
      passphrase: sslpassword,
      // libpq verifies the certificate in every mode if a root certificate is given.
      rejectUnauthorized: mode.startsWith("verify") || sslrootcert !== undefined
    })
    // Anybody can get a certificate from the runtime's public authorities, so without a custom CA the host name is
    // always checked.
    return mode === "verify-full" || ca === undefined ? options : { ...options, checkServerIdentity: () => undefined }
  })

const readPem = (parameter: string, path: string | undefined): Effect.Effect<string | undefined, PostgresError> => {
  if (path === undefined) return Effect.succeed(undefined)
  const failure = (detail: string) => new PostgresError({ reason: "Untrusted", operation: `read ${parameter}`, detail })
  return Effect.filterOrFail(
    Effect.tryPromise({ try: () => readFile(path, "utf8"), catch: (error) => failure(String(error)) }),
    (text) => text.includes("-----BEGIN "),
    () => failure(`${path} is not in the format PEM`)
  )
}

/**
 * Checks a certificate against a host, as libpq does. An IP address also matches a DNS name of the certificate, or its
 * common name if the certificate lists no IP address.
 */
export const checkHost = (host: string, certificate: PeerCertificate): Error | undefined => {
  if (isIP(host) !== 0) {
    const names = certificate.subjectaltname?.split(", ") ?? []
    const hasAddresses = names.some((name) => name.startsWith("IP Address:"))
    if (names.includes(`DNS:${host}`) || (!hasAddresses && certificate.subject?.CN === host)) return undefined
  }
  return checkServerIdentity(host, certificate)
}
