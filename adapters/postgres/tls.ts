/** Converts libpq's `sslmode` and certificate files, or the option `ssl`, to options of `node:tls`. */
import { Effect, Redacted } from "effect"
import { existsSync } from "node:fs"
import { isIP } from "node:net"
import { checkServerIdentity, type ConnectionOptions, type PeerCertificate } from "node:tls"
import { warn } from "../../src/util/log.ts"
import { loadPems, type PemParts } from "../internal/files/certificates.ts"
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
    const withTls = ssl === undefined
      ? optionsFromFiles(sslmode, yield* usableFiles(address))
      : optionsFromSsl(ssl === true ? {} : ssl)
    yield* withTls
    // With `sslrootcert=system`, libpq never falls back to a connection without TLS.
    if (ssl !== undefined || parameters.sslrootcert === "system") return [withTls]
    return sslmode === "allow" ? [withoutTls, withTls] : sslmode === "prefer" ? [withTls, withoutTls] : [withTls]
  })

/** Builds the options of a connection. The certificates that have a path in `paths` are read from their files. */
const optionsFromSsl = (
  { ca, cert, key, passphrase, rejectUnauthorized = true, servername }: PostgresSsl,
  paths: PemParts = {}
): Effect.Effect<ConnectionOptions, PostgresError> =>
  Effect.mapBoth(
    loadPems(paths, {
      ca: ca && [ca].flat().join("\n"),
      cert,
      key: key && revealSecret(key),
      passphrase: passphrase && revealSecret(passphrase)
    }),
    {
      onSuccess: (pems) => ({
        rejectUnauthorized,
        checkServerIdentity: checkHost,
        ...pems,
        ...servername === undefined ? {} : { servername }
      }),
      onFailure: (detail) => new PostgresError({ reason: "Untrusted", operation: "load the certificates", detail })
    }
  )

/** Returns a secret as a plain string. */
export const revealSecret = (secret: string | Redacted.Redacted): string =>
  Redacted.isRedacted(secret) ? Redacted.value(secret) : secret

type SslParameters = { readonly [Name in "sslrootcert" | "sslcert" | "sslkey" | "sslpassword"]?: string | undefined }

/**
 * Drops an incomplete client certificate with a warning, as libpq does. A server that requires one then rejects the
 * login. This is decided once, so a file that disappears later causes an error.
 */
const usableFiles = ({ parameters }: PgAddress): Effect.Effect<SslParameters> => {
  const { sslcert, sslkey } = parameters
  const isComplete = sslcert !== undefined && sslkey !== undefined && !isMissing(sslcert)
  return isComplete || (sslcert ?? sslkey) === undefined ? Effect.succeed(parameters) : Effect.as(
    warn("PostgreSQL gets no client certificate: that needs the files of both sslcert and sslkey"),
    { ...parameters, sslcert: undefined, sslkey: undefined }
  )
}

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
): Effect.Effect<ConnectionOptions, PostgresError> => {
  const ca = sslrootcert === "system" ? undefined : sslrootcert
  // libpq verifies the certificate in every mode if a root certificate is given. Unlike libpq, Sworm fails if that file
  // is missing, because the connection would otherwise trust any server.
  const rejectUnauthorized = mode.startsWith("verify") || sslrootcert !== undefined
  const load = optionsFromSsl({ passphrase: sslpassword, rejectUnauthorized }, { ca, cert: sslcert, key: sslkey })
  // Anybody can get a certificate from the runtime's public authorities, so without a custom CA the host name is
  // always checked.
  return mode === "verify-full" || ca === undefined
    ? load
    : Effect.map(load, (options) => ({ ...options, checkServerIdentity: () => undefined }))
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
