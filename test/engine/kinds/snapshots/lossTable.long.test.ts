// Plays each fault of `lossStories.ts` once for each kind of snapshot.
import { describe, it } from "@effect/vitest"
import { TIMEOUT_MS } from "../../support.ts"
import { cells } from "./lossStories.ts"

describe("[D6] no more state is lost than documented", { timeout: TIMEOUT_MS }, () => {
  for (const { check, title } of cells) it(`after a fault (${title})`, () => check(1))
})
