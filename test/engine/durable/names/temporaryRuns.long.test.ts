// The limits of the rule that a resumed `temporary` process keeps its state, and the processes to which it doesn't apply.
import { Effect, Ref } from "effect"
import { describe, expect, it } from "vitest"
import { Process } from "@sworm/sworm"
import type { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../../support.ts"
import { failAfter, KEPT_WARNING, listen, NAME, withChat } from "./temporaryRunsFixtures.ts"

/** Returns a list that collects the methods of all later writes that concern the process. */
const recordWrites = ({ world }: Pick<TestCluster.Cluster<never>, "world">): Array<string> => {
  const methods: Array<string> = []
  world.stores.observe(({ args, method }) => {
    if (!/^(get|read|load|due|list|scan)/.test(method) && JSON.stringify(args).includes(NAME)) methods.push(method)
  })
  return methods
}

describe("a resumed `temporary` process", { timeout: TIMEOUT_MS }, () => {
  it.each([[59, 2], [61, "NotRegistered"]])(
    "whose `run` fails after %i seconds responds to the next message with %s",
    (seconds, response) =>
      withChat({ timeLimit: "2 minutes" }, function* ({ leavesMemory, resume, say }) {
        yield* say
        yield* resume(failAfter(seconds * 1000), "kill")
        yield* leavesMemory
        expect(yield* say).toBe(response)
      })
  )

  it("keeps what its `run` has committed before the failure", () =>
    withChat({}, function* ({ leavesMemory, resume, say }) {
      yield* resume((self) => Effect.andThen(Process.commit(self, Ref.set(self.state, 10)), Effect.die("a bug")))
      yield* leavesMemory
      expect(yield* say).toBe(11)
    }))

  it("is deleted if its first message crashes it", () =>
    withChat({}, function* ({ chat, leavesMemory, resume, say }) {
      yield* resume()
      yield* Effect.exit(chat.Crash())
      yield* leavesMemory
      expect(yield* say).toBe("NotRegistered")
    }))

  it("keeps its timer, which wakes it", () =>
    withChat({}, function* ({ chat, cluster, leavesMemory, resume, say, script }) {
      yield* chat.Remind()
      yield* resume(failAfter(0))
      yield* leavesMemory
      expect(script.starts).toBe(1)
      yield* cluster.eventually(Effect.sync(() => script.starts === 2))
      yield* cluster.advance("1 second")
      expect(yield* say).toBe(2)
    }))

  it.each([["has not stored a state yet", true], ["has no state", false]])(
    "stays registered if it %s",
    (_, hasState) =>
      withChat({ hasState }, function* ({ cluster, leavesMemory, resume, say }) {
        yield* resume(failAfter(0))
        yield* leavesMemory
        expect([yield* say, yield* say]).toEqual([1, 2])
        expect(cluster.warnings.join()).toContain(KEPT_WARNING)
      })
  )

  it.each(["kill", "stop"] as const)(
    "that has failed causes no writes, and stays asleep after a %s, until a message makes it resume again",
    (how) =>
      withChat({}, function* ({ cluster, leavesMemory, restartAll, resume, say, script }) {
        yield* say
        yield* resume(failAfter(0))
        yield* leavesMemory
        yield* cluster.advance("5 seconds")
        const writes = recordWrites(cluster)
        yield* cluster.advance("5 minutes")
        expect([script.starts, writes]).toEqual([1, []])
        yield* restartAll(listen, how)
        yield* cluster.advance("30 seconds")
        expect([script.starts, yield* say]).toEqual([0, 2])
        yield* cluster.advance("2 seconds")
        yield* resume(listen, how)
        expect(yield* say).toBe(3)
      })
  )

  it.each([["has failed", 0], ["is about to fail", 10_000]])(
    "whose `run` %s is not moved to a node that joins, and is not ready either",
    (_, failsAfterMs) =>
      withChat({ nodes: ["a", "b"] }, function* ({ cluster, host, leavesMemory, resume, say, script }) {
        expect([yield* say, yield* host]).toEqual([1, "b"])
        yield* resume(failAfter(failsAfterMs), "kill")
        script.nextRun = failAfter(0)
        yield* cluster.add("b")
        yield* leavesMemory
        script.nextRun = listen
        expect([script.starts, yield* say]).toEqual([1, 2])
      })
  )

  it("moves to its preferred node after a minute", () =>
    withChat({ nodes: ["a", "b"] }, function* ({ cluster, host, resume }) {
      yield* resume(listen, "kill")
      yield* cluster.add("b")
      yield* cluster.advance("55 seconds")
      expect(yield* host).toBe("a")
      yield* cluster.advance("10 seconds")
      expect(yield* host).toBe("b")
    }))
})

describe("a `temporary` process is still deleted if its `run` fails", { timeout: TIMEOUT_MS }, () => {
  it("after its registration", () =>
    withChat({ run: failAfter(1000) }, function* ({ leavesMemory, say }) {
      yield* leavesMemory
      expect(yield* say).toBe("NotRegistered")
    }))

  it.each(["etcd", "postgres"] as const)(
    "after a restart on %s",
    (backend) =>
      withChat({ backend }, function* ({ leavesMemory, resume, say }) {
        yield* say
        yield* resume(failAfter(1000))
        yield* leavesMemory
        expect(yield* say).toBe("NotRegistered")
      })
  )
})
