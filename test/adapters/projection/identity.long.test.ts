// A projection catches up with a large backlog, and during a deploy.
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { TestCluster } from "@sworm/sworm/testing"
import { TABLE_IDENTITY } from "../../../adapters/projection/identity.ts"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { billing, MemoryTable, namesOf, plainProgram, projectedProgram } from "./billing.ts"
import { NAMES, outcomeOf, withRows } from "./identityFixtures.ts"

describe("a projection", { timeout: TIMEOUT_MS }, () => {
  it.each([30, 300])(
    "writes a backlog of %i rows in batches after an outage",
    (count) =>
      withRows("postgres", function* (cluster, table) {
        table.before = () => Effect.fail("down")
        yield* cluster.on("a", billing.add(...namesOf(count)))
        yield* cluster.advance("2 minutes")
        let writeCount = 0
        table.before = () => Effect.sync(() => writeCount++)
        yield* cluster.advance("1 minute")
        yield* cluster.on("a", billing.caughtUp)
        expect([table.rows.size, writeCount <= 2 * Math.log2(count)]).toEqual([count, true])
      })
  )
})

describe.each(TestCluster.backends)("during a deploy on %s, `caughtUp`", { timeout: TIMEOUT_MS }, (backend) => {
  const next = projectedProgram((total) => ({ total: 10 * total }), { version: 2 })
  const tableNamed = (name: string) => Object.assign(new MemoryTable(), { [TABLE_IDENTITY]: name })

  it("returns on the old node whichever node writes, and on the new node only with the rebuilt rows", () =>
    withRows(backend, function* (cluster, table) {
      const program = next.writingTo(table)
      yield* cluster.add("canary", { program })
      for (const [stopped, caller] of [["a", "b"], ["b", "a"]] as const) {
        yield* cluster.restart(stopped)
        yield* cluster.on(caller, billing.add(`after ${stopped}`))
        expect(yield* cluster.on(caller, outcomeOf(billing.Report))).toBe("caught up")
        expect(table.rows.has(`after ${stopped}`)).toBe(true)
      }
      for (const node of "ab") yield* cluster.stop(node)
      yield* cluster.on("canary", next.caughtUp)
      expect(new Set(Object.values(table.totals))).toEqual(new Set([10]))
    }))

  it("returns for the new version, and waits for the old one, during a rollback after the rebuild", () =>
    withRows(backend, function* (cluster, table) {
      yield* cluster.deploy(next.writingTo(table))
      yield* cluster.on("a", next.caughtUp)
      yield* cluster.restart("b", { program: billing.writingTo(table) })
      expect(yield* cluster.on("a", outcomeOf(next.Report))).toBe("caught up")
      expect(yield* cluster.on("b", outcomeOf(billing.Report))).toContain("Finish the deploy")
    }))

  it("still waits for a backfill with `waitForDeploy: false`", () => {
    const table = new MemoryTable()
    table.before = () => Effect.fail("down")
    return TestCluster.run(plainProgram().layer, { backend, nodes: ["a"] }, function* (cluster) {
      yield* cluster.on("a", billing.add(...NAMES))
      yield* cluster.restart("a", { program: billing.writingTo(table) })
      yield* cluster.add("b", { program: next.writingTo(table) })
      expect(yield* cluster.on("b", outcomeOf(next.Report, { waitForDeploy: false }))).toContain("after 5000 ms")
      table.before = () => Effect.void
      yield* cluster.on("b", outcomeOf(next.Report, { waitForDeploy: false, timeout: "50 seconds" }))
      expect(table.rows.size).toBe(NAMES.length)
    })
  })

  // The writer moves to the node "c", but not to the node "b".
  it.each(["b", "c"])("returns only for a table that is up to date, if the canary %s has another table", (canary) => {
    const [oldTable, newTable] = [tableNamed("old"), tableNamed("new")]
    return TestCluster.run(billing.writingTo(oldTable), { backend, nodes: ["a"] }, function* (cluster) {
      yield* cluster.on("a", Effect.andThen(billing.add(...NAMES), billing.caughtUp))
      yield* cluster.add(canary, { program: billing.writingTo(newTable) })
      yield* cluster.add("web", { program: billing.Billing.layerClient })
      yield* cluster.advance("10 seconds")
      yield* cluster.on("a", billing.add("n0"))
      const outcome = yield* cluster.on("a", outcomeOf(billing.Report))
      expect([outcome === "caught up", oldTable.totals["n0"]]).toEqual(canary === "b" ? [true, 2] : [false, 1])
      // A client has no table, so it may belong to either side.
      for (const node of [canary, "web"]) {
        expect(yield* cluster.on(node, outcomeOf(billing.Report))).toContain("Finish the deploy")
      }
      yield* cluster.stop("a")
      yield* cluster.on(canary, billing.caughtUp)
      expect(newTable.totals).toEqual({ n0: 2, n1: 1, n2: 1, n3: 1, n4: 1 })
    })
  })
})
