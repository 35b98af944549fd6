// Nightly only.
import { readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { knownOptions } from "../../../scripts/options/known.ts"

it("the list of known options matches the option types", () => {
  const written = readFileSync(new URL("../../../src/util/options/knownOptions.ts", import.meta.url), "utf8")
  expect(written, "run node scripts/options.ts").toBe(knownOptions())
})
