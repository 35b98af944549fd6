// The README's example compiles, runs and prints what it says. `docs.real.test.ts` has the examples of all other pages.
import { describe, expect, it } from "vitest"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import { findSnippets } from "../../scripts/snippets.ts"
import { isOfReadme, itRuns } from "../support/snippets.ts"

describe("the README", () => {
  const snippets = findSnippets().filter(isOfReadme)

  it("has an example that says what it prints", () => {
    expect(snippets.some(({ prints, runs }) => runs && prints !== undefined)).toBe(true)
  })

  itRuns(snippets, `readme-${currentRuntimeName}`)
})
