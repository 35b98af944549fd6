/** Cases about idle durable processes, which must behave the same whether they are passive or asleep. */
import { Effect, Exit, Option, Stream } from "effect"
import { equal, eventually, eventuallyEqual, fails } from "./assertions.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Journal, makeJournalSworm, Text } from "./journals.ts"
import { FAILOVER_TIMEOUT_MS, groupWithJournals } from "./journalFixture.ts"

const IdleSworm = makeJournalSworm("IdleJournals", { durable: true, idleTimeout: "50 millis" })
/**
 * A sworm that keeps only one process active on each node. A process becomes passive only when another process starts
 * on its node, so a case can predict how often each process starts.
 */
const OneResidentSworm = makeJournalSworm("CrowdedJournals", { durable: true, maxResident: 1 })

const define = groupWithJournals("idle names", IdleSworm, { needsStores: true })
const defineWithOneResident = groupWithJournals("idle names", OneResidentSworm, { needsStores: true })

/**
 * A timer delay that is long enough for the process to sleep in the meantime. A process stays in memory if it has a
 * timer that is due within 30 seconds.
 */
const DISTANT_TIMER_MS = 33_000

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    2,
    "an idle durable name is reached by a call, by its alias and by a follower, with its state and keyed answers",
    function* ([a, b], fixture) {
      yield* fixture.register(a, "idle@b")
      yield* fixture.on(a).alias("alias", "idle@b")
      yield* fixture.write(a, "idle@b", "first")
      yield* fixture.awaitIdle("idle@b")
      yield* equal(yield* fixture.write(a, "idle@b", "second"), 2, "the answer to a new key")
      yield* fixture.awaitIdle("idle@b")
      yield* equal(yield* fixture.write(b, "alias", "first"), 1, "the answer to a repeated key")
      yield* fixture.awaitIdle("idle@b")
      const firstValue = yield* Stream.runHead(fixture.on(a).follow(Text, "idle@b", { timeout: FAILOVER_TIMEOUT_MS }))
      yield* equal(firstValue, Option.some(["first", "second"]), "what a follower sees")
    }
  ),

  define(
    2,
    "idle durable names are reached by casts, in order, and by publish and multicall to their group",
    function* ([a, b], fixture) {
      const names = ["one@a", "two@b"]
      const awaitAllIdle = Effect.forEach(names, (name) => fixture.awaitIdle(name))
      for (const name of names) {
        yield* fixture.register(a, name)
        yield* fixture.call(a, name, (journal) => journal.Join({ group: "all" }))
      }
      // The case counts how often the `Note` handler runs, because a call that reads the state would wake the
      // processes.
      let handledCount = 0
      for (const line of ["cast 2", "published"]) fixture.intercept(line, () => Effect.sync(() => void handledCount++))
      yield* awaitAllIdle
      for (const name of names) {
        for (const line of ["cast 1", "cast 2"]) {
          yield* equal(yield* fixture.on(a).cast(Journal, name, "Note", { line }), true, "whether the name exists")
        }
      }
      yield* eventuallyEqual(Effect.sync(() => handledCount), 2, "the casts are handled")
      yield* awaitAllIdle
      yield* equal(yield* fixture.on(b).publish(Journal, "all", "Note", { line: "published" }), 2, "members reached")
      yield* eventuallyEqual(Effect.sync(() => handledCount), 4, "the published message is handled")
      yield* awaitAllIdle
      const results = yield* fixture.on(a).multicall(Journal, "all", "Read", undefined, {
        timeout: FAILOVER_TIMEOUT_MS
      })
      yield* equal(
        results.map(({ exit, ref }) => [ref.name, exit]),
        names.map((name) => [name, Exit.succeed(["cast 1", "cast 2", "published"])]),
        "the results of multicall"
      )
    },
    { needs: ["reliable"] }
  ),

  define(2, "an idle durable name is woken by its timer, whose turn commits once", function* ([a, b], fixture) {
    let hasFired = false
    fixture.intercept("due", () => Effect.sync(() => void (hasFired = true)))
    yield* fixture.register(a, "timed@b")
    yield* fixture.call(a, "timed@b", (journal) => journal.NoteAfter({ line: "due", millis: DISTANT_TIMER_MS }))
    // The case waits until the process is idle or the timer has fired. On a busy machine, the timer may become due
    // before the process has fallen asleep.
    const awaitFiring = eventually(Effect.sync(() => hasFired), "the timer fires")
    yield* Effect.raceFirst(fixture.awaitIdle("timed@b"), awaitFiring)
    yield* awaitFiring
    yield* fixture.awaitIdle("timed@b")
    yield* fixture.call(b, "timed@b", (journal) => journal.NoteAfter({ line: "last", millis: 50 }))
    yield* fixture.awaitLines(a, "timed@b", ["due", "last"])
  }, { slow: true }),

  defineWithOneResident(
    3,
    "an idle durable name starts once when all nodes call it at once",
    function* (nodes, fixture) {
      const [a] = nodes
      yield* fixture.register(a, "wanted@b")
      yield* fixture.write(a, "wanted@b", "first")
      yield* fixture.register(a, "other@b")
      yield* fixture.awaitIdle("wanted@b")
      const calls = nodes.flatMap((node) => [1, 2, 3].map((i) => ({ node, line: `${node.id}${i}` })))
      const responses = yield* Effect.forEach(calls, ({ line, node }) => fixture.write(node, "wanted@b", line), {
        concurrency: "unbounded"
      })
      const lines = yield* fixture.read(a, "wanted@b")
      yield* equal(responses.map((count) => lines[count - 1]), calls.map(({ line }) => line), "the line of each answer")
      yield* equal(lines.length, 1 + calls.length, "its lines")
      yield* equal(fixture.eventLog.of("wanted@b"), ["acquired@b", "released@b", "acquired@b"], "its starts and ends")
    }
  ),

  define(2, "an idle durable name is taken, and can be changed and unregistered", function* ([a, b], fixture) {
    yield* fixture.register(a, "idle@b")
    yield* fixture.write(a, "idle@b", "first")
    yield* fixture.awaitIdle("idle@b")
    yield* fails(fixture.register(a, "idle@b"), { _tag: "NameTaken" }, "register")
    yield* fixture.awaitIdle("idle@b")
    yield* fixture.on(a).setMetadata("idle@b", "changed")
    yield* fixture.awaitIdle("idle@b")
    yield* eventuallyEqual(
      Effect.andThen(
        fixture.read(b, "idle@b"),
        Effect.map(fixture.on(b).running().entry("idle@b"), Option.map(({ metadata }) => metadata))
      ),
      Option.some("changed"),
      "its metadata"
    )
    yield* fixture.awaitIdle("idle@b")
    yield* fixture.on(a).unregister("idle@b")
    yield* fails(fixture.read(a, "idle@b"), { code: "NotRegistered" }, "a call after unregister")
    yield* fixture.register(b, "idle@b")
    yield* equal(yield* fixture.read(a, "idle@b"), [], "the state of the next registration")
  })
]
