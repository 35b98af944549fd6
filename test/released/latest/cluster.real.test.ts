// Nodes of the latest release and of this version form one cluster.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { survivors, timeout_ms } from "../../cluster/harness.ts"
import { callMoveAndKill } from "../mixed.ts"
import { replaceNodes } from "../rolling.ts"
import { latest } from "../version.ts"

describe(`[U3] nodes of ${latest} and of this version`, () => {
  it.live(
    "form one cluster, call each other, move processes both ways, and survive a kill of either",
    () => callMoveAndKill([latest, "today", "today", latest]),
    timeout_ms
  )

  // `../rolling.real.test.ts` has kills, the way back, and the strict backends
  it.live(
    "lose no idempotency key, send or workflow in a rolling upgrade",
    () => replaceNodes(latest, "gossip", ["terminate", "today"], ["terminate", "today"]),
    timeout_ms
  )
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
