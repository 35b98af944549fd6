// Nightly only.
// A mutant with a stale identifier is reported as broken, and a mutant that only breaks a type is not.
import { assert, it } from "@effect/vitest"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { copyOf } from "../mutants/copy.ts"
import { edit, type Mutant } from "../mutants/mutant.ts"
import { findStale, staleErrorIn } from "../mutants/stale.ts"

const FILE = "src/fixture.ts"
const SOURCE = `const LIMIT = 3
const double = (count: number): number => 2 * count
export const sizeOf = (box: { size: number } | string): number => {
  if (typeof box === "string") return 0
  return Math.min(LIMIT, double(box.size))
}
`

const mutant = (id: string, find: string, replace: string): Mutant => ({
  id,
  what: id,
  rule: "none",
  edits: edit(FILE, find, replace)
})

it("the mutation tester finds the mutants that no longer match the code, without running them", async () => {
  const sound = [
    mutant("other value", "LIMIT = 3", "LIMIT = 4"),
    mutant("removed guard", `if (typeof box === "string") return 0`, ""),
    mutant("wrong type", "return 0", "return undefined")
  ]
  const stale = [
    mutant("missing name", "min(LIMIT", "min(MAX"),
    mutant("missing member", "box.size", "box.count"),
    mutant("removed declaration", "const LIMIT = 3", ""),
    mutant("missing argument", "double(box.size)", "double()"),
    mutant("missing text", "Math.max", "Math.min")
  ]
  const { folder, remove } = copyOf()
  try {
    writeFileSync(join(folder, FILE), SOURCE)
    const reasons = await findStale([...sound, ...stale], folder)
    assert.sameMembers([...reasons.keys()], stale.map(({ id }) => id))
    assert.strictEqual(reasons.get("missing name"), `${FILE}:5: Cannot find name 'MAX'.`)
  } finally {
    remove()
  }
})

it.each([
  ["ReferenceError: kept is not defined", true],
  ["TypeError: this.durable.keeps is not a function", true],
  ["SyntaxError: Unexpected token ')'", true],
  ["TypeError: Cannot read properties of undefined (reading 'epoch')", false],
  ["AssertionError: expected 1 to equal 2", false]
])("the mutation tester recognizes whether %s comes from stale code", (error, isStale) => {
  assert.strictEqual(staleErrorIn(`${error}\n    at serve`) !== undefined, isStale)
})
