import { expect, it } from "@effect/vitest"
import { acceptorTlsProblem } from "../../../adapters/websocket/tlsErrors.ts"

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
  expect(explain(code, caUntilMs)!.length).toBeLessThanOrEqual(123)
})

it("A network error is not blamed on TLS", () => expect(explain("ECONNRESET")).toBeUndefined())
