/**
 * Determines how long other nodes will accept a certificate. Every certificate in its chain must be valid, up to the
 * authority in `ca`.
 */
import type { X509Certificate } from "node:crypto"

/** The validity period of a certificate. */
export interface Period {
  readonly fromMs: number
  readonly untilMs: number
  /** Whether the certificate belongs to an authority in `ca`. */
  readonly isCa: boolean
}

export const periodOf = ({ validFrom, validTo }: X509Certificate, isCa = false): Period => ({
  fromMs: Date.parse(validFrom),
  untilMs: Date.parse(validTo),
  isCa
})

const isSignedBy = (certificate: X509Certificate, authority: X509Certificate): boolean =>
  certificate.checkIssued(authority) && certificate.verify(authority.publicKey)

const longestLasting = (periods: ReadonlyArray<Period>): Period | undefined =>
  periods.toSorted((a, b) => b.untilMs - a.untilMs)[0]

/**
 * Returns the validity period that ends first in a certificate's chain. While an authority is being replaced, there may
 * be several chains, and the chain that lasts longest counts.
 */
export const firstToExpire = (
  certificate: X509Certificate,
  intermediates: ReadonlyArray<X509Certificate>,
  authorities: ReadonlyArray<X509Certificate>
): Period => {
  const ownPeriod = periodOf(certificate)
  const issuerPeriod = longestLasting(
    authorities.filter((authority) => isSignedBy(certificate, authority)).map((authority) => periodOf(authority, true))
  ) ??
    longestLasting(
      intermediates.filter((issuer) => isSignedBy(certificate, issuer)).map((issuer) =>
        firstToExpire(issuer, intermediates.filter((other) => other !== issuer), authorities)
      )
    )
  return issuerPeriod !== undefined && issuerPeriod.untilMs < ownPeriod.untilMs ? issuerPeriod : ownPeriod
}
