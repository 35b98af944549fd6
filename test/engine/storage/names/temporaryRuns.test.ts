/** Tests that a start which nobody has asked for costs a `temporary` process no data. */
import { Effect, Ref } from "effect"
import { describe, expect, it } from "vitest"
import { Process } from "@sworm/sworm"
import { variants } from "../../../support/variants.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { failAfter, KEPT_WARNING, type Run, withChat } from "./temporaryRunsFixtures.ts"

const failures: ReadonlyArray<readonly [string, Run]> = [
  ["throws immediately", () => {
    throw new Error("not connected")
  }],
  ["fails later", () => Effect.delay(Effect.fail("not connected"), "1 second")],
  ["dies in a commit", (self) => Process.commit(self, Effect.andThen(Ref.set(self.state, 100), Effect.die("a bug")))]
]

describe("a resumed `temporary` process", { timeout: TIMEOUT_MS }, () => {
  it.each(failures)(
    "keeps its state if its `run` %s, and sleeps until a message",
    (_, run) =>
      withChat({}, function* ({ cluster, leavesMemory, resume, say, script }) {
        yield* say
        yield* resume(run)
        yield* leavesMemory
        expect(cluster.warnings.filter((line) => line.includes(KEPT_WARNING))).toHaveLength(1)
        expect([script.starts, yield* say, script.starts]).toEqual([1, 2, 2])
      })
  )

  it("is deleted if its `run` fails after a message", () =>
    withChat({}, function* ({ leavesMemory, resume, say }) {
      yield* resume(failAfter(5000))
      expect(yield* say).toBe(1)
      yield* leavesMemory
      expect(yield* say).toBe("NotRegistered")
    }))

  it("is deleted if its `run` fails again after a message has woken it", () =>
    withChat({}, function* ({ leavesMemory, resume, say, script }) {
      yield* resume(failAfter(0))
      yield* leavesMemory
      script.nextRun = failAfter(1000)
      expect(yield* say).toBe(1)
      yield* leavesMemory
      expect(yield* say).toBe("NotRegistered")
    }))
})

describe.each(variants(["kill", "stop"] as const))(
  "after a %s, a `temporary` process",
  { timeout: TIMEOUT_MS },
  (how) => {
    it("is not resumed if its `run` had returned", () =>
      withChat({ run: () => Effect.sleep(500) }, function* ({ cluster, restartAll, say, script }) {
        yield* say
        yield* cluster.advance("2 seconds")
        yield* restartAll(undefined, how)
        yield* cluster.advance("20 seconds")
        expect([script.starts, yield* say]).toEqual([0, 2])
      }))

    it("is resumed if its `run` had returned, but had forked into its scope", () =>
      withChat({ run: () => Effect.forkScoped(Effect.never) }, function* ({ cluster, resume, script }) {
        yield* cluster.advance("2 seconds")
        yield* resume(undefined, how)
        expect(script.starts).toBe(1)
      }))
  }
)
