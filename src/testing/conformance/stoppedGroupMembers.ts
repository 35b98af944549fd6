/** Cases about messages to groups whose members are registered, but not running. */
import { Exit, Fiber } from "effect"
import * as Placement from "../../Placement.ts"
import { callFails, check, equal, eventuallyEqual, fails, forkNow, show } from "./assertions.ts"
import { namesIn } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Journal, makeJournalSworm } from "./journals.ts"
import { FAILOVER_TIMEOUT_MS, groupWithJournals } from "./journalFixture.ts"
import { countOf, group, makeProbeSworm, Probe } from "./probeFixture.ts"

const GROUP = "absent members"
const define = group(GROUP)
const defineDurable = groupWithJournals(GROUP, makeJournalSworm("Members", { durable: true }), { needsStores: true })

/**
 * A sworm that places a name such as `x@b,c` only on node b or c. The process waits while neither node hosts the sworm.
 */
const PinnedSworm = makeProbeSworm("PinnedMembers", {
  placement: Placement.make(
    "conformance/only",
    (name, candidates) => candidates.find(({ id }) => name.split("@")[1]!.includes(id))
  )
})

export const cases: ReadonlyArray<ConformanceCase> = [
  define(3, "publish and multicall include a member that waits for a node, and members omits it", function* (
    [a, b, c],
    fixture
  ) {
    const [client] = yield* fixture.hostAll([a, b], PinnedSworm)
    const names = ["running@a", "waiting@b,c"]
    for (const name of names) {
      yield* client.register(name, Probe, { start: 0 })
      yield* client.join("all", name)
    }
    yield* b.stop
    yield* eventuallyEqual(namesIn(client.running().members("all")), ["running@a"], "the running members")

    const earlyResults = yield* client.multicall(Probe, "all", "Get", undefined, { timeout: "1 second" })
    yield* equal(earlyResults.map(({ ref }) => ref.name), names, "the members that multicall has called")
    yield* callFails(earlyResults[1]!.exit, "Timeout", "the call to the waiting member")

    const publishFiber = yield* forkNow(client.publish(Probe, "all", "Add", { by: 1 }))
    const multicallFiber = yield* forkNow(
      client.multicall(Probe, "all", "Where", undefined, { timeout: FAILOVER_TIMEOUT_MS })
    )
    yield* eventuallyEqual(countOf(fixture, client, "running@a"), 1, "the running member has the message first")
    yield* fixture.host(c, PinnedSworm)
    yield* equal(yield* Fiber.join(publishFiber), 2, "the number of recipients")
    const results = yield* Fiber.join(multicallFiber)
    yield* equal(results.map(({ exit }) => exit), [Exit.succeed("a"), Exit.succeed("c")], "the results of multicall")
    yield* eventuallyEqual(countOf(fixture, client, "waiting@b,c"), 1, "the other member has the message once it runs")
  }, { needs: ["reliable"] }),

  defineDurable(
    1,
    "multicall has a failure without a name if the store can't list the members",
    function* ([a], fixture) {
      yield* fixture.register(a, "running")
      yield* fixture.on(a).join("all", "running")
      yield* fixture.failNameListing
      const results = yield* fixture.on(a).multicall(Journal, "all", "Read", undefined, {
        timeout: FAILOVER_TIMEOUT_MS
      })
      yield* check(results[0]?.exit._tag === "Success", `the running member is called: ${show(results)}`)
      yield* equal(results.map(({ ref }) => ref.name), ["running", ""], "the names of the results")
      yield* fails(results[1]!.exit, { _tag: "CallError", code: "StoreUnavailable" }, "the last result")
    },
    { needs: ["reliable"], slow: true }
  )
]
