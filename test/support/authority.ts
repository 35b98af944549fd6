/** Issues simple X.509 certificates (RFC 5280) for quick tests, which can't start `openssl`. */
import { Buffer } from "node:buffer"
import { generateKeyPairSync, type KeyObject, randomBytes, sign } from "node:crypto"

const DAY_MS = 24 * 60 * 60 * 1000

const TAG = {
  boolean: 0x01,
  integer: 0x02,
  bits: 0x03,
  octets: 0x04,
  oid: 0x06,
  utf8: 0x0c,
  utcTime: 0x17,
  sequence: 0x30,
  set: 0x31,
  dnsName: 0x82,
  ipAddress: 0x87,
  version: 0xa0,
  extensions: 0xa3
} as const

/** Encodes one DER value of less than 64 KiB. */
const der = (tag: keyof typeof TAG, ...parts: ReadonlyArray<Uint8Array>): Buffer => {
  const content = Buffer.concat(parts)
  const { length } = content
  const lengthBytes = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255]
  return Buffer.concat([Uint8Array.of(TAG[tag], ...lengthBytes), content])
}

const oid = (hex: string): Buffer => der("oid", Buffer.from(hex, "hex"))
const ECDSA_WITH_SHA256 = der("sequence", oid("2a8648ce3d040302"))
const COMMON_NAME = oid("550403")
const ALTERNATIVE_NAMES = oid("551d11")
const BASIC_CONSTRAINTS = oid("551d13")

const nameOf = (name: string): Buffer =>
  der("sequence", der("set", der("sequence", COMMON_NAME, der("utf8", Buffer.from(name)))))

const inDays = (days: number): Buffer =>
  der("utcTime", Buffer.from(`${new Date(Date.now() + days * DAY_MS).toISOString().slice(2, 19).replace(/\D/g, "")}Z`))

const extensionOf = (id: Buffer, ...values: ReadonlyArray<Buffer>): Buffer =>
  der("sequence", id, der("octets", der("sequence", ...values)))

const newKeys = (): { readonly publicKey: KeyObject; readonly privateKey: KeyObject } =>
  generateKeyPairSync("ec", { namedCurve: "prime256v1" })

export interface Authority {
  readonly ca: string
  /** Issues a certificate for `name` and 127.0.0.1, which expires after `days`. */
  readonly issue: (name: string, days?: number) => { readonly cert: string; readonly key: string }
}

export const makeAuthority = (issuer: string): Authority => {
  const issuerKeys = newKeys()
  const certify = (subject: string, publicKey: KeyObject, days: number, extension: Buffer): string => {
    const body = der(
      "sequence",
      der("version", der("integer", Uint8Array.of(2))),
      der("integer", Uint8Array.of(1), randomBytes(8)),
      ECDSA_WITH_SHA256,
      nameOf(issuer),
      der("sequence", inDays(-2), inDays(days)),
      nameOf(subject),
      publicKey.export({ type: "spki", format: "der" }),
      der("extensions", der("sequence", extension))
    )
    const signature = der("bits", Uint8Array.of(0), sign("sha256", body, issuerKeys.privateKey))
    const lines = der("sequence", body, ECDSA_WITH_SHA256, signature).toString("base64").replace(/.{1,64}/g, "$&\n")
    return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`
  }
  return {
    ca: certify(issuer, issuerKeys.publicKey, 365, extensionOf(BASIC_CONSTRAINTS, der("boolean", Uint8Array.of(255)))),
    issue: (name, days = 90) => {
      const { privateKey, publicKey } = newKeys()
      const names = [der("dnsName", Buffer.from(name)), der("ipAddress", Uint8Array.of(127, 0, 0, 1))]
      return {
        cert: certify(name, publicKey, days, extensionOf(ALTERNATIVE_NAMES, ...names)),
        key: String(privateKey.export({ type: "pkcs8", format: "pem" }))
      }
    }
  }
}
