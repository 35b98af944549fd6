import { expect, it } from "@effect/vitest"
import { firstToExpire } from "../../../adapters/websocket/certificateChain.ts"

/** Parses the subject, the issuer and the year of expiry, as in "node ca 2030". */
const certificateOf = (text: string): never => {
  const [publicKey, issuer, validTo] = text.split(" ")
  return { publicKey, validTo, checkIssued: () => true, verify: (key: string) => key === issuer } as never
}

it.each([
  [[], ["a a 2040", "b b 2020"], "2030", false],
  [[], ["a a 2025"], "2025", true],
  [[], ["a a 2025", "a a 2028"], "2028", true],
  [["a b 2026"], ["b b 2040"], "2026", false],
  [["a b 2026"], ["b b 2024"], "2024", true],
  [["a a 2026"], [], "2026", false]
])(
  "With the intermediates %j and the authorities %j, a chain lasts until %s",
  (intermediates, authorities, year, isCa) => {
    expect(
      firstToExpire(certificateOf("node a 2030"), intermediates.map(certificateOf), authorities.map(certificateOf))
    ).toMatchObject({ untilMs: Date.parse(year), isCa })
  }
)
