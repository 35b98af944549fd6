/** Cases about `stored`, which lists durable names. */
import { Effect, Stream } from "effect"
import type { StoredQuery } from "../../Registry.ts"
import { equal, eventuallyEqual } from "./check.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Journal, journals, type JournalsClient } from "./journals.ts"
import { groupWithJournals } from "./journalStage.ts"

const define = groupWithJournals("stored names", journals("Listed", { names: "durable" }), { needsStores: true })

const storedNames = (
  client: JournalsClient,
  query?: Pick<StoredQuery, "group" | "prefix">
): Effect.Effect<ReadonlyArray<string>, unknown> =>
  Stream.runCollect(Stream.map(client.stored(query), ({ name }) => name))

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    2,
    "stored lists running and idle durable names in order, by prefix and by group, on every node",
    function* ([a, b], stage) {
      for (const name of ["b/running", "a/running", "b/ended"]) yield* stage.register(a, name)
      yield* stage.on(a).register("b/idle", Journal, { title: "" }, { idleTimeout: "50 millis", metadata: "about" })
      yield* stage.on(a).alias("alias", "b/idle")
      for (const name of ["a/running", "b/idle", "b/ended"]) yield* stage.on(b).join("some", name)
      yield* stage.on(b).unregister("b/ended")
      yield* stage.awaitIdle("b/idle")
      for (const client of [stage.on(a), stage.on(b)]) {
        yield* eventuallyEqual(storedNames(client), ["a/running", "b/idle", "b/running"], "all")
        yield* eventuallyEqual(storedNames(client, { prefix: "b/" }), ["b/idle", "b/running"], "by prefix")
        yield* eventuallyEqual(storedNames(client, { group: "some" }), ["a/running", "b/idle"], "by group")
        const [idle] = yield* Stream.runCollect(client.stored({ prefix: "b/", group: "some" }))
        yield* equal<unknown>(
          [idle?.name, idle?.type, idle?.metadata, idle?.groups, idle?.names],
          ["b/idle", "Journal", "about", ["some"], ["b/idle", "alias"]],
          "the entry of the idle name"
        )
        if (stage.sleepingNames) yield* equal(idle?.isAsleep, true, "whether it is asleep")
      }
    }
  ),

  define(2, "stored lists the durable names at once after the crash of all nodes", function* ([a, b], stage) {
    for (const name of ["one@a", "two@b", "ended@b"]) yield* stage.register(a, name)
    yield* stage.on(b).unregister("ended@b")
    for (const node of yield* stage.restart("kill")) {
      yield* equal(yield* storedNames(stage.on(node)), ["one@a", "two@b"], `the names on "${node.id}"`)
    }
  }, { needs: ["kill"] })
]
