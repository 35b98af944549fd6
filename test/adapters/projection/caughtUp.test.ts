/** Tests that `caughtUp` succeeds exactly for a table that is up to date, whatever has happened to its writer. */
import { Effect } from "effect"
import { expect, it } from "vitest"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { billing, MemoryTable, plainProgram, projectedProgram } from "./billing.ts"
import { NAMES, outcomeOf } from "./identityFixtures.ts"

it.each(["a", "b"])("`caughtUp` succeeds if a partition has had two writers, and %s is killed", (killed) => {
  const { add, caughtUp, writingTo } = projectedProgram(undefined, { version: 1 })
  return TestCluster.run(writingTo(new MemoryTable()), { nodes: ["a"] }, function* (cluster) {
    yield* cluster.on("a", Effect.andThen(add("one"), caughtUp))
    // Nodes that start together have the same boot, by which the store identifies the writer.
    yield* cluster.add("b")
    yield* cluster.advance("10 seconds")
    yield* cluster.partition(["a"], ["b"])
    yield* cluster.advance("30 seconds")
    yield* cluster.kill(killed)
    yield* cluster.on(cluster.nodes[0]!, caughtUp)
  })
}, TIMEOUT_MS)

it("`caughtUp` succeeds for a new projection that leaves out all processes, while more keep being registered", () => {
  const { add, caughtUp, writingTo } = projectedProgram(() => undefined)
  const table = new MemoryTable()
  table.before = () => Effect.sleep(300)
  return TestCluster.run(writingTo(table), { backend: "postgres", nodes: ["a"] }, function* (cluster) {
    let count = 0
    const register = cluster.on("a", Effect.suspend(() => add(`n${count++}`)))
    yield* register
    yield* Effect.forkScoped(Effect.forever(Effect.delay(register, 200)))
    yield* cluster.on("a", caughtUp)
  })
}, TIMEOUT_MS)

it("`caughtUp` waits for the backfill of processes that no longer change", () => {
  const table = new MemoryTable()
  table.before = () => Effect.sleep("20 seconds")
  return TestCluster.run(plainProgram().layer, { backend: "postgres", nodes: ["a"] }, function* (cluster) {
    yield* cluster.on("a", billing.add(...NAMES))
    yield* cluster.advance("10 seconds")
    yield* cluster.restart("a", { program: billing.writingTo(table) })
    expect(yield* cluster.on("a", outcomeOf(billing.Report))).toContain("its backfill has not finished")
    expect(yield* cluster.on("a", outcomeOf(billing.Report, { timeout: "1 minute" }))).toBe("caught up")
    expect([...table.rows.keys()].sort()).toEqual(NAMES)
  })
}, TIMEOUT_MS)
