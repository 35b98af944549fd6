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

  it("responds to a message that arrives during its failure, and is deleted if its `run` then fails again", () =>
    withChat({}, function* ({ cluster, leavesMemory, resume, say, script }) {
      yield* say
      let isClosing = false
      const closeSlowly = () => (isClosing = true, Effect.sleep(500))
      yield* resume(() => Effect.andThen(Effect.addFinalizer(closeSlowly), Effect.die("not connected")))
      yield* cluster.eventually(Effect.sync(() => isClosing))
      script.nextRun = failAfter(1000)
      expect(yield* say).toBe(2)
      yield* leavesMemory
      expect(yield* say).toBe("NotRegistered")
    }))

  it("stays on its node for a minute, after which a failure of its `run` deletes it", () =>
    withChat({ nodes: ["a", "b"] }, function* ({ cluster, host, resume, say, script }) {
      expect([yield* say, yield* host]).toEqual([1, "b"])
      yield* resume(failAfter(61_000), "kill")
      yield* cluster.add("b")
      yield* cluster.advance("15 seconds")
      yield* cluster.stop("b")
      yield* cluster.advance("50 seconds")
      expect([script.starts, yield* say]).toEqual([1, "NotRegistered"])
    }))
})

it(
  "a `temporary` process is still deleted if its `run` fails after a failover",
  { timeout: TIMEOUT_MS },
  () =>
    withChat({ nodes: ["a", "b", "c"] }, function* ({ cluster, hasStarted, host, say, script }) {
      yield* say
      Object.assign(script, { nextRun: failAfter(0), starts: 0 })
      yield* cluster.kill(yield* host)
      yield* Effect.andThen(hasStarted, cluster.advance("1 second"))
      expect([script.starts, yield* say]).toEqual([1, "NotRegistered"])
    })
)

describe.each(variants(["permanent", "transient"] as const))("a %s process", { timeout: TIMEOUT_MS }, (restart) => {
  it("restarts by itself if its resumed `run` fails", () =>
    withChat({ restart }, function* ({ cluster, resume, say, script }) {
      yield* say
      yield* resume(failAfter(0))
      yield* cluster.eventually(Effect.sync(() => script.starts === 2))
      expect([yield* say, cluster.warnings.join().includes(KEPT_WARNING)]).toEqual([2, false])
    }))
})

describe.each(variants(["permanent", "transient", "temporary"] as const))(
  "a %s process whose `run` had returned",
  { timeout: TIMEOUT_MS },
  (restart) => {
    it.each(["kill", "stop"] as const)(
      "is resumed after a %s",
      (how) =>
        withChat({ restart, run: () => Effect.void }, function* ({ cluster, resume, script }) {
          yield* cluster.advance("2 seconds")
          yield* resume(undefined, how)
          expect(script.starts).toBe(1)
        })
    )
  }
)
