/** The shrunk programs of failed seeds keep all rules of the model. */
import { expect, it } from "@effect/vitest"
import { violationsOf } from "./judge.ts"
import { shrunkPrograms } from "./shrunkPrograms.ts"
import { withKeepAll } from "./program.ts"

for (const [title, program] of shrunkPrograms) {
  it(title, async () => {
    // Some of these bugs need two instances, which the default majority prevents.
    for (const variant of new Set([program, withKeepAll(program)])) expect(await violationsOf(variant)).toEqual([])
  })
}
