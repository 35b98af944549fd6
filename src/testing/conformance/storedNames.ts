/** Cases about `list` on durable names. */
import { type Effect, Stream } from "effect"
import type { StoredQuery } from "../../Registry.ts"
import { equal, eventuallyEqual } from "./assertions.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Journal, type JournalsClient, makeJournalSworm } from "./journals.ts"
import { groupWithJournals } from "./journalFixture.ts"

const define = groupWithJournals("stored names", makeJournalSworm("Listed", { durable: true }), {
  needsStores: true
})

const storedNames = (
  client: JournalsClient,
  query?: Pick<StoredQuery, "group" | "prefix">
): Effect.Effect<ReadonlyArray<string>, unknown> =>
  Stream.runCollect(Stream.map(client.list(query), ({ name }) => name))

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    2,
    "list returns running and idle durable names in order, by prefix and by group, on every node",
    function* ([a, b], fixture) {
      for (const name of ["b/running", "a/running", "b/ended"]) yield* fixture.register(a, name)
      yield* fixture.on(a).register("b/idle", Journal, { title: "" }, { idleTimeout: "50 millis", metadata: "about" })
      yield* fixture.on(a).alias("alias", "b/idle")
      for (const name of ["a/running", "b/idle", "b/ended"]) yield* fixture.on(b).join("some", name)
      yield* fixture.on(b).unregister("b/ended")
      yield* fixture.awaitIdle("b/idle")
      for (const client of [fixture.on(a), fixture.on(b)]) {
        yield* eventuallyEqual(storedNames(client), ["a/running", "b/idle", "b/running"], "all")
        yield* eventuallyEqual(storedNames(client, { prefix: "b/" }), ["b/idle", "b/running"], "by prefix")
        yield* eventuallyEqual(storedNames(client, { group: "some" }), ["a/running", "b/idle"], "by group")
        const [idle] = yield* Stream.runCollect(client.list({ prefix: "b/", group: "some" }))
        yield* equal<unknown>(
          [idle?.name, idle?.type, idle?.metadata, idle?.groups, idle?.names],
          ["b/idle", "Journal", "about", ["some"], ["b/idle", "alias"]],
          "the entry of the idle name"
        )
        yield* equal(idle?.isAsleep, true, "whether it is asleep")
      }
    }
  ),

  define(2, "list returns the durable names at once after the crash of all nodes", function* ([a, b], fixture) {
    for (const name of ["one@a", "two@b", "ended@b"]) yield* fixture.register(a, name)
    yield* fixture.on(b).unregister("ended@b")
    for (const node of yield* fixture.restart("kill")) {
      yield* equal(yield* storedNames(fixture.on(node)), ["one@a", "two@b"], `the names on "${node.id}"`)
    }
  }, { needs: ["kill"] })
]
