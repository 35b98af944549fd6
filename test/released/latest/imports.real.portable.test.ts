import { assert, it } from "@effect/vitest"
import * as today from "@sworm/sworm"
import { importWithRelease, latest } from "../version.ts"

it("a program that a test imports with a release gets the released package, and not this checkout", async () => {
  const files = { "program.ts": `export { Process } from "@sworm/sworm"` }
  const { Process } = await importWithRelease<typeof today>(latest, "program.ts", files)
  assert.isFunction(Process.make)
  assert.notStrictEqual(Process.make, today.Process.make)
})
