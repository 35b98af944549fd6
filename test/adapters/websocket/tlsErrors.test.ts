import { expect, it } from "@effect/vitest"
import { Buffer } from "node:buffer"
import { acceptorTlsProblem, diallerTlsProblem } from "../../../adapters/websocket/tlsErrors.ts"

const [EXPIRED, VALID] = [0, Infinity]
const explain = (code: string, caUntilMs: ReadonlyArray<number> = []) =>
  acceptorTlsProblem({ caUntilMs, name: "n".repeat(200) }, Object.assign(new Error(code), { code }))

it.each<[string, Array<number>, string]>([
  ["CERT_HAS_EXPIRED", [VALID], "dialled node has expired: renew it"],
  ["CERT_HAS_EXPIRED", [EXPIRED], "replace it on all nodes"],
  ["CERT_HAS_EXPIRED", [EXPIRED, VALID], "or its ca, has expired"],
  ["CERT_NOT_YET_VALID", [], "compare the clocks"],
  ["INVALID_PURPOSE", [], "serverAuth and clientAuth"],
  ["UNABLE_TO_VERIFY_LEAF_SIGNATURE", [], "set the same ca on both"],
  ["ERR_TLS_CERT_ALTNAME_INVALID", [], "issue it with that name"],
  ["WRONG_VERSION_NUMBER", [], "the dialled node has no TLS"]
])("%s with authorities that expire at %o is explained within a close frame", (code, caUntilMs, advice) => {
  expect(explain(code, caUntilMs)).toContain(advice)
  expect(explain(code, caUntilMs)).toContain("the dialled node")
  expect(explain(code, caUntilMs)!.length).toBeLessThanOrEqual(123)
})

it("A network error is not blamed on TLS", () => expect(explain("ECONNRESET")).toBeUndefined())

const certificate = { raw: Buffer.alloc(0), subjectaltname: "DNS:shop", valid_to: "Jan 1 00:00:00 2999 GMT" }
const expired = { ...certificate, valid_to: "Jan 1 00:00:00 2000 GMT" }
const withoutPurposes = { ...certificate, raw: Buffer.from("0603551d25", "hex") }

it.each<[string, Partial<typeof certificate>, string | undefined, number]>([
  ["the dialling node shows no certificate", {}, undefined, VALID],
  ['the dialling node is not for "shop"', { ...certificate, subjectaltname: "DNS:bank" }, undefined, VALID],
  ["the dialling node has expired: renew it", expired, "CERT_HAS_EXPIRED", EXPIRED],
  ["the dialling node has expired: renew it", certificate, "CERT_HAS_EXPIRED", VALID],
  ["the ca of the certificate of the dialling node has expired", certificate, "CERT_HAS_EXPIRED", EXPIRED],
  ["the dialling node must be for serverAuth and clientAuth", withoutPurposes, "UNSPECIFIED", VALID],
  ["the dialling node is not signed by an authority", certificate, "UNABLE_TO_VERIFY_LEAF_SIGNATURE", VALID]
])("The dialled node explains that %s (%#)", (text, certificate, authorizationError, caUntilMs) => {
  const peer = { certificate, authorizationError, authorized: authorizationError === undefined }
  expect(diallerTlsProblem({ caUntilMs: [caUntilMs], name: "shop" }, peer)).toContain(text)
})

it("A trusted certificate with the cluster's name is accepted", () => {
  const peer = { certificate, authorizationError: undefined, authorized: true }
  expect(diallerTlsProblem({ caUntilMs: [VALID], name: "shop" }, peer)).toBeUndefined()
})
