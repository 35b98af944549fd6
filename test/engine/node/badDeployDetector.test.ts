import { expect, it } from "@effect/vitest"
import { BadDeployDetector } from "../../../src/node/badDeployDetector.ts"
import { stub } from "../../support/stubs.ts"

it.each([[["a", "b"], true], [["a", "a"], false], [["a", "local"], false], [["a", "down"], false]])(
  "failed starts of %j indicate a bad deploy until a start succeeds: %s",
  (names, isBad) => {
    const directory = {
      ref: (_: string, name: string) => ({ node: name === "local" ? "self" : "other" }),
      firstClaim: (_: string, name: string) => ({ extras: { isDown: name === "down" } })
    }
    let warnings = 0
    const detector = new BadDeployDetector(stub({ directory, node: { id: "self" } }), () => warnings++)
    const failAll = () => names.forEach((name) => detector.failed({ sworm: "s", name }, "crash"))
    failAll()
    expect(detector.whyFailing !== undefined).toEqual(isBad)
    detector.succeeded()
    failAll()
    expect([detector.whyFailing, warnings]).toEqual([undefined, isBad ? 1 : 0])
  }
)
