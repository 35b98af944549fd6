/** The shrunk programs of failed seeds keep all rules of the model. */
import { expect, it } from "@effect/vitest"
import { violationsOf } from "./judge.ts"
import { shrunkPrograms } from "./shrunkPrograms.ts"

for (const [title, program] of shrunkPrograms) it(title, async () => expect(await violationsOf(program)).toEqual([]))
